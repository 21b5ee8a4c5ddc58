// Reduce-scatters histograms by column, as in LightGBM's data-parallel learner: each host gets the sums
// over all rows for its own columns. A worker arranges its histograms so:
//
//   │ columns of host 0: histogram 0 │ histogram 1 │ … │ columns of host 1: histogram 0 │ histogram 1 │ …
//
// On one host nothing is moved: the search reads the workers' histograms where they were filled.
import type { PushContext } from '../../../engine/program/program.ts';
import { locateWorker } from '../shards.ts';
import type { ColumnSlice } from './layout.ts';
import {
  countActiveWorkers,
  histogramBytes,
  listHostColumns,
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
  merge(
    part: number,
    columns: ColumnSlice,
    addresses: Readonly<Record<'to' | 'parent', number>>,
  ): void;
};

const workerBytes = (ctx: Ctx) => planHistograms(ctx).parts * histogramBytes(ctx);

function createLocalExchange(ctx: Ctx): HistogramExchange {
  const [parts, size, stride] = [ctx.buffer('parts'), histogramBytes(ctx), workerBytes(ctx)];
  const workers = countActiveWorkers(ctx);
  return {
    locate: (part) => parts + ctx.worker * stride + part * size,
    commit: () => undefined,
    reduce: () => undefined,
    merge: (part, { offset, bytes }, { to, parent }) =>
      ctx.kernels.boost_merge(bytes / 8, workers, parts + part * size + offset, stride, to, parent),
  };
}

function createShardedExchange(ctx: Ctx): HistogramExchange {
  const { arena, kernels, options } = ctx;
  const { host, index } = locateWorker(ctx);
  const shards = listHostColumns(ctx);
  const filled = arena.allocate(histogramBytes(ctx));
  const [terms, into] = [ctx.buffer('parts') + index * workerBytes(ctx), ctx.buffer('reduced')];
  const own = shards[host]!;
  return {
    locate: () => filled,
    commit(part, count) {
      for (const { offset, bytes } of shards) {
        arena.copy(terms + count * offset + part * bytes, filled + offset, bytes);
      }
    },
    reduce(push, count) {
      const bounds = [0, ...shards.map(({ offset, bytes }) => (count * (offset + bytes)) / 8)];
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
    merge(part, { offset, bytes }, { to, parent }) {
      const from = into + part * own.bytes + offset - own.offset;
      kernels.boost_merge(bytes / 8, 1, from, 0, to, parent);
    },
  };
}

export const createHistogramExchange = (ctx: Ctx): HistogramExchange =>
  ctx.hosts.length === 1 ? createLocalExchange(ctx) : createShardedExchange(ctx);
