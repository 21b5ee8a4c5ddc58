// Inflates xz, by WebAssembly.
import { Readable } from 'node:stream';
import { XzReadableStream } from 'xz-decompress';
import type { OutputWriter } from '../output.ts';

export async function unxz(chunks: AsyncIterable<Uint8Array>, write: OutputWriter['write']) {
  const packed = Readable.toWeb(Readable.from(chunks)) as ReadableStream<Uint8Array>;
  for await (const chunk of new XzReadableStream(packed)) write(chunk);
}
