// Dual coordinate ascent: the fast first method for an L2 penalty. It gives up if another would be faster (progress.ts).
//
//   primal    Σ_i φ_i(x_i·w + b) + l2/2 ‖w‖²          l2 = nλ; the duals β imply the weights u = (1/l2) Σ β_i x_i
//   advance   about one pass of steps (serial.ts, replicated.ts), which also estimates the gap
//   measure   the true gap in f64, once the estimate is small enough (gap.ts). Shrunk rows may then return
//
// The intercept is the weight of a constant feature of value B. The centre of its penalty moves by B² Σ β / l2 until
// Σ β = 0 (method of multipliers), so in the end it is not penalized. Each one-vs-rest class is a problem of its own.
import { findPartitionWorker } from '../../../../base/assignment.ts';
import { maxBy, sumBy, upTo } from '../../../../base/lists.ts';
import { walkPasses } from '../../../../engine/program/passes.ts';
import type { TaskSteps } from '../../../core/solver/solver.ts';
import {
  computeCoupling,
  isBoundStrict,
  measureGaps,
  measurePrimal,
  minRelativeGap,
} from './gap.ts';
import { countSlotBytes, dualsPiece, solver, type Driver } from './layout.ts';
import { exceedsBudget, isHopeless, isOverdue } from './progress.ts';
import { advanceReplicas } from './replicated.ts';
import { findInitialLimit } from './rows.ts';
import { advanceSerially } from './serial.ts';
import { derivesDuals, type Advance, type Moments, type ProblemState } from './state.ts';
import { gatherWeights, keepDuals, loadProblems, openPartitions } from './tasks.ts';

/** If another method follows, it keeps a tenth of the passes. */
function countMaxPasses({ options: { maxIter, passesDone = 0, budget } }: Driver): number {
  return Math.ceil((maxIter - passesDone) * (budget < Infinity ? 0.9 : 1));
}

/** Rows that were shrunk by mistake must return, so margin losses are measured at growing intervals. */
function planCheck(ctx: Driver, passes: number): number {
  const isWarm = passes === 0 && derivesDuals(ctx);
  const next = isWarm ? 1 : ctx.shape.hasMargin ? Math.max(6, 3 * passes) : Infinity;
  return Math.min(next, countMaxPasses(ctx));
}

const createProblem = (ctx: Driver, problem: number): ProblemState => ({
  cursor: {
    problem,
    passes: 0,
    limit: findInitialLimit(ctx.shape),
    inset: 0,
    imbalance: [],
    nextCheck: planCheck(ctx, 0),
    threshold: 0,
  },
  status: 'waiting',
  primal: Infinity,
  dual: 0,
  wrong: 0,
  rowGaps: 0,
  distance: 0,
  estimate: 0,
  gapMet: 0,
  calibration: 1,
  history: [],
});

function* computeMoments(ctx: Driver): TaskSteps<Moments> {
  const { n, l2, curvature } = ctx.shape;
  const { norms, costs, labels, costSquares } = yield* openPartitions(ctx);
  const scale = {
    meanNorm: norms / n,
    condition: (curvature * norms) / (n * l2),
    unevenness: (n * costSquares) / costs ** 2 || 1,
  };
  if (!ctx.options.fitIntercept || costs === 0) return { ...scale, boost: 0, intercept: 0 };
  // A larger B² balances the duals sooner, but shortens their steps, unless the penalty is strong.
  const boost = Math.max(0.09 * norms, (0.005 * n * l2) / curvature) / costs;
  return { ...scale, boost, intercept: labels / costs };
}

/** Ends unsolved problems. Their result is never worse than weights of 0. */
function* abandon(ctx: Driver, problems: readonly ProblemState[]): TaskSteps<void> {
  for (const state of problems) state.status = 'abandoned';
  yield* measurePrimal(ctx, problems, true);
}

function* startProblems(ctx: Driver, problems: readonly ProblemState[], moments: Moments) {
  const { n, d, outputs } = ctx.shape;
  yield* loadProblems(ctx, { first: problems[0]!.cursor.problem, intercept: moments.intercept });
  if (ctx.options.from !== undefined) yield* measurePrimal(ctx, problems);
  // The heaviest rows converge last.
  const outlook = {
    condition: moments.condition * moments.unevenness ** 2,
    rowsPerWeight: n / (d * outputs),
  };
  if (countMaxPasses(ctx) <= 0 || isHopeless(outlook, ctx.options.budget))
    return yield* abandon(ctx, problems);
  for (const state of problems) state.status = 'running';
}

/** Beyond this multiple of the first gap, the replicas have diverged: rounding errors would remain in u. */
const maxGrowth = 1e4;

/** Updates a problem's estimate of its gap. Returns true if the problem must end. */
function recordAdvance(
  ctx: Driver,
  state: ProblemState,
  { meanNorm, ...advance }: Advance & Moments,
): boolean {
  const { n, isRegression, isSmooth } = ctx.shape;
  const { tol, budget } = ctx.options;
  const { passes, limit, imbalance, rowGaps, distance } = advance;
  const { cursor, history } = state;
  // The rows' gaps were taken before their steps: extrapolate to the end of the pass.
  const decay =
    rowGaps < state.rowGaps ? (rowGaps / state.rowGaps) ** (0.7 / (passes - cursor.passes)) : 1;
  const value = Math.min(state.primal, Math.max(advance.value, state.dual));
  // A single replica infers Σ β from its f32 intercepts, which lose the smallest steps. If Σ β seems stuck, the
  // multiplier updates would move the intercepts for ever, so it is measured.
  const isStuck = imbalance.some((sum, k) => sum !== 0 && sum === cursor.imbalance[k]);
  if (isStuck && rowGaps <= cursor.threshold) cursor.nextCheck = passes;
  Object.assign(cursor, {
    passes,
    limit,
    imbalance,
    threshold: state.calibration * tol * value,
  });
  Object.assign(state, { rowGaps, distance });
  const typical = { loss: isRegression ? Math.sqrt(value / n) : 1, norm: Math.sqrt(meanNorm) };
  const coupling = computeCoupling(ctx, state, typical);
  state.estimate = decay * rowGaps + coupling;
  const work = (history.at(-1)?.work ?? 0) + advance.visits / n;
  const gap = Math.max(0, rowGaps + coupling);
  state.gapMet = gap / (value || 1);
  state.history = [...history, { work, gap }];
  const hasDiverged = !(gap <= maxGrowth * Math.max(state.dual, state.history[0]!.gap));
  const isExhausted =
    passes >= countMaxPasses(ctx) || (tol <= minRelativeGap && state.gapMet < minRelativeGap);
  return (
    hasDiverged ||
    isExhausted ||
    ctx.ending ||
    exceedsBudget(state.history, { target: tol * value, budget, isSmooth })
  );
}

function needsMeasurement({ shape }: Driver, state: ProblemState): boolean {
  const { cursor, estimate, history, measuredAt } = state;
  if (estimate <= cursor.threshold || cursor.passes >= cursor.nextCheck) return true;
  return !shape.isSmooth && measuredAt !== undefined && isOverdue(history.at(-1)!.work, measuredAt);
}

function summarize({ shape, options }: Driver, problems: readonly ProblemState[]) {
  const primal = sumBy(problems, (state) => state.primal);
  return {
    iteration: (options.passesDone ?? 0) + maxBy(problems, ({ cursor }) => cursor.passes, 0),
    objective: primal / shape.n,
    gap: Math.max(0, primal - sumBy(problems, ({ dual }) => dual)) / (primal || 1),
  };
}

/** Advances the running problems, or the next ones. Even a run that is asked to end gives every problem a pass. */
function* runPass(
  ctx: Driver,
  problems: readonly ProblemState[],
  moments: Moments,
): TaskSteps<boolean> {
  const list = (status: ProblemState['status']) =>
    problems.filter((state) => state.status === status);
  while (list('running').length === 0) {
    if (list('waiting').length === 0) return true;
    yield* startProblems(ctx, list('waiting').slice(0, ctx.shape.slots), moments);
  }
  const running = list('running');
  const advances = yield* (ctx.partitions > 1 ? advanceReplicas : advanceSerially)(
    ctx,
    running,
    moments,
  );
  const mustEnd = running.map((state, i) =>
    recordAdvance(ctx, state, { ...advances[i]!, ...moments }),
  );
  const due = running.filter((state, i) => mustEnd[i]! || needsMeasurement(ctx, state));
  yield* measureGaps(ctx, due);
  for (const state of due) {
    state.cursor.nextCheck = planCheck(ctx, state.cursor.passes);
    state.measuredAt = state.history.at(-1)!.work;
  }
  yield* abandon(
    ctx,
    running.filter(({ status }, i) => mustEnd[i]! && status !== 'solved'),
  );
  const summary = summarize(ctx, problems);
  const estimatedGap = sumBy(running, (state) => state.gapMet) / running.length;
  ctx.report(
    due.length > 0 && summary.objective < Infinity
      ? summary
      : { iteration: summary.iteration, estimatedGap },
  );
  return list('running').length + list('waiting').length === 0;
}

export const dualProgram = solver.program(['results'], function* (ctx) {
  const { shape, buffers, partitions, hosts } = ctx;
  const moments = yield* computeMoments(ctx);
  const saved = ['solution', 'weights', 'implied', 'velocity', 'start', 'steps'] as const;
  const { problems } = yield* walkPasses(ctx, {
    // oxlint-disable-next-line require-yield
    *begin() {
      const order =
        ctx.data.shuffleSeed !== undefined ? 'shuffled' : ctx.options.isMixed ? 'mixed' : 'kept';
      return {
        order,
        problems: upTo(shape.problems).map((problem) => createProblem(ctx, problem)),
      };
    },
    pass: (state) => runPass(ctx, state.problems, moments),
    checkpoint: () => Object.fromEntries(saved.map((name) => [name, buffers[name].byteLength])),
    gather: () => gatherWeights(ctx),
    sharded: {
      sizes: { [dualsPiece]: upTo(partitions).map((p) => shape.slots * countSlotBytes(shape, p)) },
      home: (partition) => findPartitionWorker(hosts, partitions, partition),
    },
  });
  if (ctx.options.multipliers !== undefined) {
    // The slots have the last problems. Without a bound, replicas may have diverged.
    const sound = problems.slice(-shape.slots).filter(({ dual }) => partitions === 1 || dual > 0);
    yield* keepDuals(
      ctx,
      sound.map(({ cursor }) => cursor.problem),
    );
  }
  if (partitions === 1) ctx.shareArray(buffers.solution);
  const { objective, gap, iteration } = summarize(ctx, problems);
  const bounds = problems.map(({ dual, status }) =>
    status === 'solved' || isBoundStrict(ctx) ? dual / shape.n : 0,
  );
  buffers.results.set([objective, gap, iteration, problems[0]!.wrong, ...bounds]);
});
