// The address map of a host's one shared WebAssembly memory. It is allocated at full size at the start (pages are
// lazy). It never grows, because the typed arrays of every thread would keep the old length. Every thread instantiates
// the same kernels over it.
//
//   0        ┌─────────────────────────┐
//            │ constants of kernels    │  the word of wide-tiles.ts; our data below 32 KiB, a user's below 64
//   64 KiB   ├─────────────────────────┤
//            │ control lines           │  one 64-byte line per word: no two writers share a line
//   96 KiB   ├─────────────────────────┤
//            │ rings                   │  three per actor: ringStride each
//            ├─────────────────────────┤
//            │ arena                   │  data blocks, tables, delta logs: bump-allocated
//            ├─ ─ ─ ─ ─ ─ ─ ─ ─ ─ ─ ─ ─┤
//            │ scratch of loaders      │  limits.scratchBytes each, while they load; later part of the arena
//   4 GiB    └─────────────────────────┘
import { assert } from '../../base/assert.ts';
import { limits } from '../../base/limits.ts';

const LINE_BYTES = 64;
const CONTROL_AT = 64 * 1024;
const CONTROL_BYTES = 32 * 1024;
/** Address range for constants of users' kernels. */
export const userConstants = { from: 32 * 1024, to: CONTROL_AT } as const;
const ringsPerThread = 3;
/** A ring's header, which comes before its slots. Each counter in it has its own cache line. */
export const ringHeadBytes = 4 * LINE_BYTES;
const ringStride = ringHeadBytes + limits.ringBytes;

/** Lines of the control page, by line number. A line holds 16 i32 cells; cell 0 is the word. */
export const controlLine = {
  /** 0 run · 1 stop requested · 2 an actor failed. Written by the supervisor. */
  stop: 0,
  /**
   * First free byte of the arena, in units of 16 bytes. Any thread allocates by atomic add. Cell 1: number of loaders
   * with scratch at the end of the memory. Cells 2 and 3: the high-water marks of cells 0 and 1. Memory between these
   * marks is still zero. Cell 4: the high-water mark of cell 0 since `takePeakBytes`.
   */
  arena: 1,
  /** Number of wake-ups so far. */
  tick: 2,
  /** The lock of the tables: see parameter-server/lock.ts. */
  lock: 3,
  /** Number of workers that have filled their share of the tables with initial values. */
  initialized: 4,
  /**
   * Clocks of the other hosts that this host's shard contains. Cell 1: applied rounds of the replicated tables. Cell 2: the
   * latest barrier that a worker has announced to them. Cell 3: 1 if owned rows began to be exchanged in rounds.
   */
  shardClock: 5,
  /**
   * Exit code of the request to end the run early; cell 1: the clock after which a data-parallel run then ends;
   * cell 2: 1 when the program has acted on it. Cell 4: see runtime/pausing.ts.
   */
  ending: 7,
  /** In a checked run, a lock that lets one program function run at a time. */
  bounds: 8,
  /** In a profiled run: rank + 1 of the host that this one waits for; cell 1: its clock. */
  awaited: 10,
  /**
   * The barrier between passes for checkpoints: the clock at which all workers may continue. Cell 1: the number of the
   * last request to save or restore files (`Filing`) that the supervisor has completed.
   */
  met: 11,
  /**
   * Futex of the mailbox, bumped when it has work. Cell 1: 1 while it takes part in a run. Cell 2: the last clock that
   * it has reported to other hosts. Cell 3: the next clock at which it wants to be woken.
   */
  calls: 12,
  /** Workers at the barrier between stages. Cell 1: its generation. Cell 2: work items without a report. */
  arrivals: 14,
  /** First of `actorsMax` lines: finished clocks of actor a, workers first, then the scheduler. */
  clocks: 64,
  /** First of `actorsMax` lines: pushes finished but not yet folded (bsp's middle gate). */
  pushed: 144,
  /** First of `actorsMax` lines: activity of an actor, how often it made progress, its futex, and its answered calls. Cell 15: its computing time. */
  state: 224,
  /** First of `actorsMax` lines: number of granted row requests of worker a. Then `lockCells`. */
  granted: 304,
  /** First of `limits.tablesMax` lines: clocks of the other hosts that reads of a table see. */
  tableClocks: 384,
} as const;

/** For each lock, the first of an actor's three cells in its `granted` line. */
export const lockCells = { lock: 4, bounds: 8 } as const;

/** The workers, the scheduler and the mailbox. */
export const actorsMax = limits.workersMax + 2;
assert(controlLine.clocks + actorsMax <= controlLine.pushed, 'an actor has a line for its clock');
assert(controlLine.pushed + actorsMax <= controlLine.state, 'and one for its pushes');
assert(controlLine.state + actorsMax <= controlLine.granted, 'and one for its state');
assert(controlLine.granted + actorsMax <= controlLine.tableClocks, 'and one for its wants');
assert(
  (controlLine.tableClocks + limits.tablesMax) * LINE_BYTES <= CONTROL_BYTES,
  'the control page holds its lines',
);

export type Layout = {
  readonly threadCount: number;
  readonly bytes: number;
  readonly ringsAt: number;
  readonly arenaAt: number;
};

/** The index of cell `cell` of control line `line`, in an Int32Array over the whole memory. */
export function controlIndex(line: number, cell = 0): number {
  return (CONTROL_AT + line * LINE_BYTES) / 4 + cell;
}

/**
 * The map for `threadCount` actors: workers, scheduler, mailbox. `unused`: padding before the rings, which lets tests
 * reach high addresses without filling the memory.
 */
export function planLayout(
  threadCount: number,
  bytes: number = limits.memoryBytes,
  unused = 0,
): Layout {
  assert(threadCount >= 1, 'a host has threads');
  assert(bytes <= limits.memoryBytes, 'wasm32 addresses 4 GiB');
  const ringsAt = CONTROL_AT + CONTROL_BYTES + unused;
  const arenaAt = ringsAt + ringsPerThread * threadCount * ringStride;
  assert(arenaAt < bytes, 'the arena has room');
  return { threadCount, bytes, ringsAt, arenaAt };
}

/** inbox: scheduler → worker · reports: worker → scheduler · events: actor → supervisor. */
export type Ring = 'inbox' | 'reports' | 'events';
const ringOrder: readonly Ring[] = ['inbox', 'reports', 'events'];

/** Byte offset of a ring of actor `thread`. */
export function ringAddress(layout: Layout, thread: number, ring: Ring): number {
  assert(thread < layout.threadCount, 'the thread is on the map');
  return layout.ringsAt + (ringsPerThread * thread + ringOrder.indexOf(ring)) * ringStride;
}

/** End of the arena while `loaders` threads have scratch after it. */
export function arenaEnd({ bytes }: Pick<Layout, 'bytes'>, loaders: number): number {
  return bytes - loaders * limits.scratchBytes;
}

/** Number of loaders whose scratch fits when the arena is full up to `mark`. */
export function countFittingLoaders({ bytes }: Pick<Layout, 'bytes'>, mark: number): number {
  return Math.floor((bytes - mark) / limits.scratchBytes);
}

/** Private scratch of loader `slot`: [at, at + limits.scratchBytes). Slot 0 is at the end of the memory. */
export function scratchAddress(layout: Layout, slot: number): number {
  assert(slot < limits.loadersMax, 'the loader has scratch');
  return arenaEnd(layout, slot + 1);
}
