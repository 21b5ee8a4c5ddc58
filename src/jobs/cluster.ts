// Connects the hosts of a job: turns this host's `ClusterPlace` into mesh settings, and checks that all jobs match.
import { basename } from 'node:path';
import { SystemError } from '../base/errors.ts';
import { limits } from '../base/limits.ts';
import type { ClusterPlace } from '../base/place.ts';
import { together } from '../base/together.ts';
import type { World } from '../base/world.ts';
import { plainSending } from '../engine/runtime/plan.ts';
import type { Host } from '../engine/supervisor/host.ts';
import { renamed } from './job-files.ts';
import type { JobHooks, TrainJob } from './job.ts';

declare const PERPETUUM_VERSION: string;

/** Settings that must be equal on all hosts. Each host has its own paths, threads and output folder. */
function termsOf(job: TrainJob): Readonly<Record<string, unknown>> {
  const { consistency, staleness, partitions, passes, tolerance, seed, audit } = job;
  const { sending = plainSending } = job;
  const { input, options } = renamed(job, (path) => basename(path));
  return {
    model: basename(job.model),
    files: job.data.length,
    'test files': job.test.length,
    consistency,
    staleness,
    partitions,
    passes,
    tolerance,
    seed,
    audit,
    ...sending,
    ...input,
    ...options,
  };
}

/** @throws ERR_CONFIG, on all hosts, if they were started with different options */
async function checkTerms(world: World, job: TrainJob): Promise<void> {
  const all = await together(world, 'terms', (talk) => talk.exchange(termsOf(job)));
  const [first = {}] = all;
  const word = (value: unknown) => (value === undefined ? 'not given' : JSON.stringify(value));
  all.forEach((terms, rank) => {
    for (const name of new Set([...Object.keys(first), ...Object.keys(terms)])) {
      const [wanted, found] = [word(first[name]), word(terms[name])];
      if (wanted === found) continue;
      const rule = 'all hosts must be started with the same options';
      const what = `${name} is ${wanted} on rank 0 and ${found} on rank ${rank}`;
      throw new SystemError('ERR_CONFIG', `${rule}: ${what}\nperpetuum launch does it for you`);
    }
  });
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
 * @throws ERR_PEER_LOST naming the missing ranks; ERR_CONFIG if this host is refused, or if the hosts' jobs differ
 */
export async function joinHosts(
  host: Host,
  job: TrainJob & { readonly cluster: ClusterPlace },
  hooks: JobHooks,
): Promise<World> {
  const { sending = plainSending } = job;
  const { rankZero, ...place } = job.cluster;
  const mesh = { ...place, ...rankZero, threads: host.threads, version: PERPETUUM_VERSION };
  const world = await host.join(mesh, sending, {
    listening(port) {
      if (place.rank === 0) hooks.onEvent({ kind: 'listening', host: rankZero.host, port });
    },
    log: (text) => warnLater(text, hooks),
  });
  await checkTerms(world, job);
  return world;
}
