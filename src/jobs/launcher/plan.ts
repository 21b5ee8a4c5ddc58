// Plans a launch before anything is started: ranks, their hosts and threads, and the address of rank 0.
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { isLoopback } from '../../base/place.ts';
import { addressOf, type HostSpec } from './hosts.ts';

export type RankPlan = {
  readonly rank: number;
  /** For messages. */
  readonly host: string;
  /** Destination of ssh; undefined: this machine, without ssh. */
  readonly ssh: string | undefined;
  /** Worker threads. Default: the machine's cores divided by the ranks on it. */
  readonly threads: number | undefined;
  /** Ranks on the same machine, this one included. */
  readonly share: number;
};

export type LaunchPlan = {
  readonly ranks: readonly RankPlan[];
  /** Hosts that replace lost ones. They are numbered after `ranks`. */
  readonly spares: readonly RankPlan[];
  /** The name by which the others reach rank 0. */
  readonly rankZeroHost: string;
  /** Port of rank 0; 0 means any free port. */
  readonly port: number;
};

export type PlanOptions = {
  /** --threads of the job. */
  readonly threads: number | undefined;
  readonly port: number | undefined;
  /** Number of spare hosts: the last ones of the list, which take no part at first. */
  readonly spares?: number | undefined;
};

const local = '127.0.0.1';

/** N hosts on this machine. */
export function planLocal(size: number, { threads, port }: PlanOptions): LaunchPlan {
  const ranks = Array.from({ length: size }, (_, rank) => ({
    rank,
    host: 'localhost',
    ssh: undefined,
    threads,
    share: size,
  }));
  return { ranks, spares: [], rankZeroHost: local, port: port ?? 0 };
}

/**
 * Plans a launch on a list of hosts. A host with this machine's name needs no ssh.
 * @throws ERR_CONFIG if the hosts cannot reach each other by the given names
 */
export function planHosts(
  hosts: readonly HostSpec[],
  ownName: string,
  { threads, port, spares = 0 }: PlanOptions,
): LaunchPlan {
  if (spares >= hosts.length) {
    const rule = `--spares ${spares} leaves no host to begin with: ${hosts.length} are named`;
    throw new SystemError('ERR_CONFIG', `${rule}\nname more, or fewer spare ones`);
  }
  const here = ['localhost', local, '::1', ownName];
  const ranks = hosts.map((spec, rank): RankPlan => {
    const { name, slots } = spec;
    return {
      rank,
      host: addressOf(spec),
      ssh: here.includes(name) ? undefined : name,
      threads: slots ?? threads,
      share: hosts.filter((other) => other.name === name).length,
    };
  });
  const far = ranks.find(({ host }) => !isLoopback(host) && host !== ownName);
  const near = ranks.find(({ host }) => isLoopback(host));
  if (far !== undefined && near !== undefined) {
    const rule = `${far.host} cannot reach ${near.host}: on each machine that name means the machine itself`;
    throw new SystemError('ERR_CONFIG', `${rule}\nname this machine as ${far.host} knows it`);
  }
  const alone = ranks.every(({ ssh }) => ssh === undefined);
  const first = ranks[0]?.host ?? local;
  const rankZeroHost = alone || first === 'localhost' ? local : first;
  const all = { ranks, spares: [], rankZeroHost, port: port ?? hosts[0]?.port ?? 0 };
  const members = ranks.slice(0, ranks.length - spares).map(({ rank }) => rank);
  return { ...planOf(all, members), spares: ranks.slice(members.length) };
}

/** The launch reduced to these hosts, renumbered from 0. */
export function planOf(plan: LaunchPlan, members: readonly number[]): LaunchPlan {
  const left = [...plan.ranks, ...plan.spares].filter(({ rank }) => members.includes(rank));
  const ranks = left.map((one, rank) => {
    const share = left.filter(({ host, ssh }) => host === one.host && ssh === one.ssh).length;
    return { ...one, rank, share };
  });
  const [first] = ranks;
  const rankZeroHost = plan.rankZeroHost === local || !first ? plan.rankZeroHost : first.host;
  return { ...plan, ranks, rankZeroHost };
}

/** Number of threads for a rank on a machine with `cores` cores. */
export function threadsOf({ threads, share }: RankPlan, cores: number): number {
  const fair = Math.max(1, Math.floor(cores / share));
  return Math.min(threads ?? fair, limits.workersMax);
}

/** Output of --dry-run. `commandOf` gives the command line of a rank, ready for a shell. */
export function planText(
  { ranks, spares, rankZeroHost, port }: LaunchPlan,
  job: string,
  commandOf: (rank: RankPlan) => string,
): string {
  const lines = ranks.map((rank) => {
    const cores = rank.share === 1 ? 'one per core' : `cores / ${rank.share}, at least 1`;
    const threads = rank.threads ?? cores;
    return `rank ${rank.rank}  ${rank.host}  threads: ${threads}\n  ${commandOf(rank)}\n`;
  });
  const size = `${ranks.length} ${ranks.length === 1 ? 'host' : 'hosts'}`;
  const where = `${rankZeroHost}, port ${port === 0 ? 'chosen when it starts' : port}`;
  const meet = ranks.length === 1 ? '' : `; rank 0 listens on ${where}`;
  const names = spares.map(({ host }) => host).join(', ');
  const waiting = spares.length === 0 ? '' : `spare: ${names}\n`;
  return `${size}${meet}\njob: ${job}\n${lines.join('')}${waiting}`;
}
