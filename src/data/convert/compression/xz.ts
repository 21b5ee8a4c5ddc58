// Inflates xz, by WebAssembly.
import { Readable } from 'node:stream';
import { XzReadableStream } from 'xz-decompress';
import { unsupportedFeatureError } from '../errors.ts';
import type { OutputWriter } from '../output.ts';

/** By `xz_ret` of XZ Embedded, which the package reports only in its message. */
const UNSUPPORTED: Partial<Record<string, string>> = {
  4: 'a dictionary above 64 MiB',
  6: 'a SHA-256 check or a filter other than LZMA2',
};

export async function unxz(chunks: AsyncIterable<Uint8Array>, write: OutputWriter['write']) {
  const packed = Readable.toWeb(Readable.from(chunks)) as ReadableStream<Uint8Array>;
  try {
    for await (const chunk of new XzReadableStream(packed)) write(chunk);
  } catch (error) {
    const feature = UNSUPPORTED[/error code (\d+)$/.exec(String(error))?.[1] ?? ''];
    if (feature === undefined) throw error;
    throw unsupportedFeatureError(`an xz file with ${feature}`, 'decompress it first: xz -dk FILE');
  }
}
