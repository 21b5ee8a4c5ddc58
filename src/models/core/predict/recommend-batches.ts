// What the command line and the library share to recommend for many users: the size of a batch, and the users'
// excluded items in a compact form.
import { limits } from '../../../base/limits.ts';
import type { Steps } from '../../../base/steps.ts';

const [minBatchUsers, maxBatchUsers] = [64, 8192];

/** Number of users in a batch of lists of `top` items. */
export const countBatchUsers = (top: number): number =>
  Math.max(minBatchUsers, Math.min(maxBatchUsers, Math.floor(limits.recommendedBatch / top)));

/** Parallel arrays of user and item indices. A pair with a negative index is ignored. */
export type PairBlock = { readonly users: Int32Array; readonly items: Int32Array };

/** Returns the items of a user index; none for an index outside the range. */
export type ItemsByUser = (user: number) => Int32Array;

function countPairs({ users, items }: PairBlock, ends: Uint32Array): void {
  for (let k = 0; k < users.length; k++)
    if ((users[k]! | items[k]!) >= 0) ends[users[k]! + 2]! += 1;
}

function placePairs({ users, items }: PairBlock, ends: Uint32Array, grouped: Int32Array): void {
  for (let k = 0; k < users.length; k++) {
    if ((users[k]! | items[k]!) >= 0) grouped[ends[users[k]! + 1]!++] = items[k]!;
  }
}

/** Groups pairs by user, in 4 bytes a pair (a counting sort). `listBlocks` is called twice. Each block is a step. */
export function* groupByUser(
  userCount: number,
  listBlocks: () => Iterable<PairBlock>,
): Steps<ItemsByUser> {
  // Counts are shifted by two cells, and starts by one. Placing the pairs leaves the start of user u in cell u.
  const ends = new Uint32Array(userCount + 2);
  for (const block of listBlocks()) yield countPairs(block, ends);
  for (let cell = 1; cell < ends.length; cell++) ends[cell]! += ends[cell - 1]!;
  const grouped = new Int32Array(ends.at(-1)!);
  for (const block of listBlocks()) yield placePairs(block, ends, grouped);
  const none = grouped.subarray(0, 0);
  return (user) =>
    user >= 0 && user < userCount ? grouped.subarray(ends[user], ends[user + 1]) : none;
}
