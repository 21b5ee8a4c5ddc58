// Inflates xz, by WebAssembly.
import { Readable } from 'node:stream';
import { XzReadableStream } from 'xz-decompress';
import type { Output } from '../output.ts';

export async function unxz(pieces: AsyncIterable<Uint8Array>, write: Output['write']) {
  const packed = Readable.toWeb(Readable.from(pieces)) as ReadableStream<Uint8Array>;
  for await (const piece of new XzReadableStream(packed)) write(piece);
}
