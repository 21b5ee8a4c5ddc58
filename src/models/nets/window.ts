// Rows in a file: the clocks that read a window of rows into memory, and the evaluation of held-out rows.
import { createPrng } from '../../base/prng.ts';
import { rangeOf, type Range } from '../../base/ranges.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { countOf, cutRanges } from '../../engine/dataset/rows/windows.ts';
import { weightsAt } from '../core/parallel/rows.ts';
import { costsAt, judgedRows, windowsAt, type Batch, type Working } from './state.ts';

/** Seed for the order of a crew's rows in a pass, the same on every thread and host. */
const seedOfPass = ({ ctx, crew }: Working, pass: number): number =>
  createPrng(ctx.seed, Math.imul(pass, 1013) + crew.number).uint32();

/** Reads the member's part of a window's rows, which stay in memory until the next window. */
export function bringWindow(working: Working, pass: number, window: number): void {
  const { rowsOf, take } = windowsAt(working);
  take(rowsOf(seedOfPass(working, pass), window), working.order, working.crew);
}

/** Copies the row weights in `ranges` to consecutive 16-byte records at `costs` (assembly/nets/losses.ts). */
function bringCosts({ ctx }: Working, ranges: readonly Range[], costs: number): void {
  let to = costs;
  for (const { first, last } of ranges) {
    const weights = weightsAt(ctx.data as Samples, first);
    ctx.kernels.weights_narrow(last - first, 1, 8, weights, 16, to + 12);
    to += (last - first) * 16;
  }
}

/** Shuffles the rows of a window after all members have read their parts. */
export function shuffleWindow(working: Working, pass: number, window: number): void {
  const { ctx, crew } = working;
  if (crew.member > 0) return;
  const seed = seedOfPass(working, pass);
  const ranges = windowsAt(working).rowsOf(seed, window);
  const [count, at] = [countOf(ranges), working.order];
  ctx.arena.i32[working.training] = count;
  const own = (seed + 2 * window) | 1;
  ctx.kernels.directory_shuffle(count, own, at, 0);
  const costs = costsAt(working, at);
  if (costs === 0) return;
  bringCosts(working, ranges, costs);
  ctx.kernels.directory_shuffle(count, own, costs, 0);
}

/** The member's share of the held-out rows, or of all rows if none are held out, in batches of one size. */
export function* heldBatches(working: Working): Generator<Batch> {
  const { ctx, crew } = working;
  const { held, take } = windowsAt(working);
  const { directory, ...own } = ctx.state.judged;
  const costs = (ctx.data as Samples).weights === undefined ? 0 : own.costs;
  const judged = held.length > 0 ? held : [crew.rows];
  const count = countOf(judged);
  const most = judgedRows(ctx.options.net);
  const ends = Array.from({ length: Math.ceil(count / most) }, (_, i) => (i + 1) * most);
  const { first, last } = rangeOf(ends.length, crew.members, crew.member);
  for (const ranges of cutRanges(judged, ends).slice(first, last)) {
    take(ranges, directory);
    if (costs > 0) bringCosts(working, ranges, costs);
    yield { directory, count: countOf(ranges), costs };
  }
}
