// The objective of als and ccd, from the sums of the parts and the moments of both sides.
import { onParts, type PhaseSteps } from '../../../core/parallel/phases.ts';
import { readResult, type Side } from '../layout.ts';
import { rowsShape } from './layout.ts';
import { run } from './phases.ts';
import type { RowsScheduler } from './context.ts';

function sumParts(ctx: RowsScheduler, side: Side) {
  const sums = ctx.buffers[`${side}Sums`];
  let [errors, penalty] = [0, 0];
  for (let part = 0; part < rowsShape(ctx).grid; part++) {
    errors += sums[part * 2]!;
    penalty += sums[part * 2 + 1]!;
  }
  return { errors, penalty };
}

/** Computes a side's Gram matrix Σ x xᵀ on every host. Implicit feedback needs it to solve the other side. */
export function* computeMoments(ctx: RowsScheduler, side: Side): PhaseSteps<void> {
  if (ctx.options.confidence > 0) yield* run('moments', onParts(ctx, ctx.workers), { side });
}

/**
 * The objective from the sums of the parts. `side`: the side whose error sums are up to date. For implicit feedback
 * these sums lack Σ (p·q)² over all pairs, which is computed from the moments.
 */
export function computeObjective(ctx: RowsScheduler, side: Side) {
  const { kernels, buffers, options } = ctx;
  const sums = { user: sumParts(ctx, 'user'), item: sumParts(ctx, 'item') };
  const { errors } = sums[side];
  const penalty = readResult(ctx, 'lambda') * (sums.user.penalty + sums.item.penalty);
  if (options.confidence === 0) return { errors, objective: errors + penalty };
  const [users, items] = [buffers.userMoments.byteOffset, buffers.itemMoments.byteOffset];
  const scores = kernels.f32_dot_wide(rowsShape(ctx).lanes ** 2, users, items);
  return { errors, objective: errors + scores + penalty };
}
