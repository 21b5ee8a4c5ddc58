// The tree along which the scheduler's orders go down, and the workers' reports come up. On a fast link, a host has three links in
// it, so rank 0 has three children, and the others two. A subtree has consecutive ranks, and its root is the first:
//
//            0
//     1      4      7
//    2 3    5 6    8 9
import { computeDelayMs, estimateMs, type Link } from '../../base/link.ts';
import { upTo } from '../../base/lists.ts';
import { splitRange, type Range } from '../../base/ranges.ts';
import type { ClusterPlan } from '../runtime/plan.ts';

export type Subtree = { readonly ranks: Range; readonly workers: Range };

export type TreeNode = {
  /** Undefined on rank 0. */
  readonly parent: number | undefined;
  readonly children: readonly Subtree[];
};

/** A long order, with the bytes that it shares. */
const order = { messages: 2, bytes: 64 * 1024 };

/** On a slow link the tree is flatter: a host has as many links as it can serve in the time of a hop. */
const countLinks = (link: Link) =>
  Math.max(3, Math.floor(computeDelayMs(link) / estimateMs(link, order)));

function listChildren({ first: root, last: end }: Range, links: number): readonly Range[] {
  const count = Math.min(end - root - 1, root === 0 ? links : links - 1);
  return upTo(count).map((child) => {
    const { first, last } = splitRange(end - root - 1, count, child);
    return { first: root + 1 + first, last: root + 1 + last };
  });
}

export function findTreeNode(
  cluster: Pick<ClusterPlan, 'rank' | 'hosts' | 'roundTripMs'>,
): TreeNode {
  const [{ rank, hosts }, links] = [cluster, countLinks(cluster)];
  let subtree: Range = { first: 0, last: hosts.length };
  let parent: number | undefined;
  while (subtree.first !== rank) {
    parent = subtree.first;
    subtree = listChildren(subtree, links).find(({ last }) => rank < last)!;
  }
  const children = listChildren(subtree, links).map((ranks) => ({
    ranks,
    workers: { first: hosts[ranks.first]!.first, last: hosts[ranks.last - 1]!.last },
  }));
  return { parent, children };
}
