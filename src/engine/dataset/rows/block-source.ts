// The interface of a source of row blocks, in memory or in a file.
import type { Range } from '../../../base/ranges.ts';

/** Rows [first, last) of the data set. `directory`: address of the first row's entry in the row index. */
export type RowBlock = Range & { readonly directory: number };

export type BlockSource = {
  readonly count: number;
  /** Loads block i into memory, until it is released. */
  lease(i: number): RowBlock;
  release(i: number): void;
};
