// The objective of als and ccd, from the sums of the parts and the moments of both sides.
import {
  balanceByCost,
  hostParts,
  type Scheduler,
  type PhaseSteps,
} from '../../../core/parallel/phases.ts';
import { readResult, type Side } from '../layout.ts';
import { momentGroups, rowsShape, type RowsOptions } from './layout.ts';
import { groupPartRange } from './solve.ts';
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

/** Computes a side's Σ x xᵀ, needed to solve the other side. Each group of parts is accumulated from host to host. */
export function* computeMoments(ctx: Scheduler<RowsOptions>, side: Side): PhaseSteps<void> {
  if (ctx.options.confidence === 0) return;
  const { grid, lanes } = rowsShape(ctx);
  const hosts = ctx.hosts.map((_, host) => ({ host, parts: hostParts(ctx, grid, host) }));
  const chains = Array.from({ length: momentGroups }, (_, group) => {
    const { first, last } = groupPartRange(grid, group);
    return hosts.filter(({ parts }) => Math.max(first, parts.first) < Math.min(last, parts.last));
  });
  for (let step = 0; step < Math.max(...chains.map(({ length }) => length)); step++) {
    const groups = balanceByCost(ctx, (host) =>
      chains.flatMap((chain, group) => (chain[step]?.host === host ? [group] : [])),
    );
    yield* run('moments', groups, { side });
  }
  const cells = lanes * lanes;
  const [from, to] = [ctx.buffer('moments'), ctx.buffer(`${side}Moments`)];
  ctx.arena.copy(to, from, cells * 4);
  for (let group = 1; group < momentGroups; group++) {
    ctx.kernels.f32_add(cells, from + group * cells * 4, to);
  }
  ctx.share(`${side}Moments`, 0, cells * 4);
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
