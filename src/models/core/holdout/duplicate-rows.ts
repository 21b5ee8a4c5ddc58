// Finds the rows of one data set that are also in another, by their hashes.
import { splitRange } from '../../../base/ranges.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { cellCost, forEachInSteps, type Steps } from '../../../base/steps.ts';
import { chooseWorkerCount } from '../../../base/threads.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { PartitionWork, Setup } from '../../../engine/program/program.ts';
import { indexKeys, type DuplicateCounts } from '../../splits/equal-keys.ts';
import type { Session } from '../model.ts';
import { countLocalRows } from '../parallel/rows.ts';
import { f64 } from '../solver/buffers.ts';
import { defineTypedProgram } from '../solver/typed-program.ts';
import { countEntries, runLocal } from '../train/run.ts';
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

export const hashRowsProgram = defineTypedProgram({
  name: 'hash-rows',
  tables: () => [],
  clocks: () => 1,
  buffers: ({ options }: Setup<{ readonly rows: number }>) => ({ keys: f64(options.rows) }),
  start: ({ arena, data }) => createRowCells(arena, data as Samples),
  push({ partitions, state: cells, buffers: { keys } }, { partition }: PartitionWork) {
    const { first, last } = splitRange(keys.length, partitions, partition);
    for (let row = first; row < last; row++) keys[row] = cells.hash(row);
  },
});

/** Like `hashRows`. The host's threads do it, if there is work for several. */
export async function hashRowsOnThreads(session: Session, data: Samples): Promise<HashedRows> {
  const [{ arena, threads }, stepNs] = [session.host, 2 * countEntries(data)];
  if (data.spill !== undefined || chooseWorkerCount(stepNs, threads) === 1)
    return runCooperatively(hashRows(arena, data), undefined);
  const [mark, options] = [arena.mark(), { rows: countLocalRows(data) }];
  const { buffers } = await runLocal(session, hashRowsProgram, { data, options, stepNs });
  const keys = buffers.keys.slice();
  arena.release(mark);
  const labels = await runCooperatively(createRowCells(arena, data).readLabels(), undefined);
  return { keys, labels, rows: data.rows };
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
