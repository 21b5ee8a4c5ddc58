// The objective of als and ccd, from the sums of the parts and the moments of both sides.
import { balanced, hostParts, type Scheduler, type Walk } from '../../../core/parallel/parts.ts';
import { resultOf, type Side } from '../layout.ts';
import { momentGroups, rowsShape, type RowsOptions } from './layout.ts';
import { partsOfGroup } from './solve.ts';
import { run } from './phases.ts';

/** Sums of a side over its parts. */
function totals(ctx: Scheduler<RowsOptions>, side: Side) {
  const at = ctx.buffer(`${side}Sums`) / 8;
  let [errors, penalty] = [0, 0];
  for (let part = 0; part < rowsShape(ctx).grid; part++) {
    errors += ctx.arena.f64[at + part * 2]!;
    penalty += ctx.arena.f64[at + part * 2 + 1]!;
  }
  return { errors, penalty };
}

/** Computes a side's Σ x xᵀ, needed to solve the other side. Each group of parts is accumulated from host to host. */
export function* moments(ctx: Scheduler<RowsOptions>, side: Side): Walk<void> {
  if (ctx.options.confidence === 0) return;
  const { grid, lanes } = rowsShape(ctx);
  const hosts = ctx.hosts.map((_, host) => ({ host, own: hostParts(ctx, grid, host) }));
  const ways = Array.from({ length: momentGroups }, (_, group) => {
    const { first, last } = partsOfGroup(grid, group);
    return hosts.filter(({ own }) => Math.max(first, own.first) < Math.min(last, own.last));
  });
  for (let turn = 0; turn < Math.max(...ways.map(({ length }) => length)); turn++) {
    const groups = balanced(ctx, (host) =>
      ways.flatMap((way, group) => (way[turn]?.host === host ? [group] : [])),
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
export function objectiveOf(ctx: Scheduler<RowsOptions>, side: Side) {
  const { kernels, options } = ctx;
  const sums = { user: totals(ctx, 'user'), item: totals(ctx, 'item') };
  const { errors } = sums[side];
  const penalty = resultOf(ctx, 'lambda') * (sums.user.penalty + sums.item.penalty);
  if (options.confidence === 0) return { errors, objective: errors + penalty };
  const [users, items] = [ctx.buffer('userMoments'), ctx.buffer('itemMoments')];
  const scores = kernels.f32_dot_wide(rowsShape(ctx).lanes ** 2, users, items);
  return { errors, objective: errors + scores + penalty };
}
