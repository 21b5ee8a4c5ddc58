// A zip file in memory, unpacked by the browser.
import { concatArrays } from '../../../base/concat.ts';
import type { Archive } from '../../../data/convert/tables/book.ts';

const endRecord = { signature: 0x06054b50, bytes: 22 } as const;
const entrySignature = 0x02014b50;
const deflated = 8;

type Entry = { readonly method: number; readonly compressedBytes: number; readonly at: number };

/** Entries by their names, from the directory at the end of the file. */
function readZipDirectory(bytes: Uint8Array): ReadonlyMap<string, Entry> {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  let last = bytes.length - endRecord.bytes;
  while (last >= 0 && view.getUint32(last, true) !== endRecord.signature) last -= 1;
  if (last < 0) throw new RangeError('the file is truncated');
  const entries = new Map<string, Entry>();
  let at = view.getUint32(last + 16, true);
  while (at + 46 <= last && view.getUint32(at, true) === entrySignature) {
    const [name, extra, comment] = [28, 30, 32].map((offset) => view.getUint16(at + offset, true));
    entries.set(new TextDecoder().decode(bytes.subarray(at + 46, at + 46 + name!)), {
      method: view.getUint16(at + 10, true),
      compressedBytes: view.getUint32(at + 20, true),
      at: view.getUint32(at + 42, true),
    });
    at += 46 + name! + extra! + comment!;
  }
  return entries;
}

async function* decompress(
  bytes: Uint8Array<ArrayBuffer>,
  format: 'deflate-raw' | 'gzip',
): AsyncGenerator<Uint8Array> {
  const chunks = new Blob([bytes]).stream().pipeThrough(new DecompressionStream(format));
  const reader = chunks.getReader();
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    yield chunk.value as Uint8Array;
  }
}

/** Unpacks a gzip file. @throws TypeError for a damaged file */
export async function gunzip(bytes: Uint8Array): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of decompress(Uint8Array.from(bytes), 'gzip')) chunks.push(chunk);
  return concatArrays(chunks, Uint8Array);
}

/** @throws RangeError if it is not a zip file */
export function readZipArchive(bytes: Uint8Array): Archive {
  const entries = readZipDirectory(bytes);
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  return {
    names: [...entries.keys()],
    async *read(name) {
      const { method, compressedBytes, at } = entries.get(name)!;
      const first = at + 30 + view.getUint16(at + 26, true) + view.getUint16(at + 28, true);
      const content = Uint8Array.from(bytes.subarray(first, first + compressedBytes));
      if (method !== deflated) {
        yield content;
        return;
      }
      yield* decompress(content, 'deflate-raw');
    },
  };
}
