// Rows in a file: the phases that read a window of rows into memory, and the evaluation of held-out rows.
import { createPrng } from '../../base/prng.ts';
import { splitRange } from '../../base/ranges.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import {
  countRangeRows,
  forEachRun,
  splitRangesAt,
  type RowRange,
} from '../../engine/dataset/rows/windows.ts';
import { weightsAddress } from '../core/parallel/rows.ts';
import {
  rowWeightsAddress,
  evaluationRows,
  getSpillWindows,
  type Batch,
  type WorkerContext,
} from './state.ts';

/** Seed for the order of a worker group's rows in a pass, the same on every thread and host. */
const derivePassSeed = ({ ctx, workerGroup }: WorkerContext, pass: number): number =>
  createPrng(ctx.seed, Math.imul(pass, 1013) + workerGroup.number).uint32();

/** Reads the member's part of a window's rows, which stay in memory until the next window. */
export function loadWindow(worker: WorkerContext, pass: number, window: number): void {
  const { getRanges, take } = getSpillWindows(worker);
  take(getRanges(derivePassSeed(worker, pass), window), worker.order, worker.workerGroup);
}

/** Copies the row weights in `ranges` to consecutive 16-byte records at `costs` (assembly/nets/losses.ts). */
function loadRowWeights({ ctx }: WorkerContext, ranges: readonly RowRange[], costs: number): void {
  let to = costs;
  const load = ({ first, last }: RowRange) => {
    const weights = weightsAddress(ctx.data as Samples, first);
    ctx.kernels.weights_narrow(last - first, 1, 8, weights, 16, to + 12);
    to += (last - first) * 16;
  };
  for (const range of ranges) forEachRun(range, load);
}

/** Shuffles the rows of a window after all members have read their parts. */
export function shuffleWindow(worker: WorkerContext, pass: number, window: number): void {
  const { ctx, workerGroup } = worker;
  if (workerGroup.member > 0) return;
  const seed = derivePassSeed(worker, pass);
  const ranges = getSpillWindows(worker).getRanges(seed, window);
  const [count, at] = [countRangeRows(ranges), worker.order];
  ctx.arena.i32[worker.training] = count;
  const shuffleSeed = (seed + 2 * window) | 1;
  ctx.kernels.directory_shuffle(count, shuffleSeed, at, 0);
  const costs = rowWeightsAddress(worker, at);
  if (costs === 0) return;
  loadRowWeights(worker, ranges, costs);
  ctx.kernels.directory_shuffle(count, shuffleSeed, costs, 0);
}

/** The member's share of the held-out rows, or of all rows if none are held out, in batches of one size. */
export function* spilledEvaluationBatches(worker: WorkerContext): Generator<Batch> {
  const { ctx, workerGroup } = worker;
  const { holdout, take } = getSpillWindows(worker);
  const { directory, ...buffers } = ctx.state.evaluation;
  const costs = (ctx.data as Samples).weights === undefined ? 0 : buffers.costs;
  const evaluated = holdout.length > 0 ? holdout : [workerGroup.rows];
  const count = countRangeRows(evaluated);
  const batchRows = evaluationRows(ctx.options.net);
  const ends = Array.from({ length: Math.ceil(count / batchRows) }, (_, i) => (i + 1) * batchRows);
  const { first, last } = splitRange(ends.length, workerGroup.members, workerGroup.member);
  for (const ranges of splitRangesAt(evaluated, ends).slice(first, last)) {
    take(ranges, directory);
    if (costs > 0) loadRowWeights(worker, ranges, costs);
    yield { directory, count: countRangeRows(ranges), costs };
  }
}
