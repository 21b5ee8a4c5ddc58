// Report of a thread at the end of a profiled run: its time by cause, and its stack every millisecond or so.
import type { KernelTimes } from '../../memory/kernel-meter.ts';
import type { CapturedCall, CaptureProblem } from '../../wasm/capture.ts';

/** Causes of time outside kernels. */
export type Cause =
  /** A thread starts, or creates its program's state. */
  | 'starting'
  | 'loading'
  /** Waiting for another thread: see `waits`. */
  | 'waiting'
  | 'folding'
  | 'scheduling'
  | 'mailbox'
  /** Garbage collection. */
  | 'collecting'
  /** The profiler captures a call of a custom kernel. */
  | 'capturing'
  /** All other TypeScript and JavaScript: pushes of programs, the supervisor. */
  | 'other'
  /** Nothing to do. */
  | 'idle';

/** Names of the causes in display order. A wait is named by the thread or host that it is for. */
export const causeNames: Readonly<Record<Exclude<Cause, 'waiting'>, string>> = {
  starting: 'starting threads',
  loading: 'loading',
  folding: 'aggregation',
  scheduling: 'scheduler',
  mailbox: 'mailbox',
  collecting: 'garbage collection',
  capturing: 'capturing calls',
  other: 'other TypeScript',
  idle: 'idle',
};

export type ThreadRole = 'worker' | 'scheduler' | 'mailbox' | 'loader' | 'supervisor';

export type ThreadName = {
  readonly role: ThreadRole;
  /** Number among the threads of its role on its host. */
  readonly number: number;
};

/** Line and column count from 1; 0 means unknown. `isUserCode` is set when the frame's source is resolved. */
export type Frame = readonly [
  name: string,
  url: string,
  line: number,
  column: number,
  isUserCode?: true,
];

/** Stacks as a tree, and their times. */
export type Samples = {
  readonly frames: readonly Frame[];
  /** One i32 pair per node: its parent, which comes earlier, and its frame. The root is node 0, with parent −1. */
  readonly nodes: Uint8Array;
  /** i32 pairs in time order: a node, and its microseconds. */
  readonly runs: Uint8Array;
};

/** The captured calls of a custom kernel, in the order of time. */
export type KernelCapture = {
  readonly name: string;
  /** A letter for the type of each parameter: see wasm/opcodes.ts. */
  readonly types: string;
  /** The kernel's module, if it is a file. */
  readonly moduleUrl?: string;
  readonly calls: readonly CapturedCall[];
  /** Set if the latest attempt captured nothing. */
  readonly problem?: CaptureProblem;
};

/** Each thread sends one such event before its host ends. */
export type ThreadProfile = ThreadName & {
  readonly kind: 'profile';
  /** Milliseconds since all hosts of the run were connected; negative: before that. */
  readonly beganMs: number;
  readonly endedMs: number;
  /** Milliseconds by cause. With the times of the kernels, they add up to the thread's whole time. */
  readonly causes: Readonly<Record<Cause, number>>;
  /** The threads that this thread waited for, the longest waits first. */
  readonly waits: readonly { readonly target: string; readonly ms: number }[];
  readonly kernels: readonly KernelTimes[];
  readonly samples: Samples;
  readonly captures?: readonly KernelCapture[];
};
