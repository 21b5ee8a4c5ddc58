// With L2 on wide, sparse data, the solver starts with dual coordinate ascent (assembly/logistic/ascent.ts, or
// assembly/margin/ascent.ts for margin losses). A handful of its passes gain as much as about thirty Newton passes.
//
//   pass:  partitions take turns, several at a time. Each ascends over part of its rows on a copy of w, in a row order
//          that is reshuffled each pass; w ← w + (1/σ) Σ_p Δw_p     (lanes.ts)
//
// For a softmax, the order of the partitions is reshuffled too. If all feature values are positive, a fixed order makes
// each pass gain much less.
//
// The ascent ends when the estimated gap is small enough, or when progress stalls. Newton's method then continues from
// its w. The intercept is treated as a constant feature of value B. Its L2 penalty pulls towards a moving centre
// (method of multipliers), so at convergence the intercept is not penalized.
import { createPrng } from '../../../../base/prng.ts';
import { boostFor, meetings } from '../../shared/lanes.ts';
import {
  cell,
  everyPartition,
  isMargin,
  isSpread,
  lanesOf,
  shapeOf,
  type Phases,
  type Scheduler,
} from './layout.ts';
import type { Step } from '../../shared/steps.ts';
import { sumCell } from '../../shared/sums.ts';
import { machineOf, penalties, type Ascent, type Solver } from './state.ts';
import { interceptsOf, over } from './vectors.ts';

/** The stall test skips this many first passes, which start from uninformed duals. */
const early = 3;
/** Safety factor on the tolerance: an extra pass costs less than the Newton steps after stopping too early. */
const margin = 0.2;
const passesMax = 30;
/** The ascent has stalled if a pass lowers the gap by less than this share: a Newton step then gains more. */
const stalled = 0.5;

/** Partitions that ascend at once for margin losses. In measurements, more lanes needed more passes and merges. */
const marginLanes = 2;

/** The initial state of an ascent: w = 0, and the given intercept. */
export const openAscent = (intercept: Ascent['centre']): Ascent => ({
  pass: 0,
  met: undefined,
  centre: intercept,
  pull: 0,
});

/** Expands a state value, scalar or array, to one number for each of `count` intercepts. */
const numbersOf = (value: Ascent['centre'], count: number): readonly number[] =>
  Array.from({ length: count }, (_, k) => (typeof value === 'number' ? value : (value[k] ?? 0)));

/**
 * Minimum rounds per pass for a softmax. Each round reshuffles the partitions. In measurements, a single round made the
 * gap fall only a third as fast.
 */
const classRounds = 3;

/** The turns of a pass. Each turn is a set of partitions that ascend at the same time. */
function turnsOf({ seed, options }: Scheduler, pass: number, rounds: number, every: number) {
  const prng = createPrng(seed, pass);
  return Array.from({ length: rounds }, (_, round) => {
    const left = Array.from({ length: every }, (_, first) => first);
    const next = () => (options.classes === undefined ? 0 : prng.below(left.length));
    return Array.from({ length: every }, () => {
      const [first = 0] = left.splice(next(), 1);
      return { round, turn: { first, every } };
    });
  }).flat();
}

/** Lets each partition ascend over its rows; returns ‖w‖². */
function* climb(solver: Solver, l2: number, pass: number, boost: number): Phases<number> {
  const { ctx, c0, c1 } = solver;
  const { data, n } = shapeOf(ctx);
  const { partitions } = ctx;
  const lanes = isMargin(ctx.options.loss) ? marginLanes : lanesOf(data);
  const every = Math.max(1, Math.floor(partitions / lanes));
  const { rounds: meets, sigma } = meetings(n, Math.ceil(partitions / every));
  const least = ctx.options.classes === undefined ? 1 : classRounds;
  // With spread vectors, a round visits all columns and sends the shared ones. So the number of rounds is capped at
  // the mean number of entries per column.
  const worth = isSpread(ctx) ? Math.floor(data.nonzeros / data.columns) : Infinity;
  const rounds = Math.max(least, Math.min(worth, Math.round(meets / every)));
  const machine = machineOf(solver);
  const of = { pass, rounds, c0, c1, machine, inverse: 1 / l2, boost, lanes: sigma } as const;
  const turns = turnsOf(ctx, pass, rounds, every);
  yield* over(ctx, ['show', 'w', turns[0]!.turn]);
  for (const [step, own] of turns.entries()) {
    yield* everyPartition(ctx, { kind: 'round', ...of, ...own });
    const next: Step[] = step + 1 < turns.length ? [['show', 'w', turns[step + 1]!.turn]] : [];
    yield* over(ctx, ['add', 1 / sigma, 'w', own.turn], ...next);
  }
  const [squares = 0] = yield* over(ctx, ['f64_dot', 'columns', 'w', 'w']);
  return squares;
}

/** Runs a pass; returns whether the ascent continues. */
export function* ascend(solver: Solver, ascent: Ascent): Phases<boolean> {
  const { ctx, v, state } = solver;
  const { options } = ctx;
  const { n, width } = shapeOf(ctx);
  const { l2 } = penalties(solver);
  const boost = options.intercept ? boostFor(sumCell(ctx, cell.norms) / n) : 0;
  const [centre, pull] = [ascent.centre, ascent.pull].map((value) => numbersOf(value, width));
  const begun = centre!.map((value, k) => value + boost * pull![k]!);
  const intercepts = interceptsOf(ctx, v.w);
  intercepts.set(begun);
  ascent.pass += 1;
  const squares = yield* climb(solver, l2, ascent.pass, boost);
  state.passes += 1;
  if (boost > 0)
    ascent.pull = pull!.map((value, k) => value + (intercepts[k]! - begun[k]!) / boost);
  const pulled = numbersOf(ascent.pull, width);
  ascent.centre = centre!.map((value, k) => value + boost * pulled[k]!);

  const met = sumCell(ctx, cell.met);
  const value = sumCell(ctx, cell.metLoss) + (l2 / 2) * squares;
  ctx.report({ pass: state.passes, gapMet: met / value });
  const last = ascent.met ?? Infinity;
  ascent.met = met;
  // `met` is the gap measured during the pass. The gap that remains after it is extrapolated from its rate of decrease.
  const left = last === Infinity ? met : met * Math.min(1, met / last);
  const isEnough = left <= margin * options.tolerance * value;
  const isSlow = ascent.pass > early && met > stalled * last;
  return !isEnough && !isSlow && ascent.pass < Math.min(passesMax, options.passes) && !ctx.ending;
}
