// A program: schedule, push, pull (Xing et al. 2015, section 3). Plain data plus functions; the built-in models and
// users' programs use this interface and nothing behind it.
//
//   A(t) = F( A(t−1), Σ_p Δ_p( A(t−1), S_p(A(t−1)), D_p ) )
//
//   data-parallel: push alone              model-parallel: all three
//
//   worker p                               scheduler                        worker p
//     wait: rows fresh enough                schedule ── work for p ──────▶   wait: tables fresh
//     push ── inc ──▶ delta log              …                                push
//     fold, clock + 1                        pull ◀──── partial of p ──────   fold, clock + 1
//
// `push` never waits: the runtime waits before it and folds its deltas in after it. So a program runs unchanged in
// every runtime, and user code cannot deadlock.
import type { Prng } from '../../base/prng.ts';
import type { Collectives } from '../collectives/operations.ts';
import type { Dataset, RatingBlock, SampleBlock } from '../dataset/dataset.ts';
import type { RawRows } from '../dataset/rows/slice.ts';
import type { DocumentRow } from '../dataset/rows/documents.ts';
import type { RatingRow } from '../dataset/rows/ratings.ts';
import type { Rows, SampleRow } from '../dataset/rows/samples.ts';
import type { Arena } from '../memory/arena.ts';
import type { ArrayOf, ArrayType, SharedArray } from '../memory/arrays.ts';
import type { Pieces } from '../memory/pieces.ts';
import type { Kernels } from '../memory/signatures.ts';
import type { Progress, ScheduleEvent } from './events.ts';
import type { Range } from '../../base/ranges.ts';
import type { TableView } from '../parameter-server/views.ts';
import type { TableSpec } from '../parameter-server/types.ts';
import type { Parts, PieceSizes, PieceSizer, Plain, ShardedState } from './pass-state.ts';

export type { TableSpec };

/** What every thread of a run knows before it starts. */
export type Setup<Options, Data = Dataset> = {
  /** The options of the run. */
  readonly options: Options;
  /** The data set. */
  readonly data: Data;
  /** Number of workers. */
  readonly workers: number;
  /** Each host's workers, as a range [first, last) of global worker numbers. A run on one host has one entry. */
  readonly hosts: readonly Range[];
  /**
   * Number of partitions that the data is split into, whatever the number of workers. Lock-step runs fold deltas in
   * partition order, so their result does not depend on the number of workers.
   */
  readonly partitions: number;
  /** The random seed of the run. */
  readonly seed: number;
};

/** Memory that all threads of a host share, besides tables and data. */
export type BufferSpec = {
  readonly name: string;
  readonly bytes: number;
  /** Address of existing memory to use for the buffer. By default, new memory is allocated and not cleared. */
  readonly at?: number;
};

/** The parts of the context that all functions of a program may use. */
export type Context<Options, Data = Dataset> = Setup<Options, Data> & {
  /** The shared WebAssembly memory of this host. */
  readonly arena: Arena;
  /** The built-in WebAssembly kernels, which the manual lists. */
  readonly kernels: Kernels;
  /** Exports of the user's own kernel module, over the same memory; empty without one. */
  readonly userKernels: Readonly<Record<string, (...args: number[]) => number>>;
  /** Private memory of this thread: [at, at + bytes), kept between pushes. Allocated when `at` is first read. */
  readonly scratch: { readonly at: number; readonly bytes: number };
  /**
   * Allocates a zeroed array in the kernels' memory; pass its `byteOffset` to a kernel. An array made in a push
   * lasts until the push ends; one made elsewhere, as in `start`, lasts as long as the run.
   *
   *     const sums = ctx.array('f64', 8);
   *     ctx.userKernels.add(sums.byteOffset, sums.length);
   */
  array<T extends ArrayType>(type: T, length: number): ArrayOf<T>;
  /** Byte offset of a buffer that `buffers` declared. */
  buffer(name: string): number;
  /** This host's pieces of the sharded state `name`, which the program's `pieces` declared. */
  pieces(name: string): Pieces;
  /**
   * Call this between kernels if a push lasts longer than a few milliseconds. It lets a stop request end the push,
   * and tells the supervisor that the thread is not stuck in an endless loop.
   */
  poll(): void;
  /** Sends named numbers to the supervisor, for the progress line. They are dropped if it cannot keep up. */
  report(values: Progress): void;
};

/** Functions with which a scheduled program sends data that it has written to other hosts. */
export type Sharing = {
  /**
   * Copies bytes [from, from + bytes) of a buffer, or of a dense table written in place, to other hosts. The bytes
   * are read when the calling function (`push`, `schedule` or `pull`) returns.
   *
   * From `schedule` or `pull`, they reach all hosts before the next work. From `push`, they reach the scheduler's host
   * before `pull`; or with `to`, the host of that worker before the next `schedule`.
   *
   * Changes by `inc` need no sharing. On one host this costs nothing and does nothing.
   */
  share(name: string, from: number, bytes: number, to?: number): void;
  /**
   * Copies memory of this host into a piece on the host of worker `to`, at byte offset `first` in the piece. The copy
   * arrives before the next schedule; on the same host it is made at once.
   */
  send(
    to: number,
    from: { readonly at: number; readonly bytes: number },
    into: { readonly name: string; readonly piece: number; readonly first?: number },
  ): void;
  /**
   * Moves a piece to the host of worker `to`, where it arrives before the next schedule. This host must not use
   * the piece any more. If the other host already has a piece of this number, it is overwritten. On the same host
   * nothing happens.
   */
  pass(name: string, piece: number, to: number): void;
};

/** Lets a push of a scheduled program wait for one other worker, where a clock or a collective would wait for all. */
export type Signals = {
  /** Calls `flush`, and signals worker `to`. The signal arrives after all that this push has sent to its host so far. */
  signal(to: number): void;
  /**
   * Continues the push when this worker has a signal, and consumes that signal. What `finish` returns replaces the push's
   * result. It may use buffers and pieces, but no tables, and may call `afterSignal` again.
   */
  afterSignal(finish: () => unknown): void;
};

/** Named typed arrays that a partition keeps between pushes. */
export type LocalState = Readonly<Record<string, SharedArray>>;

type PartitionLocal = {
  /** The partition's state. */
  readonly local: LocalState;
};

/** Rows that can also be read by partition. Sums taken in partition order do not depend on the number of workers. */
export type PartitionedRows<Row, Block> = Rows<Row, Block> & {
  readonly partitions: readonly (Rows<Row, Block> & PartitionLocal)[];
};

/**
 * The rows that a push should visit: the rows of its partition, on any host. If a pass has several clocks
 * (`passClocks`), each clock gets a slice of them. So the pushes of a pass visit each row once. In `start` and in
 * scheduled programs, these functions return the rows of all the worker's partitions.
 */
export type LocalRows = {
  /**
   * Rows of samples. For kernels, `rows().blocks` has the same rows as byte offsets.
   *
   *     for (const { x, y } of ctx.rows()) …
   */
  rows(): PartitionedRows<SampleRow, SampleBlock>;
  /** The ratings of this push's partition. */
  ratings(): PartitionedRows<RatingRow, RatingBlock>;
  /** The documents of this push's partition. */
  documents(): PartitionedRows<DocumentRow, RawRows>;
};

/** The context of a `push`: data, parameter tables and the worker's state. */
export type PushContext<Options, State, Data = Dataset> = Context<Options, Data> &
  LocalRows &
  Sharing &
  Signals &
  Collectives & {
    /** The worker's private state, which `start` returned. */
    readonly state: State;
    /**
     * Starts sending what `share`, `send` and `pass` have queued, so that the transfer overlaps the rest of the push.
     * The push must not change these bytes any more.
     */
    flush(): void;
    /** This partition's state, initialised by the program's `local`. With a schedule: `rows().partitions[i].local`. */
    readonly local: LocalState;
    /** Index of this worker. */
    readonly worker: number;
    /** Number of iterations that this worker has finished. */
    readonly clock: number;
    /** Random numbers that depend only on seed, partition and clock. */
    readonly prng: Prng;
    /** The generator that this partition's push starts with at the given clock. */
    prngAt(clock: number): Prng;
    /** Returns a parameter table by name. */
    table(name: string): TableView;
    /**
     * Ends a data-parallel run early, for programs with `passClocks` that detect that they are done. Only the call
     * from partition 0 counts. The run ends after a later pass; until then pushes go on.
     */
    end(): void;
    /**
     * Creates a table that exists from the next clock on, as if `tables` had declared it. Every worker must call it
     * at the same clock, with the same tables in the same order. Repeating a call at that clock does nothing. For
     * data-parallel programs.
     *
     *     if (ctx.clock === 10) ctx.createTable({ name: 'second', rows: 100, columns: 8 });
     *
     * @throws ERR_PROGRAM when the workers' calls differ, ERR_LIMIT beyond `limits.tablesMax`.
     */
    createTable(spec: TableSpec): void;
  };

/** A phase as it is reported to the runtime. A schedule's `Phase` has this shape. */
export type BegunPhase = {
  readonly number: number;
  /** Numbers of the variables, or blocks, that the phase puts in flight. */
  readonly picked: ArrayLike<number>;
  readonly priorities?: ArrayLike<number>;
  readonly rejected?: ScheduleEvent['rejected'];
  readonly rejectedCount?: number;
};

/** The context of `schedule` and `pull`. */
export type ScheduleContext<Options, State, Data = Dataset> = Context<Options, Data> &
  Sharing & {
    /** The scheduler's private state, which `startSchedule` returned. */
    readonly state: State;
    /** Clock of the work that is being scheduled, or of the partials that are being pulled. */
    readonly clock: number;
    /** A seeded random number generator. */
    readonly prng: Prng;
    /**
     * True if the run was asked to end early. A schedule that reads `true` must finish its pass, schedule the work
     * that its result still needs, and then return undefined.
     */
    readonly ending: boolean;
    /** The table itself, not a copy. Changes by `inc` are folded in as soon as `schedule` or `pull` returns. */
    table(name: string): TableView;
    /**
     * Reports the phase that `schedule` is about to dispatch, as an event for watchers. With --audit, the program's
     * `conflict` checks every pair in flight. @throws ERR_SCHEDULE when two conflict.
     */
    began(phase: BegunPhase): void;
    /** Reports in `pull` that a phase has ended. */
    ended(phase: number): void;
    /**
     * Restores buffers and tables, and returns the saved state; undefined in a new run. Call it once, when the
     * program's memory is ready. Pieces of sharded state are restored on this host, or later by `scatter`.
     */
    resume(sizePieces?: PieceSizer): Plain;
    /** Call after `resume` to bring the pieces to their hosts. Schedule the work that it returns, if any. */
    scatter(sharded: ShardedState): readonly never[];
    /** Call before `passed`: copies the pieces here, or has their hosts save them. Schedule the returned work. */
    collect(sharded: ShardedState): readonly never[];
    /** True if the state after this pass will be saved; once it has been read, it stays the same until `passed`. */
    readonly saving: boolean;
    /**
     * Reports the end of a pass. If a checkpoint is due, `checkpoint` is called. It returns all that the next pass needs, or
     * undefined if the run cannot resume from this pass. Any `pieces` must have been gathered by `collect`.
     */
    passed(
      checkpoint: () =>
        | { readonly state: Plain; readonly parts: Parts; readonly pieces?: PieceSizes }
        | undefined,
    ): void;
    /**
     * Duration of the push whose partial is being pulled, in ms. For balancing work by measured cost: use it only
     * if the result does not depend on which worker does which work.
     */
    pushMs(worker: number): number;
  };

/** The rows that a push will read, for each table with access `rows`: `count` row numbers (i32) at `at`. */
export type Reads = Readonly<Record<string, { readonly at: number; readonly count: number }>>;

/** Work of a data-parallel push: one partition of the data at one clock. */
export type PartitionWork = {
  /** Index of the data partition. */
  readonly partition: number;
  /** Number of iterations that the worker has finished. */
  readonly clock: number;
  /** For programs with `stages`: the stage of the clock, from 0. */
  readonly stage?: number;
};

/** A distributed training algorithm: its parameter tables, and its `schedule`, `push` and `pull` functions. */
export type Program<
  Options,
  Work,
  State,
  ScheduleState = unknown,
  Partial = unknown,
  Data = Dataset,
> = {
  /** Name of the algorithm. */
  readonly name: string;
  /**
   * If true, each host holds only the rows of its own partitions, and the program reads them with `ctx.rows` and
   * similar functions. Otherwise every host holds all rows, in `ctx.data.blocks`. Ratings are always on every host.
   */
  readonly sharded?: boolean;
  /** Declares the parameter tables. */
  tables(setup: Setup<Options, Data>): readonly TableSpec[];
  /** Declares buffers in shared memory, which `ctx.buffer` finds by name. */
  buffers?(setup: Setup<Options, Data>): readonly BufferSpec[];
  /**
   * For programs with `schedule`: declares state that is sharded over the hosts, as a map from a name to its number of
   * pieces. A piece has the same number on all hosts, but uses memory only on hosts that hold it (`ctx.pieces`). So N
   * hosts can hold N times as much state as one.
   */
  pieces?(setup: Setup<Options, Data>): Readonly<Record<string, number>>;
  /**
   * Bytes of deltas that one push may write. By default the log grows on demand; with a `schedule`, it has the size of all
   * dense tables plus 1 MiB, at most 64 MiB.
   */
  deltaBytes?(setup: Setup<Options, Data>): number;
  /** Bytes of `ctx.scratch`, for each thread that uses it; default 20 MiB. */
  scratchBytes?(setup: Setup<Options, Data>): number;
  /**
   * Initial values of `ctx.local`, the named typed arrays that a partition keeps between pushes. This state moves with
   * its partition to another thread, and is saved with the run. `rows`: number of rows of the partition.
   *
   *     local: ({ data }) => ({ u: new Float64Array(data.columns) }),
   */
  local?(
    setup: Setup<Options, Data>,
    part: { readonly partition: number; readonly rows: number },
  ): LocalState;
  /** Allows a warm start, in which `ctx.local` has its initial values again. Set it unless the tables add up the local state. */
  readonly canResetLocal?: boolean;
  /** Private state of one worker, made before its first push, and again when a saved run resumes. */
  start(ctx: Context<Options, Data> & LocalRows & { readonly worker: number }): State;
  /** Declares rows that the next push reads, of tables with access `rows`. Called before the runtime waits for the rows. */
  reads?(ctx: PushContext<Options, State, Data>, work: Work): Reads;
  /**
   * Names rows of tables with access `rows` that a later push will read: if other hosts own them, they are fetched
   * while this push computes. This is only a hint: nothing waits for it, and it is dropped if `limits.prefetchesMax`
   * fetches are already pending. Called after `reads`; the row numbers are copied at once.
   */
  prefetch?(ctx: PushContext<Options, State, Data>, work: Work): Reads;
  /**
   * True if `prefetch` names exactly the rows that `work.partition` reads at `work.clock + 1`. It is then called up to half the
   * staleness bound earlier, and that push waits for the rows. Owners send a host only the rows that it names, instead of every
   * change of every row that it has read. For data-parallel programs.
   */
  readonly exactPrefetch?: boolean;
  /**
   * True: if all tables allow staleness, a push becomes visible on its host at once, so that the worker's next partition builds on
   * it. By default, all pushes of a worker's clock become visible together.
   */
  readonly foldsEachPush?: boolean;
  /** Computes an update on a worker: reads tables, and adds deltas to them. It must not wait. */
  push(ctx: PushContext<Options, State, Data>, work: Work): Partial;
  /**
   * True: the pushes of `clock` see all updates of all earlier clocks, for any staleness. They wait for the slowest
   * worker, so use it rarely: before an objective is computed, say. For data-parallel programs; all workers must
   * get the same answer.
   */
  barrier?(clock: number, setup: Setup<Options, Data>): boolean;
  /**
   * True: the workers of a host go from clock to clock together, so that each may read values that the others wrote
   * to a buffer in the previous clock. Staleness is then only between hosts. For data-parallel programs.
   */
  hostLockstep?(setup: Setup<Options, Data>): boolean;
  /**
   * Number of stages of a clock; default 1. `push` is called once for each stage, with a barrier of the host's workers
   * in between, so they can cooperate through buffers without any message to other hosts. All stages read the same
   * copy of the tables, and their deltas are folded after the last. For data-parallel programs with one partition for
   * each worker.
   */
  stages?(clock: number, setup: Setup<Options, Data>): number;
  /** The program that computes predictions from this program's tables. */
  readonly scorer?: AnyProgram;
  /** The program that ranks items for users, from this program's tables. */
  readonly recommender?: AnyProgram;
  /** The program that reads this program's input files. */
  readonly reader?: AnyProgram;
  /** Length of a data-parallel run (no `schedule`) in clocks. Default, if `maxIter` is declared: one clock per pass. */
  clocks?(setup: Setup<Options, Data>): number;
  /**
   * Clocks per pass; each visits a slice of the rows (`ctx.rows`). A data-parallel run that is asked to end early
   * (SIGTERM, --deadline) ends after a whole number of passes; without this function it stops without a result.
   */
  passClocks?(setup: Setup<Options, Data>): number;
  /**
   * For programs without `schedule` and with `passClocks`: the buffers that a run needs, besides its tables and `local`,
   * to resume after any pass. Workers then begin with the state that `start` makes, at a clock other than 0.
   * These buffers must have the same contents on all hosts. Undefined if the run cannot be resumed.
   */
  checkpoint?(setup: Setup<Options, Data>): Parts | undefined;
  /** True if a saved run may resume with a different number of partitions. Default: false. */
  canRepartition?(setup: Setup<Options, Data>): boolean;
  /** True if the schedule reads `ctx.ending`, so that an early end gives a result. */
  readonly canStopEarly?: boolean;
  /** State of the scheduler, made before the first schedule. */
  startSchedule?(ctx: Context<Options, Data>): ScheduleState;
  /**
   * The next updates: element w is the work for worker w, counted over all hosts. Undefined if there is nothing to
   * schedule; the run ends when nothing is in flight either.
   */
  schedule?(ctx: ScheduleContext<Options, ScheduleState, Data>): readonly Work[] | undefined;
  /** Folds the partial results in, in worker order, before the next schedule. */
  pull?(ctx: ScheduleContext<Options, ScheduleState, Data>, partials: readonly Partial[]): void;
  /**
   * For programs with `schedule` and no pipeline: the name of a buffer of i32 that is summed over the hosts in every clock.
   * It starts at 0. Pushes add to it, with `Atomics.add`; `pull` finds all their additions in it, and may clear it.
   */
  readonly summedBuffer?: string;
  /**
   * Number of clocks that may be scheduled ahead of the one that is pulled next; default 0: each clock is pulled
   * before the next is scheduled. Clocks are pulled in order. A push may then read tables that are up to that many
   * clocks old, from a snapshot that no fold changes (though one clock's rows may reach another host one by one).
   * Buffers and tables written in place have no copies, so a pipelined program must give each clock in flight
   * its own region of them.
   */
  pipeline?(setup: Setup<Options, Data>): number;
  /**
   * For --audit: returns why two items passed to `ctx.began` must not be in flight together, or undefined if they may.
   * Decide this from the data, not from the schedule's own records.
   */
  conflict?(
    ctx: ScheduleContext<Options, ScheduleState, Data>,
    a: number,
    b: number,
  ): string | undefined;
};

/** A program of any types, as the runtime holds it. */
// oxlint-disable-next-line typescript/no-explicit-any -- contravariant in all five
export type AnyProgram = Program<any, any, any, any, any>;

/** Returns the program unchanged; it only serves type inference. */
export function defineProgram<O, W, S, R = unknown, P = unknown>(
  program: Program<O, W, S, R, P>,
): Program<O, W, S, R, P> {
  return program;
}

/** Exports of a user's program module. */
export type ProgramModule = {
  /** The algorithm. */
  readonly program: AnyProgram;
  /** The kind of data that the program reads. Default: `samples`. */
  readonly input?: Dataset['kind'];
  /** The program's own kernel module (.wasm), relative to the module. */
  readonly kernels?: string;
};
