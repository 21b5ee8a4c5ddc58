// Iterates over the documents of a corpus.
import type { Range } from '../../../base/ranges.ts';
import type { Arena } from '../../memory/arena.ts';
import type { Corpus } from '../dataset.ts';
import { sliceBlocks, sliceDocuments, type RawRows } from './slice.ts';
import { invalidateRow, type Rows } from './samples.ts';

/** A document. The object is reused for every document of a loop. `words` and `counts` are read-only views. */
export type DocumentRow = {
  /** Its number in the data set, from 0. */
  readonly number: number;
  /** The number of its class; −1 without one. */
  readonly y: number;
  /** Its word indices, ascending, and the count of each. */
  readonly words: Int32Array;
  /** How often each of the words occurs in the document. */
  readonly counts: Int32Array;
};

/** The documents [range.first, range.last) of a data set; they lie on this host, in memory. */
export function documentRows(arena: Arena, data: Corpus, range: Range): Rows<DocumentRow, RawRows> {
  const { i32 } = arena;
  const blocks = sliceBlocks<RawRows>(data.blocks, {
    firstRow: data.first,
    range,
    countRows: ({ documents }) => documents,
    slice: (block, from, to) => sliceDocuments(arena, block, from, to),
  });
  return {
    count: range.last - range.first,
    blocks,
    *[Symbol.iterator]() {
      const current = { number: range.first - 1, y: -1, words: i32, counts: i32 };
      for (const { documents, rowStart, index, count, target } of blocks) {
        for (let row = 0; row < documents; row++) {
          const [from = 0, to = 0] = [i32[rowStart / 4 + row], i32[rowStart / 4 + row + 1]];
          current.number += 1;
          current.y = Math.max(-1, i32[target / 4 + row] ?? -1);
          current.words = i32.subarray(index / 4 + from, index / 4 + to);
          current.counts = i32.subarray(count / 4 + from, count / 4 + to);
          yield current;
        }
      }
      invalidateRow(current, ['number', 'y', 'words', 'counts']);
    },
  };
}
