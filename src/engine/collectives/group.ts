// What the collective algorithms need from the runtime: a barrier and a notice board for the workers of a host, and an
// exchange of messages with the other hosts. The algorithms are generators that yield whatever these ports yield.
import type { Link } from '../../base/link.ts';
import type { Range } from '../../base/ranges.ts';
import type { Arena } from '../memory/arena.ts';
import type { Kernels } from '../memory/signatures.ts';
import type { Topology } from './levels.ts';
import type { MemoryRange } from './operations.ts';

/** A message to or from another host. Between two hosts, sends and receives are matched in order. */
export type Transfer = MemoryRange & { readonly host: number };

export type Messages = Readonly<Record<'sends' | 'receives', readonly Transfer[]>>;

/** A short list of numbers from each worker of a host. */
export type Lists = readonly (readonly number[])[];
type LeaderAction<Wait> = (lists: Lists) => Generator<Wait, readonly number[] | void>;

export type Barriers<Wait> = {
  /** Waits for the host's other workers. */
  barrier(): Iterable<Wait, void>;
  /** A barrier that returns the list that each worker has passed to it. Another barrier must follow in the same call. */
  publish(words: readonly number[]): Generator<Wait, Lists>;
  /** A barrier at which the leader runs `action` on the workers' lists, while the others sleep. All get its result. */
  runOnLeader(
    action: LeaderAction<Wait>,
    words?: readonly number[],
  ): Generator<Wait, readonly number[]>;
};

/** The barriers of a worker that waits for no other. */
export const soloBarriers = {
  barrier: () => [],
  *publish(words: readonly number[]): Generator<never, Lists> {
    yield* [];
    return [words];
  },
  *runOnLeader<Wait>(action: LeaderAction<Wait>, words: readonly number[] = []) {
    return (yield* action([words])) ?? [];
  },
};

export type Group<Wait> = Barriers<Wait> & {
  readonly arena: Arena;
  readonly kernels: Kernels;
  readonly rank: number;
  /** Each host's range of global worker numbers. */
  readonly hosts: readonly Range[];
  readonly topology: Topology;
  readonly link: Link;
  /** This worker's number on its host. Worker 0 is the leader: it alone exchanges messages. */
  readonly member: number;
  /** Number of this host's workers that take part. */
  readonly members: number;
  /** This worker as the only member, for the action of `runOnLeader`. */
  solo(): Group<Wait>;
  /** Returns the size of each received message. All leaders must call it equally often. */
  exchange(
    sends: readonly Transfer[],
    receives: readonly Transfer[],
  ): Generator<Wait, readonly number[]>;
  /** Memory of this worker that stays valid until the next call with the same `purpose`. A number: what arrives in that level. */
  reserve(purpose: number | 'zeros' | 'packed', bytes: number): number;
};

/** The other hosts, starting after this one, so that the hosts do not all send to the same one first. */
export function listPeers({ rank, hosts }: Pick<Group<unknown>, 'rank' | 'hosts'>): number[] {
  const peers = [];
  for (let step = 1; step < hosts.length; step++) peers.push((rank + step) % hosts.length);
  return peers;
}
