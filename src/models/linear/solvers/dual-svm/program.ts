// Models with a margin by dual coordinate ascent with shrinking, and a certificate.
//
//   ascend   every problem's lanes ascend over the rows on their lists, and are merged (../../shared/lanes.ts).
//            A row leaves the list if it satisfies its condition by more than the worst violation. A single lane
//            runs many passes in one phase
//   measure  once a pass's estimate of the gap is small enough: primal and dual value over all rows. Rows that
//            violate their condition go back on the list
//   inside   second-order methods. With few columns, squared losses use Newton's method from the start (newton.ts);
//            other losses switch to an interior point method (interior.ts) once the ascent has taken as long as that
//            would. With many columns, squared losses switch to Newton's method after many passes (patience.ts)
//
// Lanes are the partitions, and sums are taken in their order: the same bits on any number of threads and
// hosts. Each one-vs-rest class is a separate problem, so threads can divide the classes among them.
import { assert } from '../../../../base/assert.ts';
import { walkPasses } from '../../../../engine/program/passes.ts';
import { defineProgram } from '../../../../engine/program/program.ts';
import { stepwise, type StepState } from '../../../../engine/program/steps.ts';
import { boostFor, meetings } from '../../shared/lanes.ts';
import type { FirstWeights } from '../../../core/begin.ts';
import { enter, goOn, leave, type Path as Interior } from './interior.ts';
import { moveOn, rest } from './intercepts.ts';
import {
  canGoInside,
  cell,
  keptParts,
  lineBytes,
  lineOf,
  marginBuffers,
  partOf,
  shapeOf,
  weightsOf,
  type MarginOptions,
  type Phases,
  type Scheduler,
  type Work,
} from './layout.ts';
import {
  allowedGap,
  conclude,
  everyUnit,
  measure,
  metBy,
  openProblem,
  passesOf,
  penaltyFactor,
  type Problem,
} from './problem.ts';
import { isSlow, passesBefore, patience } from './patience.ts';
import { beginDescent, descend, takeDuals, type Path as Descent } from './newton.ts';
import { pushMargin, startMargin } from './worker.ts';
import type { MarginState } from './unit.ts';

/** Sums up the partitions' counts from `open`. */
function countsOf(ctx: Scheduler) {
  const { K } = shapeOf(ctx);
  const at = ctx.buffer('counts');
  ctx.kernels.f64_sum_parts(K + 2, ctx.partitions, at, at);
  const [norms = 0, labels = 0, ...classes] = ctx.arena.f64.subarray(at / 8, at / 8 + K + 2);
  return { norms, labels, classes };
}

/** Writes the cost of a row of each class. */
function writeCosts(ctx: Scheduler, classes: readonly number[]): void {
  const { n, K } = shapeOf(ctx);
  const { classWeights } = ctx.options;
  const even = classes.map((count) => n / (K * Math.max(1, count)));
  ctx.arena.f64.set(
    classWeights === 'balanced' ? even : classWeights.slice(0, K),
    ctx.buffer('classCosts') / 8,
  );
  ctx.share('classCosts', 0, K * 8);
}

/** Sets the weights to 0, which matches duals of 0, and the intercepts to `first`. */
function clearWeights(ctx: Scheduler, { number }: Problem, first: number): void {
  const shape = shapeOf(ctx);
  const w = weightsOf(ctx, shape, number) / 8;
  const intercepts = w + shape.length - shape.cells;
  ctx.arena.f64.fill(0, w, intercepts).fill(first, intercepts, intercepts + shape.cells);
}

/** Loads a warm-start model's weights. They remain the result until better ones are found. */
function writeGiven(ctx: Scheduler, { number }: Problem, from: FirstWeights): void {
  const { f32, f64 } = ctx.arena;
  const shape = shapeOf(ctx);
  const { d, K, cells, width, together } = shape;
  const w = weightsOf(ctx, shape, number) / 8;
  for (let j = 0; j <= d; j++) {
    const row = j < d ? from.weights + j * width * 4 : from.intercept;
    for (let k = 0; k < (together ? K : 1); k++) {
      f64[w + j * cells + k] = row === 0 ? 0 : f32[row / 4 + (together ? k : number)]!;
    }
  }
}

/** Budget of matrix entries visited in one phase, for all problems together: some tens of milliseconds of work. */
const phaseEntries = 1 << 24;

/** State between two passes. */
type State = {
  readonly problems: readonly Problem[];
  /** σ′ of the lanes. */
  sigma: number;
  /** The smallest gap estimate of any pass so far. */
  least: number;
  /** Number of Newton or interior-point steps so far. */
  steps: number;
  wasInside: boolean;
  /** True if the lists are sorted, so that the rows of each file block are contiguous. */
  inBlocks?: boolean;
  /** Problems that Newton's method (squared losses) or the interior point method (others) is working on. */
  descents: readonly Descent[];
  interiors: readonly Interior[];
};

const isInside = ({ descents, interiors }: State): boolean =>
  descents.length + interiors.length > 0;

/** Shares each problem's stopping conditions with the workers. */
function writeEnds(ctx: Scheduler, problems: readonly Problem[]): void {
  for (const { number, enough, nextPass } of problems) {
    const line = lineOf(ctx, number);
    ctx.arena.f64[line / 8 + cell.enough] = enough;
    ctx.arena.f64[line / 8 + cell.due] = nextPass;
    ctx.share('lines', number * lineBytes, lineBytes);
  }
}

/** Runs one pass over the problems' lists. With a single lane, runs as many passes as fit into a phase. */
function* ascend(
  ctx: Scheduler,
  live: readonly Problem[],
  { boost, sigma, steps, wasInside }: State & { readonly boost: number },
): Phases<void> {
  const { kernels, partitions, options } = ctx;
  const shape = shapeOf(ctx);
  const { n, bytes, length } = shape;
  // A round copies and merges the weights of all lanes, which must not take longer than visiting their rows.
  const worth = Math.floor((n * shape.entries) / (partitions * Math.max(1, shape.d)));
  const rounds = Math.max(1, Math.min(worth, meetings(n, partitions).rounds));
  const of = {
    rounds,
    passes: wasInside ? options.passes - steps : passesBefore(ctx),
    entries: Math.min(
      phaseEntries / live.length,
      wasInside ? Infinity : patience(ctx) * shape.entries,
    ),
    inverse: 1 / penaltyFactor(ctx),
    boost,
    lanes: sigma,
  };
  const numbers = live.map(({ number }) => number);
  if (partitions === 1) writeEnds(ctx, live);
  for (let round = 0; round < rounds; round++) {
    for (const number of numbers) ctx.share('vector', number * bytes, bytes);
    yield* everyUnit(ctx, numbers, { kind: 'ascend', round, ...of });
    if (partitions === 1) continue;
    for (const number of numbers) {
      const parts = partOf(ctx, shape, number * partitions);
      kernels.f64_merge(length, partitions, 1 / sigma, parts, weightsOf(ctx, shape, number));
    }
  }
  if (partitions > 1) for (const number of numbers) moveOn(ctx, shape, number);
}

/** True if a problem has used up its passes. */
const isOver = (ctx: Scheduler, { steps }: State, problem: Problem): boolean =>
  ctx.ending || steps + passesOf(ctx, problem) >= ctx.options.passes;

/** Problems that are not solved yet, and may have more passes. */
function openProblems(ctx: Scheduler, state: State): readonly Problem[] {
  const { problems } = state;
  const allowed = allowedGap(problems, ctx.options.tolerance);
  return problems.filter(
    (problem) => problem.primal - problem.dual > allowed(problem) && !isOver(ctx, state, problem),
  );
}

/** Measures the gap of each problem that is probably solved, or whose next check is due. */
function* measureDue(ctx: Scheduler, live: readonly Problem[], state: State): Phases<void> {
  const allowed = allowedGap(state.problems, ctx.options.tolerance);
  const due = live.filter((problem) => {
    const isOften = passesOf(ctx, problem) >= problem.nextPass;
    return isOften || metBy(ctx, problem) <= problem.enough || isOver(ctx, state, problem);
  });
  if (due.length > 0) yield* measure(ctx, due);
  // Schedule the next check, assuming that the true gap falls in proportion to the passes' estimate of it.
  for (const problem of due) {
    const { primal, dual } = problem;
    problem.nextPass = 3 * passesOf(ctx, problem);
    problem.enough = 0.9 * metBy(ctx, problem) * Math.min(1, allowed(problem) / (primal - dual));
  }
}

/** Switches these problems to Newton's method or the interior point method. */
function* goInside(ctx: Scheduler, live: readonly Problem[], state: State): Phases<void> {
  state.wasInside = true;
  if (ctx.options.squared) state.descents = yield* beginDescent(ctx, live);
  else state.interiors = yield* enter(ctx, live);
}

/** Takes a Newton or interior-point step. After the last one, the ascent takes over again. */
function* stepInside(ctx: Scheduler, state: State): Phases<void> {
  const { descents, interiors, steps, problems } = state;
  if (descents.length > 0) yield* descend(ctx, descents, steps);
  else yield* goOn(ctx, interiors, steps);
  state.steps += 1;
  const paths = [...descents, ...interiors];
  if (paths.some(({ isLive }) => isLive)) return;
  const ended = paths.map(({ number }) => problems[number]!);
  if (interiors.length > 0) {
    // Measure the interior point weights before `leave` rebuilds them from the duals. The rebuilt weights have
    // rounding errors, which matter for columns of large numbers.
    yield* measure(ctx, ended, 'others');
    yield* leave(ctx, interiors);
  } else takeDuals(ctx, descents);
  yield* measure(ctx, ended, interiors.length > 0 ? 'of duals' : 'shown');
  for (const { number } of ended) rest(ctx, shapeOf(ctx), number);
  Object.assign(state, { descents: [], interiors: [] });
}

/** Starts with duals and weights of 0, after measuring a warm-start model if given. `first`: initial intercept. */
function* begin(ctx: Scheduler, first: number): Phases<State> {
  const { options, partitions } = ctx;
  const shape = shapeOf(ctx);
  const problems = Array.from({ length: shape.problems }, (_, number) => openProblem(number));
  const numbers = problems.map(({ number }) => number);
  yield* everyUnit(ctx, numbers, { kind: 'begin' });
  for (const problem of problems) {
    clearWeights(ctx, problem, first);
    if (options.from) writeGiven(ctx, problem, options.from);
  }
  yield* measure(ctx, problems);
  for (const problem of problems) {
    clearWeights(ctx, problem, first);
    rest(ctx, shape, problem.number);
  }
  const allowed = allowedGap(problems, options.tolerance);
  for (const problem of problems) problem.enough = allowed(problem);
  const { sigma } = meetings(shape.n, partitions);
  const inside = { wasInside: !canGoInside(ctx), descents: [], interiors: [] };
  return { problems, sigma, least: Infinity, steps: 0, ...inside };
}

/** Sorts the lists once if the rows are in a file. A checkpoint of an in-memory run has them unsorted. */
function* sortLists(ctx: Scheduler, state: State): Phases<void> {
  const isInFile = shapeOf(ctx).data.spill !== undefined;
  const numbers = state.problems.map(({ number }) => number);
  if (isInFile && state.inBlocks !== true) yield* everyUnit(ctx, numbers, { kind: 'sort' });
  state.inBlocks = isInFile;
}

/** Continues all open problems. Returns whether none is left. */
function* pass(ctx: Scheduler, state: State, boost: number): Phases<boolean> {
  if (!isInside(state)) {
    const live = openProblems(ctx, state);
    if (live.length === 0) return true;
    const isSquared = ctx.options.squared && !shapeOf(ctx).products;
    if (!state.wasInside && (isSquared || isSlow(ctx, live))) {
      yield* goInside(ctx, live, state);
    } else {
      yield* sortLists(ctx, state);
      yield* ascend(ctx, live, { ...state, boost });
      yield* measureDue(ctx, live, state);
    }
  }
  if (isInside(state)) yield* stepInside(ctx, state);
  const { problems } = state;
  const primal = problems.reduce((sum, own) => sum + own.primal, 0);
  const met = problems.reduce((sum, own) => sum + metBy(ctx, own), 0);
  const objective = primal / shapeOf(ctx).n;
  ctx.report({ pass: passesIn(ctx, state), objective, gapMet: met / primal });
  if (isInside(state)) return false;
  // If conflicts between lanes keep the gap from falling, σ returns to the safe value.
  if (met > 0.98 * state.least) state.sigma = Math.min(ctx.partitions, 1.25 * state.sigma);
  state.least = Math.min(state.least, met);
  return openProblems(ctx, state).length === 0;
}

/** The most passes that any problem has had, plus the second-order steps. */
const passesIn = (ctx: Scheduler, { problems, steps }: State): number =>
  steps + Math.max(...problems.map((problem) => passesOf(ctx, problem)));

function* steps(ctx: Scheduler): Phases<void> {
  const { options } = ctx;
  const { n } = shapeOf(ctx);
  yield* everyUnit(ctx, [0], { kind: 'open' });
  const { norms, labels, classes } = countsOf(ctx);
  writeCosts(ctx, classes);
  yield* everyUnit(ctx, [0], { kind: 'weigh' });
  const boost = options.intercept ? boostFor(norms / n) : 0;
  const state = yield* walkPasses<MarginOptions, Work, void, State>(ctx, {
    begin: () => begin(ctx, options.intercept ? labels / n : 0),
    pass: (own) => pass(ctx, own, boost),
    keeps: (own) => keptParts(ctx, isInside(own)),
    gather(own) {
      const numbers = own.problems.map(({ number }) => number);
      return everyUnit(ctx, numbers, { kind: 'gather', inside: isInside(own) });
    },
  });
  conclude(ctx, state.problems, passesIn(ctx, state));
}

export const marginSolve = defineProgram<
  MarginOptions,
  Work,
  MarginState,
  StepState<Work, void>,
  void
>({
  name: 'margin',
  endsEarly: true,
  tables({ options }) {
    assert(options.lambda > 0, 'there is a penalty');
    return [];
  },
  buffers: marginBuffers,
  deltaBytes: () => 0,
  start: startMargin,
  push: pushMargin,
  ...stepwise<MarginOptions, Work, void>(steps),
});
