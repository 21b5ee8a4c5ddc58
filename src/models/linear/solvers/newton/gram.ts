// The Hessian restricted to a list of features, summed over all partitions: G = Σ h x xᵀ, f32.
import {
  cell,
  runOnPartitions,
  getShape,
  type Phases,
  type Scheduler,
  gramStride,
  triangleBytes,
} from './layout.ts';
import { sumCell } from '../../shared/sums.ts';

/**
 * `square` ← G of features in ascending order; the last one may be the intercept, d. G is the sum over about `rows`
 * rows, the rows with the largest curvature first, scaled up to all rows.
 */
export function* computeHessianBlock(
  ctx: Scheduler,
  features: ArrayLike<number>,
  rows: number,
): Phases<void> {
  const { arena } = ctx;
  const { length } = getShape(ctx);
  const k = features.length;
  const map = arena.i32.subarray(ctx.buffer('map') / 4, ctx.buffer('map') / 4 + length).fill(-1);
  for (let slot = 0; slot < k; slot++) map[features[slot] ?? 0] = slot;
  ctx.share('map', 0, length * 4);
  yield* sumHessianBlock(ctx, k, rows);
}

/** `square` ← G of `k` features, as in `computeHessianBlock`. The partitions already know the slots of the features. */
export function* sumHessianBlock(ctx: Scheduler, k: number, rows: number): Phases<void> {
  const { kernels, partitions } = ctx;
  const { n } = getShape(ctx);
  const spacing = rows < n ? sumCell(ctx, cell.curvature) / rows : 0;
  yield* runOnPartitions(ctx, { kind: 'gram', k, spacing });
  const [G, square] = [ctx.buffer('gram'), ctx.buffer('square')];
  kernels.gram_square(k, partitions, triangleBytes(k), G, gramStride(k), square);
}
