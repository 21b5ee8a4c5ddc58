// With sharded vectors, the entries of a partition refer to positions in the local vectors of its node
// (column-nodes.ts) instead of columns. Their indices are not copied: rows in memory are renumbered in place until the
// run ends, and spilled rows as they are read.
//
//   column ── its rank in the node's bitmap ──▶ `positions`, from the sparse pattern ──▶ position
//
// The undo log has two u32 for each partition: the address of the column of each position, and the number of leading
// entries that are renumbered.
import { sumBy } from '../../../base/lists.ts';
import { splitRange, type Range } from '../../../base/ranges.ts';
import type { IndexList, SparseNode } from '../../../engine/collectives/sparse-operations.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { sliceSamples } from '../../../engine/dataset/rows/slice.ts';
import { allocateCleared, createReusableBuffer } from '../../../engine/memory/arena.ts';
import type { Context } from '../../../engine/program/program.ts';
import { rangeItems } from '../parallel/phases.ts';
import type { Chunk, Partition } from './partition.ts';
import { defineState } from './solver.ts';

type Host = Pick<Context<unknown>, 'arena' | 'kernels'>;
export type ColumnContext = Host &
  Pick<Context<unknown>, 'partitions' | 'poll'> & {
    readonly data: Samples;
    readonly shape: { readonly undoLog: number };
  };

/** `positions` has the marked columns in ascending order, until the pattern replaces them. */
export type UsedColumns = { readonly marks: number; readonly positions: IndexList };

/** Entries per kernel call: about a millisecond of work. */
const chunkEntries = 1 << 18;

const getScratch = defineState(({ arena, data }: ColumnContext) => {
  const words = Math.ceil(data.columns / 32);
  const [before, united] = [arena.allocate(4 * words), arena.allocate(4 * words)];
  return { words, before, united, allocate: createReusableBuffer(arena) };
});

/** The indices of a partition in memory. */
function listIndices({ arena, data, partitions }: ColumnContext, partition: number): IndexList[] {
  const lists: IndexList[] = [];
  for (const block of sliceSamples(arena, data, splitRange(data.rows, partitions, partition))) {
    const at = block.index + 4 * arena.i32[block.rowStart / 4]!;
    for (let done = 0; done < block.nonzeros; done += chunkEntries)
      lists.push({ at: at + 4 * done, count: Math.min(chunkEntries, block.nonzeros - done) });
  }
  return lists;
}

/** Gives a leased chunk a contiguous copy of its indices. Some of its blocks may be resident, and those must not change. */
function copyIndices(ctx: ColumnContext, { count: rows, directory }: Chunk): IndexList {
  const count = ctx.kernels.directory_entries(rows, directory);
  const at = getScratch(ctx).allocate(4 * count);
  ctx.kernels.directory_gather(rows, directory, at);
  return { at, count };
}

/** Writes the bitmap of the columns that a partition uses. Returns their number. */
export function markColumns(
  ctx: ColumnContext,
  { index, scan }: Partition<unknown>,
  marks: number,
): number {
  const [{ arena, kernels }, { words, before }] = [ctx, getScratch(ctx)];
  arena.clear(marks, 4 * words);
  const mark = ({ at, count }: IndexList) => {
    ctx.poll();
    kernels.occurring_mark(count, at, marks);
  };
  if (ctx.data.spill) scan((chunk) => mark(copyIndices(ctx, chunk)));
  else listIndices(ctx, index).forEach(mark);
  return kernels.occurring_count(words, marks, before);
}

/** The bitmap of a node's columns, which is valid until the next call, and their number. */
export function uniteMarks(ctx: ColumnContext, { first, last, marks }: SparseNode) {
  const [{ arena, kernels }, { words, before, united }] = [ctx, getScratch(ctx)];
  arena.wipe(united, 4 * words);
  for (let i = 0; i < last - first; i++) {
    ctx.poll();
    kernels.words_or(words, marks + 4 * words * i, united);
  }
  return { at: united, count: kernels.occurring_count(words, united, before) };
}

export function findUsedColumns(ctx: ColumnContext, node: SparseNode): UsedColumns {
  const [{ arena, kernels }, { words }] = [ctx, getScratch(ctx)];
  const { at: united, count } = uniteMarks(ctx, node);
  const marks = node.last - node.first === 1 ? node.marks : arena.allocate(4 * words);
  arena.copy(marks, united, 4 * words);
  const at = arena.allocate(4 * count);
  kernels.occurring_list(words, 0, marks, at);
  return { marks, positions: { at, count } };
}

/** The returned function is valid until the worker turns to another node. */
function createRenumberer(ctx: ColumnContext, { marks, positions }: UsedColumns) {
  const [{ kernels }, { words, before }] = [ctx, getScratch(ctx)];
  kernels.occurring_count(words, marks, before);
  return ({ at, count }: IndexList) => {
    kernels.occurring_number(count, at, marks, before);
    kernels.i32_remap(count, positions.at, at, at);
  };
}

/** `terms`: the address of the node's terms, which are not in use yet. */
type NodeColumns = Range & { readonly used: UsedColumns; readonly terms: number };

/** The positions move to `terms`, and their inverse takes their place. */
function renumberInPlace(ctx: ColumnContext, { first, last, used, terms }: NodeColumns): void {
  const [{ arena, kernels }, { at: inverse, count }] = [ctx, used.positions];
  const columns = terms + 4 * count;
  arena.copy(terms, inverse, 4 * count);
  kernels.occurring_list(getScratch(ctx).words, 0, used.marks, columns);
  kernels.rows_set(count, 1, 4, terms, columns, inverse);
  const renumber = createRenumberer(ctx, { ...used, positions: { at: terms, count } });
  for (let partition = first; partition < last; partition++) {
    const cell = ctx.shape.undoLog / 4 + 2 * partition;
    arena.u32[cell] = inverse;
    for (const indices of listIndices(ctx, partition)) {
      ctx.poll();
      renumber(indices);
      arena.u32[cell + 1]! += indices.count;
    }
  }
}

/** The rows of a node's partitions, with positions for columns. */
export function localizeColumns(
  ctx: ColumnContext & { partition(index: number): Partition<unknown> },
  node: NodeColumns,
): readonly Partition<unknown>[] {
  const partitions = rangeItems(node).map((index) => ctx.partition(index));
  if (ctx.data.spill) return partitions.map((rows) => renumberOnScan(ctx, rows, node.used));
  renumberInPlace(ctx, node);
  return partitions;
}

function renumberOnScan(ctx: ColumnContext, rows: Partition<unknown>, used: UsedColumns) {
  const scan: typeof rows.scan = (visit, range) => {
    const renumber = createRenumberer(ctx, used);
    rows.scan((chunk) => {
      renumber(copyIndices(ctx, chunk));
      visit(chunk);
    }, range);
  };
  return { ...rows, scan };
}

/** Gives the renumbered entries of a partition their columns back. */
export function restoreColumns(ctx: ColumnContext, partition: number): void {
  const [{ u32 }, cell] = [ctx.arena, ctx.shape.undoLog / 4 + 2 * partition];
  if (u32[cell + 1] === 0) return;
  const lists = listIndices(ctx, partition);
  let first = sumBy(lists, ({ count }) => count);
  for (const { at, count } of lists.toReversed()) {
    first -= count;
    if (first >= u32[cell + 1]!) continue;
    ctx.poll();
    ctx.kernels.i32_remap(count, u32[cell]!, at, at);
    u32[cell + 1] = first;
  }
}

/** Calls `run` with the address of an undo log. If the run fails or pauses, this thread restores the rows. */
export async function withUndoLog<T>(
  { arena, kernels }: Host,
  rows: Pick<ColumnContext, 'data' | 'partitions'>,
  run: (undoLog: number) => Promise<T>,
): Promise<T> {
  const undoLog = allocateCleared(arena, 8 * rows.partitions);
  try {
    return await run(undoLog);
  } finally {
    const ctx = { arena, kernels, ...rows, shape: { undoLog }, poll: () => undefined };
    for (let partition = 0; partition < rows.partitions; partition++)
      restoreColumns(ctx, partition);
  }
}
