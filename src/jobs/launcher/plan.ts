// Plans a launch before anything is started: ranks, their hosts and threads, and the address of rank 0.
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import { isLoopback } from '../../base/cluster-config.ts';
import { formatPortRange, type PortRange } from '../../base/ports.ts';
import { sumBy } from '../../base/lists.ts';
import type { LaunchInfo } from '../job.ts';
import { hostAddress, type HostSpec } from './hosts.ts';

export type RankPlan = {
  readonly rank: number;
  /** For messages. */
  readonly host: string;
  /** Destination of ssh; undefined: this machine, without ssh. */
  readonly ssh: string | undefined;
  /** Worker threads. Default: the machine's cores divided by the ranks on it. */
  readonly threads: number | undefined;
  /** Ranks on the same machine, this one included. */
  readonly localRanks: number;
};

export type LaunchPlan = {
  readonly ranks: readonly RankPlan[];
  /** Hosts that replace lost ones. They are numbered after `ranks`. */
  readonly spares: readonly RankPlan[];
  /** The name by which the others reach rank 0. */
  readonly rankZeroHost: string;
  /** Port of rank 0; 0 lets it choose one, like the other hosts. */
  readonly port: number;
  readonly portRange?: PortRange | undefined;
  /** Set if the run is elastic: it needs only this many hosts. */
  readonly minHosts?: number | undefined;
};

export type PlanOptions = {
  /** --threads of the job. */
  readonly threads: number | undefined;
  readonly port?: number | undefined;
  readonly portRange?: PortRange | undefined;
  /** Number of spare hosts: the last ones of the list, which take no part at first. */
  readonly spares?: number | undefined;
  readonly minHosts?: number | undefined;
};

const local = '127.0.0.1';

/** `size`: the number of hosts without the spares. @throws ERR_CONFIG */
function checkMinHosts({ minHosts = 0, spares = 0 }: PlanOptions, size: number): void {
  if (minHosts <= size) return;
  const hosts = spares === 0 ? 'hosts' : 'hosts without the spares';
  const rule = msg`--min-hosts must be at most the number of ${hosts}, ${size}, got ${minHosts}`;
  throw new SystemError('ERR_CONFIG', msg`${rule}\nlower it, or add hosts`);
}

/** N hosts on this machine. @throws ERR_CONFIG */
export function planLocal(size: number, options: PlanOptions): LaunchPlan {
  const { threads, port, portRange, minHosts } = options;
  checkMinHosts(options, size);
  const ranks = Array.from({ length: size }, (_, rank) => ({
    rank,
    host: 'localhost',
    ssh: undefined,
    threads,
    localRanks: size,
  }));
  return { ranks, spares: [], rankZeroHost: local, port: port ?? 0, portRange, minHosts };
}

/**
 * Plans a launch on a list of hosts. A host with this machine's name needs no ssh.
 * @throws ERR_CONFIG if the hosts cannot reach each other by the given names
 */
export function planHosts(
  hosts: readonly HostSpec[],
  hostname: string,
  options: PlanOptions,
): LaunchPlan {
  const { threads, port, portRange, spares = 0, minHosts } = options;
  if (spares >= hosts.length) {
    const rule = msg`--spares ${spares} leaves no active host: only ${hosts.length} are listed`;
    throw new SystemError('ERR_CONFIG', msg`${rule}\nlist more hosts, or use fewer spares`);
  }
  checkMinHosts(options, hosts.length - spares);
  const localNames = ['localhost', local, '::1', hostname];
  const ranks = hosts.map((spec, rank): RankPlan => {
    const { name, slots } = spec;
    return {
      rank,
      host: hostAddress(spec),
      ssh: localNames.includes(name) ? undefined : name,
      threads: slots ?? threads,
      localRanks: hosts.filter((other) => other.name === name).length,
    };
  });
  const remote = ranks.find(({ host }) => !isLoopback(host) && host !== hostname);
  const loopback = ranks.find(({ host }) => isLoopback(host));
  if (remote !== undefined && loopback !== undefined) {
    const rule = `${remote.host} cannot reach ${loopback.host}: that name is a loopback address on every machine`;
    throw new SystemError(
      'ERR_CONFIG',
      `${rule}\nuse the name by which ${remote.host} reaches this machine`,
    );
  }
  const isAllLocal = ranks.every(({ ssh }) => ssh === undefined);
  const first = ranks[0]?.host ?? local;
  const rankZeroHost = isAllLocal || first === 'localhost' ? local : first;
  const all = { ranks, spares: [], rankZeroHost, port: port ?? hosts[0]?.port ?? 0, portRange };
  const members = ranks.slice(0, ranks.length - spares).map(({ rank }) => rank);
  return { ...restrictPlan(all, members), spares: ranks.slice(members.length), minHosts };
}

/** The launch reduced to these hosts, renumbered from 0 in this order. */
export function restrictPlan(plan: LaunchPlan, members: readonly number[]): LaunchPlan {
  const all = listHosts(plan);
  const remaining = members.map((member) => all[member]!);
  const ranks = remaining.map((member, rank) => {
    const localRanks = remaining.filter(
      ({ host, ssh }) => host === member.host && ssh === member.ssh,
    ).length;
    return { ...member, rank, localRanks };
  });
  const [first] = ranks;
  const rankZeroHost = plan.rankZeroHost === local || !first ? plan.rankZeroHost : first.host;
  return { ...plan, ranks, rankZeroHost };
}

/** All hosts of a launch, the spares last. */
export const listHosts = ({ ranks, spares }: LaunchPlan): readonly RankPlan[] => [
  ...ranks,
  ...spares,
];

/** True if a host or a spare is started over ssh. */
export const usesSsh = (plan: LaunchPlan): boolean =>
  listHosts(plan).some(({ ssh }) => ssh !== undefined);

/** Number of threads for a rank on a machine with `cores` cores. */
export function countRankThreads({ threads, localRanks }: RankPlan, cores: number): number {
  const fair = Math.max(1, Math.floor(cores / localRanks));
  return Math.min(threads ?? fair, limits.workersMax);
}

/**
 * The size that an elastic launch may reach; undefined for others. `cores`: those of its largest known machine, which
 * stands in for the hosts that are listed without threads.
 */
export function planGrowth(plan: LaunchPlan, cores: number): LaunchInfo['planned'] {
  if (plan.minHosts === undefined) return undefined;
  const threads = listHosts(plan).map((host) => countRankThreads(host, cores));
  const hosts = plan.ranks.length;
  return { hosts, workers: sumBy(threads.sort((a, b) => b - a).slice(0, hosts)) };
}

/** Output of --dry-run. `formatCommand` gives the command line of a rank, ready for a shell. */
export function formatPlan(
  { ranks, spares, rankZeroHost, port, portRange, minHosts }: LaunchPlan,
  job: string,
  formatCommand: (rank: RankPlan) => string,
): string {
  const lines = ranks.map((rank) => {
    const cores = rank.localRanks === 1 ? 'one per core' : `cores / ${rank.localRanks}, at least 1`;
    const threads = rank.threads ?? cores;
    return `rank ${rank.rank}  ${rank.host}  threads: ${threads}\n  ${formatCommand(rank)}\n`;
  });
  const size = `${ranks.length} ${ranks.length === 1 ? 'host' : 'hosts'}`;
  const where = `${rankZeroHost}, port ${port === 0 ? 'chosen when it starts' : port}`;
  const meet = ranks.length === 1 ? '' : `; rank 0 listens on ${where}`;
  const ports = portRange ? `ports: the first free one of ${formatPortRange(portRange)}\n` : '';
  const names = spares.map(({ host }) => host).join(', ');
  const waiting = spares.length === 0 ? '' : `spare: ${names}\n`;
  const elastic = minHosts === undefined ? '' : `elastic: runs while at least ${minHosts} are up\n`;
  return `${size}${meet}\n${elastic}${ports}job: ${job}\n${lines.join('')}${waiting}`;
}
