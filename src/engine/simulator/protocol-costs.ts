// How the packets and the latency of each protocol depend on the number of hosts. src/jobs/scaling extrapolates with it.
import type { Link } from '../../base/link.ts';
import { maxBy, upTo } from '../../base/lists.ts';
import { chooseShardRoutes, directHostsMax } from '../collectives/levels.ts';
import { findTreeNode as findControlNode } from '../mailbox/control-tree.ts';
import { chooseGatherRoutes } from '../mailbox/gather-relay.ts';
import { usesRounds } from '../mailbox/round-plan.ts';
import {
  favoursFlatTrees,
  findTreeNode as findMergeNode,
} from '../parameter-server/replicas/merge-tree.ts';
import { readsOnlyReplicas, type RunPlan } from '../runtime/plan.ts';

/** Scheduled runs, replicated tables without and with an explicit staleness, owned rows between pairs or in rounds, and the collectives between runs. */
export const protocols = [
  'collectives',
  'replicas',
  'bounded-replicas',
  'shards',
  'rounds',
  'gathers',
] as const;
export type Protocol = (typeof protocols)[number];

/** `packets`: of the busiest host, in the direction that has more. `waitedMs`: of an average worker, if it is known. */
export type ProtocolCounts = Readonly<Record<'packets' | 'clocks', number>> & {
  readonly waitedMs?: number;
};

/** Judged for the smallest predicted cluster that exchanges in levels. */
export function findProtocol(plan: RunPlan): Protocol {
  if (plan.scheduled) return 'collectives';
  if (usesRounds(plan, 2 * directHostsMax)) return 'rounds';
  if (!readsOnlyReplicas(plan)) return 'shards';
  return plan.cluster!.replication!.pace.isExplicit ? 'bounded-replicas' : 'replicas';
}

/** The most exchanges in `clocks` clocks. A round has two, and replaces the requests and further values that pairs exchange. */
export function countExchangesMax(protocol: Protocol, hosts: number, clocks: number): number {
  if (hosts <= directHostsMax) return Infinity;
  return protocol === 'rounds' ? 2 * clocks : Infinity;
}

/** The packets that the busiest host sends, and the network hops that it waits for, one after the other. */
type Cost = Readonly<Record<'packets' | 'hops', number>>;

function measureDepth(hosts: number, findNode: (rank: number) => { parent: number | undefined }) {
  const climb = (rank: number): number => {
    const { parent } = findNode(rank);
    return parent === undefined ? 0 : 1 + climb(parent);
  };
  return maxBy(upTo(hosts), climb);
}

/** The fixed cost of a clock on two or more hosts, and that of each exchange of data. */
export function describeProtocol(
  protocol: Protocol,
  hosts: number,
  link: Link,
): Readonly<Record<'clock' | 'exchange', Cost>> {
  const toCost = ({ messages, hops }: ReturnType<typeof chooseShardRoutes>) => ({
    packets: messages,
    hops,
  });
  switch (protocol) {
    case 'collectives': {
      const workers = upTo(hosts).map((first) => ({ first, last: first + 1 }));
      const findNode = (rank: number) => findControlNode({ ...link, rank, hosts: workers });
      return {
        clock: { packets: findNode(0).children.length, hops: 2 * measureDepth(hosts, findNode) },
        exchange: toCost(chooseShardRoutes(hosts, link)),
      };
    }
    case 'replicas':
    case 'bounded-replicas': {
      // A chunk crosses each edge of its tree twice. A clock has at least one, and further ones travel at the same time.
      const packets = (2 * (hosts - 1)) / hosts;
      const isFlat = protocol === 'replicas' && favoursFlatTrees({ ...link, size: hosts });
      const hops = 2 * measureDepth(hosts, (rank) => findMergeNode(0, rank, hosts, isFlat));
      return { clock: { packets, hops }, exchange: { packets, hops: 0 } };
    }
    case 'shards':
      return { clock: { packets: 0, hops: 1 }, exchange: { packets: hosts - 1, hops: 1 } };
    case 'rounds':
      return { clock: { packets: 0, hops: 1 }, exchange: toCost(chooseShardRoutes(hosts, {})) };
    case 'gathers':
      return { clock: { packets: 0, hops: 0 }, exchange: toCost(chooseGatherRoutes(hosts, link)) };
  }
}
