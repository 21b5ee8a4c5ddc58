// Scores one row by a factorization machine, in the caller's thread. It reads only the embeddings of the row's features.
import { configError } from '../../../base/errors.ts';
import type { Tensors } from '../../store/tensors.ts';
import type { EncodedRow } from '../../core/predict/sparse-row.ts';
import { countOutputs, listCentredColumns, type FmFacts } from './stored.ts';

/** The nonzero values of a row, and their columns, counted from 0. */
type SparseRow = { readonly indices: ArrayLike<number>; readonly values: ArrayLike<number> };

const isList = (list: unknown) => Array.isArray(list) || ArrayBuffer.isView(list);

export function isSparseRow(row: unknown): row is SparseRow {
  const { indices, values } = (row ?? {}) as Partial<SparseRow>;
  return isList(indices) && isList(values);
}

/** Maps a row's columns to their values. @throws ERR_CONFIG for an invalid sparse row */
function readEntries(row: EncodedRow | SparseRow, features: number): Map<number, number> {
  const entries = new Map<number, number>();
  if (!isSparseRow(row)) {
    for (let i = 0, count = row.nonzeros?.length ?? features; i < count; i++) {
      const j = row.nonzeros?.[i] ?? i;
      if (row[j] !== 0) entries.set(j, row[j]!);
    }
    return entries;
  }
  const { indices, values } = row;
  if (indices.length !== values.length)
    throw configError(
      `row.values must have ${indices.length} numbers, like row.indices`,
      values.length,
    );
  for (let i = 0; i < indices.length; i++) {
    const column = indices[i]!;
    if (!Number.isInteger(column) || column < 0 || entries.has(column))
      throw configError(`row.indices[${i}] must be an integer ≥ 0 that occurs once`, column);
    if (!Number.isFinite(values[i]))
      throw configError(`row.values[${i}] must be a finite number`, values[i]);
    // As in a file, a feature that the model has never seen has no effect.
    if (column < features) entries.set(column, values[i]!);
  }
  return entries;
}

/** Returns a function that scores a row. `readRow` reads an embedding of a table that is on disk. */
export function createFmScorer(
  facts: FmFacts,
  { floats }: Tensors,
  readRow?: (row: number) => Float32Array,
) {
  const { classes, features, scale, nComponents, mean, deviation } = facts;
  const width = countOutputs(facts) * (nComponents + 1);
  const table = floats('embeddings', readRow ? undefined : features * width);
  const [intercept, centres, scales] = [floats('intercept'), floats('centres'), floats('scales')];
  const peaks = floats('peaks');
  const centred = listCentredColumns(centres);
  return (row: ArrayLike<number> | SparseRow): number[] => {
    const entries = readEntries(row, features);
    for (const j of centred) entries.set(j, entries.get(j) ?? 0);
    const [scores, sums] = [Array.from(intercept), new Float64Array(width)];
    for (const [j, value] of entries) {
      const x = (value * scale - (centres[j] ?? 0)) * (scales[j] ?? 1);
      const clipped = Math.sign(x) * Math.min(Math.abs(x), peaks[j] || Infinity);
      const embedding = readRow?.(j) ?? table.subarray(j * width, (j + 1) * width);
      for (let k = 0, at = 0; at < width; k++) {
        for (let f = 0; f < nComponents; f++, at++) {
          scores[k]! += sums[at]! * clipped * embedding[at]!;
          sums[at]! += clipped * embedding[at]!;
        }
        scores[k]! += x * embedding[at++]!;
      }
    }
    if (classes.length === 0) return [mean + deviation * scores[0]!];
    return classes.length === 2 ? [0, scores[0]!] : scores;
  };
}
