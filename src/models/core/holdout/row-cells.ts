// The cells of loaded rows and documents as hashes, by which splits find the copies of a row (splits/copies.ts).
import { lowerBound } from '../../../base/lists.ts';
import { cellCost, toSteps } from '../../../base/steps.ts';
import type { Corpus, Samples } from '../../../engine/dataset/dataset.ts';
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

/** The cells of this host's rows, which must be in memory. Of several targets, the first is the label. */
export function createRowCells(arena: Arena, data: Samples | Corpus): RowCells {
  const isDense = data.kind === 'samples' && data.storage !== 'csr';
  const isBytes = isDense && data.storage === 'u8';
  const width = isDense ? data.stride / (isBytes ? 4 : 1) : 0;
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
    if (isDense) return use(i32, width, block.x / 4 + at * width, 0);
    const from = i32[block.rowStart / 4 + at]!;
    const count = i32[block.rowStart / 4 + at + 1]! - from;
    return use(i32, count, block.index / 4 + from, block.value / 4 + from);
  }
  const target = data.kind === 'samples' && data.targets?.[0];
  return {
    cost: cellCost + (isDense ? width : (2 * nonzeros) / (rows || 1)),
    hash: (row) => readRow(row, hashWords),
    visit: (row, visit) =>
      readRow(row, (words, count, first, second) => {
        for (let i = 0; i < (isBytes ? 4 * count : count); i++) {
          if (isDense) visit(i, isBytes ? arena.u8[4 * first + i]! : words[first + i]!);
          else visit(words[first + i]!, words[second + i]!);
        }
      }),
    readLabels: () => toSteps(readTrueLabels(arena, target ? withTarget(data, target) : data)),
  };
}

/** `createRowCells`, unless the rows are on disk, or their splits must ignore copies. */
export const findRowCells = (arena: Arena, data: Samples | Corpus): RowCells | undefined =>
  data.spill !== undefined || (data.kind === 'samples' && data.ignoresCopies)
    ? undefined
    : createRowCells(arena, data);
