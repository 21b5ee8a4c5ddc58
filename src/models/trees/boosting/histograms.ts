// Histograms of the nodes of growing trees: adds up the workers' histograms, and searches them for splits.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { histogramBytes, planHistograms, type GroupContext } from './worker-group.ts';
import type { Node, Split, Sums } from './tree.ts';
import type { RoundParams } from './worker.ts';
import { getCategorySmoothing, getMinGain } from './loss.ts';

type SplitResult = { readonly sums: Sums; readonly split: Split | undefined };

/** The split that `boost_find` has written after its arguments at `job`. */
function readSplitResult({ f64, i32 }: Arena, job: number): SplitResult {
  const job64 = job / 8;
  const job32 = job / 4;
  const sums = { G: f64[job64 + 7]!, H: f64[job64 + 8]! };
  const column = i32[job32 + 22]!;
  if (column < 0) return { sums, split: undefined };
  const left = { G: f64[job64 + 9]!, H: f64[job64 + 10]! };
  const missingSide = i32[job32 + 24]!;
  const split = {
    gain: f64[job64 + 6]!,
    column,
    bin: i32[job32 + 23]!,
    // If no training row has a missing value here, missing values go to the heavier child.
    missingLeft: missingSide === 2 ? 2 * left.H > sums.H : missingSide === 1,
    set: i32[job32 + 25] === 0 ? undefined : i32.slice(job32 + 26, job32 + 34),
    left,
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

/** Merges the workers' histograms and finds splits in them. */
export function createHistogramPool(ctx: GroupContext) {
  const { arena, kernels, options, workers, partitions, hosts } = ctx;
  const data = ctx.data as Samples;
  const { columns, kinds, signs, lambda, minLeaf, cells: size } = options;
  const budget = planHistograms(ctx);
  const bytes = histogramBytes(ctx);
  const parts = hosts.length > 1 ? workers : Math.min(workers, partitions);
  const free = Array.from({ length: budget.poolSize }, (_, i) => i);
  const list = arena.allocate(columns.length * 4);
  let listed: readonly number[] = [];
  const signsByColumn = new Map(signs);
  const signsAt = writeMonotoneSigns(ctx);
  const [job, work] = [arena.allocate(256), arena.allocate(4096)];
  const job64 = job / 8;
  const { f64, i32 } = arena;
  const at = (histogram: number) => ctx.buffer('histograms') + histogram * bytes;
  return {
    budget,
    free,
    monotoneSign: (column: number) => signsByColumn.get(column) ?? 0,
    /** Sums histogram `part` over all workers. Subtracts the sum from `parent` to get the sibling's histogram. */
    take(part: number, parent = -1): number {
      const histogram = free.pop()!;
      const from = ctx.buffer('parts') + part * bytes;
      const rest = [at(histogram), parent < 0 ? 0 : at(parent)] as const;
      kernels.boost_merge(data.columns, kinds, size, parts, from, budget.parts * bytes, ...rest);
      return histogram;
    },
    release(node: Node): void {
      if (node.histogram >= 0) free.push(node.histogram);
      node.histogram = -1;
    },
    /** The best split of the rows in a histogram, and the sums of these rows. `bounds`: limits of the leaves' values. */
    find(
      histogram: number,
      { bounds, choices }: Pick<Node, 'bounds' | 'choices'>,
      { scales, noise }: Pick<RoundParams, 'scales' | 'noise'>,
    ): SplitResult {
      if (choices.columns !== listed) {
        listed = choices.columns;
        i32.set(listed, list / 4);
      }
      f64[job64] = 1 / scales[0];
      f64[job64 + 1] = 1 / scales[1];
      f64[job64 + 2] = lambda;
      f64[job64 + 3] = minLeaf;
      f64[job64 + 4] = bounds[0];
      f64[job64 + 5] = bounds[1];
      f64[job64 + 17] = noise;
      const args = [listed.length, list, kinds, signsAt, size, at(histogram)] as const;
      const { loss } = ctx.options;
      kernels.boost_find(...args, getMinGain(loss), getCategorySmoothing(loss), job, work);
      return readSplitResult(arena, job);
    },
  };
}

export type HistogramPool = ReturnType<typeof createHistogramPool>;
