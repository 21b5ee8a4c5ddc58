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
import { addDenseRows, fillSparseColumns, packColumns } from './fill.ts';
import { sliceColumns, type ColumnSlice } from './layout.ts';
import { openSegmentLists, type Segment } from './segments.ts';
import {
  fillsByColumn,
  histogramBytes,
  listHostColumns,
  locateInGroup,
  planHistograms,
} from './worker-group.ts';
import type { WorkerContext } from './worker.ts';

/** How a worker contributes to the histograms of a level, and how their sums reach the search. */
export type HistogramExchange = {
  /** Contributes the worker's rows of each histogram. The sums are ready after the next `yield`. */
  contribute(segments: readonly Segment[]): void;
  /** Writes the sum of histogram `part` over all workers to `to`, and subtracts it from `parent`, unless that is 0. */
  merge(
    part: number,
    columns: ColumnSlice,
    addresses: Readonly<Record<'to' | 'parent', number>>,
  ): void;
};

const workerBytes = (ctx: WorkerContext) => planHistograms(ctx).parts * histogramBytes(ctx);

/** Returns a function that fills a histogram for each segment, and writes them to `terms` in the order drawn above. */
function createFiller(ctx: WorkerContext, terms: number): HistogramExchange['contribute'] {
  const { arena, kernels, options } = ctx;
  const [shards, lists] = [listHostColumns(ctx), openSegmentLists(ctx)];
  const columns = sliceColumns(options, { first: 0, last: 1 }, 1);
  let spare: number | undefined;
  const getSpare = () => (spare ??= arena.allocate(columns.bytes));
  const locate = ({ offset, bytes }: ColumnSlice, part: number, count: number) =>
    terms + count * offset + part * bytes;

  function fillSparse(segment: Segment, part: number, { length }: readonly Segment[]): void {
    const cells = shards.length > 1 ? getSpare() : locate(columns, part, length);
    fillSparseColumns(ctx, [segment], { columns, cells });
    if (shards.length === 1) return;
    for (const shard of shards) {
      arena.copy(locate(shard, part, length), cells + shard.offset, shard.bytes);
    }
  }

  function fillDense(segments: readonly Segment[]): void {
    const isWritten = segments.map(() => false);
    /** The histogram whose rows are being added up. */
    let open = -1;
    const close = (part: number) => {
      for (const shard of shards) {
        const to = locate(shard, part, segments.length);
        packColumns(ctx, shard, isWritten[part]! ? getSpare() : to);
        if (isWritten[part]!) kernels.i64_add(shard.bytes / 8, getSpare(), to);
      }
      isWritten[part] = true;
    };
    lists.publish(segments);
    lists.takeChunks((part, chunk) => {
      if (open >= 0 && open !== part) close(open);
      open = part;
      addDenseRows(ctx, chunk);
    });
    if (open >= 0) close(open);
    for (const part of segments.keys()) if (!isWritten[part]!) close(part);
    if (options.blockRows === undefined) return;
    segments.forEach((segment, part) => {
      for (const shard of shards)
        fillSparseColumns(ctx, [segment], {
          columns: shard,
          cells: locate(shard, part, segments.length),
        });
    });
  }

  return options.sparse === undefined ? fillDense : (segments) => segments.forEach(fillSparse);
}

function createLocalExchange(ctx: WorkerContext): HistogramExchange {
  const [parts, size, stride] = [ctx.buffer('parts'), histogramBytes(ctx), workerBytes(ctx)];
  const { index, count } = locateInGroup(ctx);
  return {
    contribute: createFiller(ctx, parts + index * stride),
    merge: (part, { offset, bytes }, { to, parent }) =>
      ctx.kernels.boost_merge(bytes / 8, count, parts + part * size + offset, stride, to, parent),
  };
}

function createSegmentExchange(ctx: WorkerContext): HistogramExchange {
  const lists = openSegmentLists(ctx);
  const workers = upTo(locateInGroup(ctx).count);
  return {
    contribute: (segments) => lists.publish(segments),
    merge(part, columns, { to, parent }) {
      const segments = workers.map((worker) => lists.read(worker, part));
      fillSparseColumns(ctx, segments, { columns, cells: to });
      if (parent !== 0) ctx.kernels.boost_merge(columns.bytes / 8, 1, to, 0, to, parent);
    },
  };
}

function createShardedExchange(ctx: WorkerContext): HistogramExchange {
  const { host, index } = locateInGroup(ctx);
  const columns = listHostColumns(ctx);
  const [terms, into] = [ctx.buffer('parts') + index * workerBytes(ctx), ctx.buffer('reduced')];
  const [own, fill] = [columns[host]!, createFiller(ctx, terms)];
  const sparse = ctx.options.sparse !== undefined;
  return {
    contribute(segments) {
      fill(segments);
      const ends = columns.map(({ offset, bytes }) => (segments.length * (offset + bytes)) / 8);
      const [length, shards] = [ends.at(-1)!, [0, ...ends]];
      ctx.reduceScatter({ type: 'i64', length, terms, into, shards, sparse });
    },
    merge(part, { offset, bytes }, { to, parent }) {
      const from = into + part * own.bytes + offset - own.offset;
      ctx.kernels.boost_merge(bytes / 8, 1, from, 0, to, parent);
    },
  };
}

export function createHistogramExchange(ctx: WorkerContext): HistogramExchange {
  if (ctx.hosts.length > 1) return createShardedExchange(ctx);
  return fillsByColumn(ctx) ? createSegmentExchange(ctx) : createLocalExchange(ctx);
}
