// Drops the rows without weight from freshly loaded samples, in place. All rows must be on this host.
import type { Arena } from '../../engine/memory/arena.ts';
import type { SampleBlock, Samples } from '../../engine/dataset/dataset.ts';
import { sumBy, upTo } from '../../base/lists.ts';
import { takeGroupsAndTimes, takeOffsets } from '../../engine/dataset/rows/row-values.ts';
import { skipRows } from '../../base/row-counts.ts';
import { transformBlocks } from '../../engine/dataset/rows/file-blocks.ts';
import { isInFile } from '../../engine/dataset/spill/locations.ts';
import { readBlockLabels, transferSpilledLabels } from '../exact-labels.ts';

/** Moves the given rows, in ascending order, to the start of a block. */
function compactBlock(
  { i32, u8 }: Arena,
  { storage, stride }: Samples,
  block: SampleBlock,
  rows: readonly number[],
): SampleBlock {
  const rowBytes = stride * (storage === 'u8' ? 1 : 4);
  const starts = block.rowStart / 4;
  const before = storage === 'csr' ? i32.slice(starts, starts + block.rows + 1) : undefined;
  let nonzeros = 0;
  rows.forEach((row, i) => {
    i32[block.target / 4 + i] = i32[block.target / 4 + row]!;
    if (before === undefined) {
      const from = block.x + row * rowBytes;
      u8.copyWithin(block.x + i * rowBytes, from, from + rowBytes);
      return;
    }
    const [from, to] = [before[row]!, before[row + 1]!];
    for (const at of [block.index / 4, block.value / 4]) {
      i32.copyWithin(at + before[0]! + nonzeros, at + from, at + to);
    }
    nonzeros += to - from;
    i32[starts + i + 1] = before[0]! + nonzeros;
  });
  return { ...block, rows: rows.length, nonzeros };
}

/** Likewise for the labels in f64. */
function compactExactLabels(
  arena: Arena,
  data: Samples,
  block: SampleBlock,
  rows: readonly number[],
): void {
  const { exact } = block;
  if (exact === undefined) return;
  const labels = readBlockLabels(arena, data, block);
  rows.forEach((row, i) => (labels[i] = labels[row]!));
  if (isInFile(exact)) transferSpilledLabels(data, labels, { at: exact, mode: 'write' });
}

function compactRemainders(arena: Arena, { remainders }: SampleBlock, rows: readonly number[]) {
  if (remainders === undefined) return;
  const [cells, { width }] = [arena.f32.subarray(remainders.at / 4), remainders];
  rows.forEach((row, i) => cells.copyWithin(i * width, row * width, (row + 1) * width));
}

/** Renumbers the labels in place, and returns the classes that occur among them. */
function dropAbsentClasses(classes: readonly string[], labels: readonly Int32Array[]) {
  const occurs = new Uint8Array(classes.length);
  for (const part of labels) for (const label of part) occurs[label] = 1;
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
  const isKept = new Uint8Array(data.rows);
  for (const row of rows) isKept[row] = 1;
  let first = 0;
  const compacted = await transformBlocks(arena, data, (block) => {
    const remaining = upTo(block.rows).filter((row) => isKept[first + row]);
    first += block.rows;
    compactExactLabels(arena, data, block, remaining);
    compactRemainders(arena, block, remaining);
    return compactBlock(arena, data, block, remaining);
  });
  const blocks = compacted.filter((block) => block.rows > 0);
  const view = (at: number, count: number) => arena.i32.subarray(at / 4, at / 4 + count);
  const targets = data.targets?.map((target) => {
    const labels = view(target.place, data.rows);
    rows.forEach((row, i) => (labels[i] = labels[row]!));
    const exact = target.exact === undefined ? undefined : arena.f64.subarray(target.exact / 8);
    if (exact) rows.forEach((row, i) => (exact[i] = exact[row]!));
    // The classes of a table's targets are part of its schema.
    if (fixedClasses || data.schema !== undefined) return target;
    const remaining = labels.subarray(0, rows.length);
    return { ...target, classes: dropAbsentClasses(target.classes, [remaining]) };
  });
  const labels = blocks.map((block) => view(block.target, block.rows));
  const { ids } = data;
  const names = ids?.parts.flatMap(({ lines }) => lines.split('\n')) ?? [];
  const lines = names.filter((_, row) => isKept[row]).join('\n');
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
