// The tasks that read rows: partitioning them by a split, and adding them up in histograms.
//
// A host's rows are divided into shards, and each shard is sorted by node on its own. A fill task adds up one slice of
// the columns over some shards, in the copy of the histogram that belongs to these shards. So no two tasks write the
// same cell, and the memory depends on the number of copies, not of workers.
import { i64_add } from '../../wire/collectives';
import { boost_fill, boost_pack } from '../histograms';
import { boost_part, boost_rows } from '../partition';
import { sparse_column, sparse_fill, sparse_rest } from '../sparse';
import { Fill, Grower, Node, SparseRows, Worker, columnOffset, fillAt, getItem, gradientsOf, nodeAt, partStart, segmentAt, setOf } from './state';

/** Rows that are added up before the budget is checked again. */
const CHUNK: i32 = 32_768;

@inline
function selectSparseRows(g: Grower, column: i32): SparseRows {
  return column < g.features ? g.sparseRows : g.blockRows;
}

/** Divides a node's rows in a shard between its children. Returns their number. */
export function partitionNode(g: Grower, worker: Worker, shard: i32, node: Node): i32 {
  const rows = segmentAt(g, shard, node.id), count = rows.count, column = node.column, n = <usize>g.rows;
  let bins = g.columnBins + <usize>column * n, stride = 1;
  if (column >= g.denseColumns) {
    const sparse = selectSparseRows(g, column);
    bins = worker.scratch + (<usize>count << 2) - <usize>partStart(g.rows, g.shards, shard);
    sparse_column(count, rows.start, sparse.starts, sparse.entries, column, sparse.zeroBins, bins);
  } else if (!g.columnBins) {
    stride = g.width;
    bins = locateBins(g, column);
  }
  const leftCount = boost_part(count, rows.start, bins, stride, node.bin, node.missingLeft, node.isSet ? setOf(node) : 0, worker.scratch);
  const left = segmentAt(g, shard, node.child), right = segmentAt(g, shard, node.child + 1);
  left.start = rows.start;
  left.end = rows.start + (<usize>leftCount << 2);
  right.start = left.end;
  right.end = rows.end;
  return count;
}

function locateBins(g: Grower, column: i32): usize {
  const inGroup = column % g.width;
  return g.bins + <usize>(column - inGroup) * <usize>g.rows + <usize>inGroup;
}

/** Lists the rows that a fill needs in a shard. Returns the number of rows visited. */
export function listRows(g: Grower, worker: Worker, shard: i32, fill: Fill): i32 {
  const node = nodeAt(g, fill.node);
  if (fill.sibling) return partitionNode(g, worker, shard, nodeAt(g, node.parent));
  if (node.level > 0) return 0;
  const first = partStart(g.rows, g.shards, shard), last = partStart(g.rows, g.shards, shard + 1), rows = segmentAt(g, shard, node.id);
  rows.start = g.order + (<usize>((g.firstOutput + node.tree) * g.rows + first) << 2);
  rows.end = rows.start + (<usize>(last - first) << 2);
  boost_rows(first, last, rows.start);
  return last - first;
}

/** Makes each fill add up the sibling with fewer rows, which need not be the lighter one. */
export function preferFewerRows(g: Grower): void {
  for (let i = 0; i < g.fillCount; i++) {
    const fill = fillAt(g, i), node = nodeAt(g, fill.node), sibling = nodeAt(g, fill.sibling), histogram = node.histogram;
    if (!fill.sibling) continue;
    let excess = 0;
    for (let shard = 0; shard < g.shards; shard++) excess += segmentAt(g, shard, node.id).count - segmentAt(g, shard, sibling.id).count;
    if (excess <= 0) continue;
    node.histogram = sibling.histogram;
    sibling.histogram = histogram;
    fill.node = sibling.id;
    fill.sibling = node.id;
  }
}

/** True if a fill task lists its own rows, which saves a barrier. It can if no other task reads them. */
@inline
export function fillListsRows(g: Grower): bool {
  return g.slices == 1 && g.shards > 1 && g.workers > 1;
}

function locateCopy(g: Grower, fill: i32, copy: i32): usize {
  if (!g.partials) return nodeAt(g, fillAt(g, fill).node).histogram;
  return g.partials + <usize>(copy * g.maxFills + fill) * columnOffset(g, g.columns);
}

/** Adds up a range of bytes over the copies of a histogram. Returns the address of the sum. */
export function sumCopies(g: Grower, fill: i32, offset: usize, bytes: usize): usize {
  const sum = locateCopy(g, fill, 0) + offset;
  for (let copy = 1; copy < g.copies; copy++) i64_add(<i32>(bytes >> 3), locateCopy(g, fill, copy) + offset, sum);
  return sum;
}

/** Begins or continues the worker's fill task, with one chunk of rows. Returns the number of values visited. */
export function fillChunk(g: Grower, worker: Worker): f64 {
  const index = worker.task % g.fillCount, tile = worker.task / g.fillCount, slice = tile % g.slices, copy = tile / g.slices;
  const fill = fillAt(g, index), first = getItem(g.sliceColumns, slice), last = getItem(g.sliceColumns, slice + 1);
  const cells = locateCopy(g, index, copy) + columnOffset(g, first), bytes = columnOffset(g, last) - columnOffset(g, first);
  const isDense = first < g.denseColumns, sparse = selectSparseRows(g, first), lastShard = partStart(g.shards, g.copies, copy + 1);
  const scratch = worker.scratch;
  let work: f64 = 0;
  if (!worker.isFilling) {
    worker.isFilling = 1;
    worker.shard = partStart(g.shards, g.copies, copy);
    if (fillListsRows(g)) for (let shard = worker.shard; shard < lastShard; shard++) work += listRows(g, worker, shard, fill);
    if (!isDense) memory.fill(cells, 0, bytes);
    // For sparse rows, the scratch memory accumulates the total of the gradients.
    v128.store(scratch, i64x2.splat(0));
  }
  const segment = segmentAt(g, worker.shard, fill.node), count = min(CHUNK, segment.count - worker.rowsDone);
  const rows = segment.start + (<usize>worker.rowsDone << 2), gradients = gradientsOf(g, nodeAt(g, fill.node));
  if (isDense) boost_fill(count, rows, gradients, last - first, g.rows, g.width, locateBins(g, first), g.paddedCells, worker.padded, scratch, g.cellBytes);
  else sparse_fill(count, rows, gradients, sparse.starts, sparse.entries, first, last, g.offsets, cells, scratch, g.cellBytes);
  work += <f64>count * (isDense ? last - first : 1 + getItem(sparse.starts, g.rows) / max(g.rows, 1));
  worker.rowsDone += count;
  if (worker.rowsDone < segment.count) return work;
  worker.rowsDone = 0;
  if (++worker.shard < lastShard) return work;
  const offsets = g.offsets + (<usize>first << 2);
  if (isDense) boost_pack(last - first, offsets, g.paddedCells, worker.padded, cells, g.cellBytes);
  else sparse_rest(last - first, offsets, sparse.zeroBins + <usize>first, cells, scratch, g.cellBytes);
  worker.isFilling = 0;
  return work + <f64>(bytes >> 3);
}
