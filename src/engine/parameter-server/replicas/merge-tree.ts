// The tree over all hosts along which a chunk's differences are summed, and down which the merged chunk returns. It is a heap
// whose positions count the ranks from its root on:
//
//   root ◀── root + 1 … root + 8 ◀── root + 9 … root + 72 ◀── …        modulo the number of hosts
//
// Only the hosts with children have extra work. The next tree begins behind them, so all hosts take equal turns.
import { gcd } from '../../../base/gcd.ts';
import { limits } from '../../../base/limits.ts';
import { upTo } from '../../../base/lists.ts';

/** A host's neighbours in a tree. The root has no parent. */
export type TreeNode = {
  readonly parent: number | undefined;
  readonly children: readonly number[];
};

/** About so many successive trees give every host one turn with children. */
export const countDisjointTrees = (hosts: number): number => Math.min(hosts, limits.replicaFanIn);

function findRoot(tree: number, hosts: number): number {
  const parents = Math.ceil((hosts - 1) / limits.replicaFanIn);
  // Steps of `parents` reach only the multiples of this divisor, so each cycle is shifted by one.
  const divisor = gcd(parents, hosts);
  const turn = tree % hosts;
  return (turn * parents + Math.floor((turn * divisor) / hosts)) % hosts;
}

export function findTreeNode(tree: number, rank: number, hosts: number): TreeNode {
  const fanIn = limits.replicaFanIn;
  const root = findRoot(tree, hosts);
  const position = (rank - root + hosts) % hosts;
  const firstChild = fanIn * position + 1;
  const count = Math.max(0, Math.min(fanIn, hosts - firstChild));
  return {
    parent: position === 0 ? undefined : (root + Math.floor((position - 1) / fanIn)) % hosts,
    children: upTo(count).map((i) => (root + firstChild + i) % hosts),
  };
}
