// Lloyd's algorithm for k-means: after each pass over the rows, the centres move to the means of their rows.
//
//   a pass         finds the nearest centre of each row, and sums up the rows of each centre
//   the schedule   centres ← means, or distant rows for empty clusters. On convergence, the next restart begins with new seeds
import { findIndices } from '../../base/lists.ts';
import { resumePrng, type PrngState } from '../../base/prng.ts';
import { weightsAddress } from '../../engine/dataset/rows/row-index.ts';
import { walkPasses } from '../../engine/program/passes.ts';
import { callKernel } from '../core/solver/buffers.ts';
import type { RowMasses } from '../core/solver/draw-rows.ts';
import type { TaskSteps, TaskCall } from '../core/solver/solver.ts';
import { axpy, clear, copy } from '../core/solver/vectors.ts';
import { assignRows, solver, type Driver, type LloydOptions } from './assignment.ts';
import { drawSeeds, reseed } from './seeds.ts';
import { MAX_DIRECT_CENTRES } from '../../engine/memory/bindings/models/kmeans-dense.ts';

type RunState = {
  pass: number;
  inertia: number;
  fall: number;
  /** Of the generator that draws centres. */
  random: PrngState;
  /** The inertia when empty clusters were last moved. */
  reseededAt?: number;
};
/** `found`: results of the best run. */
type State = RunState & { restart: number; found: readonly number[] };

const computeNorms = solver.task(
  'norms',
  { sums: 'sums', length: () => 1, sparse: true },
  (ctx, { first, last, scan, term }, shuffles: boolean) => {
    const { scales: s, means: point } = ctx.options.addresses;
    const weights = weightsAddress(ctx.data, first);
    if (shuffles) ctx.reader.shuffle({ first, last }, weights);
    if (ctx.shape.isDense && ctx.shape.nClusters > MAX_DIRECT_CENTRES)
      scan((chunk) => callKernel(ctx, 'rows_distances', { s, point, out: chunk.norms }, chunk));
    ctx.buffers.near.fill(1, first - ctx.data.first, last - ctx.data.first);
    const rowWeights = ctx.arena.f64.subarray(weights / 8, weights / 8 + last - first);
    term[0] = weights === 0 ? last - first : rowWeights.reduce((sum, weight) => sum + weight, 0);
    return { mass: term[0] };
  },
);

/**
 * Prepares the rows for a new run, and returns their weights. `shuffles`: also shuffles them, because each mini-batch
 * of sorted rows would contain only a few clusters.
 */
function* resetRows(ctx: Driver, shuffles: boolean): TaskSteps<RowMasses> {
  const partitions = yield* computeNorms.byPartition(ctx, shuffles);
  return { total: ctx.buffers.sums[0]!, partitions };
}

function* beginRun(ctx: Driver, weights: RowMasses, random: PrngState): TaskSteps<RunState> {
  const { centres, counted } = ctx.buffers;
  const initialCentres = ctx.options.addresses.centres;
  const prng = resumePrng(random);
  if (initialCentres > 0) ctx.arena.copy(centres.byteOffset, initialCentres, centres.byteLength);
  else yield* drawSeeds(ctx, weights, prng);
  if (ctx.options.batchSize > 0) clear(ctx, counted);
  return { pass: 1, inertia: Infinity, fall: 1, random: prng.state(), reseededAt: Infinity };
}

/** Writes the means from `sums` to `next`; returns the inertia of the current centres. */
function computeMeans({ kernels, shape, options, buffers }: Driver, sums: Float64Array): number {
  const [centres, next] = [buffers.centres.byteOffset, buffers.next.byteOffset];
  const { scales } = options.addresses;
  return kernels.kmeans_step(
    shape.nClusters,
    shape.columns,
    scales,
    centres,
    sums.byteOffset,
    next,
  );
}

const moveCentres = (ctx: Driver) =>
  copy(ctx, ctx.buffers.next.subarray(0, -1), ctx.buffers.centres);

/** Returns the inertia. The new centres go to `next`; with mini-batches they are applied after each batch. */
function* runPass(ctx: Driver, parts: number, moved: number): TaskSteps<number> {
  const { centres, sums, counted } = ctx.buffers;
  let inertia = 0;
  for (let part = 0; part < parts; part++) {
    yield* assignRows(ctx, centres, { centres: ctx.shape.nClusters, moved, part, parts });
    inertia += computeMeans(ctx, sums);
    if (parts === 1) continue;
    axpy(ctx, 1, sums.subarray(0, counted.length), counted);
    computeMeans(ctx, counted);
    moveCentres(ctx);
  }
  return inertia;
}

const listSizes = ({ shape: { nClusters, columns } }: Driver, sums: Float64Array) =>
  Array.from({ length: nClusters }, (_, centre) => sums[(centre + 1) * (columns + 1)]!);

/** Stores the centres as the best so far; returns the number of rows of each cluster. */
function saveBest(ctx: Driver): readonly number[] {
  const { centres, best, sums } = ctx.buffers;
  copy(ctx, centres, best);
  return listSizes(ctx, sums);
}

/** Returns true if it has moved an empty cluster. It gives up if that has not helped, as with too few distinct rows. */
function* moveEmptyClusters(ctx: Driver, state: RunState, sums: Float64Array): TaskSteps<boolean> {
  const { inertia, reseededAt = Infinity } = state;
  if (ctx.options.keepsEmpty || inertia === 0 || inertia >= reseededAt) return false;
  const empty = findIndices(listSizes(ctx, sums), (size) => size === 0);
  if (empty.length === 0) return false;
  const prng = resumePrng(state.random);
  yield* reseed(ctx, empty, prng);
  Object.assign(state, { random: prng.state(), reseededAt: inertia });
  return true;
}

/** Runs all restarts, each until it converges. */
export const kmeansProgram = solver.program(['best', 'results'], function* (ctx) {
  const { maxIter, tol, nInit, batchSize, addresses } = ctx.options;
  const { centres, next, best, sums, counted, results } = ctx.buffers;
  const parts = Math.ceil(ctx.data.rows / (batchSize || ctx.data.rows));
  const random = ctx.prng.state();
  // Bounds from the previous pass skip most distance computations. A resumed run has no bounds and computes them all.
  let moved = Infinity;
  const weights = yield* resetRows(ctx, batchSize > 0);
  const { found } = yield* walkPasses<LloydOptions, TaskCall, unknown, State>(ctx, {
    *begin() {
      return { restart: 0, found: [Infinity], ...(yield* beginRun(ctx, weights, random)) };
    },
    *pass(state) {
      const { pass, inertia: previous } = state;
      let inertia = yield* runPass(ctx, parts, moved);
      if (pass > 1)
        state.fall = Math.max(0, previous - inertia) / Math.max(previous, Number.MIN_VALUE);
      state.inertia = inertia;
      if (pass <= maxIter) ctx.report({ iteration: pass, inertia });
      // After the last move, one more pass assigns the rows.
      const canMove = pass < maxIter + Number(parts === 1) && !ctx.ending;
      const isReseeded =
        canMove && (yield* moveEmptyClusters(ctx, state, parts > 1 ? counted : sums));
      if (isReseeded || (canMove && state.fall > tol)) {
        moveCentres(ctx);
        moved = parts === 1 && !isReseeded ? next[centres.length]! : Infinity;
        state.pass += 1;
        return false;
      }
      // Mini-batches have moved the centres during the pass.
      if (parts > 1) inertia = yield* runPass(ctx, 1, Infinity);
      if (inertia < state.found[0]!)
        state.found = [inertia, Math.min(pass, maxIter), state.fall, ...saveBest(ctx)];
      state.restart += 1;
      if (state.restart >= nInit || addresses.centres > 0 || ctx.ending) return true;
      moved = Infinity;
      Object.assign(state, yield* beginRun(ctx, yield* resetRows(ctx, false), state.random));
      return false;
    },
    checkpoint: () => ({
      centres: centres.byteLength,
      best: best.byteLength,
      counted: parts > 1 ? counted.byteLength : 0,
    }),
  });
  results.set(found);
});
