// Brings the rows of all workers into the histograms of the columns that a worker searches.
//
// Several hosts reduce-scatter histograms by column, as in LightGBM's data-parallel learner: each host gets the sums
// over all rows for its own columns. A worker arranges its histograms so:
//
//   │ columns of host 0: histogram 0 │ histogram 1 │ … │ columns of host 1: histogram 0 │ histogram 1 │ …
//
// On one host nothing is moved: the search reads the workers' histograms where they were filled. If histograms are
// large and rows sparse, the workers only say where their rows are, and each fills its own columns from all of them.
import { upTo } from '../../../base/lists.ts';
import type { PushContext } from '../../../engine/program/program.ts';
import { locateWorker } from '../shards.ts';
import { fillHistogram, fillSparseColumns, type FillContext, type Segment } from './fill.ts';
import type { ColumnSlice } from './layout.ts';
import {
  countActiveWorkers,
  histogramBytes,
  listHostColumns,
  planHistograms,
  fillsByColumn,
  segmentBytes,
} from './worker-group.ts';

/** How a worker contributes to the `count` histograms of a phase, and how their sums reach the search. */
export type HistogramExchange = {
  /** Contributes the worker's rows of histogram `part`. */
  add(segment: Segment, part: number, count: number): void;
  /** Called after the last one. */
  reduce(ctx: Pick<PushContext<unknown, unknown>, 'reduceScatter'>, count: number): void;
  /** Writes the sum of histogram `part` over all workers to `to`, and subtracts it from `parent`, unless that is 0. */
  merge(
    part: number,
    columns: ColumnSlice,
    addresses: Readonly<Record<'to' | 'parent', number>>,
  ): void;
};

const workerBytes = (ctx: FillContext) => planHistograms(ctx).parts * histogramBytes(ctx);

function createLocalExchange(ctx: FillContext): HistogramExchange {
  const [parts, size, stride] = [ctx.buffer('parts'), histogramBytes(ctx), workerBytes(ctx)];
  const workers = countActiveWorkers(ctx);
  return {
    add: (segment, part) => fillHistogram(ctx, segment, parts + ctx.worker * stride + part * size),
    reduce: () => undefined,
    merge: (part, { offset, bytes }, { to, parent }) =>
      ctx.kernels.boost_merge(bytes / 8, workers, parts + part * size + offset, stride, to, parent),
  };
}

function createSegmentExchange(ctx: FillContext): HistogramExchange {
  const { i32 } = ctx.arena;
  const workers = upTo(countActiveWorkers(ctx));
  const locate = (part: number, worker: number) =>
    (ctx.buffer('parts') + (part * workers.length + worker) * segmentBytes) / 4;
  const read = (at: number): Segment => ({ k: i32[at]!, first: i32[at + 1]!, last: i32[at + 2]! });
  return {
    add: ({ k, first, last }, part) => i32.set([k, first, last], locate(part, ctx.worker)),
    reduce: () => undefined,
    merge(part, columns, { to, parent }) {
      const segments = workers.map((worker) => read(locate(part, worker)));
      fillSparseColumns(ctx, segments, { columns, cells: to });
      if (parent !== 0) ctx.kernels.boost_merge(columns.bytes / 8, 1, to, 0, to, parent);
    },
  };
}

function createShardedExchange(ctx: FillContext): HistogramExchange {
  const { arena, kernels, options } = ctx;
  const { host, index } = locateWorker(ctx);
  const shards = listHostColumns(ctx);
  const filled = arena.allocate(histogramBytes(ctx));
  const [terms, into] = [ctx.buffer('parts') + index * workerBytes(ctx), ctx.buffer('reduced')];
  const own = shards[host]!;
  return {
    add(segment, part, count) {
      fillHistogram(ctx, segment, filled);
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

export function createHistogramExchange(ctx: FillContext): HistogramExchange {
  if (ctx.hosts.length > 1) return createShardedExchange(ctx);
  return fillsByColumn(ctx) ? createSegmentExchange(ctx) : createLocalExchange(ctx);
}
