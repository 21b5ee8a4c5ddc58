// Connects the hosts of a job: turns this host's `ClusterConfig` into mesh settings, and checks that all jobs match.
import { basename } from 'node:path';
import { getMessage, SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { ClusterConfig } from '../../base/cluster-config.ts';
import { collective, type Communicator } from '../../base/collective.ts';
import type { World } from '../../base/world.ts';
import { verifyCopies } from '../../data/data-files.ts';
import { defaultSendOptions } from '../../engine/runtime/plan.ts';
import type { Host } from '../../engine/supervisor/host.ts';
import { groupJobPaths, mapJobPaths } from '../read/job-files.ts';
import type { JobHooks, DistributedJob } from '../job.ts';

declare const PERPETUUM_VERSION: string;

/** Settings that must be equal on all hosts. Each host has its own paths, threads and output folder. */
function listSharedSettings(job: DistributedJob): Readonly<Record<string, unknown>> {
  if (job.command !== 'train') {
    const { input, data, ...rest } = mapJobPaths(job, (path) => basename(path));
    const own = ['cluster', 'launch', 'threads', 'memory', 'modelDirectory', 'out', 'page'];
    const shared = Object.entries(rest).filter(([name]) => !own.includes(name));
    return { ...Object.fromEntries(shared), files: data.length, ...input };
  }
  const { consistency, staleness, partitions, maxIter, tol, randomState, audit } = job;
  const { sending = defaultSendOptions } = job;
  const { input, options } = mapJobPaths(job, (path) => basename(path));
  return {
    model: basename(job.model),
    files: job.data.length,
    'test files': job.test.length,
    consistency,
    staleness,
    partitions,
    maxIter,
    tol,
    randomState,
    audit,
    search: job.search,
    rebalance: job.rebalance,
    ...sending,
    ...input,
    ...options,
  };
}

/** @throws ERR_CONFIG, on all hosts, if they were started with different options */
async function checkSharedSettings(world: World, job: DistributedJob): Promise<void> {
  const all = await collective(world, 'terms', (comm) => comm.allGather(listSharedSettings(job)));
  const [first = {}] = all;
  const format = (value: unknown) => (value === undefined ? 'not given' : JSON.stringify(value));
  all.forEach((settings, rank) => {
    for (const name of new Set([...Object.keys(first), ...Object.keys(settings)])) {
      const [expected, actual] = [format(first[name]), format(settings[name])];
      if (expected === actual) continue;
      const rule = 'all hosts must be started with the same options';
      const what = `${name} is ${expected} on rank 0 and ${actual} on rank ${rank}`;
      throw new SystemError('ERR_CONFIG', `${rule}: ${what}\nperpetuum launch does it for you`);
    }
  });
}

/**
 * True if every host has all files of the job. `within`: a collective that ends with this.
 * @throws ERR_DATA, on all hosts, if their files differ
 */
export function verifyJobFiles(
  world: World,
  job: DistributedJob,
  { remote, fileLists }: JobHooks,
  within?: Communicator,
): Promise<boolean> {
  const needsAll = job.command === 'train' && job.search !== undefined;
  const verify = (comm: Communicator) =>
    verifyCopies(groupJobPaths(job), { rank: world.rank, comm, remote, fileLists, needsAll });
  return within ? verify(within) : collective(world, 'files', verify, { endsWithRound: true });
}

/**
 * Warns of a connection problem after a delay, unless the run has stopped by then. A failing host breaks its
 * connections, and its own error explains more than the warning.
 */
function warnLater(text: string, { signal, onEvent }: JobHooks): void {
  const warn = () => {
    if (!signal.aborted) onEvent({ kind: 'warning', text });
  };
  setTimeout(warn, limits.causeGraceMs).unref();
}

/**
 * Waits until all hosts of the job have joined. Rank 0 reports the address where it listens.
 * @throws ERR_PEER_LOST naming the missing ranks, or ERR_TIMEOUT in a Kubernetes Job;
 *   ERR_CONFIG if this host is refused, or if the hosts' jobs differ
 */
export async function joinHosts(
  host: Host,
  job: DistributedJob & { readonly cluster: ClusterConfig },
  hooks: JobHooks,
): Promise<World> {
  const sending = (job.command === 'train' && job.sending) || defaultSendOptions;
  const { rankZero, host: name, ...placement } = job.cluster;
  const mesh = {
    ...placement,
    ...rankZero,
    name,
    threads: host.threads,
    version: PERPETUUM_VERSION,
  };
  const joining = host.join(mesh, sending, {
    listening(port) {
      if (placement.rank === 0) hooks.onEvent({ kind: 'listening', host: rankZero.host, port });
    },
    log: (text) => warnLater(text, hooks),
    met: (world) => checkSharedSettings(world, job),
  });
  try {
    return await joining;
  } catch (cause) {
    const isMissed = cause instanceof SystemError && cause.code === 'ERR_PEER_LOST';
    if (!isMissed || job.launch?.by !== 'kubernetes') throw cause;
    // The Job replaces a pod that lost a peer without counting it, so pods that never meet would restart for ever.
    throw new SystemError('ERR_TIMEOUT', getMessage(cause), { cause });
  }
}
