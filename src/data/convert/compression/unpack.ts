// Inflates compressed files.
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { readFileChunks } from '../../parse/stream.ts';
import { withOutput, type OutputWriter } from '../output.ts';
import { READ_CHUNK_BYTES, readChunks, type ByteReader } from '../../../base/files/bytes.ts';
import type { ConversionResult, OpenTask } from '../../tasks.ts';
import { assertUnpackedSize } from './size-limit.ts';

type Unpacker = (
  chunks: AsyncIterable<Uint8Array>,
  write: OutputWriter['write'],
  file: ByteReader,
) => Promise<void>;

const unpackers: Readonly<Record<string, Unpacker>> = {
  // A gzip file may have several concatenated members.
  gzip: (chunks, write) =>
    pipeline(chunks, createGunzip({ chunkSize: 4 * READ_CHUNK_BYTES }), async (inflated) => {
      for await (const chunk of inflated as AsyncIterable<Uint8Array>) write(chunk);
    }),
  async bzip2(_, write, file) {
    const chunks = readChunks(file);
    (await import('./bzip2.ts')).inflateBzip2(() => chunks.next().value, write);
  },
  xz: async (chunks, write) => (await import('./xz.ts')).unxz(chunks, write),
  zstd: async (_, write, file) => (await import('./zstd.ts')).inflateZstd(file, write),
};

export async function unpack(task: OpenTask, file: ByteReader): Promise<ConversionResult> {
  const { path, place, control, wrapping } = task;
  let bytes = 0;
  const chunks = readFileChunks({ path: place, control });
  await withOutput(task, (output) => {
    const write = (chunk: Uint8Array) => {
      assertUnpackedSize(path, file.size, (bytes += chunk.length));
      output.write(chunk);
    };
    return unpackers[wrapping]!(chunks, write, file);
    // A decoder that fails may leave the file open.
  }).finally(() => chunks.return(undefined));
  return { content: 'bytes', was: wrapping, notes: [] };
}
