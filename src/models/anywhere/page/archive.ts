// A zip file in memory, unpacked by the browser.
import { joined } from '../../../base/joined.ts';
import type { Archive } from '../../../data/open/tables/book.ts';

const end = { sign: 0x06054b50, bytes: 22 } as const;
const entrySign = 0x02014b50;
const deflated = 8;

type Entry = { readonly method: number; readonly packed: number; readonly at: number };

/** Entries by their names, from the directory at the end of the file. */
function entriesOf(bytes: Uint8Array): ReadonlyMap<string, Entry> {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  let last = bytes.length - end.bytes;
  while (last >= 0 && view.getUint32(last, true) !== end.sign) last -= 1;
  if (last < 0) throw new RangeError('the file ends too early');
  const entries = new Map<string, Entry>();
  let at = view.getUint32(last + 16, true);
  while (at + 46 <= last && view.getUint32(at, true) === entrySign) {
    const [name, extra, comment] = [28, 30, 32].map((place) => view.getUint16(at + place, true));
    entries.set(new TextDecoder().decode(bytes.subarray(at + 46, at + 46 + name!)), {
      method: view.getUint16(at + 10, true),
      packed: view.getUint32(at + 20, true),
      at: view.getUint32(at + 42, true),
    });
    at += 46 + name! + extra! + comment!;
  }
  return entries;
}

async function* unpacked(
  bytes: Uint8Array<ArrayBuffer>,
  format: 'deflate-raw' | 'gzip',
): AsyncGenerator<Uint8Array> {
  const pieces = new Blob([bytes]).stream().pipeThrough(new DecompressionStream(format));
  const reader = pieces.getReader();
  for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
    yield piece.value as Uint8Array;
  }
}

/** Unpacks a gzip file. @throws TypeError for a damaged file */
export async function gunzip(bytes: Uint8Array): Promise<Uint8Array> {
  const pieces: Uint8Array[] = [];
  for await (const piece of unpacked(Uint8Array.from(bytes), 'gzip')) pieces.push(piece);
  return joined(pieces, Uint8Array);
}

/** @throws RangeError if it is not a zip file */
export function archiveOf(bytes: Uint8Array): Archive {
  const entries = entriesOf(bytes);
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  return {
    names: [...entries.keys()],
    async *read(name) {
      const { method, packed, at } = entries.get(name)!;
      const first = at + 30 + view.getUint16(at + 26, true) + view.getUint16(at + 28, true);
      const own = Uint8Array.from(bytes.subarray(first, first + packed));
      if (method !== deflated) {
        yield own;
        return;
      }
      yield* unpacked(own, 'deflate-raw');
    },
  };
}
