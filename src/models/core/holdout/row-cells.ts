// The cells of loaded rows and documents as hashes, by which splits find the copies of a row (splits/copies.ts).
import { lowerBound } from '../../../base/lists.ts';
import { cellCost, toSteps } from '../../../base/steps.ts';
import type { Corpus, SampleFile, Samples } from '../../../engine/dataset/dataset.ts';
import { createLocationCopier } from '../../../engine/dataset/rows/file-blocks.ts';
import { withTarget } from '../../../engine/dataset/targets.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { RowCells } from '../../splits/attributes.ts';
import { readTrueLabels } from '../prepare/read-labels.ts';

/** A 53-bit hash of `count` words from `first` on, and of as many from `second` on unless that is 0. */
function hashWords(words: Int32Array, count: number, first: number, second: number): number {
  let a = 0x811c9dc5 | 0;
  let b = 0x2f0b4c47;
  for (let i = 0, end = second === 0 ? count : 2 * count; i < end; i++) {
    const word = words[i < count ? first + i : second + i - count]!;
    a = Math.imul(a ^ word, 0x01000193);
    a ^= a >>> 15;
    b = Math.imul(b ^ word, 0x5bd1e995) ^ (b >>> 15);
  }
  return (a >>> 0) * 2 ** 21 + (b >>> 11);
}

/** Returns a function that copies the arrays of a spilled row to word 0 of its result, and to word `count`. */
function createRowLoader(arena: Arena, spill: SampleFile) {
  const row = { u8: new Uint8Array(0), i32: new Int32Array(0) };
  const copy = createLocationCopier(arena, spill, row);
  return (count: number, first: number, second: number) => {
    if (row.i32.length < 2 * count)
      row.u8 = new Uint8Array((row.i32 = new Int32Array(4 * count)).buffer);
    copy(0, 4 * first, 4 * count);
    if (second !== 0) copy(4 * count, 4 * second, 4 * count);
    return row.i32;
  };
}

/** The cells of this host's rows. Of several targets, the first is the label. */
export function createRowCells(arena: Arena, data: Samples | Corpus): RowCells {
  // Rows that are scaled on reading are compared as they are stored.
  const layout = data.kind === 'samples' ? (data.spill?.scaled ?? data) : undefined;
  const isDense = layout !== undefined && layout.storage !== 'csr';
  const isBytes = isDense && layout.storage === 'u8';
  const width = isDense ? layout.stride / (isBytes ? 4 : 1) : 0;
  const load = data.spill && createRowLoader(arena, data.spill);
  const blocks =
    data.kind === 'samples'
      ? data.blocks
      : data.blocks.map((block) => ({ ...block, rows: block.documents, x: 0, value: block.count }));
  let [rows, nonzeros] = [0, 0];
  const lastRows = blocks.map((block) => {
    nonzeros += block.nonzeros;
    return (rows += block.rows) - 1;
  });
  /** Calls `use` with the words of a row: its values, or its indices and values. */
  function readRow<T>(row: number, use: (...words: Parameters<typeof hashWords>) => T): T {
    const b = lowerBound(lastRows, row);
    const [block, { i32 }] = [blocks[b]!, arena];
    const at = row - (lastRows[b]! + 1 - block.rows);
    const from = isDense ? 0 : i32[block.rowStart / 4 + at]!;
    const count = isDense ? width : i32[block.rowStart / 4 + at + 1]! - from;
    const first = isDense ? block.x / 4 + at * width : block.index / 4 + from;
    const second = isDense ? 0 : block.value / 4 + from;
    if (load === undefined) return use(i32, count, first, second);
    return use(load(count, first, second), count, 0, isDense ? 0 : count);
  }
  const target = data.kind === 'samples' && data.targets?.[0];
  return {
    cost: cellCost + (isDense ? width : (2 * nonzeros) / (rows || 1)),
    hash: (row) => readRow(row, hashWords),
    visit: (row, visit) =>
      readRow(row, (words, count, first, second) => {
        for (let i = 0; i < (isBytes ? 4 * count : count); i++) {
          if (isDense)
            visit(
              i,
              isBytes ? (words[first + (i >> 2)]! >>> (8 * (i & 3))) << 24 : words[first + i]!,
            );
          else visit(words[first + i]!, words[second + i]!);
        }
      }),
    readLabels: () => toSteps(readTrueLabels(arena, target ? withTarget(data, target) : data)),
  };
}

/** `createRowCells`, unless the splits must ignore copies, or the documents are on disk. */
export const findRowCells = (arena: Arena, data: Samples | Corpus): RowCells | undefined =>
  (data.kind === 'samples' ? data.ignoresCopies : data.spill)
    ? undefined
    : createRowCells(arena, data);
