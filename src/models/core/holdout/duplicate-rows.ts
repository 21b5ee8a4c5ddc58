// Finds the rows of one data set that are also in another, by their hashes.
import { cellCost, forEachInSteps, type Steps } from '../../../base/steps.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { indexKeys, type DuplicateCounts } from '../../splits/equal-keys.ts';
import { countLocalRows } from '../parallel/rows.ts';
import { createRowCells } from './row-cells.ts';

/** The hash of the cells of each row on this host, and its label. `rows`: those of all hosts. */
export type HashedRows = {
  readonly keys: Float64Array;
  readonly labels: ArrayLike<number>;
  readonly rows: number;
};

export function* hashRows(arena: Arena, data: Samples): Steps<HashedRows> {
  const [cells, keys] = [createRowCells(arena, data), new Float64Array(countLocalRows(data))];
  yield* forEachInSteps(keys.length, cells.cost, (row) => (keys[row] = cells.hash(row)));
  return { keys, labels: yield* cells.readLabels(), rows: data.rows };
}

/** Counts the rows of `data` that have an equal row in `train`. `duplicated`: the rows of `train` that have one there. */
export function* countOverlap(data: HashedRows, train: HashedRows) {
  const { firsts, find } = yield* indexKeys(train.keys);
  const hasCopies = new Uint8Array(firsts.length);
  let duplicated = 0;
  for (let row = 0; row < firsts.length; row++) {
    if (firsts[row] === row) continue;
    // The first copy makes the original count, too.
    duplicated += 2 - hasCopies[firsts[row]!]!;
    hasCopies[firsts[row]!] = 1;
  }
  const copies: DuplicateCounts = { same: 0, other: 0 };
  yield* forEachInSteps(data.keys.length, cellCost, (row) => {
    const first = find(data.keys[row]!);
    if (first >= 0) copies[train.labels[first] === data.labels[row] ? 'same' : 'other'] += 1;
  });
  return { ...copies, duplicated };
}
