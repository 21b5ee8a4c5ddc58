// With L2 on wide, sparse data, the solver starts with dual coordinate ascent (assembly/logistic/ascent.ts, or
// assembly/margin/ascent.ts for margin losses). A handful of its passes gain as much as about thirty Newton passes.
//
//   pass:  partitions take turns, several at a time. Each ascends over part of its rows on a copy of w, in a row order
//          that is reshuffled each pass; w ← w + (1/σ) Σ_p Δw_p     (replicas.ts)
//
// For a softmax, the order of the partitions is reshuffled too. If all feature values are positive, a fixed order makes
// each pass gain much less.
//
// The ascent ends when the estimated gap is small enough, or when progress stalls. Newton's method then continues from
// its w. The intercept is treated as a constant feature of value B. Its L2 penalty pulls towards a moving centre
// (method of multipliers), so at convergence the intercept is not penalized.
import { createPrng } from '../../../../base/prng.ts';
import type { PartitionGroup } from '../../../../engine/collectives/sparse-operations.ts';
import { chooseInterceptScale, planMerges } from '../../shared/replicas.ts';
import {
  cell,
  isMarginLoss,
  isSharded,
  countReplicas,
  getShape,
  usesDualAscent,
  type Phases,
  type Scheduler,
} from './layout.ts';
import type { VectorOp } from '../../shared/vector-ops.ts';
import { sumCell } from '../../shared/sums.ts';
import { currentMachine, getPenalties, type Ascent, type Solver } from './state.ts';
import { viewIntercepts, applyOps, runAndReduce } from './vectors.ts';

/** The stall test skips this many first passes, which start from uninformed duals. */
const warmupPasses = 3;
/** Safety factor on the tolerance: an extra pass costs less than the Newton steps after stopping too early. */
const toleranceFactor = 0.2;
const maxPasses = 30;
/** The ascent has stalled if a pass lowers the gap by less than this fraction: a Newton step then gains more. */
const stallRatio = 0.5;

/** Partitions that ascend at once for margin losses. In measurements, more replicas needed more passes and merges. */
const marginReplicas = 2;

/** The initial state of an ascent: w = 0, and the given intercept. */
export const createAscent = (intercept: Ascent['centre']): Ascent => ({
  pass: 0,
  met: undefined,
  centre: intercept,
  pull: 0,
});

/** Expands a state value, scalar or array, to one number for each of `count` intercepts. */
const expandPerIntercept = (value: Ascent['centre'], count: number): readonly number[] =>
  Array.from({ length: count }, (_, k) => (typeof value === 'number' ? value : (value[k] ?? 0)));

/**
 * Minimum rounds per pass for a softmax. Each round reshuffles the partitions. In measurements, a single round made the
 * gap fall only a third as fast.
 */
const minSoftmaxRounds = 3;

/** Number of turns in a round. */
function countTurns(ctx: Scheduler): number {
  const { data } = getShape(ctx);
  const replicas = isMarginLoss(ctx.options.loss) ? marginReplicas : countReplicas(data);
  return Math.max(1, Math.floor(ctx.partitions / replicas));
}

/** The groups of partitions that take turns; none without an ascent. */
export function listTurnGroups(ctx: Scheduler): readonly PartitionGroup[] {
  const stride = usesDualAscent(ctx) ? countTurns(ctx) : 0;
  return Array.from({ length: stride }, (_, first) => ({ first, stride }));
}

/** The turns of a pass. Each turn is a set of partitions that ascend at the same time. */
function planTurns({ seed, options }: Scheduler, pass: number, rounds: number, stride: number) {
  const prng = createPrng(seed, pass);
  return Array.from({ length: rounds }, (_, round) => {
    const remaining = Array.from({ length: stride }, (_, first) => first);
    const next = () => (options.classes === undefined ? 0 : prng.below(remaining.length));
    return Array.from({ length: stride }, () => {
      const [first = 0] = remaining.splice(next(), 1);
      return { round, turn: { first, stride } };
    });
  }).flat();
}

/** Lets each partition ascend over its rows; returns ‖w‖². */
function* runAscentPass(solver: Solver, l2: number, pass: number, boost: number): Phases<number> {
  const { ctx, c0, c1 } = solver;
  const { data, n } = getShape(ctx);
  const { partitions } = ctx;
  const every = countTurns(ctx);
  const { rounds: merges, sigma } = planMerges(n, Math.ceil(partitions / every));
  const minRounds = ctx.options.classes === undefined ? 1 : minSoftmaxRounds;
  // With sharded vectors, a round visits all columns and sends the shared ones. So the number of rounds is capped at
  // the mean number of entries per column.
  const maxUsefulRounds = isSharded(ctx) ? Math.floor(data.nonzeros / data.columns) : Infinity;
  const rounds = Math.max(minRounds, Math.min(maxUsefulRounds, Math.round(merges / every)));
  const machine = currentMachine(solver);
  const roundArgs = {
    pass,
    rounds,
    c0,
    c1,
    machine,
    inverse: 1 / l2,
    boost,
    lanes: sigma,
  } as const;
  const turns = planTurns(ctx, pass, rounds, every);
  yield* applyOps(ctx, ['show', 'w', turns[0]!.turn]);
  for (const [step, slot] of turns.entries()) {
    const next: VectorOp[] = step + 1 < turns.length ? [['show', 'w', turns[step + 1]!.turn]] : [];
    const target = { vector: 'w', turn: { group: slot.turn, factor: 1 / sigma } };
    yield* runAndReduce(ctx, { kind: 'round', ...roundArgs, ...slot }, target, ...next);
  }
  const [squares = 0] = yield* applyOps(ctx, ['f64_dot', 'columns', 'w', 'w']);
  return squares;
}

/** Runs a pass; returns whether the ascent continues. */
export function* ascend(solver: Solver, ascent: Ascent): Phases<boolean> {
  const { ctx, v, state } = solver;
  const { options } = ctx;
  const { n, width } = getShape(ctx);
  const { l2 } = getPenalties(solver);
  const boost = options.intercept ? chooseInterceptScale(sumCell(ctx, cell.norms) / n) : 0;
  const [centre, pull] = [ascent.centre, ascent.pull].map((value) =>
    expandPerIntercept(value, width),
  );
  const initial = centre!.map((value, k) => value + boost * pull![k]!);
  const intercepts = viewIntercepts(ctx, v.w);
  intercepts.set(initial);
  ascent.pass += 1;
  const squares = yield* runAscentPass(solver, l2, ascent.pass, boost);
  state.passes += 1;
  if (boost > 0)
    ascent.pull = pull!.map((value, k) => value + (intercepts[k]! - initial[k]!) / boost);
  const pulled = expandPerIntercept(ascent.pull, width);
  ascent.centre = centre!.map((value, k) => value + boost * pulled[k]!);

  const gapEstimate = sumCell(ctx, cell.gapEstimate);
  const value = sumCell(ctx, cell.passLoss) + (l2 / 2) * squares;
  ctx.report({ pass: state.passes, gapMet: gapEstimate / value });
  const previousGap = ascent.met ?? Infinity;
  ascent.met = gapEstimate;
  // `gapEstimate` is the gap measured during the pass. The gap that remains after it is extrapolated from its rate of decrease.
  const remainingGap =
    previousGap === Infinity ? gapEstimate : gapEstimate * Math.min(1, gapEstimate / previousGap);
  const isEnough = remainingGap <= toleranceFactor * options.tolerance * value;
  const isSlow = ascent.pass > warmupPasses && gapEstimate > stallRatio * previousGap;
  return !isEnough && !isSlow && ascent.pass < Math.min(maxPasses, options.passes) && !ctx.ending;
}
