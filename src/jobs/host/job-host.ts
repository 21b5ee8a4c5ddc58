// Creates the host of a job, and the session that models get.
import { toFault } from '../../base/errors.ts';
import { withExitStack, type ExitStack } from '../../base/exit-stack.ts';
import { checkThreads } from '../../base/threads.ts';
import type { World } from '../../base/world.ts';
import { chooseVariant } from '../../engine/memory/kernels.ts';
import type { Session } from '../../models/core/model.ts';
import type { Host, HostOptions, JobHost } from '../../engine/supervisor/host.ts';
import { countLoaderThreads } from '../read/input.ts';
import type { JobHooks, DistributedJob } from '../job.ts';

/** The session that a model's methods run in. */
export function createSession(host: JobHost, hooks: JobHooks, world: World): Session {
  return {
    host,
    world,
    signal: hooks.signal,
    checkpointer: hooks.checkpointer,
    onProgress: (clock, values) => hooks.onEvent({ kind: 'progress', clock, values }),
    onEvent(event, thread) {
      if (event.kind !== 'log') return hooks.onEvent(event);
      const scheduler = thread === host.threads && { scheduler: true as const };
      hooks.onEvent({ kind: 'log', thread, line: event.line, ...scheduler });
    },
    warn: (text) => hooks.onEvent({ kind: 'warning', text }),
    say: (text, how) => hooks.onEvent({ kind: 'facts', text, ...how }),
  };
}

type JobHostOptions = Omit<HostOptions, 'loaders' | 'variant'> &
  Pick<JobHooks, 'makeHost'> & {
    /** The job gives bit-identical results on any machine. */
    readonly reproducible?: boolean;
    /** Number of the job's hosts on this machine. */
    readonly hostsHere?: number | undefined;
  };

/** Creates a host with threads. Imported lazily, because small jobs do not need one. */
async function createThreadedHost(options: HostOptions): Promise<JobHost> {
  const { Host } = await import('#node-lazy/engine/supervisor/host');
  return new Host(options);
}

/** Returns the host if it has its own threads. Only such a host can join others and record runs. */
export async function asThreadedHost(host: JobHost): Promise<Host | undefined> {
  const { Host } = await import('#node-lazy/engine/supervisor/host');
  return host instanceof Host ? host : undefined;
}

/** Resolves to the `World` of the job once all its hosts have joined. */
export async function joinWorld(
  host: JobHost,
  job: DistributedJob,
  hooks: JobHooks,
): Promise<World> {
  const { cluster } = job;
  if (cluster === undefined) return host.world;
  const threaded = await asThreadedHost(host);
  if (threaded === undefined) return host.world;
  const { joinHosts } = await import('#node-lazy/jobs/host/cluster');
  return joinHosts(threaded, { ...job, cluster }, hooks);
}

/** Rank 0 reports for all hosts. Other ranks report only program output and progress. */
export function filterHooks(world: World, hooks: JobHooks): JobHooks {
  if (world.rank === 0) return hooks;
  const forwardedKinds = new Set(['log', 'load', 'progress']);
  return { ...hooks, onEvent: (event) => forwardedKinds.has(event.kind) && hooks.onEvent(event) };
}

/** Opens a host for one job. The other hosts learn of the job's failure when it closes. */
export async function openHost(
  exits: ExitStack,
  { reproducible = false, makeHost, hostsHere, ...rest }: JobHostOptions,
): Promise<JobHost> {
  const options = {
    ...rest,
    threads: checkThreads(rest.threads),
    loaders: countLoaderThreads(hostsHere),
    variant: chooseVariant({ reproducible, check: rest.check === true }),
  };
  const host = makeHost?.(options) ?? (await createThreadedHost(options));
  exits.defer((failure) => failure && host.close(toFault(failure.thrown)));
  exits.defer((failure) => failure ?? host.close());
  return host;
}

export const withHost = <T>(
  options: JobHostOptions,
  body: (host: JobHost) => Promise<T>,
): Promise<T> => withExitStack(async (exits) => body(await openHost(exits, options)));
