// Inflates xz, by WebAssembly.
import { Readable } from 'node:stream';
import { XzReadableStream } from 'xz-decompress';
import { READ_CHUNK_BYTES, type ByteReader } from '../../../base/files/bytes.ts';
import { unsupportedFeatureError } from '../errors.ts';
import type { OutputWriter } from '../output.ts';

/** By `xz_ret` of XZ Embedded, which the package reports only in its message. */
const UNSUPPORTED: Partial<Record<string, string>> = {
  4: 'a dictionary above 64 MiB',
  6: 'a SHA-256 check or a filter other than LZMA2',
};

/** The first bytes of a stream. Streams, and the zeros between them, are multiples of four bytes long. */
const MAGIC = Buffer.from('\xfd7zXZ\0', 'latin1');

/** The offsets of the streams of a file, which may be a concatenation of several. The package stops after one. */
function listStreamStarts(file: ByteReader): number[] {
  const starts = [0];
  for (let at = 4; at < file.size; at += READ_CHUNK_BYTES) {
    const bytes = file.read(at, Math.min(READ_CHUNK_BYTES + MAGIC.length - 1, file.size - at));
    for (let i = bytes.indexOf(MAGIC); i >= 0; i = bytes.indexOf(MAGIC, i + 1))
      if ((at + i) % 4 === 0) starts.push(at + i);
  }
  return starts;
}

export async function unxz(file: ByteReader, write: OutputWriter['write']): Promise<void> {
  function* readRange(first: number, last: number) {
    for (let at = first; at < last; at += READ_CHUNK_BYTES)
      yield Buffer.from(file.read(at, Math.min(READ_CHUNK_BYTES, last - at)));
  }
  const starts = listStreamStarts(file);
  try {
    for (const [i, first] of starts.entries()) {
      const chunks = Readable.from(readRange(first, starts[i + 1] ?? file.size), {
        highWaterMark: 1,
      });
      const packed = Readable.toWeb(chunks) as ReadableStream<Uint8Array>;
      try {
        for await (const chunk of new XzReadableStream(packed)) write(chunk);
      } finally {
        chunks.destroy();
      }
    }
  } catch (error) {
    const feature = UNSUPPORTED[/error code (\d+)$/.exec(String(error))?.[1] ?? ''];
    if (feature === undefined) throw error;
    throw unsupportedFeatureError(`an xz file with ${feature}`, 'decompress it first: xz -dk FILE');
  }
}
