// Options, shapes and buffers of the dual ascent (program.ts).
import { splitRange } from '../../../../base/ranges.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import { align } from '../../../../engine/memory/address.ts';
import { f32, f64 } from '../../../core/solver/buffers.ts';
import { Solver } from '../../../core/solver/solver.ts';
import { countOutputs, type LossKind, type Problem } from '../problem.ts';
import {
  CRAMMER_SINGER,
  HINGE,
  LOGISTIC,
  SOFTMAX,
  SQUARED,
} from '../../../../engine/memory/bindings/dual/batch.ts';
import { dualWorkBytes } from '../../../../engine/memory/bindings/dual/multiclass.ts';

/**
 * `budget`: the cost of the next method for one problem, in full passes. `isMixed`: each replica draws rows from all
 * partitions, instead of its own.
 */
export type DualOptions = Problem & { readonly budget: number; readonly isMixed: boolean };

/** `curvature`: a typical second derivative. `hasMargin`: rows can be shrunk. */
const losses = {
  hinge: { code: HINGE, curvature: 1, isSmooth: false, hasMargin: true },
  'epsilon-insensitive': { code: HINGE, curvature: 1, isSmooth: false, hasMargin: true },
  'squared-hinge': { code: SQUARED, curvature: 2, isSmooth: true, hasMargin: true },
  'squared-epsilon-insensitive': { code: SQUARED, curvature: 2, isSmooth: true, hasMargin: true },
  logistic: { code: LOGISTIC, curvature: 0.2, isSmooth: true, hasMargin: false },
  softmax: { code: SOFTMAX, curvature: 0.2, isSmooth: true, hasMargin: false },
  'crammer-singer': { code: CRAMMER_SINGER, curvature: 1, isSmooth: false, hasMargin: true },
} as const satisfies Partial<Record<LossKind, object>>;

type Setup = { readonly data: Samples; readonly options: DualOptions; readonly partitions: number };

export function describeLoss(data: Samples, loss: Problem['loss']) {
  const counts = countOutputs(data, loss);
  /** Values of a problem for each column or row: its classes, padded. */
  const width = counts.classes === 1 ? 1 : align(counts.classes, 4);
  return {
    ...losses[loss.kind as keyof typeof losses],
    ...counts,
    width,
    isRegression: loss.kind.endsWith('insensitive'),
    /** Length of a problem's weights and intercepts. */
    length: align((data.columns + 1) * width, 4),
  };
}

export function computeShape({ data, options, partitions: replicas }: Setup) {
  const loss = describeLoss(data, options.loss);
  /** Problems that are trained at once. Replicas need several vectors for each, and keep all threads busy with one. */
  const slots = replicas === 1 ? loss.problems : 1;
  return {
    ...loss,
    n: data.rows,
    d: data.columns,
    l2: options.lambda * data.rows,
    replicas,
    slots,
  };
}

export type Shape = ReturnType<typeof computeShape>;

/** Rows that are shuffled together. They fit into a core's cache. */
export const batchRows = 256;

/** Offsets in a worker's scratch memory, which begins with the kernels' sums. */
export function layOutWork({ d, width }: Shape) {
  const batch = align((9 + width) * 8, 16);
  const kernel = batch + 2 * batchRows * 16;
  return { batch, kernel, bytes: kernel + dualWorkBytes(d, width) };
}

/** The piece of a partition has a slot for each problem in training: the rows' duals, then their `skip` bytes. */
export const dualsPiece = 'duals';

export function countSlotBytes({ n, width, replicas }: Shape, partition: number): number {
  const { first, last } = splitRange(n, replicas, partition);
  return align((last - first) * (4 * width + 1) + 16, 64);
}

export const solver = new Solver({
  name: 'dual-ascent',
  shape: (setup: Setup) => computeShape(setup),
  buffers: ({ problems }) => ({
    /** Objective, gap, passes and errors; then each problem's lower bound. */
    results: f64(4 + problems),
  }),
  local({ d, outputs, width, length, slots, replicas }) {
    // The vectors of assembly/linear/consensus.ts
    const merged = (count: number) => f32(replicas > 1 ? align(count, 4) : 4);
    return {
      /** The best weights so far. */
      solution: f32((d + 1) * outputs),
      weights: f32(slots * length),
      implied: merged(length),
      velocity: merged(length),
      change: merged(length),
      start: merged(width === 1 ? 2 * length : length),
      steps: merged(width === 1 ? 1 : d + 1),
      stiffness: merged(d + 1),
    };
  },
  pieces: [dualsPiece],
  chunkRows: () => batchRows,
  workBytes: (shape) => layOutWork(shape).bytes,
  // A single replica keeps the weights on its host.
  hasReplicableDriver: ({ partitions }) => partitions > 1,
});

export type Driver = typeof solver.Driver;
export type Worker = typeof solver.Worker;

export function viewWeights({ shape, buffers }: Driver | Worker, problem: number): Float32Array {
  const first = (problem % shape.slots) * shape.length;
  return buffers.weights.subarray(first, first + shape.length);
}

export const viewIntercepts = ({ d, width, classes }: Shape, vector: Float32Array): Float32Array =>
  vector.subarray(d * width, d * width + classes);

/** l2/2 ‖w‖² */
export const computePenalty = ({ kernels, shape }: Driver | Worker, w: Float32Array): number =>
  (shape.l2 / 2) * kernels.f32_sum_squares(shape.d * shape.width, w.byteOffset);
