// The tree along which the scheduler's orders go down, and the workers' reports come up. A host has at most three links in
// it, so rank 0 has three children, and the others two. A subtree has consecutive ranks, and its root is the first:
//
//            0
//     1      4      7
//    2 3    5 6    8 9
import { upTo } from '../../base/lists.ts';
import { splitRange, type Range } from '../../base/ranges.ts';
import type { ClusterPlan } from '../runtime/plan.ts';

export type Subtree = { readonly ranks: Range; readonly workers: Range };

export type TreeNode = {
  /** Undefined on rank 0. */
  readonly parent: number | undefined;
  readonly children: readonly Subtree[];
};

function listChildren({ first: root, last: end }: Range): readonly Range[] {
  const count = Math.min(end - root - 1, root === 0 ? 3 : 2);
  return upTo(count).map((child) => {
    const { first, last } = splitRange(end - root - 1, count, child);
    return { first: root + 1 + first, last: root + 1 + last };
  });
}

export function findTreeNode({ rank, hosts }: Pick<ClusterPlan, 'rank' | 'hosts'>): TreeNode {
  let subtree: Range = { first: 0, last: hosts.length };
  let parent: number | undefined;
  while (subtree.first !== rank) {
    parent = subtree.first;
    subtree = listChildren(subtree).find(({ last }) => rank < last)!;
  }
  const children = listChildren(subtree).map((ranks) => ({
    ranks,
    workers: { first: hosts[ranks.first]!.first, last: hosts[ranks.last - 1]!.last },
  }));
  return { parent, children };
}
