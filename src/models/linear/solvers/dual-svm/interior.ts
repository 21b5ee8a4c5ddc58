// The interior point method (predictor–corrector), the scheduler's side. With few columns of different scales, a dozen
// of its steps do more than thousands of passes of the ascent. The ascent then continues from the duals it found.
//
//   system     the Gram matrix, with rows weighted by how close they are to their margin, and its Cholesky factor
//   foretell   the predictor step, which aims at μ = 0: how far it gets decides how much μ is lowered
//   step       the corrector step, which is taken as far as all variables stay positive
import {
  cell,
  gramBytes,
  unitRecordAddress,
  columnSumsAddress,
  getShape,
  sumCell,
  weightsAddress,
  type SecondOrderCall,
  type Phases,
  type Scheduler,
} from './layout.ts';
import { runOnUnits, penaltyFactor, type Problem } from './problem.ts';
import { call } from '../../../core/parallel/call.ts';

const maxSteps = 60;
/** Fraction-to-boundary rule: a step covers at most this fraction of a variable's distance to 0. */
const boundaryFraction = 0.995;
/** Initial slack, as a multiple of the mean loss per row. Measured. */
const initialSlackFactor = 3;
/** Rounding error of f64 in a sum of squares. */
const slack = 1e-13;

/** State of the interior point method for the problem with index `number`. */
export type InteriorState = {
  readonly number: number;
  isLive: boolean;
  mu: number;
  step: number;
  /** Residual of the condition l2 w = Σ βx, relative to the residual at the initial point. */
  off: number;
};

export type ProblemRef = Pick<Problem, 'number'>;

/** Largest number of problems in a phase: each takes some 35 bytes of a message, whose size is limited. */
const maxProblemsPerPhase = 512;

export function* runSecondOrderPhase<State extends ProblemRef>(
  ctx: Scheduler,
  states: readonly State[],
  createCall: (state: State) => SecondOrderCall,
): Phases<void> {
  for (let from = 0; from < states.length; from += maxProblemsPerPhase) {
    const batch = states.slice(from, from + maxProblemsPerPhase);
    const calls: SecondOrderCall[] = [];
    for (const state of batch) calls[state.number] = createCall(state);
    const numbers = batch.map(({ number }) => number);
    yield* runOnUnits(ctx, numbers, { kind: 'inside', calls });
  }
}

const gramAddress = (ctx: Scheduler, number: number) =>
  ctx.buffer('grams') + number * gramBytes(getShape(ctx));
export const rhsAddress = (ctx: Scheduler, number: number) =>
  columnSumsAddress(ctx, getShape(ctx), number);

/** Builds and factorizes the Crammer–Singer system. */
function factorizeCrammerSinger(ctx: Scheduler, l2: number): boolean {
  const { kernels, options } = ctx;
  const { d, K, cells, length } = getShape(ctx);
  const A = ctx.buffer('system');
  call(ctx, 'together_matrix', {
    K,
    rowBytes: cells * 8,
    d,
    intercept: options.intercept ? 1 : 0,
    l2,
    slack,
    G: gramAddress(ctx, 0),
    A,
  });
  return kernels.cholesky(length, A) === 0;
}

/** Completes the right-hand side of a problem's system. */
export function addPenaltyToRhs(ctx: Scheduler, { number }: ProblemRef): void {
  const { kernels } = ctx;
  const shape = getShape(ctx);
  const { d, cells } = shape;
  const r = rhsAddress(ctx, number);
  kernels.f64_axpy(d * cells, -penaltyFactor(ctx), weightsAddress(ctx, shape, number), r);
}

/** Factorizes a problem's system; false if rounding errors leave no solution. */
export function factorize(ctx: Scheduler, { number }: ProblemRef): boolean {
  const { kernels, arena, options } = ctx;
  const shape = getShape(ctx);
  const { d, length, together } = shape;
  const l2 = penaltyFactor(ctx);
  const G = gramAddress(ctx, number);
  if (together) return factorizeCrammerSinger(ctx, l2);
  const { f64 } = arena;
  for (let j = 0; j < length; j++) {
    const diagonal = G / 8 + j * (length + 1);
    f64[diagonal]! += slack * f64[diagonal]! + (j < d ? l2 : 0);
  }
  const last = G / 8 + d * length;
  // If there is no intercept, or all rows have weight 0, decouple the last unknown (the intercept).
  if (!options.intercept || f64[last + d] === 0) {
    f64.fill(0, last, last + d);
    f64[last + d] = 1;
  }
  return kernels.cholesky(length, G) === 0;
}

/** Solves the factorized system, and shares the solution with the workers in `point`. */
export function solveSystem(ctx: Scheduler, { number }: ProblemRef): void {
  const { kernels, arena, options } = ctx;
  const { length, bytes, cells, K, together } = getShape(ctx);
  const [r, point] = [rhsAddress(ctx, number), ctx.buffer('point') + number * bytes];
  arena.copy(point, r, bytes);
  // Zero the intercepts that stay fixed: all if the model has no intercept, and the last one with Crammer–Singer.
  const intercepts = point / 8 + length - cells;
  const free = together ? K - 1 : 1;
  arena.f64.fill(0, intercepts + (options.intercept ? free : 0), intercepts + cells);
  kernels.cholesky_solve_vector(
    length,
    together ? ctx.buffer('system') : gramAddress(ctx, number),
    point,
  );
  ctx.share('point', number * bytes, bytes);
}

/** Shares a problem's weights with the workers, in `point`. */
export function shareWeights(ctx: Scheduler, { number }: ProblemRef): void {
  const shape = getShape(ctx);
  const { bytes } = shape;
  const [point, w] = [ctx.buffer('point') + number * bytes, weightsAddress(ctx, shape, number)];
  ctx.arena.copy(point, w, bytes);
  ctx.share('point', number * bytes, bytes);
}

/** The longest feasible step, and the mean complementarity product before and after it. */
function computeStepLength(ctx: Scheduler, { number }: InteriorState) {
  const { partitions, arena } = ctx;
  const readSum = (index: number) => sumCell(ctx, number, cell.loss + index);
  let maxRatio = 0;
  for (let p = 0; p < partitions; p++) {
    const line = unitRecordAddress(ctx, number * partitions + p) / 8;
    maxRatio = Math.max(maxRatio, arena.f64[line + cell.loss]!);
  }
  const step = Math.min(1, boundaryFraction / maxRatio);
  const sum = readSum(1) + step * (readSum(2) + step * readSum(3));
  return { step, sum, mean: readSum(1) / readSum(4), meanAfter: sum / readSum(4) };
}

/** Chooses μ for the corrector step: the more progress the predictor makes, the lower μ. */
function chooseMu(ctx: Scheduler, state: InteriorState): void {
  const { kernels } = ctx;
  const { length, bytes } = getShape(ctx);
  const { number } = state;
  const { mean, meanAfter } = computeStepLength(ctx, state);
  state.mu = mean * Math.max(0, meanAfter / mean) ** 3;
  const correctorTerms = ctx.buffer('besides') + number * 2 * bytes;
  const r = rhsAddress(ctx, number);
  kernels.f64_axpy(length, 1, correctorTerms, r);
  kernels.f64_axpy(length, state.mu, correctorTerms + bytes, r);
}

/** Takes the corrector step; returns true if the problem has converged. */
function takeCorrectorStep(ctx: Scheduler, state: InteriorState): boolean {
  const { kernels, options } = ctx;
  const { number } = state;
  const shape = getShape(ctx);
  const { step, sum } = computeStepLength(ctx, state);
  const [point, w] = [
    ctx.buffer('point') + number * shape.bytes,
    weightsAddress(ctx, shape, number),
  ];
  const squares = kernels.f64_dot(shape.d * shape.cells, w, w);
  const value = sumCell(ctx, number, cell.loss + 5) + (penaltyFactor(ctx) / 2) * squares;
  kernels.f64_axpy(shape.length, step, point, w);
  state.step = step;
  state.off *= 1 - step;
  return sum <= 0.1 * options.tolerance * value && state.off <= 1e-6;
}

export function* beginInteriorPoint(
  ctx: Scheduler,
  problems: readonly Problem[],
): Phases<readonly InteriorState[]> {
  const { n } = getShape(ctx);
  for (const problem of problems) shareWeights(ctx, problem);
  yield* runSecondOrderPhase(ctx, problems, ({ primal }) => {
    const loss = Math.max(primal / n, Number.MIN_VALUE);
    return { part: 'begin', delta: initialSlackFactor * loss };
  });
  return problems.map(({ number }) => ({ number, isLive: true, mu: 0, step: 0, off: 1 }));
}

/** Takes one predictor–corrector step. `steps`: the number of steps so far. */
export function* stepInteriorPoint(
  ctx: Scheduler,
  states: readonly InteriorState[],
  steps: number,
): Phases<void> {
  const isLast = steps + 1 === maxSteps || ctx.ending;
  let live = states.filter((state) => state.isLive);
  yield* runSecondOrderPhase(ctx, live, ({ step, mu }) => ({ part: 'system', step, mu }));
  for (const state of live) {
    state.step = 0;
    addPenaltyToRhs(ctx, state);
    state.isLive = factorize(ctx, state);
    if (state.isLive) solveSystem(ctx, state);
  }
  live = live.filter((state) => state.isLive);
  yield* runSecondOrderPhase(ctx, live, () => ({ part: 'foretell' }));
  for (const state of live) {
    chooseMu(ctx, state);
    solveSystem(ctx, state);
  }
  yield* runSecondOrderPhase(ctx, live, ({ mu }) => ({ part: 'step', mu }));
  for (const state of live) state.isLive = !takeCorrectorStep(ctx, state) && !isLast;
}

/** Ends the interior point method: stores its duals, and recomputes the weights from them. */
export function* endInteriorPoint(ctx: Scheduler, states: readonly InteriorState[]): Phases<void> {
  const { kernels, arena } = ctx;
  const shape = getShape(ctx);
  const { d, cells } = shape;
  yield* runSecondOrderPhase(ctx, states, ({ step, mu }) => ({ part: 'end', step, mu }));
  for (const { number } of states) {
    const [r, w] = [rhsAddress(ctx, number), weightsAddress(ctx, shape, number)];
    arena.f64.fill(0, w / 8, w / 8 + d * cells);
    kernels.f64_axpy(d * cells, 1 / penaltyFactor(ctx), r, w);
  }
}
