// The data sets of the benchmark, as files for the peer and as matrices.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import { work } from '../peers/data.ts';
import type { Peer } from './peer.ts';

export type Matrix = { readonly data: Float32Array; readonly shape: readonly [number, number] };

export type DataSet = {
  readonly name: string;
  readonly metric: 'euclidean' | 'cosine';
  readonly X: Matrix;
  /** The .npy files. */
  readonly vectors: string;
  readonly labels: string;
};

export const sliceRows = ({ data, shape: [rows, columns] }: Matrix, first: number, last = rows) =>
  ({
    data: data.subarray(first * columns, Math.min(last, rows) * columns),
    shape: [Math.min(last, rows) - first, columns],
  }) satisfies Matrix;

export const toRows = ({ data, shape: [rows, columns] }: Matrix) =>
  upTo(rows).map((row) => data.subarray(row * columns, (row + 1) * columns));

/** Reads a float32 matrix that NumPy has written. */
function readMatrix(path: string): Matrix {
  const bytes = readFileSync(path);
  const start = 10 + bytes.readUInt16LE(8);
  const [, rows, columns] = /\((\d+), (\d+)\)/.exec(bytes.toString('latin1', 10, start))!;
  const data = new Float32Array(new Uint8Array(bytes.subarray(start)).buffer);
  return { data, shape: [Number(rows), Number(columns)] };
}

/** Undefined if the folder `name` is not among the benchmarks' data. */
export async function loadDataSet(peer: Peer, name: string): Promise<DataSet | undefined> {
  const folder = join(process.env['PERPETUUM_BENCH_DATA'] ?? '', name);
  if (!existsSync(folder)) {
    console.log(`LEFT OUT: ${name} is not in PERPETUUM_BENCH_DATA\n`);
    return undefined;
  }
  const files = { vectors: join(work, `${name}.npy`), labels: join(work, `${name}.labels.npy`) };
  await peer.call('prepare', { folder, ...files });
  const metric = name === '20news' ? 'cosine' : 'euclidean';
  return { name, metric, X: readMatrix(files.vectors), ...files };
}

/** Rows near a random subspace of 16 dimensions: embeddings, too, have far fewer dimensions than columns. */
export function drawVectors(rows: number, columns: number): Matrix {
  const prng = createPrng(1);
  const draw = () => prng.uint32() / 2 ** 31 - 1;
  const [basis, code] = [new Float32Array(16 * columns).map(draw), new Float32Array(16)];
  const data = new Float32Array(rows * columns);
  for (let row = 0; row < rows; row++) {
    for (let k = 0; k < 16; k++) code[k] = draw();
    for (let j = 0; j < columns; j++) {
      let sum = 0.1 * draw();
      for (let k = 0; k < 16; k++) sum += code[k]! * basis[16 * j + k]!;
      data[row * columns + j] = sum;
    }
  }
  return { data, shape: [rows, columns] };
}
