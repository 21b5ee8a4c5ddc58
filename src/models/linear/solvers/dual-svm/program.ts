// Models with a margin by dual coordinate ascent with shrinking, and a certificate.
//
//   ascend   every problem's replicas ascend over the rows on their lists, and are merged (shared/replicas.ts).
//            A row leaves the list if it satisfies its condition by more than the worst violation. A single replica
//            runs many passes in one phase
//   measure  once a pass's estimate of the gap is small enough: primal and dual value over all rows. Rows that
//            violate their condition go back on the list
//   inside   second-order methods. With few columns, squared losses use Newton's method from the start (newton.ts);
//            other losses switch to an interior point method (interior.ts) once the ascent has taken as long as that
//            would. With many columns, squared losses switch to Newton's method after many passes (ascent-budget.ts)
//
// Replicas are the partitions, and sums follow the reduction tree: results are bit-identical on any number of threads and
// hosts. Each one-vs-rest class is a separate problem, so threads can divide the classes among them.
import { assert } from '../../../../base/assert.ts';
import { walkPasses } from '../../../../engine/program/passes.ts';
import { defineProgram } from '../../../../engine/program/program.ts';
import { stepwise, type StepState } from '../../../../engine/program/steps.ts';
import { chooseInterceptScale, planMerges } from '../../shared/replicas.ts';
import type { InitialWeights } from '../../../core/warm-start-checks.ts';
import {
  beginInteriorPoint,
  stepInteriorPoint,
  endInteriorPoint,
  type InteriorState as Interior,
} from './interior.ts';
import { updateMultipliers, resetMultipliers } from './intercepts.ts';
import {
  canUseSecondOrder,
  cell,
  listCheckpointParts,
  unitRecordBytes,
  unitRecordAddress,
  marginBuffers,
  columnSumsAddress,
  getShape,
  weightsAddress,
  type MarginOptions,
  type Phases,
  type Scheduler,
  type Work,
} from './layout.ts';
import {
  createGapLimit,
  writeResults,
  runOnUnits,
  measureGaps,
  getGapEstimate,
  createProblem,
  countPasses,
  penaltyFactor,
  type Problem,
} from './problem.ts';
import { isAscentBudgetSpent, maxAscentPasses, estimateAscentBudget } from './ascent-budget.ts';
import { beginNewton, stepNewton, endNewton, type NewtonState as Descent } from './newton.ts';
import { pushMargin, startMargin } from './worker.ts';
import type { MarginState } from './unit.ts';

/** Sums up the partitions' counts from `open`. */
function sumCounts(ctx: Scheduler) {
  const { K } = getShape(ctx);
  const at = ctx.buffer('counts');
  ctx.kernels.f64_sum_parts(K + 2, ctx.partitions, at, at);
  const [norms = 0, labels = 0, ...classes] = ctx.arena.f64.subarray(at / 8, at / 8 + K + 2);
  return { norms, labels, classes };
}

/** Writes the cost of a row of each class. */
function writeCosts(ctx: Scheduler, classes: readonly number[]): void {
  const { n, K } = getShape(ctx);
  const { classWeights } = ctx.options;
  const balancedCosts = classes.map((count) => n / (K * Math.max(1, count)));
  ctx.arena.f64.set(
    classWeights === 'balanced' ? balancedCosts : classWeights.slice(0, K),
    ctx.buffer('classCosts') / 8,
  );
  ctx.share('classCosts', 0, K * 8);
}

/** Sets the weights to 0, which matches duals of 0, and the intercepts to `intercept`. */
function clearWeights(ctx: Scheduler, { number }: Problem, intercept: number): void {
  const shape = getShape(ctx);
  const w = weightsAddress(ctx, shape, number) / 8;
  const intercepts = w + shape.length - shape.cells;
  ctx.arena.f64.fill(0, w, intercepts).fill(intercept, intercepts, intercepts + shape.cells);
}

/** Loads a warm-start model's weights. They remain the result until better ones are found. */
function loadWarmStart(ctx: Scheduler, { number }: Problem, from: InitialWeights): void {
  const { f32, f64 } = ctx.arena;
  const shape = getShape(ctx);
  const { d, K, cells, width, together } = shape;
  const w = weightsAddress(ctx, shape, number) / 8;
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
  /** σ′ of the replicas. */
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

const isInSecondOrder = ({ descents, interiors }: State): boolean =>
  descents.length + interiors.length > 0;

function shareStopConditions(ctx: Scheduler, problems: readonly Problem[]): void {
  for (const { number, enough, nextPass } of problems) {
    const line = unitRecordAddress(ctx, number);
    ctx.arena.f64[line / 8 + cell.gapThreshold] = enough;
    ctx.arena.f64[line / 8 + cell.nextCheck] = nextPass;
    ctx.share('lines', number * unitRecordBytes, unitRecordBytes);
  }
}

/** Runs one pass over the problems' lists. With a single replica, runs as many passes as fit into a phase. */
function* ascend(
  ctx: Scheduler,
  live: readonly Problem[],
  { boost, sigma, steps, wasInside }: State & { readonly boost: number },
): Phases<void> {
  const { kernels, partitions, options } = ctx;
  const shape = getShape(ctx);
  const { n, bytes, length } = shape;
  // A round copies and merges the weights of all replicas, which must not take longer than visiting their rows.
  const maxUsefulRounds = Math.floor((n * shape.entries) / (partitions * Math.max(1, shape.d)));
  const rounds = Math.max(1, Math.min(maxUsefulRounds, planMerges(n, partitions).rounds));
  const ascentArgs = {
    rounds,
    passes: wasInside ? options.passes - steps : maxAscentPasses(ctx),
    entries: Math.min(
      phaseEntries / live.length,
      wasInside ? Infinity : estimateAscentBudget(ctx) * shape.entries,
    ),
    inverse: 1 / penaltyFactor(ctx),
    boost,
    lanes: sigma,
  };
  const numbers = live.map(({ number }) => number);
  if (partitions === 1) shareStopConditions(ctx, live);
  for (let round = 0; round < rounds; round++) {
    for (const number of numbers) ctx.share('vector', number * bytes, bytes);
    yield* runOnUnits(ctx, numbers, { kind: 'ascend', round, ...ascentArgs });
    if (partitions === 1) continue;
    for (const number of numbers) {
      const parts = columnSumsAddress(ctx, shape, number);
      kernels.f64_axpy(length, 1 / sigma, parts, weightsAddress(ctx, shape, number));
    }
  }
  if (partitions > 1) for (const number of numbers) updateMultipliers(ctx, shape, number);
}

const isOutOfPasses = (ctx: Scheduler, { steps }: State, problem: Problem): boolean =>
  ctx.ending || steps + countPasses(ctx, problem) >= ctx.options.passes;

/** Problems that are not solved yet, and may have more passes. */
function listUnsolved(ctx: Scheduler, state: State): readonly Problem[] {
  const { problems } = state;
  const allowed = createGapLimit(problems, ctx.options.tolerance);
  return problems.filter(
    (problem) =>
      problem.primal - problem.dual > allowed(problem) && !isOutOfPasses(ctx, state, problem),
  );
}

/** Measures the gap of each problem that is probably solved, or whose next check is due. */
function* measureDue(ctx: Scheduler, live: readonly Problem[], state: State): Phases<void> {
  const allowed = createGapLimit(state.problems, ctx.options.tolerance);
  const due = live.filter((problem) => {
    const isDue = countPasses(ctx, problem) >= problem.nextPass;
    return (
      isDue || getGapEstimate(ctx, problem) <= problem.enough || isOutOfPasses(ctx, state, problem)
    );
  });
  if (due.length > 0) yield* measureGaps(ctx, due);
  // Schedule the next check, assuming that the true gap falls in proportion to the passes' estimate of it.
  for (const problem of due) {
    const { primal, dual } = problem;
    problem.nextPass = 3 * countPasses(ctx, problem);
    problem.enough =
      0.9 * getGapEstimate(ctx, problem) * Math.min(1, allowed(problem) / (primal - dual));
  }
}

/** Switches these problems to Newton's method or the interior point method. */
function* beginSecondOrder(ctx: Scheduler, live: readonly Problem[], state: State): Phases<void> {
  state.wasInside = true;
  if (ctx.options.squared) state.descents = yield* beginNewton(ctx, live);
  else state.interiors = yield* beginInteriorPoint(ctx, live);
}

/** Takes a Newton or interior-point step. After the last one, the ascent takes over again. */
function* stepSecondOrder(ctx: Scheduler, state: State): Phases<void> {
  const { descents, interiors, steps, problems } = state;
  if (descents.length > 0) yield* stepNewton(ctx, descents, steps);
  else yield* stepInteriorPoint(ctx, interiors, steps);
  state.steps += 1;
  const methodStates = [...descents, ...interiors];
  if (methodStates.some(({ isLive }) => isLive)) return;
  const ended = methodStates.map(({ number }) => problems[number]!);
  if (interiors.length > 0) {
    // Measure the interior point weights before `endInteriorPoint` rebuilds them from the duals. The rebuilt weights have
    // rounding errors, which matter for columns of large numbers.
    yield* measureGaps(ctx, ended, 'others');
    yield* endInteriorPoint(ctx, interiors);
  } else endNewton(ctx, descents);
  yield* measureGaps(ctx, ended, interiors.length > 0 ? 'of duals' : 'shown');
  for (const { number } of ended) resetMultipliers(ctx, getShape(ctx), number);
  Object.assign(state, { descents: [], interiors: [] });
}

/** Starts with duals and weights of 0, after measuring a warm-start model if given. */
function* begin(ctx: Scheduler, intercept: number): Phases<State> {
  const { options, partitions } = ctx;
  const shape = getShape(ctx);
  const problems = Array.from({ length: shape.problems }, (_, number) => createProblem(number));
  const numbers = problems.map(({ number }) => number);
  yield* runOnUnits(ctx, numbers, { kind: 'begin' });
  for (const problem of problems) {
    clearWeights(ctx, problem, intercept);
    if (options.from) loadWarmStart(ctx, problem, options.from);
  }
  yield* measureGaps(ctx, problems);
  for (const problem of problems) {
    clearWeights(ctx, problem, intercept);
    resetMultipliers(ctx, shape, problem.number);
  }
  const allowed = createGapLimit(problems, options.tolerance);
  for (const problem of problems) problem.enough = allowed(problem);
  const { sigma } = planMerges(shape.n, partitions);
  const secondOrder = { wasInside: !canUseSecondOrder(ctx), descents: [], interiors: [] };
  return { problems, sigma, least: Infinity, steps: 0, ...secondOrder };
}

/** Sorts the lists once if the rows are in a file. A checkpoint of an in-memory run has them unsorted. */
function* sortLists(ctx: Scheduler, state: State): Phases<void> {
  const isInFile = getShape(ctx).data.spill !== undefined;
  const numbers = state.problems.map(({ number }) => number);
  if (isInFile && state.inBlocks !== true) yield* runOnUnits(ctx, numbers, { kind: 'sort' });
  state.inBlocks = isInFile;
}

/** Continues all unsolved problems. Returns true if none is left. */
function* runPass(ctx: Scheduler, state: State, boost: number): Phases<boolean> {
  if (!isInSecondOrder(state)) {
    const live = listUnsolved(ctx, state);
    if (live.length === 0) return true;
    const isSquared = ctx.options.squared && !getShape(ctx).products;
    if (!state.wasInside && (isSquared || isAscentBudgetSpent(ctx, live))) {
      yield* beginSecondOrder(ctx, live, state);
    } else {
      yield* sortLists(ctx, state);
      yield* ascend(ctx, live, { ...state, boost });
      yield* measureDue(ctx, live, state);
    }
  }
  if (isInSecondOrder(state)) yield* stepSecondOrder(ctx, state);
  const { problems } = state;
  const primal = problems.reduce((sum, problem) => sum + problem.primal, 0);
  const gapEstimate = problems.reduce((sum, problem) => sum + getGapEstimate(ctx, problem), 0);
  const objective = primal / getShape(ctx).n;
  ctx.report({ pass: countTotalPasses(ctx, state), objective, gapMet: gapEstimate / primal });
  if (isInSecondOrder(state)) return false;
  // If conflicts between replicas keep the gap from falling, σ returns to the safe value.
  if (gapEstimate > 0.98 * state.least) state.sigma = Math.min(ctx.partitions, 1.25 * state.sigma);
  state.least = Math.min(state.least, gapEstimate);
  return listUnsolved(ctx, state).length === 0;
}

/** The most passes that any problem has had, plus the second-order steps. */
const countTotalPasses = (ctx: Scheduler, { problems, steps }: State): number =>
  steps + Math.max(...problems.map((problem) => countPasses(ctx, problem)));

function* steps(ctx: Scheduler): Phases<void> {
  const { options } = ctx;
  const { n } = getShape(ctx);
  yield* runOnUnits(ctx, [0], { kind: 'open' });
  const { norms, labels, classes } = sumCounts(ctx);
  writeCosts(ctx, classes);
  yield* runOnUnits(ctx, [0], { kind: 'weigh' });
  const boost = options.intercept ? chooseInterceptScale(norms / n) : 0;
  const state = yield* walkPasses<MarginOptions, Work, void, State>(ctx, {
    begin: () => begin(ctx, options.intercept ? labels / n : 0),
    pass: (current) => runPass(ctx, current, boost),
    keeps: (current) => listCheckpointParts(ctx, isInSecondOrder(current)),
    gather(current) {
      const numbers = current.problems.map(({ number }) => number);
      return runOnUnits(ctx, numbers, { kind: 'gather', inside: isInSecondOrder(current) });
    },
  });
  writeResults(ctx, state.problems, countTotalPasses(ctx, state));
}

export const dualSvmProgram = defineProgram<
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
