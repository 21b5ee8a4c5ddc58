// The mailbox actor owns a host's sockets, and takes part in its runs through the shared memory. The supervisor makes
// only a few calls to it, over comlink. Rows go directly between memory and sockets.
import { open } from 'node:fs/promises';
import { isArrayBuffer, isError } from '../../base/built-ins.ts';
import { assert } from '../../base/assert.ts';
import { SystemError, toFault, type Fault } from '../../base/errors.ts';
import { freeBuffer } from '../../base/free.ts';
import type { HostFile, GatherOptions, World } from '../../base/world.ts';
import type { LinkStatistics } from '../transport/network.ts';
import { joinMesh, type Mesh, type MeshOptions } from '../transport/tcp/mesh.ts';
import { createActor, type Actor, type Boot, type Outcome } from '../runtime/actor.ts';
import { PacketDispatcher } from './dispatcher.ts';
import { measureRoundTrip, timeProbe } from './ping.ts';
import type { Participant } from './participant.ts';
import type { ClockStatus } from './clock-status.ts';
import { runMailbox, type MailboxSummary } from './run.ts';

/** What is known about the other hosts once all have joined. */
type JoinResult = { readonly threads: readonly number[] };

export type JoinOptions = Omit<MeshOptions, 'onListening' | 'log'>;

/** Callbacks while a host joins. They are proxies of functions on the supervisor's thread. */
export type JoinCallbacks = {
  listening(port: number): void;
  log(line: string): void;
  /** The first collective of the job, which the supervisor calls. */
  met?(world: World): Promise<void>;
};

/** Reads bytes of a file of this host, for another host. */
async function readFileChunk(path: string, from: number, bytes: number): Promise<Uint8Array> {
  const file = await open(path).catch((cause: unknown) => {
    const reason = isError(cause) ? cause.message : String(cause);
    throw new SystemError('ERR_DATA', `${path} cannot be read for another host: ${reason}`, {
      cause,
    });
  });
  try {
    const buffer = new Uint8Array(bytes);
    const { bytesRead } = await file.read(buffer, 0, bytes, from);
    return buffer.subarray(0, bytesRead);
  } finally {
    await file.close();
  }
}

/** Traffic between this host and the others during a run. */
export type MailboxReport = {
  readonly links: readonly LinkStatistics[];
  readonly tableBytes: readonly number[];
  readonly clockStatus: ClockStatus | undefined;
};

export type MailboxActor = Actor<MailboxSummary> & {
  /** Waits until all hosts have joined. */
  join(options: JoinOptions, callbacks: JoinCallbacks): Promise<Outcome<JoinResult>>;
  /** See World.allGather. */
  gather(
    name: string,
    bytes: Uint8Array,
    receivers?: GatherOptions,
  ): Promise<Outcome<readonly Uint8Array[]>>;
  /** The round trip to the next rank. Together, these links cross every border between two sites. */
  measureLink(): Promise<Outcome<number>>;
  /** See World.ping. */
  ping(rank: number): Promise<Outcome<number>>;
  /** See World.readRemote. */
  read(file: HostFile, from: number, bytes: number): Promise<Outcome<Uint8Array>>;
  statistics(): Promise<Outcome<readonly LinkStatistics[]>>;
  /** Traffic of a watched run. */
  report(): Promise<Outcome<MailboxReport>>;
  /** Tells the other hosts why run `run` has failed on this host. */
  fail(fault: Fault, run: number): Promise<Outcome<undefined>>;
  /**
   * Disconnects once all packets are delivered. With `fault`, the other hosts report this one as lost for that reason.
   */
  leave(fault?: Fault): Promise<Outcome<void>>;
};

async function toOutcome<T>(action: () => Promise<T>): Promise<Outcome<T>> {
  try {
    return { ok: true, value: await action() };
  } catch (thrown) {
    return { ok: false, fault: toFault(thrown) };
  }
}

/** Marks an answer whose buffers move to the caller's thread, instead of being copied. */
type Transfer = <T>(answer: T, buffers: ArrayBuffer[]) => T;

/** A program loader that loads nothing: the mailbox thread never runs a program's code. */
const loadNothing = () => Promise.resolve(undefined);

export function createMailboxActor(boot: Boot, transfer: Transfer): MailboxActor {
  let joined: { readonly mesh: Mesh; readonly link: PacketDispatcher } | undefined;
  const requireJoined = () => {
    assert(joined !== undefined, 'the host has joined');
    return joined;
  };
  let participant: Participant | undefined;
  const actor = createActor(boot, loadNothing, (context) =>
    runMailbox(
      context,
      requireJoined().mesh,
      requireJoined().link,
      (started) => (participant = started),
    ),
  );
  return {
    async run(plan, userModule) {
      participant = undefined;
      const result = await actor.run(plan, userModule);
      if (!result.ok || result.value.fault === undefined) return result;
      return { ok: false, fault: result.value.fault };
    },
    join: (options, callbacks) =>
      toOutcome(async () => {
        if (joined !== undefined) throw new SystemError('ERR_CONFIG', 'a host joins once');
        const mesh = await joinMesh({
          ...options,
          onListening: (port) => callbacks.listening(port),
          log: (line) => callbacks.log(line),
        });
        const link = new PacketDispatcher(mesh, readFileChunk);
        mesh.attach(link);
        joined = { mesh, link };
        return { threads: mesh.threads };
      }),
    async gather(name, bytes, to) {
      const all = await toOutcome(() => requireJoined().link.gather(name, bytes, to));
      if (!all.ok) return all;
      // The caller knows this host's own part.
      const value = all.value.map((part) => (part === bytes ? new Uint8Array(0) : part));
      freeBuffer(bytes);
      const buffers = value.flatMap(({ buffer }) => (isArrayBuffer(buffer) ? [buffer] : []));
      return transfer({ ok: true, value }, buffers);
    },
    measureLink: () =>
      toOutcome(() => {
        const { mesh, link } = requireJoined();
        return measureRoundTrip(() => link.ping(mesh.rank + 1));
      }),
    ping: (rank) => toOutcome(() => timeProbe(() => requireJoined().link.ping(rank))),
    read: (file, from, bytes) => toOutcome(() => requireJoined().link.read(file, from, bytes)),
    statistics: () => Promise.resolve({ ok: true, value: joined?.link.statistics ?? [] }),
    report() {
      const links = joined?.link.statistics ?? [];
      const { tableBytes = [], clockStatus } = participant ?? {};
      return Promise.resolve({ ok: true, value: { links, tableBytes, clockStatus } });
    },
    fail: (fault, run) =>
      toOutcome(() => {
        joined?.link.fail(fault, run);
        return Promise.resolve(undefined);
      }),
    leave: (fault) =>
      toOutcome(async () => {
        await joined?.mesh.close(fault);
        joined = undefined;
      }),
  };
}
