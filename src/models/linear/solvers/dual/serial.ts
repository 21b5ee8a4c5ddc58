// The schedule of a single replica. Steps change the weights in place, so they always are those that the duals imply.
import { clear, copy } from '../../../core/solver/vectors.ts';
import { computePenalty, viewIntercepts, viewWeights, type Worker } from './layout.ts';
import { ascendRows, clearDuals, deriveDuals, findNextLimit } from './rows.ts';
import {
  derivesDuals,
  resetWeights,
  type Advance,
  type Cursor,
  type Moments,
  type Schedule,
} from './state.ts';
import { defineProblemTask } from './tasks.ts';

/** Replaces given weights by those of their duals, or by a cold start if these are too far away. */
const restart = defineProblemTask(
  'restart',
  (
    ctx,
    { problem, primal, intercept }: Moments & Readonly<Record<'problem' | 'primal', number>>,
  ) => {
    const { shape } = ctx;
    const [part, w] = [{ problem, partition: 0 }, viewWeights(ctx, problem)];
    if (derivesDuals(ctx)) {
      const given = ctx.array('f32', shape.length);
      copy(ctx, w, given);
      deriveDuals(ctx, part, { w: given, out: clear(ctx, w) });
      const imbalance = Array.from(viewIntercepts(shape, w), (sum) => sum * shape.l2);
      viewIntercepts(shape, w).set(viewIntercepts(shape, given));
      if (computePenalty(ctx, w) <= 10 * primal) return { imbalance };
      clearDuals(ctx, part);
    }
    resetWeights(ctx, problem, intercept);
    return { imbalance: [] };
  },
);

function runPass(ctx: Worker, cursor: Cursor, boost: number) {
  const { problem, limit, passes: pass, imbalance } = cursor;
  const [w, inverse] = [viewWeights(ctx, problem), 1 / ctx.shape.l2];
  const intercepts = viewIntercepts(ctx.shape, w);
  imbalance.forEach((sum, k) => (intercepts[k]! += boost * inverse * sum));
  const before = [...intercepts];
  const round = { problem, partition: 0, pass, round: 0, rounds: 1 };
  const sums = ascendRows(ctx, round, {
    limit,
    inverse,
    rate: inverse,
    boost,
    w,
    steps: 0,
    out: w,
  });
  const addSteps = (b: number, k: number) =>
    (imbalance[k] ?? 0) + (intercepts[k]! - b) / (boost * inverse);
  cursor.imbalance = boost > 0 ? before.map(addSteps) : [];
  cursor.limit = findNextLimit(ctx.shape, sums);
  cursor.passes += 1;
  return sums;
}

/** Shrinking can make passes too short for a clock each, so they are repeated up to the work of half a full one. */
const ascend = defineProblemTask(
  'ascend',
  (ctx, { boost, ...cursor }: Cursor & { readonly boost: number }): Advance => {
    for (let visits = 0; ;) {
      const sums = runPass(ctx, cursor, boost);
      const { passes, limit, imbalance } = cursor;
      const { rowGaps } = sums;
      visits += sums.visits;
      if (2 * visits < ctx.shape.n && passes < cursor.nextCheck && rowGaps > cursor.threshold)
        continue;
      const value = sums.loss + computePenalty(ctx, viewWeights(ctx, cursor.problem));
      return { passes, limit, imbalance, rowGaps, value, visits, distance: 0 };
    }
  },
);

export const serial: Schedule = {
  *start(ctx, problems, moments) {
    if (ctx.options.from === undefined) return;
    const all = problems.map(({ cursor: { problem }, primal }) => ({
      ...moments,
      problem,
      primal,
    }));
    (yield* restart(ctx, all)).forEach((sums, i) => Object.assign(problems[i]!.cursor, sums));
  },
  advance: (ctx, problems, { boost }) =>
    ascend(
      ctx,
      problems.map(({ cursor }) => ({ ...cursor, boost })),
    ),
};
