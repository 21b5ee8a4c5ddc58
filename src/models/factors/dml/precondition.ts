// Columns in very different units make the steps of L-BFGS so short that it seems to have converged. The solver then
// works on standardized columns. That changes the variables and the start, but not the objective.
import { maxBy, minBy } from '../../../base/lists.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import {
  hasUniformUnit,
  hasUniformScale,
  listMeasuredColumns,
} from '../../core/parallel/moments.ts';
import { floorToFactor } from '../../core/prepare/range-factor.ts';

/** Ratio of the largest to the smallest standard deviation from which the columns are standardized. */
const maxDeviationRatio = 100;

/** Factors that standardize the columns; undefined if the solver needs none. */
export function findPreconditioner(
  data: Samples,
  deviations: Float64Array,
): Float64Array | undefined {
  if (data.storage === 'u8' || hasUniformScale(data) || hasUniformUnit(data, deviations))
    return undefined;
  const measured = listMeasuredColumns(data);
  const varying = measured.filter((j) => deviations[j]! > 0);
  // Categories count as columns of deviation 1.
  const sorted = Float64Array.from(varying, (j) => deviations[j]!).sort();
  const others = measured.length < deviations.length ? [1] : [];
  const extremes = [...sorted.subarray(0, 1), ...sorted.subarray(-1), ...others];
  if (!(maxBy(extremes) > maxDeviationRatio * minBy(extremes))) return undefined;
  const factors = new Float64Array(deviations.length).fill(1);
  for (const j of varying) factors[j] = Math.fround(1 / deviations[j]!);
  return factors;
}

/** The first step of L-BFGS has the length 1, which suits the L of rows whose spread is in this range. */
const suitedSpread = { min: 2 ** -4, max: 2 ** 12 };

/** One factor for columns of the same unit; 1 if the solver needs none. */
export function findUniformFactor(deviations: Float64Array): number {
  const spread = Math.sqrt(deviations.reduce((sum, deviation) => sum + deviation ** 2, 0));
  const isSuited = spread === 0 || (spread >= suitedSpread.min && spread <= suitedSpread.max);
  return isSuited ? 1 : floorToFactor(4 / spread);
}

/** A copy of a matrix of `rows` × d f32, with each column times its factor. */
export function scaleColumns(
  arena: Arena,
  matrix: number,
  rows: number,
  factors: Float64Array,
): number {
  const d = factors.length;
  const at = arena.allocate(rows * d * 4 + 16);
  for (let i = 0; i < rows * d; i++)
    arena.f32[at / 4 + i] = arena.f32[matrix / 4 + i]! * factors[i % d]!;
  return at;
}
