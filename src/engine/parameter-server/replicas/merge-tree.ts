// The tree over all hosts along which a chunk's differences are summed, and down which the merged chunk returns. It is a heap
// whose positions count the ranks from its root on:
//
//   root ◀── root + 1 … root + 8 ◀── root + 9 … root + 72 ◀── …        modulo the number of hosts
//
// Only the hosts with children have extra work. The next tree begins behind them, so all hosts take equal turns.
// On a slow link the trees are flat: each host is the root of one.
import { gcd } from '../../../base/gcd.ts';
import { limits } from '../../../base/limits.ts';
import { computeDelayMs, estimateMs, type LinkedHosts } from '../../../base/link.ts';
import { upTo } from '../../../base/lists.ts';

/** A host's neighbours in a tree. The root has no parent. */
export type TreeNode = {
  readonly parent: number | undefined;
  readonly children: readonly number[];
};

/** The kernels keep a bit for a host and for each of its children. */
const flatHostsMax = 32;

/**
 * True if a message to every host costs less than a hop. Besides saving a level, flat trees keep each message short and each
 * connection in use: after a pause, TCP takes a round trip for every doubling of its first ten packets.
 */
export const favoursFlatTrees = (hosts: LinkedHosts): boolean =>
  hosts.size > 2 &&
  hosts.size <= flatHostsMax &&
  estimateMs(hosts, { messages: 2 * (hosts.size - 1) }) < computeDelayMs(hosts);

const chooseFanIn = (isFlat: boolean) => (isFlat ? flatHostsMax : limits.replicaFanIn);

/** About so many successive trees give every host one turn with children. */
export const countDisjointTrees = (hosts: number, isFlat = false): number =>
  Math.min(hosts, chooseFanIn(isFlat));

function findRoot(tree: number, hosts: number, fanIn: number): number {
  const parents = Math.ceil((hosts - 1) / fanIn);
  // Steps of `parents` reach only the multiples of this divisor, so each cycle is shifted by one.
  const divisor = gcd(parents, hosts);
  const turn = tree % hosts;
  return (turn * parents + Math.floor((turn * divisor) / hosts)) % hosts;
}

export function findTreeNode(tree: number, rank: number, hosts: number, isFlat = false): TreeNode {
  const fanIn = chooseFanIn(isFlat);
  const root = findRoot(tree, hosts, fanIn);
  const position = (rank - root + hosts) % hosts;
  const firstChild = fanIn * position + 1;
  const count = Math.max(0, Math.min(fanIn, hosts - firstChild));
  return {
    parent: position === 0 ? undefined : (root + Math.floor((position - 1) / fanIn)) % hosts,
    children: upTo(count).map((i) => (root + firstChild + i) % hosts),
  };
}
