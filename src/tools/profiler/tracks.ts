// The stacks of all threads of all hosts, as one tree with a track for each thread. Pure.
//
//   tree     0 all ── 1 push ── 2 mlr_gradient      equal stacks share a node across threads
//                  └─ 3 idle
//   track    rank 0, worker 1: node 2 for 5100 µs, node 3 for 200 µs, …
import { minBy } from '../../base/lists.ts';
import type {
  Frame,
  Samples,
  ThreadName,
  ThreadProfile,
  ThreadRole,
} from '../../engine/runtime/meter/thread-profile.ts';

export type RankProfile = ThreadProfile & { readonly rank: number };

export type Track = ThreadName & {
  readonly rank: number;
  readonly name: string;
  /** Time since the first track began. */
  readonly beganUs: number;
  /** Pairs of a node and its microseconds. */
  readonly runs: readonly number[];
};

export type Tracks = {
  readonly frames: readonly Frame[];
  /** For each node its parent, which comes before it, and its frame. Node 0 is the root. */
  readonly parents: readonly number[];
  readonly nodeFrames: readonly number[];
  readonly lanes: readonly Track[];
};

/** Kinds of threads in the order of tables and tracks, with names for one and for several. */
export const roleNames: Readonly<Record<ThreadRole, readonly [one: string, several: string]>> = {
  worker: ['worker', 'workers'],
  scheduler: ['scheduler', 'schedulers'],
  mailbox: ['mailbox', 'mailboxes'],
  loader: ['loader', 'loaders'],
  supervisor: ['main thread', 'main threads'],
};
export const roles = Object.keys(roleNames) as readonly ThreadRole[];

/** Sorts threads: workers first, by number. */
function sortThreads(threads: readonly RankProfile[]): readonly RankProfile[] {
  const roleIndex = ({ role }: ThreadName) => roles.indexOf(role);
  return [...threads].sort(
    (a, b) => a.rank - b.rank || roleIndex(a) - roleIndex(b) || a.number - b.number,
  );
}

/** `rank 1, worker 0`; in a run of one host the rank is left out. */
function threadName(thread: ThreadName & { readonly rank: number }, hosts: number): string {
  const { role, number, rank } = thread;
  const [name] = roleNames[role];
  const label = role === 'worker' || role === 'loader' ? `${name} ${number}` : name;
  return hosts > 1 ? `rank ${rank}, ${label}` : label;
}

const toInt32Array = (bytes: Uint8Array) => new Int32Array(bytes.slice().buffer);

/** The name of a function that has neither a name nor a known source. */
export const anonymous = '(anonymous)';

export class Tree {
  readonly frames: Frame[] = [];
  readonly parents: number[] = [-1];
  readonly frameOf: number[] = [0];
  readonly #numbers = new Map<string, number>();
  readonly #children = new Map<string, number>();

  constructor() {
    this.#frame(['all', '', 0, 0]);
  }

  /** Merges a thread's nodes into this tree. Returns each node's index in the merged tree. */
  merge({ frames, nodes }: Samples): readonly number[] {
    const frameNumbers = frames.map((frame) => this.#frame(frame));
    const pairs = toInt32Array(nodes);
    const nodeIds: number[] = [0];
    for (let node = 1; node < pairs.length / 2; node++) {
      const parent = nodeIds[pairs[2 * node]!] ?? 0;
      nodeIds.push(this.#child(parent, frameNumbers[pairs[2 * node + 1]!] ?? 0));
    }
    return nodeIds;
  }

  /** Adds a stack, outermost frame first. Returns its node. */
  add(stack: readonly Frame[]): number {
    return stack.reduce((parent, frame) => this.#child(parent, this.#frame(frame)), 0);
  }

  #frame(frame: Frame): number {
    const key = frame.join('\0');
    const existing = this.#numbers.get(key);
    if (existing !== undefined) return existing;
    const number = this.frames.push(frame) - 1;
    this.#numbers.set(key, number);
    return number;
  }

  #child(parent: number, frame: number): number {
    const key = `${parent} ${frame}`;
    const existing = this.#children.get(key);
    if (existing !== undefined) return existing;
    this.frameOf.push(frame);
    const node = this.parents.push(parent) - 1;
    this.#children.set(key, node);
    return node;
  }
}

/** Maps frames to their source locations: see sources.ts. */
export function resolveSources(
  thread: RankProfile,
  resolveFrame: (frame: Frame) => Frame,
): RankProfile {
  const { samples } = thread;
  return { ...thread, samples: { ...samples, frames: samples.frames.map(resolveFrame) } };
}

export function buildTracks(threads: readonly RankProfile[], hosts: number): Tracks {
  const tree = new Tree();
  const firstMs = minBy(threads, ({ beganMs }) => beganMs);
  const lanes = sortThreads(threads).map((thread): Track => {
    const nodeIds = tree.merge(thread.samples);
    const runs = [...toInt32Array(thread.samples.runs)].map((value, i) =>
      i % 2 === 0 ? (nodeIds[value] ?? 0) : value,
    );
    const { rank, role, number, beganMs } = thread;
    const name = threadName(thread, hosts);
    return { rank, role, number, name, beganUs: Math.round((beganMs - firstMs) * 1000), runs };
  });
  const { frames, parents, frameOf: nodeFrames } = tree;
  return { frames, parents, nodeFrames, lanes };
}
