// Works on the centres of a trained k-means: their range factor, and their repetitions.
import { findIndices } from '../../base/lists.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { TrainedModel } from '../core/model.ts';
import { constantTolerance } from '../core/parallel/moments.ts';
import { chooseCautiousFactor } from '../core/prepare/range-factor.ts';
import { viewRecord } from '../core/solver/buffers.ts';
import { findTensor, viewFloats } from '../core/warm-start/axes.ts';

/** `means`: the address of the columns' means. */
type Batch = { readonly means: number; readonly deviations: Float64Array; readonly rows: number };

/** The range factor for assigning a batch to a model's centres. The batch may be one row, so the centres give the spread. */
export function chooseCentreFactor(arena: Arena, trained: TrainedModel, batch: Batch): number {
  const centres = viewFloats(arena, findTensor(trained, 'centres')!);
  const scales = viewFloats(arena, findTensor(trained, 'scales')!);
  if (scales.some((scale) => scale !== 1)) return 1;
  let [spread, size] = [0, 0];
  for (let first = 0; first < centres.length; first += scales.length) {
    for (let j = 0; j < scales.length; j++) {
      spread = Math.max(spread, Math.abs(centres[first + j]! - centres[j]!));
      size = Math.max(size, Math.abs(centres[first + j]!));
    }
  }
  const reach = Math.sqrt(batch.rows);
  batch.deviations.forEach((deviation, j) => {
    size = Math.max(size, Math.abs(arena.f32[batch.means / 4 + j]!) + reach * deviation);
  });
  return chooseCautiousFactor({ spread, size });
}

const areAlike = (a: Float32Array, b: Float32Array) =>
  a.every((x, j) => Math.abs(x - b[j]!) <= constantTolerance * Math.abs(x));

/** Removes the centres without rows that repeat another one, by moving the others up. Returns the sizes that remain. */
export function dropRepeatedCentres(centres: Float32Array, sizes: readonly number[]): number[] {
  const columns = centres.length / sizes.length;
  const view = (k: number) => viewRecord(centres, k, columns);
  const filled = findIndices(sizes, (size) => size > 0);
  const kept = [...sizes.keys()].filter(
    (k) => sizes[k]! > 0 || !filled.some((other) => areAlike(view(k), view(other))),
  );
  kept.forEach((k, to) => centres.copyWithin(to * columns, k * columns, (k + 1) * columns));
  return kept.map((k) => sizes[k]!);
}
