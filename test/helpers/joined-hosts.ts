// Several hosts inside one process, each with its own memory and threads, joined by real meshes
// over the loopback address.
import { test } from 'uvu';
import type { JoinOptions } from '../../src/engine/mailbox/actor.ts';
import { Host } from '../../src/engine/supervisor/host.ts';
import type { SendOptions } from '../../src/engine/runtime/plan.ts';
import { base, quick } from './meshes.ts';

const sending: SendOptions = {
  bytesPerSecond: undefined,
  early: false,
  order: 'first',
  encoding: 'full',
};

type Through = (port: number) => Promise<number>;

/**
 * Sessions for tests without losses: on a busy machine a thread may be suspended for longer than `quick` waits
 * (seen: 1.6 s), and the run would then end with ERR_PEER_LOST.
 */
const patient = { ...quick, silenceMs: 20_000, peerTimeoutMs: 60_000 };

async function joinAll(
  hosts: readonly Host[],
  between: Through | undefined,
  session: typeof patient,
): Promise<void> {
  const { host, bind, secret, insecure, version, runId } = base;
  const through = between ?? ((port: number) => Promise.resolve(port));
  const plain = { host, bind, secret, insecure, version, runId, session };
  const size = hosts.length;
  const join = (rank: number, port: number, listening: (port: number) => void) => {
    const options: JoinOptions = { ...plain, rank, size, port, threads: hosts[rank]?.threads ?? 1 };
    return hosts[rank]?.join(options, sending, { listening, log: () => undefined });
  };
  let zero: unknown;
  const own = await new Promise<number>((resolve, reject) => {
    zero = join(0, 0, resolve)?.catch(reject);
  });
  const port = await through(own);
  const others = hosts.slice(1).map((_, i) => join(i + 1, port, () => undefined));
  await Promise.all([zero, ...others]);
}

/** Hosts in order, that have joined and wait for the next test of their file. */
const idle = new Map<string, readonly Host[]>();
const closeAll = (hosts: readonly Host[]) => Promise.all(hosts.map((host) => host.close()));
test.after(async () => {
  await Promise.all([...idle.values()].map(closeAll));
});

async function open(threads: readonly number[], through: Through | undefined, session = patient) {
  const hosts = threads.map(
    (count) => new Host({ threads: count, loaders: 1, variant: 'release', pushTimeoutMs: 10_000 }),
  );
  try {
    if (hosts.length > 1) await joinAll(hosts, through, session);
    return hosts;
  } catch (error) {
    await closeAll(hosts);
    throw error;
  }
}

/**
 * Hosts of `threads[rank]` workers each, joined when there are several, and closed afterwards: for
 * runs that fail. `through` may put something between rank 0 and the others, which then find out fast.
 */
export async function withNewCluster<T>(
  threads: readonly number[],
  body: (hosts: readonly Host[]) => Promise<T>,
  through?: Through,
  { isPatient = through === undefined } = {},
): Promise<T> {
  const hosts = await open(threads, through, isPatient ? patient : quick);
  try {
    return await body(hosts);
  } finally {
    await closeAll(hosts);
  }
}

/**
 * The same hosts for every test of a file, with empty memories. No run may fail, unless `body` does. Only the call that
 * opens them uses `through`.
 */
export async function withCluster<T>(
  threads: readonly number[],
  body: (hosts: readonly Host[]) => Promise<T>,
  through?: Through,
): Promise<T> {
  const shape = threads.join('+');
  const hosts = idle.get(shape) ?? (await open(threads, through));
  idle.delete(shape);
  let isKept = false;
  try {
    const result = await body(hosts);
    isKept = !idle.has(shape);
    return result;
  } finally {
    if (isKept) {
      for (const { arena } of hosts) arena.release(arena.layout.arenaAt);
      idle.set(shape, hosts);
    } else await closeAll(hosts);
  }
}
