// Makes a dense copy of some rows of the data, so that their cells can be changed.
import { createPrng, shuffle } from '../../base/prng.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { align } from '../../engine/memory/address.ts';
import type { Session } from '../core/model.ts';
import { buildRowIndex, storageCode, unpackBytes } from '../core/parallel/rows.ts';
import { allocateExactLabels, readExactLabels } from '../../data/exact-labels.ts';
import { hasMissingEntries, scatterEntries } from '../../engine/dataset/rows/absent.ts';
import { takeOffsets } from '../../engine/dataset/rows/row-values.ts';
import { withLabelsAt } from '../../engine/dataset/targets.ts';
import { listIndices, upTo } from '../../base/lists.ts';
import { countWeights } from '../core/prepare/sample-weights.ts';
import { resampleRows } from '../resample.ts';
import type { Field } from './fields.ts';
import { spreadRows } from './shapley-paths.ts';

/** Length of the longest prefix of at most `maxRows` rows that ends at a group boundary, but at least one group. */
function findGroupBoundary(groups: Int32Array, maxRows: number): number {
  let end = maxRows;
  while (end > 0 && end < groups.length && groups[end] === groups[end - 1]) end -= 1;
  if (end > 0) return end;
  const next = groups.findIndex((group) => group !== groups[0]);
  return next < 0 ? groups.length : next;
}

/** Allocates dense rows with the columns and classes of some data. With `findSourceRow`, they get its offsets. */
export function allocateDenseRows(
  { arena }: Session['host'],
  source: Pick<
    Samples,
    'kind' | 'columns' | 'classes' | 'base' | 'columnNames' | 'offsets' | 'offsetWidth'
  >,
  rows: number,
  findSourceRow?: (row: number) => number,
): Samples {
  const { offsets, ...data } = source;
  const sourceRows = offsets !== undefined && findSourceRow && upTo(rows).map(findSourceRow);
  const stride = align(data.columns, 4);
  const x = arena.allocate(rows * stride * 4 + 64);
  const target = arena.allocate(rows * 4 + 64);
  arena.wipe(x, rows * stride * 4);
  // Every row needs a valid target, since kernels read it while they predict.
  arena.wipe(target, rows * 4);
  const block = { rows, nonzeros: 0, target, x, rowStart: 0, index: 0, value: 0 };
  return {
    ...data,
    storage: 'f32',
    rows,
    first: 0,
    stride,
    nonzeros: 0,
    scale: 1,
    blocks: [block],
    ...(sourceRows && takeOffsets(arena, source, sourceRows)),
  };
}

/** A data set of one encoded row. */
export function storeDenseRow(host: Session['host'], row: ArrayLike<number>): Samples {
  const like = {
    kind: 'samples',
    columns: row.length,
    classes: [],
    base: 0,
    columnNames: [],
  } as const;
  const data = allocateDenseRows(host, like, 1);
  viewDenseRow(host.arena, data, 0).set(row);
  return data;
}

/** Writes the row at `entry` of a row index to the address `to`, as a dense one. */
export function unpackRow(
  { arena, kernels }: Session['host'],
  data: Samples,
  { entry, to, work }: Readonly<Record<'entry' | 'to' | 'work', number>>,
): void {
  if (!hasMissingEntries(data))
    return void kernels.row_dense(
      storageCode[data.storage],
      entry,
      data.columns,
      data.scale,
      to,
      work,
    );
  arena.f32.fill(NaN, to / 4, to / 4 + data.columns);
  scatterEntries(arena, entry, to);
}

/** At most `maxRows` rows, ascending: one from each equal part of the rows, which are repeated by their weights. */
function chooseRows(arena: Arena, data: Samples, maxRows: number): ArrayLike<number> {
  const { rows, groups } = data;
  const weights = countWeights(arena, data);
  if (weights !== undefined) return resampleRows(weights, maxRows);
  const count = Math.max(1, Math.min(rows, maxRows));
  // Grouped data takes the first rows instead, which keeps groups of adjacent rows complete.
  if (groups !== undefined) return upTo(findGroupBoundary(groups, count));
  return spreadRows(rows, count);
}

/** Copies a sample of at most `maxRows` rows, which has no weights. */
export const sampleDenseRows = (session: Session, data: Samples, maxRows: number): Samples =>
  copyDenseRows(session, data, chooseRows(session.host.arena, data, maxRows));

/** Like `sampleDenseRows`, but stratified by `scores`, so that the sample has the mean score of all rows. */
export function sampleByScore(
  session: Session,
  data: Samples,
  scores: Float64Array,
  maxRows: number,
): Samples {
  const order = upTo(data.rows).sort((a, b) => scores[a]! - scores[b]!);
  const chosen = spreadRows(data.rows, Math.min(data.rows, maxRows)).map((rank) => order[rank]!);
  return copyDenseRows(session, data, Int32Array.from(chosen).sort());
}

function copyDenseRows({ host }: Session, data: Samples, chosen: ArrayLike<number>): Samples {
  const { arena } = host;
  const { weights: _, ...unweighted } = data;
  const { rows: all, groups } = data;
  const rows = chosen.length;
  const sample = allocateDenseRows(host, unweighted, rows, (row) => chosen[row]!);
  const { x, target } = sample.blocks[0]!;
  const { at } = buildRowIndex(host, data, { first: 0, last: all });
  const work = arena.allocate(unpackBytes(data, 0));
  for (let i = 0; i < rows; i++) {
    const entry = at + chosen[i]! * 16;
    const to = x + i * sample.stride * 4;
    unpackRow(host, data, { entry, to, work });
    arena.i32[target / 4 + i] = arena.i32[entry / 4 + 3]!;
  }
  const labels = data.labels === 'number' && readExactLabels(arena, data);
  const sampledLabels = labels && Array.from({ length: rows }, (_, i) => labels[chosen[i]!]!);
  const blocks = withLabelsAt(
    sample.blocks,
    target,
    sampledLabels ? allocateExactLabels(arena, sampledLabels) : undefined,
  );
  const sampledGroups = groups && Int32Array.from(chosen, (row) => groups[row]!);
  return { ...sample, blocks, ...(sampledGroups && { groups: sampledGroups }) };
}

/** A dense row, without a copy. */
export function viewDenseRow({ f32 }: Arena, { blocks, stride, columns }: Samples, row: number) {
  const from = blocks[0]!.x / 4 + row * stride;
  return f32.subarray(from, from + columns);
}

export function readDenseColumn({ f32 }: Arena, { blocks, stride, rows }: Samples, column: number) {
  const from = blocks[0]!.x / 4 + column;
  return Float32Array.from({ length: rows }, (_, i) => f32[from + i * stride]!);
}

export function writeDenseColumn(
  { f32 }: Arena,
  { blocks, stride, rows }: Samples,
  column: number,
  getValue: (row: number) => number,
): void {
  const from = blocks[0]!.x / 4 + column;
  for (let i = 0; i < rows; i++) f32[from + i * stride] = getValue(i);
}

/** Shuffles the cells of each field on its own, calls `body`, and repeats this `repeats` times; then restores the cells. */
export async function withShuffledColumns(
  arena: Arena,
  sample: Samples,
  {
    fields,
    repeats,
  }: { readonly fields: readonly Pick<Field, 'columns'>[]; readonly repeats: number },
  body: () => Promise<void>,
): Promise<void> {
  const saved = fields.map(({ columns }) => {
    const before = columns.map((column) => readDenseColumn(arena, sample, column));
    const put = (order?: ArrayLike<number>) =>
      columns.forEach((column, c) =>
        writeDenseColumn(arena, sample, column, (row) => before[c]![order?.[row] ?? row]!),
      );
    return {
      put,
      orders: drawShuffles(sample.rows, { seed: 1, column: columns[0] ?? 0, repeats }),
    };
  });
  try {
    for (let i = 0; i < repeats; i++) {
      for (const { put, orders } of saved) put(orders.next().value as ArrayLike<number>);
      await body();
    }
  } finally {
    for (const { put } of saved) put();
  }
}

/** The row orders in which permutation importance shuffles a column. */
export function* drawShuffles(
  rows: number,
  { seed, column, repeats }: Readonly<Record<'seed' | 'column' | 'repeats', number>>,
): Generator<ArrayLike<number>> {
  const prng = createPrng(seed, column);
  for (let i = 0; i < repeats; i++) yield shuffle(prng, listIndices(rows));
}
