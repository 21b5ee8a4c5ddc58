// The passes of Lloyd's algorithm. On large dense data, three devices reach the same inertia with far less arithmetic:
//
//   warm-up       the seeds first converge on growing samples of the rows
//   overshooting  while rows gain by changing their cluster, centres move beyond their means (Jancey 1966)
//   updates       a pass searches only the rows that may have lost their lead, and adds up only those that move
//
// None of them can raise the inertia. A run ends with a full pass, which gives every row its nearest centre.
import { sumBy } from '../../base/lists.ts';
import { countSmallPartitions } from '../core/parallel/small-data.ts';
import type { TaskSteps } from '../core/solver/solver.ts';
import { axpy, copy } from '../core/solver/vectors.ts';
import { countEntries } from '../core/train/run.ts';
import { assignRows, type Driver } from './assignment.ts';

/** The share of their way by which centres overshoot. Any below 1 converges. */
const overshoot = 0.8;
/** A pass lowers each row's lead by this many times the mean gain of a move in the pass before. */
const caution = 2.5;
/** Smaller gains, as a share of the inertia, may be rounding. */
const minGain = 1e-6;
/** A cluster with a smaller share of the weights may be empty, and hold only the rounding of its updates. */
const minClusterShare = 1e-9;
/** A sample has at least so many rows, in all and for each centre, and the next one has `growth` times as many. */
const samples = { minRows: 4096, minRowsPerCentre: 64, growth: 4, maxPasses: 100 } as const;

export type Progress = {
  pass: number;
  inertia: number;
  /** The last fall of the inertia, as a share of it. */
  fall: number;
  /** In an accelerated run: the inertia of the next pass if no row changes its cluster. */
  expected?: number | undefined;
  /** The inertia of the last full pass. */
  measured?: number;
  /** What the next update takes from each row's lead. Without it, all rows are searched. */
  decay?: number | undefined;
  hasOvershot?: boolean;
};

export const startProgress = (): Progress => ({
  pass: 1,
  inertia: Infinity,
  fall: 1,
  expected: undefined,
  decay: undefined,
  hasOvershot: false,
});

/** Given centres take Lloyd's own steps, so that they end where they do in other libraries. */
export const isAccelerated = ({ shape, data, options }: Driver): boolean =>
  shape.isDense &&
  options.batchSize === 0 &&
  options.maxIter > 0 &&
  options.addresses.centres === 0 &&
  countSmallPartitions(countEntries(data)) === undefined;

/** True if the next pass is an update, which needs `counted`, and the rows' clusters and leads. */
export const isUpdate = ({ options }: Driver, { pass, expected }: Progress): boolean =>
  expected !== undefined && pass <= options.maxIter;

/** Writes the means from `counted` to `next`. Returns what the inertia falls by if no row changes its cluster. */
function computeMeans({ kernels, shape, options, buffers }: Driver, beyond = 0): number {
  const { nClusters: K, columns: d } = shape;
  const [centres, sums] = [buffers.centres.byteOffset, buffers.counted.byteOffset];
  const { scales } = options.addresses;
  return kernels.kmeans_step(K, d, beyond, scales, centres, sums, buffers.next.byteOffset);
}

export const moveCentres = (ctx: Driver): void =>
  void copy(ctx, ctx.buffers.next.subarray(0, -1), ctx.buffers.centres);

/** The weight of each cluster's rows. */
export const listSizes = ({ shape: { nClusters, columns }, buffers: { counted } }: Driver) =>
  Array.from({ length: nClusters }, (_, centre) => counted[(centre + 1) * (columns + 1)]!);

/** `sample`: the share of the rows that take part. `inertia`: about theirs. `moved`: see `assignRows`. */
type Pass = { readonly sample?: number; readonly inertia: number; readonly moved?: number };

/** Assigns all rows, sums them up in `counted`, and returns the inertia. */
export function* runFullPass(ctx: Driver, pass: Pass): TaskSteps<number> {
  const { centres, sums, counted } = ctx.buffers;
  yield* assignRows(ctx, centres, { centres: ctx.shape.nClusters, ...pass });
  copy(ctx, sums.subarray(0, counted.length), counted);
  return sums[0]!;
}

/** Moves the centres after each of `parts` mini-batches, and returns the inertia that the batches have met. */
export function* runBatches(ctx: Driver, parts: number): TaskSteps<number> {
  const { centres, sums, counted } = ctx.buffers;
  let inertia = 0;
  for (let part = 0; part < parts; part++) {
    yield* assignRows(ctx, centres, { centres: ctx.shape.nClusters, part, parts });
    inertia += sums[0]!;
    axpy(ctx, 1, sums.subarray(0, counted.length), counted);
    computeMeans(ctx);
    moveCentres(ctx);
  }
  return inertia;
}

/** Updates `counted` by the rows that change their cluster. Returns the inertia, unless it or a sum may have cancelled. */
function* runUpdate(ctx: Driver, state: Progress, pass: Pass): TaskSteps<number | undefined> {
  const { centres, sums, counted } = ctx.buffers;
  // Rows outside a sample have an infinite lead.
  const { decay = 2 ** 127, expected = 0, measured = Infinity } = state;
  const before = listSizes(ctx);
  yield* assignRows(ctx, centres, { centres: ctx.shape.nClusters, ...pass, decay });
  axpy(ctx, 1, sums.subarray(0, counted.length), counted);
  const [change, movedWeight] = [sums[0]!, sums[counted.length]!];
  state.decay = movedWeight > 0 ? (-caution * change) / movedWeight : 0;
  const least = minClusterShare * sumBy(before, (size) => size);
  const isEmptied = listSizes(ctx).some((size, k) => size <= least && size !== before[k]);
  return isEmptied || expected + change < measured / 2 ? undefined : expected + change;
}

/** Sets the inertia of a pass, and its fall from the `previous` one. Returns true if the run has converged. */
export function recordInertia(
  state: Progress,
  { inertia, previous, tol }: Readonly<Record<'inertia' | 'previous' | 'tol', number>>,
): boolean {
  if (state.pass > 1)
    state.fall = Math.max(0, previous - inertia) / Math.max(previous, Number.MIN_VALUE);
  state.inertia = inertia;
  return state.fall <= tol && state.hasOvershot !== true;
}

/**
 * Assigns the rows, and writes the centres of the next pass to `next`. Returns true if the run has converged. On all
 * rows, only a full pass can show that.
 */
export function* runPass(
  ctx: Driver,
  state: Progress,
  { tol, ...options }: Omit<Pass, 'inertia'> & { readonly tol: number },
): TaskSteps<boolean> {
  const { inertia: previous, expected = 0 } = state;
  const pass = { ...options, inertia: previous };
  const record = (inertia: number) => recordInertia(state, { inertia, previous, tol });
  const updated = isUpdate(ctx, state) ? yield* runUpdate(ctx, state, pass) : undefined;
  let hasConverged = updated !== undefined && record(updated);
  if (updated === undefined || (hasConverged && options.sample === undefined)) {
    state.measured = yield* runFullPass(ctx, pass);
    hasConverged = record(state.measured);
  }
  const isMoving = expected - state.inertia > Math.max(tol, minGain) * state.inertia;
  state.hasOvershot = isMoving && state.pass < ctx.options.maxIter;
  const gain = computeMeans(ctx, state.hasOvershot ? overshoot : 0);
  if (isAccelerated(ctx)) state.expected = state.inertia - gain;
  return hasConverged;
}

/** Lets the seeds converge on samples. */
export function* warmUp(ctx: Driver): TaskSteps<void> {
  const { minRows, minRowsPerCentre, growth, maxPasses } = samples;
  const least = Math.max(minRows, minRowsPerCentre * ctx.shape.nClusters) / ctx.data.rows;
  const stages = isAccelerated(ctx) ? Math.floor(-Math.log(least) / Math.log(growth)) : 0;
  for (let stage = stages; stage > 0; stage--) {
    const [sample, tol] = [growth ** -stage, ctx.options.tol];
    const state = startProgress();
    for (let isDone = false; !isDone && state.pass <= maxPasses && !ctx.ending; state.pass++) {
      isDone = yield* runPass(ctx, state, { sample, tol });
      moveCentres(ctx);
    }
  }
}
