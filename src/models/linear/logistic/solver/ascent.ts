// L2 on wide, sparse data begins with a dual ascent (assembly/logistic/ascent.ts; with a margin
// assembly/margin/ascent.ts): a handful of passes gain as much as some thirty of Newton's method.
//
//   pass:  partitions take turns, some at once, to ascend over part of their rows on copies of w, in an order
//          that is new each pass; w ← w + (1/σ) Σ_p Δw_p     (lanes.ts)
//
// Partitions of a softmax take turns in an order that is new each pass, too: where all values are positive, a fixed
// one makes each pass gain much less.
//
// It ends when the estimated gap is small enough, or a pass no longer changes much: then Newton's steps continue from
// its w. The intercept is a feature of value B, whose ridge pulls towards a centre that moves (method of
// multipliers): in the end it is not penalized.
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

/** The first passes start without knowledge of the rows. */
const early = 3;
/** One pass too many costs less than the Newton steps that a wrong estimate would need. */
const margin = 0.2;
const passesMax = 30;
/** A pass that lowers the gap by less than this share is worth less than a step of Newton's method. */
const stalled = 0.5;

/** With a margin more lanes at once take more passes, and more merges. Measured. */
const marginLanes = 2;

/** An ascent that has w = 0 and this intercept. */
export const openAscent = (intercept: Ascent['centre']): Ascent => ({
  pass: 0,
  met: undefined,
  centre: intercept,
  pull: 0,
});

/** Numbers of a state for so many intercepts. */
const numbersOf = (value: Ascent['centre'], count: number): readonly number[] =>
  Array.from({ length: count }, (_, k) => (typeof value === 'number' ? value : (value[k] ?? 0)));

/**
 * Rounds of a softmax's pass, for which partitions come in a new order: measured, with one the gap falls a third as
 * fast.
 */
const classRounds = 3;

/** Turns of a pass, in which partitions ascend at once. */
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
  // A round goes over all columns, and sends those that hosts have in common: it is worth an entry for each column.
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
  // The next pass would start from the state that this one has left.
  const left = last === Infinity ? met : met * Math.min(1, met / last);
  const isEnough = left <= margin * options.tolerance * value;
  const isSlow = ascent.pass > early && met > stalled * last;
  return !isEnough && !isSlow && ascent.pass < Math.min(passesMax, options.passes) && !ctx.ending;
}
