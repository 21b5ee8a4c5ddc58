// Searches some columns of histograms for the best splits, and picks the best of the candidates of all columns. A host
// keeps only its own columns of each histogram, in the buffer `histograms`.
import type { Range } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { locateWorker } from '../shards.ts';
import type { HistogramExchange } from './exchange.ts';
import type { ColumnSlice } from './layout.ts';
import { getCategorySmoothing, getMinGain } from './loss.ts';
import type { Candidate, Query, RoundParams, Search } from './phases.ts';
import { sampleColumns, type Split, type Sums } from './tree.ts';
import { listHostColumns, type GroupContext } from './worker-group.ts';

type Ctx = GroupContext & { readonly worker: number };

/** What `boost_find` has written after its arguments at `job`. `score`: its result. `first`: the number of column 0. */
function readCandidate(
  { f64, i32 }: Arena,
  job: number,
  { score, first }: Readonly<Record<'score' | 'first', number>>,
): Candidate {
  const [job64, job32] = [job / 8, job / 4];
  const [G, H, column] = [f64[job64 + 7]!, f64[job64 + 8]!, i32[job32 + 22]!];
  if (column < 0) return [G, H];
  const [gain, leftG, leftH] = [f64[job64 + 6]!, f64[job64 + 9]!, f64[job64 + 10]!];
  const missingSide = i32[job32 + 24]!;
  // If no training row has a missing value here, missing values go to the heavier child.
  const missingLeft = Number(missingSide === 2 ? 2 * leftH > H : missingSide === 1);
  const found = [G, H, score, gain, first + column, i32[job32 + 23]!, missingLeft, leftG, leftH];
  if (i32[job32 + 25] !== 0) found.push(...i32.subarray(job32 + 26, job32 + 34));
  return found;
}

export type SplitResult = { readonly sums: Sums; readonly split: Split | undefined };

/** The best of a node's candidates, which are in the order of their columns. Of equal ones the first wins. */
export function pickBestSplit(candidates: readonly Candidate[]): SplitResult {
  const best = candidates.reduce((a, b) =>
    a.length === 0 || (b[2] ?? -Infinity) > (a[2] ?? -Infinity) ? b : a,
  );
  const sums = { G: best[0]!, H: best[1]! };
  if (best.length === 2) return { sums, split: undefined };
  const split = {
    gain: best[3]!,
    column: best[4]!,
    bin: best[5]!,
    missingLeft: best[6] === 1,
    left: { G: best[7]!, H: best[8]! },
    set: best.length > 9 ? best.slice(9) : undefined,
  };
  return { sums, split };
}

/** Writes each column's monotone constraint for boost_find. Returns the address, or 0 if there are no constraints. */
export function writeMonotoneSigns({ arena, data, options: { signs } }: GroupContext): number {
  if (signs.length === 0) return 0;
  const { columns } = data as Samples;
  const at = arena.allocate(columns * 4);
  arena.i32.fill(0, at / 4, at / 4 + columns);
  for (const [column, sign] of signs) arena.i32[at / 4 + column] = sign;
  return at;
}

/** Returns a function that lists the columns within a range that a node may split on, counted from the range's first. */
function createColumnLister({ options, seed }: Ctx, { first, last }: Range) {
  const { outputs, columnSample, together } = options;
  const drawn = new Map<number, { readonly tree: number; readonly columns: readonly number[] }>();
  return (turn: number, query: Query): readonly number[] => {
    // Without sampling, all trees have the same columns.
    const [k, tree] = columnSample === 1 ? [0, 0] : [query[0], turn * outputs + query[0]];
    if (drawn.get(k)?.tree !== tree) {
      const inRange = sampleColumns(options, seed, tree).filter((j) => j >= first && j < last);
      drawn.set(k, { tree, columns: inRange.map((j) => j - first) });
    }
    const { columns } = drawn.get(k)!;
    if (query.length === 4) return columns;
    const allowed = new Set(query.slice(4).flatMap((group) => together![group]!));
    return columns.filter((j) => allowed.has(first + j));
  };
}

export type SplitSearch = (round: RoundParams, searches: readonly Search[]) => readonly Candidate[];

/** Returns a function that carries out searches on `range`, some of the columns of this host. */
export function createSplitSearch(
  ctx: Ctx,
  exchange: HistogramExchange,
  range: ColumnSlice,
): SplitSearch {
  const { arena, kernels, options } = ctx;
  const { f64, i32 } = arena;
  const { lambda, minLeaf, loss } = options;
  const { first, last } = range;
  const shard = listHostColumns(ctx)[locateWorker(ctx).host]!;
  const pool = ctx.buffer('histograms') + range.offset - shard.offset;
  const locate = (histogram: number) => pool + histogram * shard.bytes;
  const [job, work] = [arena.allocate(256), arena.allocate(4096)];
  const list = arena.allocate((last - first) * 4);
  const allSigns = writeMonotoneSigns(ctx);
  const [kinds, signs] = [options.kinds + 4 * first, allSigns && allSigns + 4 * first];
  const offsets = options.offsetsAt + 4 * first;
  const listColumns = createColumnLister(ctx, range);
  let listed: readonly number[] = [];
  const find = (turn: number, query: Query): Candidate => {
    const columns = listColumns(turn, query);
    if (columns.length === 0) return [];
    if (columns !== listed) i32.set((listed = columns), list / 4);
    f64[job / 8 + 4] = query[2];
    f64[job / 8 + 5] = query[3];
    const args = [columns.length, list, kinds, signs, offsets, locate(query[1])] as const;
    const score = kernels.boost_find(
      ...args,
      getMinGain(loss),
      getCategorySmoothing(loss),
      job,
      work,
    );
    return readCandidate(arena, job, { score, first });
  };
  return ({ turn, scales, noise }, searches) => {
    f64.set([1 / scales[0], 1 / scales[1], lambda, minLeaf], job / 8);
    f64[job / 8 + 17] = noise;
    const candidates: Candidate[] = [];
    searches.forEach(([histogram, parent, ...queries], part) => {
      exchange.merge(part, range, {
        to: locate(histogram),
        parent: parent < 0 ? 0 : locate(parent),
      });
      for (const query of queries) candidates.push(find(turn, query));
    });
    return candidates;
  };
}
