// The problems of a model with a margin, the scheduler's side: their weights and their duality gaps.
//
//   primal   Σ φ(y − z) + l2/2 ‖w‖² at the weights as they are saved, in f32
//   dual     Σ (βy − ε|β| − Dβ²/2) − ‖Σ βx‖²/2 l2, with Σ β = 0 if there is an intercept: to get there, the
//            positive or the negative duals, whichever weigh more, are scaled down
import { balance, ranges } from '../../../../engine/scheduler/rotation.ts';
import {
  cell,
  unitRecordAddress,
  dualSum,
  columnSumsAddress,
  results,
  getShape,
  sumCell,
  weightsAddress,
  type Phase,
  type Phases,
  type Scheduler,
} from './layout.ts';
import { listSums } from './sums.ts';

export type Problem = {
  readonly number: number;
  /** The best primal and dual values so far, and the number of misclassified rows at the best primal. */
  primal: number;
  dual: number;
  wrong: number;
  /** The gap is measured again at pass `nextPass`, or once a pass's estimate of it is at most `enough`. */
  nextPass: number;
  enough: number;
};

export const createProblem = (number: number): Problem => ({
  number,
  primal: Infinity,
  dual: -Infinity,
  wrong: 0,
  nextPass: 4,
  enough: Infinity,
});

/** A phase for all units of some problems, each on a worker of the host that has its rows. */
export function* runOnUnits(
  ctx: Scheduler,
  problems: readonly number[],
  phase: Phase,
): Phases<void> {
  const { partitions, workers, hosts, arena } = ctx;
  const assign = (lists: readonly (readonly number[])[]) =>
    lists.map((list) => ({ ...phase, problems: list }));
  if (partitions > 1) {
    yield assign(Array.from({ length: workers }, () => problems));
    for (const { at, offset, bytes } of listSums(ctx, phase, problems)) {
      arena.copy(at, ctx.buffer('packed') + offset, bytes);
    }
  } else if (hosts.length > 1) {
    yield assign(ranges(1, workers).map(({ first, last }) => (last > first ? problems : [])));
  } else {
    // The assignment of work to threads does not change the result.
    const cost = (unit: number) => arena.f64[unitRecordAddress(ctx, unit) / 8 + cell.active]! || 1;
    yield assign(balance(problems, Math.min(workers, problems.length), cost));
  }
}

export const penaltyFactor = (ctx: Scheduler): number => ctx.options.lambda * getShape(ctx).n;

/** Duality gap that the last pass of a problem measured. */
export const getGapEstimate = (ctx: Scheduler, { number }: Problem): number =>
  sumCell(ctx, number, cell.gapEstimate);

export const countPasses = (ctx: Scheduler, { number }: Problem): number =>
  ctx.arena.f64[unitRecordAddress(ctx, number * ctx.partitions) / 8 + cell.passes]!;

/** The dual value without rescaling. Crammer–Singer subtracts the duals' imbalance times the largest intercept. */
function computeUnscaledDual(ctx: Scheduler, { number }: Problem, squares: number): number {
  const { arena, options, partitions } = ctx;
  const { together, cells, K, length } = getShape(ctx);
  const value =
    sumCell(ctx, number, cell.up + dualSum.value) -
    sumCell(ctx, number, cell.up + dualSum.squares) +
    sumCell(ctx, number, cell.down + dualSum.value) -
    sumCell(ctx, number, cell.down + dualSum.squares);
  if (!together || !options.intercept) return value - squares;
  let [imbalance, largest] = [0, 1];
  const intercepts = ctx.buffer('point') / 8 + length - cells;
  for (let k = 0; k < K; k++) {
    let sum = 0;
    for (let p = 0; p < partitions; p++) sum += arena.f64[ctx.buffer('off') / 8 + p * cells + k]!;
    imbalance += Math.abs(sum);
    largest = Math.max(largest, Math.abs(arena.f64[intercepts + k]!));
  }
  return value - squares - imbalance * largest;
}

/** The dual value with the duals of one sign scaled down until all sum to 0. */
function computeBalancedDual(ctx: Scheduler, problem: Problem, side: number): number {
  const { kernels } = ctx;
  const { d } = getShape(ctx);
  const { number } = problem;
  const l2 = penaltyFactor(ctx);
  const w = weightsAddress(ctx, getShape(ctx), number);
  const e = columnSumsAddress(ctx, getShape(ctx), number);
  const readSum = (sign: 'up' | 'down', index: number) => sumCell(ctx, number, cell[sign] + index);
  const [heavier, lighter] = side > 0 ? (['up', 'down'] as const) : (['down', 'up'] as const);
  const ratio = Math.abs(readSum(lighter, dualSum.mass) / readSum(heavier, dualSum.mass));
  const shrinkage = 1 - ratio;
  const squares =
    l2 * kernels.f64_dot(d, w, w) -
    2 * shrinkage * kernels.f64_dot(d, w, e) +
    (shrinkage ** 2 / l2) * kernels.f64_dot(d, e, e);
  const value = (sign: 'up' | 'down', s: number) =>
    s * readSum(sign, dualSum.value) - s ** 2 * readSum(sign, dualSum.squares);
  return value(lighter, 1) + value(heavier, ratio) - squares / 2;
}

/** Shares a problem's weights with the workers, rounded to f32 as they will be saved. */
export function shareRoundedWeights(ctx: Scheduler, number: number): void {
  const shape = getShape(ctx);
  const { length, bytes } = shape;
  const point = ctx.buffer('point') + number * bytes;
  ctx.kernels.weights_round(length, weightsAddress(ctx, shape, number), point);
  ctx.share('point', number * bytes, bytes);
}

/**
 * Measures problems, and keeps the weights that are the best so far.
 *
 *   of duals   the problems' weights match the duals, so they give both the primal and the dual value
 *   others     the problems' weights do not match the duals, so they give only the primal value
 *   shown      the weights already in `point` give the primal value, the problems' weights the dual value
 */
export function* measureGaps(
  ctx: Scheduler,
  problems: readonly Problem[],
  weights: 'of duals' | 'others' | 'shown' = 'of duals',
): Phases<void> {
  const { kernels, options } = ctx;
  const shape = getShape(ctx);
  const { d, K, cells, bytes, width, together } = shape;
  const sides = new Array<number>(shape.problems).fill(0);
  for (const { number } of problems) {
    if (weights !== 'shown') shareRoundedWeights(ctx, number);
    if (options.intercept && !together) sides[number] = Math.sign(sumCell(ctx, number, cell.sum));
  }
  const numbers = problems.map(({ number }) => number);
  yield* runOnUnits(ctx, numbers, { kind: 'measure', sides });
  const l2 = penaltyFactor(ctx);
  for (const problem of problems) {
    const { number } = problem;
    const point = ctx.buffer('point') + number * bytes;
    const w = weightsAddress(ctx, shape, number);
    const side = sides[number]!;
    const unscaledDual = () =>
      computeUnscaledDual(ctx, problem, (l2 / 2) * kernels.f64_dot(d * cells, w, w));
    const dual = side === 0 ? unscaledDual() : computeBalancedDual(ctx, problem, side);
    if (weights !== 'others') problem.dual = Math.max(problem.dual, dual);
    const primal =
      sumCell(ctx, number, cell.loss) + (l2 / 2) * kernels.f64_dot(d * cells, point, point);
    if (!(primal < problem.primal)) continue;
    problem.primal = primal;
    problem.wrong = sumCell(ctx, number, cell.wrong);
    const out = ctx.buffer('out') + (together ? 0 : number * 4);
    kernels.weights_narrow(d + 1, together ? K : 1, cells * 8, point, width * 4, out);
  }
}

/**
 * The gap at which a problem may end: tolerance × (its objective + the mean objective of all problems) / 2.
 * The total gap then still meets the tolerance. A rare class has a small objective; the mean keeps its problem from
 * being solved more exactly than needed.
 */
export function createGapLimit(problems: readonly Problem[], tolerance: number) {
  const mean = problems.reduce((sum, { primal }) => sum + primal, 0) / problems.length;
  return ({ primal }: Problem): number => (tolerance * (primal + mean)) / 2;
}

/** Stores and shares the results: the weights and their objective. */
export function writeResults(ctx: Scheduler, problems: readonly Problem[], passes: number): void {
  const { n, d, width } = getShape(ctx);
  const sum = (name: 'primal' | 'dual' | 'wrong') =>
    problems.reduce((total, problem) => total + problem[name], 0);
  const primal = sum('primal');
  results.write(ctx, {
    objective: primal / n,
    gap: primal > 0 ? Math.max(0, primal - sum('dual')) / primal : 0,
    passes,
    wrong: sum('wrong'),
  });
  ctx.share('out', 0, (d + 1) * width * 4);
}
