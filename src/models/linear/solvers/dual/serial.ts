// The schedule of a single replica. Steps change the weights in place, so they always are those that the duals imply.
import { upTo } from '../../../../base/lists.ts';
import { countEntries } from '../../../core/train/run.ts';
import { batchRows, computePenalty, viewIntercepts, viewWeights, type Worker } from './layout.ts';
import { addRounds, ascendRows, clearDuals, deriveDuals, findNextLimit } from './rows.ts';
import {
  derivesDuals,
  resetWeights,
  type Advance,
  type Cursor,
  type Moments,
  type Schedule,
} from './state.ts';
import { defineProblemTask } from './tasks.ts';

type Plan = Cursor & Moments;

/** Runs a pass in `rounds` parts, and adds an equal share of `shift`, if any, to the weights before each. */
function runPass(
  ctx: Worker,
  plan: Plan,
  { rounds = 1, shift }: { rounds?: number; shift?: Float32Array } = {},
) {
  const { problem, limit, inset, passes: pass, imbalance, boost } = plan;
  const [w, inverse] = [viewWeights(ctx, problem), 1 / ctx.shape.l2];
  const step = { limit, inset, inverse, rate: inverse, boost, w, stepSizes: 0, out: w };
  const intercepts = viewIntercepts(ctx.shape, w);
  const before = [...intercepts];
  const parts = upTo(rounds).map((round) => {
    imbalance.forEach((sum, k) => (intercepts[k]! += (boost * inverse * sum) / rounds));
    if (shift) ctx.kernels.f32_axpy(shift.length, 1 / rounds, shift.byteOffset, w.byteOffset);
    return ascendRows(ctx, { problem, partition: 0, pass, round, rounds }, step);
  });
  const sums = addRounds(parts);
  // The intercepts have moved by B²/l2 times the old Σ β and its change.
  plan.imbalance = boost > 0 ? before.map((b, k) => (intercepts[k]! - b) / (boost * inverse)) : [];
  plan.limit = findNextLimit(ctx.shape, sums, plan.condition);
  plan.passes += 1;
  return sums;
}

/**
 * The first pass of a warm start. The duals of the given weights w imply weights u whose error is that of w times the
 * condition number. The first rows would absorb all of it, so the pass moves from w to u gradually.
 */
function runWarmPass(ctx: Worker, plan: Plan) {
  const { shape, data } = ctx;
  const { problem } = plan;
  const [part, w] = [{ problem, partition: 0 }, viewWeights(ctx, problem)];
  if (derivesDuals(ctx)) {
    const u = ctx.array('f32', shape.length);
    deriveDuals(ctx, part, { w, out: u });
    const warm = {
      ...plan,
      imbalance: Array.from(viewIntercepts(shape, u), (sum) => sum * shape.l2),
    };
    const shift = u.subarray(0, shape.d * shape.width);
    ctx.kernels.f32_axpy(shift.length, -1, w.byteOffset, shift.byteOffset);
    const maxRounds = data.spill === undefined ? shape.n / batchRows : 4;
    const rounds = Math.ceil(Math.min(maxRounds, 1 + countEntries(data) / (shape.d + 1)));
    const given = computePenalty(ctx, w);
    const sums = runPass(ctx, warm, { rounds, shift });
    // Duals with a gap beyond the objective, or with much larger weights, are worse than those of a cold start.
    if (sums.rowGaps < sums.loss + given && computePenalty(ctx, w) <= 2 * given) {
      Object.assign(plan, warm);
      return sums;
    }
    clearDuals(ctx, part);
  }
  resetWeights(ctx, problem, plan.intercept);
  return runPass(ctx, plan);
}

/** Shrinking can make passes too short for a clock each, so they are repeated up to the work of half a full one. */
const ascend = defineProblemTask('ascend', (ctx, { ...plan }: Plan): Advance => {
  for (let visits = 0; ;) {
    const sums =
      plan.passes === 0 && ctx.options.from ? runWarmPass(ctx, plan) : runPass(ctx, plan);
    const { passes, limit, imbalance } = plan;
    const { rowGaps } = sums;
    visits += sums.visits;
    const isDue = passes >= plan.nextCheck || !(rowGaps > plan.threshold);
    if (2 * visits < ctx.shape.n && !isDue) continue;
    const value = sums.loss + computePenalty(ctx, viewWeights(ctx, plan.problem));
    return { passes, limit, imbalance, rowGaps, value, visits, distance: 0 };
  }
});

export const advanceSerially: Schedule = (ctx, problems, moments) =>
  ascend(
    ctx,
    problems.map(({ cursor }) => ({ ...cursor, ...moments })),
  );
