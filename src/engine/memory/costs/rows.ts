// The cost of reading the rows of a row index, for each storage format. The costs of kernels over rows build on it.
// If there are many rows, only a sample is read: computing a cost must be much faster than the call.
import type { MemoryReader } from '../cost.ts';

/** Arguments of kernels over rows: see assembly/data.ts. */
type RowArguments = {
  /** 0: dense u8. 1: dense f32. 2: sparse, with a column index and an f32 value per entry. */
  readonly storage: number;
  readonly count: number;
  readonly directory: number;
  readonly d: number;
};

type RowStats = {
  /** Bytes of the data and its row index. */
  readonly bytes: number;
  /** Nonzero values: kernels skip the others. */
  readonly entries: number;
};

const [sparseSamples, denseSamples] = [256, 4];
const entryBytes = 16;

function countNonzeros(data: MemoryReader, { storage, d }: RowArguments, entry: number): number {
  if (storage > 1) return data.i32(entry + 8);
  const row = data.address(entry);
  let total = 0;
  for (let j = 0; j < d; j++)
    total += Number((storage === 0 ? data.u8(row + j) : data.f32(row + 4 * j)) !== 0);
  return total;
}

export function estimateRowStats(data: MemoryReader, rows: RowArguments): RowStats {
  const { storage, count, directory, d } = rows;
  const samples = Math.min(count, storage > 1 ? sparseSamples : denseSamples);
  let total = 0;
  for (let i = 0; i < samples; i++) {
    const row = Math.floor((i * count) / samples);
    total += countNonzeros(data, rows, directory + row * entryBytes);
  }
  const entries = samples === 0 ? 0 : (total * count) / samples;
  const dataBytes = storage === 0 ? count * d : storage === 1 ? 4 * count * d : 8 * entries;
  return { bytes: dataBytes + entryBytes * count, entries };
}

/** Bytes of the weight rows that `entries` entries touch. Each of the `columns` weight rows is read at most once. */
export function countTouchedBytes(entries: number, columns: number, rowBytes: number): number {
  return Math.min(entries, columns) * rowBytes;
}

/** Operations of an exponential and of a logarithm: assembly/math.ts. */
export const expOps = 16;
