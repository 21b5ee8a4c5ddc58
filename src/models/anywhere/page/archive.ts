// A zip file in memory, unpacked by the browser.
import { concatArrays } from '../../../base/concat.ts';
import type { Archive } from '../../../data/convert/tables/book.ts';
import { listZipEntries } from '../../../base/zip-entries.ts';

const deflated = 8;

async function* decompress(
  bytes: Uint8Array<ArrayBuffer>,
  format: 'deflate-raw' | 'gzip',
): AsyncGenerator<Uint8Array> {
  const chunks = new Blob([bytes]).stream().pipeThrough(new DecompressionStream(format));
  const reader = chunks.getReader();
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    yield chunk.value;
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
  const entries = listZipEntries(bytes);
  return {
    names: [...entries.keys()],
    async *read(name) {
      const { method, view } = entries.get(name)!;
      const content = Uint8Array.from(view());
      if (method !== deflated) {
        yield content;
        return;
      }
      yield* decompress(content, 'deflate-raw');
    },
  };
}
