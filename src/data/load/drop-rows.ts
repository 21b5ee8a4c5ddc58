// Drops the rows without weight from freshly loaded samples, in place. All rows must be on this host.
import type { Arena } from '../../engine/memory/arena.ts';
import type { SampleBlock, Samples } from '../../engine/dataset/dataset.ts';
import { lowerBound, sumBy } from '../../base/lists.ts';
import { takeGroupsAndTimes, takeOffsets } from '../../engine/dataset/rows/row-values.ts';
import { skipRows } from '../../base/row-counts.ts';
import { transformBlocks } from '../../engine/dataset/rows/file-blocks.ts';
import { isInFile } from '../../engine/dataset/spill/locations.ts';
import { readBlockLabels, transferSpilledLabels } from '../exact-labels.ts';

/** Calls `move` for each stretch of consecutive `rows`: the `count` rows from `from` on become those from `to` on. */
function forEachStretch(rows: Int32Array, move: (to: number, from: number, count: number) => void) {
  for (let to = 0, count = 1; to < rows.length; to += count) {
    const from = rows[to]!;
    for (count = 1; to + count < rows.length && rows[to + count] === from + count;) count += 1;
    if (from !== to) move(to, from, count);
  }
}

/** Moves the given rows, which ascend, to the start. `width`: cells of a row. */
function compact(
  cells: Int32Array | Float32Array | Float64Array | Uint8Array,
  rows: Int32Array,
  width = 1,
) {
  forEachStretch(rows, (to, from, count) =>
    cells.copyWithin(to * width, from * width, (from + count) * width),
  );
}

/** Moves the given rows, in ascending order, to the start of a block. */
function compactBlock(
  { i32, u8 }: Arena,
  { storage, stride }: Samples,
  block: SampleBlock,
  rows: Int32Array,
): SampleBlock {
  compact(i32.subarray(block.target / 4), rows);
  if (storage !== 'csr') {
    compact(u8.subarray(block.x), rows, stride * (storage === 'u8' ? 1 : 4));
    return { ...block, rows: rows.length, nonzeros: 0 };
  }
  const starts = i32.subarray(block.rowStart / 4, block.rowStart / 4 + block.rows + 1);
  const before = starts.slice();
  forEachStretch(rows, (to, from, count) => {
    const [begin, end, shift] = [before[from]!, before[from + count]!, before[from]! - starts[to]!];
    for (const at of [block.index / 4, block.value / 4])
      i32.copyWithin(at + begin - shift, at + begin, at + end);
    for (let i = 1; i <= count; i++) starts[to + i] = before[from + i]! - shift;
  });
  return { ...block, rows: rows.length, nonzeros: starts[rows.length]! - starts[0]! };
}

/** Likewise for the labels in f64. */
function compactExactLabels(
  arena: Arena,
  data: Samples,
  block: SampleBlock,
  rows: Int32Array,
): void {
  const { exact } = block;
  if (exact === undefined) return;
  const labels = readBlockLabels(arena, data, block);
  compact(labels, rows);
  if (isInFile(exact)) transferSpilledLabels(data, labels, { at: exact, mode: 'write' });
}

/** Renumbers the labels in place, and returns the classes that occur among them. */
function dropAbsentClasses(classes: readonly string[], labels: readonly Int32Array[]) {
  const occurs = new Uint8Array(classes.length);
  for (const part of labels) for (let row = 0; row < part.length; row++) occurs[part[row]!] = 1;
  if (occurs.every(Boolean)) return classes;
  let count = 0;
  const indices = Int32Array.from(occurs, (flag) => (flag ? count++ : -1));
  for (const part of labels) part.forEach((label, row) => (part[row] = indices[label] ?? -1));
  return classes.filter((_, k) => occurs[k]);
}

/** Keeps only `rows`, which ascend. Classes that none of them has are dropped too, unless `fixedClasses` is set. */
export async function keepRows(
  arena: Arena,
  data: Samples,
  { rows, fixedClasses }: { readonly rows: Int32Array; readonly fixedClasses: boolean },
): Promise<Samples> {
  let first = 0;
  const compacted = await transformBlocks(arena, data, (block) => {
    const remaining = rows.slice(lowerBound(rows, first), lowerBound(rows, first + block.rows));
    for (let i = 0; i < remaining.length; i++) remaining[i]! -= first;
    first += block.rows;
    compactExactLabels(arena, data, block, remaining);
    const { remainders } = block;
    if (remainders) compact(arena.f32.subarray(remainders.at / 4), remaining, remainders.width);
    return compactBlock(arena, data, block, remaining);
  });
  const blocks = compacted.filter((block) => block.rows > 0);
  const view = (at: number, count: number) => arena.i32.subarray(at / 4, at / 4 + count);
  const targets = data.targets?.map((target) => {
    const labels = view(target.place, data.rows);
    compact(labels, rows);
    if (target.exact !== undefined) compact(arena.f64.subarray(target.exact / 8), rows);
    // The classes of a table's targets are part of its schema.
    if (fixedClasses || data.schema !== undefined) return target;
    const remaining = labels.subarray(0, rows.length);
    return { ...target, classes: dropAbsentClasses(target.classes, [remaining]) };
  });
  const labels = blocks.map((block) => view(block.target, block.rows));
  const { ids } = data;
  const names = ids?.parts.flatMap(({ lines }) => lines.split('\n'));
  const lines = names ? Array.from(rows, (row) => names[row]).join('\n') : '';
  return {
    ...data,
    rows: rows.length,
    ...(data.rowCounts && {
      rowCounts: skipRows(data.rowCounts, { zeroWeight: data.rows - rows.length }),
    }),
    nonzeros: sumBy(blocks, ({ nonzeros }) => nonzeros),
    blocks,
    classes: fixedClasses ? data.classes : dropAbsentClasses(data.classes, labels),
    ...(targets && { targets }),
    ...takeOffsets(arena, data, rows),
    ...takeGroupsAndTimes(data, rows),
    ...(ids && { ids: { ...ids, parts: [{ rows: rows.length, lines }] } }),
  };
}
