// Extends the Gram matrix of the working set. The workers of a host divide its rows among them (shared/gram.ts).
import type { Range } from '../../../../base/ranges.ts';
import type { TaskSteps } from '../../../core/solver/solver.ts';
import type { DiskColumns } from '../../shared/column-file.ts';
import {
  addressEntryBytes,
  assignGramRows,
  compactColumns,
  computeGramRows,
  readSlots,
  type NewSlots,
  type Slots,
} from '../../shared/gram.ts';
import { getDiskColumnState } from './disk-columns.ts';
import { cell, lassoSolver, sumCell, type Driver, type Worker } from './layout.ts';
import { describeHost, locateAddresses, readPartitionColumns } from './partitions.ts';

/** `sent`: number of slots that all hosts know. `batch`: spilled partitions are loaded a few at a time. */
type GramCall = NewSlots & { readonly sent: number; readonly batch: number };

const readsSlots = {
  reads: ['slotList', 'slotMeans', 'slotScales'],
  extents(_: unknown, { sent, base, count }: GramCall) {
    const range = { first: sent, last: base + count };
    return { slotList: range, slotMeans: range, slotScales: range };
  },
} as const;

const locateSlots = (
  buffers: Pick<Driver['buffers'], (typeof readsSlots.reads)[number]>,
): Slots => ({
  list: buffers.slotList.byteOffset,
  centres: buffers.slotMeans.byteOffset,
  scales: buffers.slotScales.byteOffset,
});

const countBatches = ({ hostPartitions, loaders }: Driver['shape']) =>
  loaders === 0 ? 1 : Math.ceil(hostPartitions / loaders);

const compactSlots = lassoSolver.task('compact', readsSlots, (ctx, { index: p }, call) => {
  const partition = { places: locateAddresses(ctx, p), columns: readPartitionColumns(ctx, p) };
  compactColumns(ctx, partition, { ...call, slots: locateSlots(ctx.buffers) });
});

/** Each loader reads the working set's columns of one partition. */
const loadSlots = lassoSolver.workerTask('load', readsSlots, (ctx, _, call) => {
  const { host, index } = describeHost(ctx);
  const p = host.first + call.batch * ctx.shape.loaders + index;
  if (index >= ctx.shape.loaders || p >= host.last) return;
  readSlots(ctx, readPartitionColumns(ctx, p) as DiskColumns, {
    ...call,
    slots: locateSlots(ctx.buffers),
    line: ctx.buffers.loaded.byteOffset + index * addressEntryBytes,
    byRow: getDiskColumnState(ctx).byRow,
  });
});

/** The partitions that are in memory, with the addresses of their columns. */
function describeBatch(ctx: Worker, { host, batch }: { host: Range; batch: number }, slots: Slots) {
  const { shape, buffers } = ctx;
  if (shape.loaders === 0) return { ...host, slots, places: locateAddresses(ctx, host.first) };
  const first = Math.min(host.last, host.first + batch * shape.loaders);
  return {
    first,
    last: Math.min(host.last, first + shape.loaders),
    slots: { ...slots, list: getDiskColumnState(ctx).buffer.numbers },
    places: buffers.loaded.byteOffset,
    batch: {
      sums: buffers.gramSums.byteOffset,
      isFirst: batch === 0,
      isLast: batch + 1 === countBatches(shape),
    },
  };
}

const multiplySlots = lassoSolver.workerTask(
  'gram',
  readsSlots,
  (ctx, _, { base, count, batch }) => {
    const { buffers, shape } = ctx;
    const { host, index, workers } = describeHost(ctx);
    const { first, last, ...columns } = describeBatch(ctx, { host, batch }, locateSlots(buffers));
    const [hasRows, part] = [host.first < host.last, buffers.gramPart.byteOffset];
    for (const rows of hasRows ? assignGramRows(base + count, index, workers) : []) {
      computeGramRows(ctx, {
        base,
        count,
        rows,
        part,
        dense: ctx.data.storage !== 'csr',
        total: sumCell(ctx, cell.totalWeight, host),
        partitions: last - first,
        weights: buffers.masks.subarray(first).byteOffset,
        ...columns,
      });
    }
    if (shape.hosts === 1 || batch + 1 < countBatches(shape)) return;
    const terms = index === 0 && hasRows ? part : undefined;
    ctx.allReduce({
      type: 'f32',
      length: (base + count) * count,
      terms,
      into: buffers.gramTotal.byteOffset,
    });
  },
);

/** Computes the products of the new slots' columns with the columns of all slots. */
export function* extendGram(ctx: Driver, slots: Omit<GramCall, 'batch'>): TaskSteps<void> {
  const { shape, buffers } = ctx;
  const { base, count } = slots;
  const preparation =
    shape.loaders > 0 ? [loadSlots] : ctx.data.storage === 'csr' ? [compactSlots] : [];
  for (let batch = 0, { sent } = slots; batch < countBatches(shape); batch++) {
    for (const task of [...preparation, multiplySlots]) {
      yield* task(ctx, { base, count, sent, batch });
      sent = base + count;
    }
  }
  const sums = shape.hosts > 1 ? buffers.gramTotal : buffers.gramPart;
  ctx.kernels.gram_place(base, count, shape.slots, sums.byteOffset, buffers.gram.byteOffset);
}
