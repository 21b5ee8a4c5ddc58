// What the collective algorithms need from the runtime: a barrier and a notice board for the workers of a host, and an
// exchange of messages with the other hosts. The algorithms are generators that yield whatever these ports yield.
import type { Range } from '../../base/ranges.ts';
import type { Arena } from '../memory/arena.ts';
import type { Kernels } from '../memory/signatures.ts';
import type { MemoryRange } from './operations.ts';

/** A message to or from another host. Between two hosts, sends and receives are matched in order. */
export type Transfer = MemoryRange & { readonly host: number };

export type Group<Wait> = {
  readonly arena: Arena;
  readonly kernels: Kernels;
  readonly rank: number;
  /** Each host's range of global worker numbers. */
  readonly hosts: readonly Range[];
  /** This worker's number on its host. Worker 0 is the leader: it alone exchanges messages. */
  readonly member: number;
  /** Number of this host's workers that take part. */
  readonly members: number;
  /** Waits for the host's other workers. */
  barrier(): Generator<Wait, void>;
  /** A barrier that returns the short list of numbers that each worker has passed to it. */
  publish(words: readonly number[]): Generator<Wait, readonly (readonly number[])[]>;
  /** Returns the size of each received message. All leaders must call it equally often. */
  exchange(
    sends: readonly Transfer[],
    receives: readonly Transfer[],
  ): Generator<Wait, readonly number[]>;
  /** Memory of this worker that stays valid until the next call with the same `purpose`. */
  reserve(purpose: 'terms' | 'zeros' | 'packed', bytes: number): number;
};

/** The other hosts, starting after this one, so that the hosts do not all send to the same one first. */
export const listPeers = ({ rank, hosts }: Pick<Group<unknown>, 'rank' | 'hosts'>): number[] =>
  Array.from({ length: hosts.length - 1 }, (_, step) => (rank + 1 + step) % hosts.length);
