// Lloyd's algorithm for k-means: after each pass over the rows, the centres move to the means of their rows.
//
//   a pass         finds the nearest centre of each row, and sums up the rows of each centre (passes.ts)
//   the schedule   centres ← means, or distant rows for empty clusters. On convergence, the next restart begins with new seeds
import { findIndices, sumBy } from '../../base/lists.ts';
import { resumePrng, type PrngState } from '../../base/prng.ts';
import { weightsAddress } from '../../engine/dataset/rows/row-index.ts';
import { walkPasses } from '../../engine/program/passes.ts';
import { callKernel } from '../core/solver/buffers.ts';
import type { RowMasses } from '../core/solver/draw-rows.ts';
import type { TaskSteps, TaskCall } from '../core/solver/solver.ts';
import { clear, copy } from '../core/solver/vectors.ts';
import { getSpread, solver, type Driver, type LloydOptions } from './assignment.ts';
import {
  isUpdate,
  listSizes,
  moveCentres,
  recordInertia,
  runBatches,
  runFullPass,
  runPass,
  startProgress,
  warmUp,
  type Progress,
} from './passes.ts';
import { drawSeeds, reseed } from './seeds.ts';
import { MAX_DIRECT_CENTRES } from '../../engine/memory/bindings/models/kmeans-dense.ts';
import { describeRowPieces, registerPieces } from '../core/solver/row-pieces.ts';

type RunState = Progress & {
  /** Of the generator that draws centres. */
  random: PrngState;
  /** The inertia when empty clusters were last moved. */
  reseededAt?: number;
};
/** `found`: results of the best run. */
type State = RunState & { restart: number; found: readonly number[] };

/** Prepares a partition for all runs. Returns the weighted sum of its rows' squared distances from the mean. */
function openPartition(ctx: typeof solver.Worker, rows: typeof solver.Partition): number {
  const [{ first, last, index, scan }, { scales: s, means: point }] = [rows, ctx.options.addresses];
  const { cache, norms, nearest, lead } = ctx.buffers;
  const { isDense, nClusters, cachedBytes } = ctx.shape;
  const [from, to] = [first - ctx.data.first, last - ctx.data.first];
  const weights = weightsAddress(ctx.data, first);
  // Each mini-batch of sorted rows would contain only a few clusters.
  if (ctx.options.batchSize > 0) ctx.reader.shuffle({ first, last }, weights);
  if (!isDense) return 0;
  ctx.arena.wipe(cache.byteOffset + from * cachedBytes, (to - from) * cachedBytes);
  registerPieces(ctx, index, {
    nearest: nearest.subarray(from, to),
    lead: lead.subarray(from, to),
  });
  if (nClusters <= MAX_DIRECT_CENTRES) return 0;
  scan((chunk) => callKernel(ctx, 'rows_distances', { s, point, out: chunk.norms }, chunk));
  const own = norms.subarray(from, to).byteOffset;
  return weights === 0
    ? ctx.kernels.f64_sum(to - from, own)
    : ctx.kernels.f64_dot(to - from, own, weights);
}

const weighRows = solver.task(
  'norms',
  { sums: 'sums', length: () => 1, sparse: true },
  (ctx, rows, isFirst: boolean) => {
    const [{ first, last, term }, spread] = [rows, isFirst ? openPartition(ctx, rows) : 0];
    const weights = weightsAddress(ctx.data, first);
    ctx.buffers.near.fill(1, first - ctx.data.first, last - ctx.data.first);
    const rowWeights = ctx.arena.f64.subarray(weights / 8, weights / 8 + last - first);
    term[0] = weights === 0 ? last - first : rowWeights.reduce((sum, weight) => sum + weight, 0);
    return { mass: term[0], spread };
  },
);

/** Prepares the rows for a new run, and returns their weights. */
function* resetRows(ctx: Driver, isFirst: boolean): TaskSteps<RowMasses> {
  const partitions = yield* weighRows.byPartition(ctx, isFirst);
  if (isFirst) getSpread(ctx).total = sumBy(partitions, ({ spread }) => spread);
  return { total: ctx.buffers.sums[0]!, partitions };
}

function* beginRun(ctx: Driver, weights: RowMasses, random: PrngState): TaskSteps<RunState> {
  const { centres, counted } = ctx.buffers;
  const initialCentres = ctx.options.addresses.centres;
  const prng = resumePrng(random);
  if (initialCentres > 0) ctx.arena.copy(centres.byteOffset, initialCentres, centres.byteLength);
  else yield* drawSeeds(ctx, weights, prng);
  yield* warmUp(ctx);
  if (ctx.options.batchSize > 0) clear(ctx, counted);
  return { ...startProgress(), random: prng.state(), reseededAt: Infinity };
}

/** Stores the centres as the best so far; returns the number of rows of each cluster. */
function saveBest(ctx: Driver): readonly number[] {
  const { centres, best } = ctx.buffers;
  copy(ctx, centres, best);
  return listSizes(ctx);
}

/** Returns true if it has moved an empty cluster. It gives up if that has not helped, as with too few distinct rows. */
function* moveEmptyClusters(ctx: Driver, state: RunState): TaskSteps<boolean> {
  const { inertia, reseededAt = Infinity } = state;
  // The distances by which rows are drawn are those of a full pass.
  const isMeasured = ctx.options.batchSize > 0 || inertia === state.measured;
  if (ctx.options.keepsEmpty || !isMeasured || inertia === 0 || inertia >= reseededAt) return false;
  const empty = findIndices(listSizes(ctx), (size) => size === 0);
  if (empty.length === 0) return false;
  const prng = resumePrng(state.random);
  yield* reseed(ctx, empty, prng);
  Object.assign(state, { random: prng.state(), reseededAt: inertia, expected: undefined });
  return true;
}

const countWordBytes = (rows: number) => 4 * rows;

/** Runs all restarts, each until it converges. */
export const kmeansProgram = solver.program(['best', 'results'], function* (ctx) {
  const { maxIter, tol, nInit, batchSize, addresses } = ctx.options;
  const { centres, next, best, counted, results } = ctx.buffers;
  const parts = Math.ceil(ctx.data.rows / (batchSize || ctx.data.rows));
  const random = ctx.prng.state();
  // Sparse rows have bounds from the previous pass. A resumed run has no bounds and computes them all.
  let moved = Infinity;
  const weights = yield* resetRows(ctx, true);
  const { found } = yield* walkPasses<LloydOptions, TaskCall, unknown, State>(ctx, {
    *begin() {
      return { restart: 0, found: [Infinity], ...(yield* beginRun(ctx, weights, random)) };
    },
    *pass(state) {
      const { pass, inertia: previous } = state;
      const hasConverged =
        parts > 1
          ? recordInertia(state, { inertia: yield* runBatches(ctx, parts), previous, tol })
          : yield* runPass(ctx, state, { moved, tol });
      let { inertia } = state;
      if (pass <= maxIter) ctx.report({ iteration: pass, inertia });
      // After the last move, one more pass assigns the rows.
      const canMove = pass < maxIter + Number(parts === 1) && !ctx.ending;
      const isReseeded = canMove && (yield* moveEmptyClusters(ctx, state));
      if (isReseeded || (canMove && !hasConverged)) {
        moveCentres(ctx);
        moved = parts === 1 && !isReseeded ? next[centres.length]! : Infinity;
        state.pass += 1;
        return false;
      }
      // Mini-batches have moved the centres during the pass.
      if (parts > 1) inertia = yield* runFullPass(ctx, { inertia });
      const isBest = inertia < state.found[0]!;
      // Mini-batches have shuffled the rows, and a run that is ended early may stop at an update.
      ctx.buffers.isAssigned[0] = Number(isBest && batchSize === 0 && !ctx.ending);
      if (isBest) state.found = [inertia, Math.min(pass, maxIter), state.fall, ...saveBest(ctx)];
      state.restart += 1;
      if (state.restart >= nInit || addresses.centres > 0 || ctx.ending) return true;
      moved = Infinity;
      Object.assign(state, yield* beginRun(ctx, yield* resetRows(ctx, false), state.random));
      return false;
    },
    checkpoint: (state) => ({
      centres: centres.byteLength,
      best: best.byteLength,
      counted: parts > 1 || isUpdate(ctx, state) ? counted.byteLength : 0,
    }),
    sharded: (state) =>
      isUpdate(ctx, state)
        ? describeRowPieces(ctx, { nearest: countWordBytes, lead: countWordBytes })
        : undefined,
  });
  results.set(found);
});
