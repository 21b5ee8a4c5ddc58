// Inflates compressed files.
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { readPieces } from '../../parse/stream.ts';
import { withOutput, type Output } from '../output.ts';
import { PIECE_BYTES, piecesIn, type Bytes } from '../../../base/files/bytes.ts';
import type { Opened, OpenTask } from '../../tasks.ts';
import { assertBounded } from './bound.ts';

type Unpacker = (
  pieces: AsyncIterable<Uint8Array>,
  write: Output['write'],
  file: Bytes,
) => Promise<void>;

const unpackers: Readonly<Record<string, Unpacker>> = {
  // A gzip file may have several concatenated members.
  gzip: (pieces, write) =>
    pipeline(pieces, createGunzip({ chunkSize: 4 * PIECE_BYTES }), async (inflated) => {
      for await (const piece of inflated as AsyncIterable<Uint8Array>) write(piece);
    }),
  async bzip2(_, write, file) {
    const pieces = piecesIn(file);
    (await import('./bzip2.ts')).inflateBzip2(() => pieces.next().value, write);
  },
  xz: async (pieces, write) => (await import('./xz.ts')).unxz(pieces, write),
  async zstd(pieces, write) {
    const decoder = new (await import('fzstd')).Decompress((piece) => write(piece));
    for await (const piece of pieces) decoder.push(piece);
    decoder.push(new Uint8Array(0), true);
  },
};

export async function unpack(task: OpenTask, file: Bytes): Promise<Opened> {
  const { path, place, control, wrapping } = task;
  let bytes = 0;
  await withOutput(task, (output) => {
    const write = (piece: Uint8Array) => {
      assertBounded(path, file.size, (bytes += piece.length));
      output.write(piece);
    };
    return unpackers[wrapping]!(readPieces({ path: place, control }), write, file);
  });
  return { content: 'bytes', was: wrapping, notes: [] };
}
