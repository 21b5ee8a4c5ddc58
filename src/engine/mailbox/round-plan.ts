// Which runs exchange their owned rows in rounds (round-node.ts), and the steps of a round. Pure.
import { limits } from '../../base/limits.ts';
import { sumBy } from '../../base/lists.ts';
import type { Range } from '../../base/ranges.ts';
import { directHostsMax, planTopology } from '../collectives/levels.ts';
import type { TablePlan } from '../parameter-server/types.ts';
import type { RunPlan } from '../runtime/plan.ts';

/** True if the deltas of several hosts may be added up on their way. Otherwise the owner needs them one by one. */
export const isSummed = ({ lockStep }: RunPlan, { reducer }: TablePlan): boolean =>
  !lockStep && reducer === undefined;

/** Rounds suit tables that every host copies in full and exactly. */
export function usesRounds(plan: RunPlan, hosts = plan.cluster?.size ?? 1): boolean {
  const { cluster, lockStep, partitions, exactPrefetch, rowTraffic } = plan;
  if (cluster === undefined || hosts <= directHostsMax) return false;
  // Early sending, a budget for each link, and recordings are defined by the exchange between pairs.
  const { early, bytesPerSecond } = cluster.sending;
  if (early || bytesPerSecond !== undefined || plan.tickets !== undefined) return false;
  // Workers that never wait would run through many short clocks during one round, and diverge.
  if (plan.policy.consistency === 'async' && !lockStep) return false;
  const tables = plan.tables.slice(0, plan.planned);
  const isCopied = (table: TablePlan) =>
    table.access !== 'replicated' &&
    table.encoding === 'full' &&
    !table.cache &&
    !(table.access === 'rows' && exactPrefetch);
  // These take more bytes in rounds: deltas that are not summed travel in each level, and hosts get rows that they never declare.
  const countCostlyRows = (table: TablePlan) =>
    rowTraffic[table.id]![isSummed(plan, table) ? 'unread' : 'changed'];
  const shardBytes = sumBy(tables, (table) => 4 * countCostlyRows(table) * table.columns) / hosts;
  const copies = lockStep ? Math.ceil(partitions / hosts) : 1;
  return copies * shardBytes <= limits.relayedBytesMax && tables.every(isCopied);
}

export type RoundStep = {
  /** The hosts of an entry get the same packets. */
  readonly sends: readonly { readonly hosts: readonly number[]; readonly shards: Range }[];
  /** The shards whose parts stay on this host. */
  readonly kept: Range;
  /** The hosts that send to this one. */
  readonly sources: readonly number[];
};

/**
 * The first half of the steps takes deltas to their owners, from the highest level down: a host has one partner in each
 * subgroup, which gets the deltas for all owners in it. The second half takes values back on the same routes.
 */
export function planRoundSteps(rank: number, size: number): readonly RoundStep[] {
  const levels = planTopology(rank, size).whole.map(({ sends, sources: [own, ...others] }) => ({
    kept: own!.group,
    partners: others.map(({ group, receives }) => ({ hosts: [receives[0]!.host], shards: group })),
    clients: sends.map(({ host }) => host).filter((host) => host !== rank),
  }));
  return [
    ...levels
      .toReversed()
      .map(({ kept, partners, clients }) => ({ kept, sends: partners, sources: clients })),
    ...levels.map(({ kept, partners, clients }) => ({
      kept,
      sends: [{ hosts: clients, shards: kept }],
      sources: partners.flatMap(({ hosts }) => hosts),
    })),
  ];
}
