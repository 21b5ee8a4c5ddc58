// The objective of als and ccd, from the sums of the parts and the moments of both sides.
import { onParts, type Scheduler, type PhaseSteps } from '../../../core/parallel/phases.ts';
import { readResult, type Side } from '../layout.ts';
import { rowsShape, type RowsOptions } from './layout.ts';
import { run } from './phases.ts';

function sumParts(ctx: Scheduler<RowsOptions>, side: Side) {
  const at = ctx.buffer(`${side}Sums`) / 8;
  let [errors, penalty] = [0, 0];
  for (let part = 0; part < rowsShape(ctx).grid; part++) {
    errors += ctx.arena.f64[at + part * 2]!;
    penalty += ctx.arena.f64[at + part * 2 + 1]!;
  }
  return { errors, penalty };
}

/** Computes a side's Gram matrix Σ x xᵀ on every host. Implicit feedback needs it to solve the other side. */
export function* computeMoments(ctx: Scheduler<RowsOptions>, side: Side): PhaseSteps<void> {
  if (ctx.options.confidence > 0) yield* run('moments', onParts(ctx, ctx.workers), { side });
}

/**
 * The objective from the sums of the parts. `side`: the side whose error sums are up to date. For implicit feedback
 * these sums lack Σ (p·q)² over all pairs, which is computed from the moments.
 */
export function computeObjective(ctx: Scheduler<RowsOptions>, side: Side) {
  const { kernels, options } = ctx;
  const sums = { user: sumParts(ctx, 'user'), item: sumParts(ctx, 'item') };
  const { errors } = sums[side];
  const penalty = readResult(ctx, 'lambda') * (sums.user.penalty + sums.item.penalty);
  if (options.confidence === 0) return { errors, objective: errors + penalty };
  const [users, items] = [ctx.buffer('userMoments'), ctx.buffer('itemMoments')];
  const scores = kernels.f32_dot_wide(rowsShape(ctx).lanes ** 2, users, items);
  return { errors, objective: errors + scores + penalty };
}
