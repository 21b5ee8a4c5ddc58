// Reduce-scatters histograms by column, as in LightGBM's data-parallel learner: each host gets the sums
// over all rows for its own columns. Only the cells of existing bins travel. A worker packs its histograms so:
//
//   │ columns of host 0: histogram 0 │ histogram 1 │ … │ columns of host 1: histogram 0 │ histogram 1 │ …
//
// On one host nothing is packed: the search reads the workers' histograms where they were filled.
import type { Range } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { PushContext } from '../../../engine/program/program.ts';
import { listColumnShards, locateWorker } from '../shards.ts';
import {
  countActiveWorkers,
  histogramBytes,
  planHistograms,
  type GroupContext,
} from './worker-group.ts';

type Ctx = GroupContext & { readonly worker: number };

/** Where a worker fills the `count` histograms of a phase, and how their sums reach the search. */
export type HistogramExchange = {
  /** Address at which to fill histogram `part`. */
  locate(part: number): number;
  /** Called when histogram `part` is filled. */
  commit(part: number, count: number): void;
  /** Called after the last one. */
  reduce(ctx: Pick<PushContext<unknown, unknown>, 'reduceScatter'>, count: number): void;
  /** Writes the sum of histogram `part` over all workers to `to`, and subtracts it from `parent`, unless that is 0. */
  merge(part: number, columns: Range, addresses: Readonly<Record<'to' | 'parent', number>>): void;
};

const workerBytes = (ctx: Ctx) => planHistograms(ctx).parts * histogramBytes(ctx);

function createLocalExchange(ctx: Ctx): HistogramExchange {
  const { kinds, cells } = ctx.options;
  const [parts, bytes, stride] = [ctx.buffer('parts'), histogramBytes(ctx), workerBytes(ctx)];
  const workers = countActiveWorkers(ctx);
  return {
    locate: (part) => parts + ctx.worker * stride + part * bytes,
    commit: () => undefined,
    reduce: () => undefined,
    merge(part, { first, last }, { to, parent }) {
      const from = parts + part * bytes + first * cells * 8;
      ctx.kernels.boost_merge(
        last - first,
        kinds + 4 * first,
        cells,
        workers,
        from,
        stride,
        to,
        parent,
      );
    },
  };
}

/** For each column, the packed cells of the columns before it. The last entry is the total. */
function countPackedCells({ arena, data, options }: Ctx): Int32Array {
  const { columns } = data as Samples;
  const before = new Int32Array(columns + 1);
  for (let j = 0; j < columns; j++) {
    before[j + 1] = before[j]! + Math.abs(arena.i32[options.kinds / 4 + j]!) + 1;
  }
  return before;
}

function createShardedExchange(ctx: Ctx): HistogramExchange {
  const { kernels, options } = ctx;
  const { kinds, cells } = options;
  const { host, index } = locateWorker(ctx);
  const [shards, before] = [listColumnShards(ctx), countPackedCells(ctx)];
  const countCells = ({ first, last }: Range) => before[last]! - before[first]!;
  const filled = ctx.arena.allocate(histogramBytes(ctx));
  const [terms, into] = [ctx.buffer('parts') + index * workerBytes(ctx), ctx.buffer('reduced')];
  const own = shards[host]!;
  return {
    locate: () => filled,
    commit(part, count) {
      for (const shard of shards) {
        const { first, last } = shard;
        const to = terms + 8 * (count * before[first]! + part * countCells(shard));
        kernels.boost_pack(last - first, kinds + 4 * first, cells, filled + first * cells * 8, to);
      }
    },
    reduce(push, count) {
      const bounds = [0, ...shards.map(({ last }) => count * before[last]!)];
      const sparse = options.sparse !== undefined;
      push.reduceScatter({
        type: 'i64',
        length: bounds.at(-1)!,
        terms,
        into,
        shards: bounds,
        sparse,
      });
    },
    merge(part, { first, last }, { to, parent }) {
      const from = into + 8 * (part * countCells(own) + before[first]! - before[own.first]!);
      const columns = [last - first, kinds + 4 * first, cells] as const;
      kernels.boost_unpack(...columns, from, to);
      if (parent !== 0) kernels.boost_merge(...columns, 1, to, 0, to, parent);
    },
  };
}

export const createHistogramExchange = (ctx: Ctx): HistogramExchange =>
  ctx.hosts.length === 1 ? createLocalExchange(ctx) : createShardedExchange(ctx);
