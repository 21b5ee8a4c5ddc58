// The workers' part of a custom objective: calls it for blocks of rows, and leaves its results in the buffer `gradients`, as
// pairs of f32. They are quantized once their sums are known.
//
// An objective has no formula for its loss. So the change of the loss in a round is integrated from the gradients before
// and after it, by the trapezoidal rule:
//
//   Δ loss = Σ_i ½ (g_i + g'_i) (s'_i − s_i)
//
// A loss with little curvature has Hessians that say nothing about the distance r to the label. They are then replaced by the
// secant |g| / max(|r|, floor), as in iteratively reweighted least squares, which gives steps in the unit of the target.
import { SystemError } from '../../../base/errors.ts';
import type { Range } from '../../../base/ranges.ts';
import type { Steps } from '../../../base/steps.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { isHeldOut, type HoldoutRule } from '../../core/holdout/inner-splits.ts';
import type { ObjectiveBatch } from '../../core/options/custom-objective.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import { hasTargetUnit, maxLogStep } from './loss.ts';
import type { Secant } from './phases.ts';
import { callUserCode, type Objective } from './user-code.ts';
import type { BoostOptions } from './worker-group.ts';

/**
 * The cells of a partition in `objectiveSums`. `squares`: Σ g² / w. `fault`: 1 + the first row with a result that is not
 * finite, counted over all hosts; then its position in the source, label, score, gradient and Hessian. `residuals`: see
 * `fitHessians`. `byOutput`: Σ g and Σ h of each output.
 */
export const objectiveCell = { squares: 0, fault: 1, residuals: 7, byOutput: 11 } as const;
export const countObjectiveCells = (outputs: number): number =>
  objectiveCell.byOutput + 2 * outputs;

/** The arrays of a call stay in the cache. */
const countBlockRows = (outputs: number): number => Math.ceil(4096 / outputs / 4) * 4;
/** Kernels may read and write a vector beyond the end of an array. */
const countArrayBytes = (outputs: number): number => 4 * countBlockRows(outputs) * outputs + 16;
export const countObjectiveWorkBytes = (outputs: number): number => 5 * countArrayBytes(outputs);

/** The rows of a partition, with the addresses of its cells in `sums` and in `objectiveSums`. */
type Part = Range & Readonly<Record<'sums' | 'extras', number>>;

/** `scores`, `gradients`, `previous` and `work` are addresses. */
export type ObjectiveCall = Readonly<
  Record<'turn' | 'offset' | 'scores' | 'gradients' | 'previous' | 'work', number>
> & {
  readonly kind: 'objective';
  readonly parts: readonly Part[];
  readonly draws: HoldoutRule;
  readonly secant: Secant | undefined;
};

type Context = {
  readonly arena: Arena;
  readonly data: Samples;
  readonly options: BoostOptions;
  readonly userKernels: ObjectiveBatch['kernels'];
};

type Arrays = Pick<ObjectiveBatch, 'labels' | 'scores' | 'weights' | 'gradients' | 'hessians'>;

/** The objective gets copies, which it may change. */
function copyBlock(
  { arena: { f32, i32 }, data, options }: Context,
  call: ObjectiveCall,
  { first, last }: Range,
): Arrays {
  const [K, count] = [options.outputs, last - first];
  const view = (index: number, length: number) =>
    new Float32Array(f32.buffer, call.work + index * countArrayBytes(K), length);
  const [labels, weights, scores] = [view(0, count), view(1, count), view(2, count * K)];
  const slice = (cells: Float32Array | Int32Array, at: number, width = 1) =>
    cells.subarray(at / 4 + first * width, at / 4 + last * width);
  labels.set(slice(data.classes.length > 0 ? i32 : f32, options.labels));
  if (options.weights === 0) weights.fill(1);
  else weights.set(slice(f32, options.weights));
  scores.set(slice(f32, call.scores, K));
  const { offset } = call;
  if (offset !== 0) for (let i = 0; i < count; i++) scores[i]! += offset;
  return {
    labels,
    weights,
    scores,
    gradients: view(3, count * K).fill(0),
    hessians: view(4, count * K).fill(0),
  };
}

/** @throws ERR_PROGRAM if the objective fails; ERR_CONFIG if it ignores weights */
function callObjective(
  { data, options, userKernels }: Context,
  objective: Objective,
  arrays: Arrays,
  round: number,
): void {
  let readsWeights = false;
  const batch: ObjectiveBatch = {
    ...arrays,
    get weights() {
      readsWeights = true;
      return arrays.weights;
    },
    outputs: options.outputs,
    classes: data.classes,
    round,
    kernels: userKernels,
  };
  callUserCode('objective', options.loss.custom!, () => objective.derivatives(batch));
  if (readsWeights || options.weights === 0) return;
  const rule = 'the rows have weights, but the custom objective does not read them';
  throw new SystemError('ERR_CONFIG', `${rule}: multiply gradients and hessians by weights`);
}

/** A block's results for output `k`, and its part of the buffers. */
function viewOutput(
  { arena, data, options }: Context,
  call: ObjectiveCall,
  block: Part & Arrays,
  k: number,
) {
  const { first, last, gradients, hessians } = block;
  const [K, start] = [options.outputs, 2 * (k * countLocalRows(data) + first)];
  const view = (at: number, from: number, length: number) =>
    arena.f32.subarray(at / 4 + from, at / 4 + from + length);
  return {
    arena,
    first,
    k,
    K,
    gradients,
    hessians,
    pairs: view(call.gradients, start, 2 * (last - first)),
    previous: view(call.previous, start, 2 * (last - first)),
    scores: view(call.scores, first * K, (last - first) * K),
    weights: options.weights === 0 ? undefined : view(options.weights, first, last - first),
    draws: call.draws.held === 0 ? undefined : call.draws,
  };
}

/** Stores the results, and returns their sums. It sees only objects of one shape: V8 would else drop its code for every block. */
function storeResults(views: ReturnType<typeof viewOutput>) {
  const { arena, first, k, K, gradients, hessians, pairs, previous, scores, weights, draws } =
    views;
  // Not destructured from a list: V8 would then box the sums in every iteration.
  let change = 0,
    weight = 0,
    heldChange = 0,
    heldWeight = 0,
    size = 0,
    peak = 0,
    squares = 0,
    G = 0,
    H = 0,
    check = 0;
  for (let row = 0, i = k; i < gradients.length; row++, i += K) {
    const w = weights === undefined ? 1 : weights[row]!;
    let g = w > 0 ? gradients[i]! : 0;
    let h = w > 0 ? hessians[i]! : 0;
    const step = (g + previous[2 * row]!) * (scores[i]! - previous[2 * row + 1]!);
    previous[2 * row] = g;
    previous[2 * row + 1] = scores[i]!;
    check += g + h;
    if (draws !== undefined && isHeldOut(arena, draws, first + row)) {
      heldChange += step;
      heldWeight += w;
      g = h = 0;
    } else {
      if (h < 0) h = 0;
      change += step;
      weight += w;
      G += g;
      H += h;
      size += Math.abs(g);
      if (Math.abs(g) + h > peak) peak = Math.abs(g) + h;
      if (w > 0) squares += (g * g) / w;
    }
    pairs[2 * row] = g;
    pairs[2 * row + 1] = h;
  }
  return { change, weight, heldChange, heldWeight, size, peak, squares, G, H, check };
}

/** Sums w, h |r|, w √|r|, and |g| where it points away from the label. Then applies the secant. */
function fitHessians({ arena, data, options }: Context, call: ObjectiveCall, block: Part & Arrays) {
  const [{ f32, f64 }, { first, gradients, hessians }, { secant, draws }] = [arena, block, call];
  const [isLog, at] = [
    options.loss.custom!.link === 'exp',
    block.extras / 8 + objectiveCell.residuals,
  ];
  // Outliers must not raise the floor.
  const largest = isLog ? maxLogStep : (data.labelScale ?? 1);
  for (let i = 0, row = first; i < gradients.length; i++, row++) {
    const w = options.weights === 0 ? 1 : f32[options.weights / 4 + row]!;
    if (!(w > 0) || (draws.held !== 0 && isHeldOut(arena, draws, row))) continue;
    const [label, size] = [f32[options.labels / 4 + row]!, Math.abs(gradients[i]!)];
    const score = Math.fround(f32[call.scores / 4 + row]! + call.offset);
    const r = score - (isLog ? Math.log(Math.max(label, 0)) : label);
    const capped = Math.min(Math.abs(r), largest);
    const distance = isLog ? capped : Math.abs(r);
    f64[at]! += w;
    f64[at + 1]! += Math.max(hessians[i]!, 0) * distance;
    f64[at + 2]! += w * Math.sqrt(capped);
    if (gradients[i]! * r < 0) f64[at + 3]! += size;
    if (secant === undefined) continue;
    const slope = size / Math.max(distance, secant.floor);
    // Other Hessians may still vanish in some rows. Only a log link has a bound on its steps.
    if (secant.replaces) hessians[i] = slope;
    else if (!isLog) hessians[i] = Math.max(hessians[i]!, slope / 2);
  }
}

/** Stores output `k` of a block, and adds it to the sums of its partition. Returns false if a result is not finite. */
function storeOutput(ctx: Context, call: ObjectiveCall, block: Part & Arrays, k: number): boolean {
  const { change, weight, heldChange, heldWeight, size, peak, squares, G, H, check } = storeResults(
    viewOutput(ctx, call, block, k),
  );
  const { f64 } = ctx.arena;
  const [sums, extras, once] = [block.sums / 8, block.extras / 8, Number(k === 0)];
  [change / 2, once * weight, heldChange / 2, once * heldWeight, size, H].forEach(
    (sum, cell) => (f64[sums + cell]! += sum),
  );
  f64[sums + 7] = Math.max(f64[sums + 7]!, peak);
  f64[extras + objectiveCell.squares]! += squares;
  f64[extras + objectiveCell.byOutput + 2 * k]! += G;
  f64[extras + objectiveCell.byOutput + 2 * k + 1]! += H;
  return Number.isFinite(check);
}

function recordFault(ctx: Context, call: ObjectiveCall, block: Part & Arrays): void {
  const [{ arena, data, options }, { first, extras }] = [ctx, block];
  const [gradients, hessians] = [block.gradients.slice(), block.hessians.slice()];
  const { labels, weights, scores } = copyBlock(ctx, call, block);
  const toRow = (i: number) => Math.floor(i / options.outputs);
  const i = gradients.findIndex(
    (g, at) => weights[toRow(at)]! > 0 && !Number.isFinite(g + hessians[at]!),
  );
  const row = first + toRow(i);
  const values = [labels[toRow(i)]!, scores[i]!, gradients[i]!, hessians[i]!];
  arena.f64.set(
    [1 + data.first + row, data.rowNumbers?.[row] ?? NaN, ...values],
    extras / 8 + objectiveCell.fault,
  );
}

/** Yields after each block. A partition ends at its first fault. */
export function* computeDerivatives(
  ctx: Context,
  objective: Objective,
  call: ObjectiveCall,
): Steps {
  const { outputs } = ctx.options;
  const blockRows = countBlockRows(outputs);
  for (const part of call.parts) {
    for (let first = part.first; first < part.last; first += blockRows) {
      const rows = { first, last: Math.min(part.last, first + blockRows) };
      const arrays = copyBlock(ctx, call, rows);
      callObjective(ctx, objective, arrays, call.turn);
      const block = { ...part, ...rows, ...arrays };
      if (hasTargetUnit(ctx.options.loss)) fitHessians(ctx, call, block);
      let isFinite = true;
      for (let k = 0; k < outputs; k++) isFinite &&= storeOutput(ctx, call, block, k);
      yield;
      if (isFinite) continue;
      recordFault(ctx, call, block);
      break;
    }
  }
}
