// The stacks of all threads of all hosts, as one tree with a lane for each thread. Pure.
//
//   tree     0 all ── 1 push ── 2 mlr_gradient      equal stacks share a node across threads
//                  └─ 3 idle
//   lane     rank 0, worker 1: node 2 for 5100 µs, node 3 for 200 µs, …
import type {
  Frame,
  Samples,
  ThreadName,
  ThreadProfile,
  ThreadRole,
} from '../../engine/runtime/meter/thread-profile.ts';

export type RankProfile = ThreadProfile & { readonly rank: number };

export type Lane = ThreadName & {
  readonly rank: number;
  readonly name: string;
  /** Time since the first lane began. */
  readonly beganUs: number;
  /** Pairs of a node and its microseconds. */
  readonly runs: readonly number[];
};

export type Lanes = {
  readonly frames: readonly Frame[];
  /** For each node its parent, which comes before it, and its frame. Node 0 is the root. */
  readonly parents: readonly number[];
  readonly frameOf: readonly number[];
  readonly lanes: readonly Lane[];
};

/** Kinds of threads in the order of tables and lanes, with names for one and for several. */
export const roleNames: Readonly<Record<ThreadRole, readonly [one: string, several: string]>> = {
  worker: ['worker', 'workers'],
  scheduler: ['scheduler', 'schedulers'],
  mailbox: ['mailbox', 'mailboxes'],
  loader: ['loader', 'loaders'],
  supervisor: ['main thread', 'main threads'],
};
export const roles = Object.keys(roleNames) as readonly ThreadRole[];

/** Sorts threads: workers first, by number. */
function inOrder(threads: readonly RankProfile[]): readonly RankProfile[] {
  const place = ({ role }: ThreadName) => roles.indexOf(role);
  return [...threads].sort((a, b) => a.rank - b.rank || place(a) - place(b) || a.number - b.number);
}

/** `rank 1, worker 0`; in a run of one host the rank is left out. */
function threadName(thread: ThreadName & { readonly rank: number }, hosts: number): string {
  const { role, number, rank } = thread;
  const [name] = roleNames[role];
  const own = role === 'worker' || role === 'loader' ? `${name} ${number}` : name;
  return hosts > 1 ? `rank ${rank}, ${own}` : own;
}

const numbersOf = (bytes: Uint8Array) => new Int32Array(bytes.slice().buffer);

class Tree {
  readonly frames: Frame[] = [];
  readonly parents: number[] = [-1];
  readonly frameOf: number[] = [0];
  readonly #numbers = new Map<string, number>();
  readonly #children = new Map<string, number>();

  constructor() {
    this.#frame(['all', '', 0, 0]);
  }

  /** Merges a thread's nodes into this tree. Returns each node's index in the merged tree. */
  adopt({ frames, nodes }: Samples): readonly number[] {
    const frameNumbers = frames.map((frame) => this.#frame(frame));
    const pairs = numbersOf(nodes);
    const own: number[] = [0];
    for (let node = 1; node < pairs.length / 2; node++) {
      const parent = own[pairs[2 * node]!] ?? 0;
      own.push(this.#child(parent, frameNumbers[pairs[2 * node + 1]!] ?? 0));
    }
    return own;
  }

  #frame(frame: Frame): number {
    const key = frame.join('\0');
    const known = this.#numbers.get(key);
    if (known !== undefined) return known;
    const number = this.frames.push(frame) - 1;
    this.#numbers.set(key, number);
    return number;
  }

  #child(parent: number, frame: number): number {
    const key = `${parent} ${frame}`;
    const known = this.#children.get(key);
    if (known !== undefined) return known;
    this.frameOf.push(frame);
    const made = this.parents.push(parent) - 1;
    this.#children.set(key, made);
    return made;
  }
}

/** Maps frames to their source locations: see sources.ts. */
export function withSources(thread: RankProfile, sourceOf: (frame: Frame) => Frame): RankProfile {
  const { samples } = thread;
  return { ...thread, samples: { ...samples, frames: samples.frames.map(sourceOf) } };
}

export function lanesOf(threads: readonly RankProfile[], hosts: number): Lanes {
  const tree = new Tree();
  const firstMs = Math.min(...threads.map(({ beganMs }) => beganMs));
  const lanes = inOrder(threads).map((thread): Lane => {
    const own = tree.adopt(thread.samples);
    const runs = [...numbersOf(thread.samples.runs)].map((value, i) =>
      i % 2 === 0 ? (own[value] ?? 0) : value,
    );
    const { rank, role, number, beganMs } = thread;
    const name = threadName(thread, hosts);
    return { rank, role, number, name, beganUs: Math.round((beganMs - firstMs) * 1000), runs };
  });
  const { frames, parents, frameOf } = tree;
  return { frames, parents, frameOf, lanes };
}
