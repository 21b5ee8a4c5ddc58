// A solver is a driver that calls typed tasks. The driver is a generator on rank 0; a task runs on every partition.
//
//   const solver = new Solver({ name, shape, buffers: ({ d }) => ({ w: f64(d), g: f64(d) }) });
//   const sumLoss = solver.task('loss', { reads: ['w'], sums: 'g' }, (ctx, { scan, term }) => ({ loss: … }));
//   const program = solver.program(['w'], function* (ctx) { const { loss } = yield* sumLoss(ctx); … });
//
// A task sees only the buffers that it declares, and those are sent to all hosts first. The numbers that it returns,
// and its vector, are summed in a fixed order. So results are bit-identical on any number of threads and hosts.
// A single pass over the rows needs no driver: see `localProgram` and `workerProgram`.
import { concatLists, maxBy, minBy } from '../../../base/lists.ts';
import { isFloat32Array, isFloat64Array } from '../../../base/built-ins.ts';
import { assert } from '../../../base/assert.ts';
import type { Range } from '../../../base/ranges.ts';
import { ranges } from '../../../engine/scheduler/rotation.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import {
  createRowReader,
  rowIndexBytes,
  createRowVisitor,
  visitRows,
  type RowReader,
  type RowVisitor,
} from '../../../engine/dataset/rows/blocks.ts';
import { viewArray } from '../../../engine/memory/arrays.ts';
import {
  freeArrays,
  isScheduleReplicated,
  skipClock,
  withReplicableSchedule,
} from '../../../engine/program/internals.ts';
import { sumPartitions } from '../../../engine/program/partition-sums.ts';
import type {
  Context,
  PushContext,
  ScheduleContext,
  Setup,
  PartitionWork,
} from '../../../engine/program/program.ts';
import { stepwise, type StepState } from '../../../engine/program/steps.ts';
import { assignPartitions, rangeItems } from '../parallel/phases.ts';
import { localSamples, unpackBytes } from '../parallel/rows.ts';
import { allocateArray, u8, type Arrays, type Layout, type TypedArray } from './buffers.ts';
import { countChunkRows, createPartition, type Partition } from './partition.ts';
import { sendInput, usesScatter, type Extent, type ScatteredInput } from './broadcast.ts';
import { callDirectly, createLocalAllReduce, stepsPerTurn } from './direct.ts';
import { defineTypedProgram, type ArraySharing, type TypedPushContext } from './typed-program.ts';

export type TaskCall = Range & { readonly task: string; readonly argument: unknown };
/** Steps of a driver that end with a T. */
export type TaskSteps<T> = Generator<readonly TaskCall[], T, readonly unknown[]>;

/** Named numbers, or lists of numbers, that are summed over the partitions. */
export type Sums = Readonly<Record<string, number | readonly number[]>>;

export function addSums<S extends Sums>(terms: readonly S[]): S {
  const total: Record<string, number | readonly number[]> = {};
  for (const term of terms) {
    for (const name in term) {
      const [sum, value] = [total[name], term[name]!];
      if (sum === undefined) total[name] = value;
      else if (typeof sum === 'number') total[name] = sum + (value as number);
      else total[name] = sum.map((x, i) => x + (value as readonly number[])[i]!);
    }
  }
  return total as S;
}

type NoBuffers = Record<never, never>;

export type SolverSetup<Options> = Setup<Options> & { readonly data: Samples };

type Definition<Options, Shape, Shared, Local, PerRow> = {
  readonly name: string;
  shape(setup: SolverSetup<Options>): Shape;
  /** The driver's buffers. Their memory is not cleared. */
  buffers(shape: Shape): Shared;
  /** Those of `buffers` that do not change once a task has read them. They are sent only once. */
  readonly constants?: readonly NoInfer<keyof Shared>[];
  /** Buffers that each host maintains for itself. Every task sees them, and only `shareArray` sends them. */
  local?(shape: Shape): Local;
  /** Buffers with the given length for each row of this host. */
  perRow?(shape: Shape): PerRow;
  /** The per-row buffers have room for the rows of all hosts, so that the driver can gather them. */
  readonly gathersRows?: boolean;
  /** Rows are indexed in every scan, which saves 16 bytes for each. Tasks then scan whole partitions, and have no `reader`. */
  readonly indexesOnScan?: boolean;
  /** Names of the sharded states, which have a piece for each partition. */
  readonly pieces?: readonly string[];
  /** Rows per kernel call: about a millisecond of work. Default: `countChunkRows`. */
  chunkRows?(shape: Shape): number;
  /** Bytes of a worker's `work`. Default: enough to unpack a row. */
  workBytes?(shape: Shape): number;
  /**
   * True if tasks use no collective but their `sums`, and neither their clock nor its random numbers. On one
   * worker, they are then plain calls, with the same results.
   */
  hasPlainTasks?(shape: Shape): boolean;
  /**
   * True if the driver reads no rows, and no buffer that only its own host's workers have written. On a slow link, every host then runs
   * a copy of it, and no task waits for an order.
   */
  hasReplicableDriver?(setup: SolverSetup<Options>): boolean;
};

type Scope<Shape, Buffers> = ArraySharing & {
  readonly data: Samples;
  readonly shape: Shape;
  readonly buffers: Buffers;
};

type Inputs<Shape, Argument, Read extends string> = {
  readonly reads?: readonly Read[];
  /** The part of a long argument that the worker of these partitions needs. */
  readonly narrow?: (argument: Argument, partitions: Range) => Argument;
  /** The parts of `reads` that a call must send: 0 for a buffer that is unused or unchanged. Default: all. */
  readonly extents?: (
    shape: Shape,
    argument: Argument,
  ) => { readonly [Name in NoInfer<Read>]?: Extent };
};

type Task<Driver, Argument, Result> = {
  (ctx: Driver, argument: Argument): TaskSteps<Result>;
  /** Returns the result of each partition instead of their sum. */
  byPartition(ctx: Driver, argument: Argument): TaskSteps<readonly Result[]>;
};

/** Returns a getter for state that a driver or worker creates on first use, and keeps for the run. */
export function defineState<Ctx extends object, State>(
  create: (ctx: Ctx) => State,
): (ctx: Ctx) => State {
  const states = new WeakMap<Ctx, State>();
  return (ctx) => {
    if (!states.has(ctx)) states.set(ctx, create(ctx));
    return states.get(ctx)!;
  };
}

const getSentConstants = defineState(() => new Set<string>());
const getTermPool = defineState((): Uint8Array[] => []);

/** Returns an allocator of zeroed terms. Each has room for all of `into`, so that longer sums can reuse it. */
function createTermAllocator(
  ctx: Pick<Context<unknown>, 'arena'>,
  into: TypedArray,
  length: number,
) {
  const pool = getTermPool(ctx);
  const bytes = length * into.BYTES_PER_ELEMENT;
  let used = 0;
  return () => {
    // The padding keeps the terms of different threads on different cache lines.
    if ((pool[used]?.length ?? -1) < bytes)
      pool[used] = allocateArray(ctx, u8(into.byteLength + 64));
    const at = pool[used++]!.byteOffset;
    ctx.arena.wipe(at, bytes);
    return at;
  };
}

type WorkerScope<PerRow> = {
  /** The thread's scratch memory for kernels. */
  readonly work: Uint8Array;
  partition(index: number): Partition<PerRow>;
};

type WorkerState = { scope?: unknown };

export class Solver<
  Options,
  Shape,
  Shared extends Layout,
  Local extends Layout = NoBuffers,
  PerRow extends Layout = NoBuffers,
> {
  /** These exist only as types, as in `typeof solver.Driver`. */
  declare readonly Driver: ScheduleContext<Options, StepState<TaskCall, unknown>> &
    Scope<Shape, Arrays<Shared & Local & PerRow>>;
  declare readonly Worker: Omit<PushContext<Options, unknown>, 'buffer'> &
    Scope<Shape, Arrays<Local & PerRow>> &
    WorkerScope<PerRow> & { readonly reader: RowReader };
  /** The worker of a program without a driver. It sees all buffers. */
  declare readonly DirectWorker: Omit<PushContext<Options, unknown>, 'buffer'> &
    Scope<Shape, Arrays<Shared & Local & PerRow>> &
    WorkerScope<PerRow>;
  declare readonly Partition: Partition<PerRow>;

  readonly #definition: Definition<Options, Shape, Shared, Local, PerRow>;
  readonly #tasks = new Map<string, (ctx: never, call: TaskCall) => unknown>();
  readonly #summed = new Set<string>();
  /** The worker that has last started on this thread, by the memory of its host. */
  readonly #localWorkers = new WeakMap<WebAssembly.Memory, this['Worker']>();
  readonly #gatherInputs: (ctx: never, inputs: readonly ScatteredInput[]) => TaskSteps<unknown> =
    this.workerTask('(gather)', {}, (ctx, _, inputs: readonly ScatteredInput[]) => {
      for (const { name, offset, shards } of inputs) {
        ctx.allGather({ at: (ctx.buffers as Arrays<Layout>)[name]!.byteOffset + offset, shards });
      }
    });

  constructor(definition: Definition<Options, Shape, Shared, Local, PerRow>) {
    this.#definition = definition;
  }

  #computeShape({ options, data, workers, hosts, partitions, seed }: Setup<Options>): Shape {
    const setup = { options, data: data as Samples, workers, hosts, partitions, seed };
    return this.#definition.shape(setup);
  }

  #layOut(setup: Setup<Options>) {
    const [definition, shape] = [this.#definition, this.#computeShape(setup)];
    const { rows } = definition.gathersRows
      ? (setup.data as Samples)
      : localSamples(setup.data as Samples);
    const perRow = Object.entries<Layout[string]>(definition.perRow?.(shape) ?? {}).map(
      ([name, { type, length }]) => [name, { type, length: length * rows }],
    );
    const whole = { ...definition.buffers(shape), ...definition.local?.(shape) };
    return { ...whole, ...Object.fromEntries(perRow) } as Shared & Local & PerRow;
  }

  /** Adds the shape to a thread's context, whose getters stay live. */
  #extend<Ctx extends Context<Options>>(ctx: Ctx) {
    const scope = { data: ctx.data as Samples, shape: this.#computeShape(ctx) };
    return Object.assign(Object.create(ctx) as Ctx, scope);
  }

  /** `directory`: memory for the index of this host's rows. Without it, rows are indexed while they are scanned. */
  #extendWorker(ctx: TypedPushContext<Options, unknown, Layout>, directory?: number) {
    const scope = this.#extend(ctx);
    const { data, shape } = scope;
    const grain = this.#definition.chunkRows?.(shape) ?? countChunkRows(data);
    const length = this.#definition.workBytes?.(shape) ?? unpackBytes(data, 0);
    const reader =
      directory === undefined
        ? undefined
        : createRowReader(ctx, data, { directory: directory - data.first * 16, grain });
    const worker = Object.assign(scope, { reader, work: allocateArray(ctx, u8(length)) });
    let visitor: RowVisitor | undefined;
    const visit: RowVisitor = (range, use) => {
      if (reader === undefined)
        return (visitor ??= createRowVisitor(worker, data, grain))(range, use);
      visitRows(reader, range, (rows) => {
        worker.poll();
        use(rows);
      });
    };
    const firstRow = this.#definition.gathersRows ? 0 : data.first;
    const source = { perRow: this.#definition.perRow?.(shape) ?? {}, firstRow, visitRows: visit };
    const partitions: Partition<Layout>[] = [];
    const partition = (index: number) =>
      (partitions[index] ??= createPartition(worker, source, index));
    return Object.assign(worker, { partition });
  }

  #register(name: string, run: (ctx: never, call: TaskCall) => unknown): void {
    assert(!this.#tasks.has(name), 'task names are unique');
    this.#tasks.set(name, run);
  }

  *#broadcast(
    ctx: this['Driver'],
    reads: readonly string[],
    extents: Readonly<Record<string, Extent | undefined>> = {},
  ): TaskSteps<void> {
    const scattered: ScatteredInput[] = [];
    for (const name of reads) {
      const array = (ctx.buffers as Arrays<Layout>)[name]!;
      if (this.#definition.constants?.includes(name)) {
        if (!getSentConstants(ctx).has(name)) ctx.shareArray(array);
        getSentConstants(ctx).add(name);
        continue;
      }
      const input = sendInput(ctx, { name, array, extent: extents[name] });
      if (input) scattered.push(input);
    }
    if (scattered.length === 0) return;
    // Clocks select the driver's random numbers, so a large input takes a clock on any number of hosts.
    if (usesScatter(ctx)) yield* this.#gatherInputs(ctx as never, scattered);
    else yield [];
  }

  /** A task that gets all partitions of a worker at once, and may call collectives. Its call returns all replies. */
  workerTask<Argument = void, Reply = void, Read extends keyof Shared & string = never>(
    task: string,
    { reads, extents, narrow }: Inputs<Shape, Argument, Read>,
    run: (
      ctx: this['Worker'] & { readonly buffers: Pick<Arrays<Shared>, Read> },
      partitions: Range,
      argument: Argument,
    ) => Reply,
  ): (ctx: this['Driver'], argument: Argument) => TaskSteps<readonly Reply[]> {
    this.#register(task, (ctx, call) => run(ctx, call, call.argument as Argument));
    const broadcast = this.#broadcast.bind(this);
    return function* (ctx, argument) {
      if (reads) yield* broadcast(ctx, reads, extents?.(ctx.shape, argument));
      const calls = assignPartitions(ctx, { task, argument });
      const narrowed =
        narrow && calls.map((call) => ({ ...call, argument: narrow(argument, call) }));
      return (yield narrowed ?? calls) as readonly Reply[];
    };
  }

  /**
   * A task on each partition. `sums`: the buffer that gets, on every host, the sum of the partitions' `term`s, which
   * start at 0. `length`: only that many of its elements. `sparse`: zeros are not sent.
   */
  task<
    Argument = void,
    Result extends Sums | void = void,
    Read extends keyof Shared & string = never,
    Into extends keyof (Shared & Local) & string = never,
  >(
    task: string,
    access: Inputs<Shape, Argument, Read> & {
      readonly sums?: Into;
      readonly length?: (shape: Shape, argument: Argument) => number;
      readonly sparse?: boolean;
    },
    run: (
      ctx: this['Worker'] & { readonly buffers: Pick<Arrays<Shared>, Read> },
      partition: Partition<PerRow> & { readonly term: Arrays<Shared & Local>[Into] },
      argument: Argument,
    ) => Result,
  ): Task<this['Driver'], Argument, Result> {
    const { sums, sparse = false } = access;
    if (sums !== undefined) this.#summed.add(sums);
    const call = this.workerTask(task, access, (ctx, range, argument: Argument) => {
      const results: Sums[] = [];
      const visit = (index: number, term?: unknown) => {
        const { first, last, scan } = ctx.partition(index);
        results.push(run(ctx, { first, last, index, scan, term: term as never }, argument) ?? {});
      };
      if (sums === undefined) {
        for (const index of rangeItems(range)) visit(index);
        return results;
      }
      const into = (ctx.buffers as Arrays<Layout>)[sums]!;
      const type = isFloat64Array(into) ? 'f64' : isFloat32Array(into) ? 'f32' : 'i32';
      const length = access.length?.(ctx.shape, argument) ?? into.length;
      const allocate = createTermAllocator(ctx, into, length);
      const terms = sumPartitions(ctx, { type, length, range, allocate }, (index, at) =>
        visit(index, viewArray(ctx.arena, type, { at, length })),
      );
      ctx.allReduce({ type, length, terms, into: into.byteOffset, sparse });
      return results;
    });
    function* byPartition(...args: Parameters<typeof call>) {
      return concatLists<Sums>(yield* call(...args)) as (Result & Sums)[];
    }
    function* sum(...args: Parameters<typeof call>) {
      return addSums(yield* byPartition(...args));
    }
    return Object.assign(sum, { byPartition });
  }

  /** A parallel loop over `count` independent items, on the threads of the driver's host. It sees all buffers. */
  parallelFor<Argument = void, Reply = void>(
    task: string,
    run: (
      ctx: this['Worker'] & { readonly buffers: Arrays<Shared> },
      items: Range,
      argument: Argument,
    ) => Reply,
  ): (ctx: this['Driver'], count: number, argument: Argument) => TaskSteps<readonly Reply[]> {
    this.#register(task, (ctx, call) => run(ctx, call, call.argument as Argument));
    return function* (ctx, count, argument) {
      if (count === 0) return [];
      const hosts = isScheduleReplicated(ctx) ? ctx.hosts : ctx.hosts.slice(0, 1);
      const shares = ranges(
        count,
        Math.min(
          count,
          minBy(hosts, ({ first, last }) => last - first),
        ),
      );
      return (yield shares.map(({ first, last }) => ({ task, argument, first, last }))) as Reply[];
    };
  }

  /** Like `parallelFor`, on the workers of all hosts. Worker w gets `splitRange(count, workers, w)`, and may call collectives. */
  distributedFor<Argument = void>(
    task: string,
    run: (
      ctx: this['Worker'] & { readonly buffers: Arrays<Shared> },
      items: Range,
      argument: Argument,
    ) => void,
  ): (ctx: this['Driver'], count: number, argument: Argument) => TaskSteps<void> {
    this.#register(task, (ctx, call) => run(ctx, call, call.argument as Argument));
    return function* (ctx, count, argument) {
      yield ranges(count, ctx.workers).map(({ first, last }) => ({ task, argument, first, last }));
    };
  }

  /**
   * Lets a worker on a single host solve a problem of its own, such as a fold. Returns a driver with private copies of
   * all buffers but the per-row and `shared` ones, and `advance`, which carries out its next steps on this thread.
   * It returns true after the last one. In between, the real driver can learn of a stop request, and pass it on.
   */
  fork(
    worker: this['Worker'],
    shared: readonly (keyof (Shared & Local))[],
  ): {
    ctx: Solver<Options, Shape, Shared, Local, PerRow>['Driver'];
    advance(turn: {
      readonly start?: TaskSteps<void> | undefined;
      readonly ending: boolean;
    }): boolean;
  } {
    const { shape, arena } = worker;
    const layout: Layout = {
      ...this.#definition.buffers(shape),
      ...this.#definition.local?.(shape),
    };
    const buffers: Record<string, TypedArray> = { ...worker.buffers };
    for (const name in layout)
      if (!shared.includes(name)) buffers[name] = allocateArray(worker, layout[name]!);
    const own = {
      buffers,
      allReduce: createLocalAllReduce(arena),
      worker: 0,
      workers: 1,
      hosts: [{ first: 0, last: 1 }],
      ending: false,
    };
    const ctx = Object.setPrototypeOf(own, worker) as this['Driver'];
    let [steps, replies] = [undefined as TaskSteps<void> | undefined, [] as unknown[]];
    return {
      ctx,
      advance: ({ start, ending }) => {
        [steps, own.ending] = [start ?? steps, ending];
        for (let count = 0; count < stepsPerTurn; count++) {
          worker.poll();
          const step = steps!.next(replies);
          if (step.done === true) return true;
          replies = step.value.map((call) => this.#tasks.get(call.task)!(ctx as never, call));
        }
        return false;
      },
    };
  }

  /** The steps of a driver, as plain calls where that is possible. Its worker must have run a task. */
  #shorten(ctx: this['Driver'], steps: TaskSteps<void>): TaskSteps<void> {
    const worker = this.#localWorkers.get(ctx.arena.memory);
    this.#localWorkers.delete(ctx.arena.memory);
    if (!worker || ctx.workers > 1 || !this.#definition.hasPlainTasks?.(ctx.shape)) return steps;
    const { poll: pollWorker } = worker;
    // During a plain call, the watchdog expects progress from the scheduler.
    const poll = () => {
      ctx.poll();
      pollWorker();
    };
    const allReduce = createLocalAllReduce(ctx.arena);
    Object.defineProperties(worker, { allReduce: { value: allReduce }, poll: { value: poll } });
    return callDirectly(steps, {
      findTask: (call) => {
        const task = this.#tasks.get(call.task);
        return task && (() => (freeArrays(worker), task(worker as never, call)));
      },
      skipClock() {
        ctx.poll();
        skipClock(ctx);
      },
    });
  }

  /** `outputs`: the buffers that every host has after the run. */
  program(
    outputs: readonly (keyof Shared & string)[],
    drive: (ctx: this['Driver']) => TaskSteps<void>,
  ) {
    const { name, pieces = [], indexesOnScan = false } = this.#definition;
    const openRows = this.task('(open)', {}, ({ reader }, rows) => {
      if (!indexesOnScan) reader.open(rows);
    });
    const shorten = this.#shorten.bind(this);
    function* steps(ctx: Parameters<typeof drive>[0]): TaskSteps<void> {
      yield* openRows(ctx);
      yield* shorten(ctx, drive(ctx));
      for (const output of outputs) ctx.shareArray(ctx.buffers[output]);
    }
    const program = defineTypedProgram({
      name,
      canStopEarly: true,
      tables: () => [],
      deltaBytes: () => 0,
      buffers: (setup: Setup<Options>) => ({
        ...this.#layOut(setup),
        directory: u8(indexesOnScan ? 0 : rowIndexBytes(localSamples(setup.data as Samples))),
      }),
      pieces: ({ partitions }) => Object.fromEntries(pieces.map((piece) => [piece, partitions])),
      start: (): WorkerState => ({}),
      push: (ctx, call: TaskCall) => {
        if (ctx.state.scope === undefined) {
          const { byteOffset } = (ctx.buffers as Arrays<Layout>)['directory']!;
          ctx.state.scope = this.#extendWorker(ctx, indexesOnScan ? undefined : byteOffset);
          this.#localWorkers.set(ctx.arena.memory, ctx.state.scope as never);
        }
        return this.#tasks.get(call.task)!(ctx.state.scope as never, call);
      },
      ...stepwise<Options, TaskCall, unknown>((ctx) => steps(this.#extend(ctx) as never)),
    });
    const termBytes = (setup: Setup<Options>) =>
      maxBy(
        program.buffers!(setup),
        (buffer) => (this.#summed.has(buffer.name) ? buffer.bytes : 0),
        0,
      );
    const isReplicable = (setup: SolverSetup<Options>) =>
      this.#definition.hasReplicableDriver?.(setup) === true;
    /** See ../train/pass.ts. */
    const driveDirectly = (base: TypedPushContext<Options, unknown, Layout>) => {
      const ctx = this.#extendWorker(base) as never;
      const calls = drive(ctx);
      for (let step = calls.next(); step.done !== true;)
        step = calls.next(step.value.map((call) => this.#tasks.get(call.task)!(ctx, call)));
    };
    return { ...program, termBytes, driveDirectly, ...withReplicableSchedule(isReplicable) };
  }

  /** What the programs without a driver have in common. */
  #defineDirect<Work>(run: (ctx: this['DirectWorker'], work: Work) => void) {
    return defineTypedProgram({
      name: this.#definition.name,
      tables: () => [],
      buffers: (setup: Setup<Options>) => this.#layOut(setup),
      start: (): WorkerState => ({}),
      push: (ctx, work: Work) => run((ctx.state.scope ??= this.#extendWorker(ctx)) as never, work),
    });
  }

  /**
   * A program for `runLocal`: each step runs on every partition, in a clock of its own. Without a scheduler and an
   * index of all rows, it suits predictions.
   */
  localProgram(
    ...steps: readonly ((ctx: this['DirectWorker'], partition: Partition<PerRow>) => void)[]
  ) {
    const program = this.#defineDirect((ctx, { clock, partition }: PartitionWork) =>
      steps[clock]!(ctx, ctx.partition(partition)),
    );
    return { ...program, clocks: () => steps.length, hostLockstep: () => steps.length > 1 };
  }

  /** A program in which every worker of every host calls each step, in a clock of its own. Steps may call collectives. */
  workerProgram(...steps: readonly ((ctx: this['DirectWorker']) => void)[]) {
    const schedule = stepwise<Options, number, void>(function* ({ workers }) {
      for (const step of steps.keys()) yield Array.from({ length: workers }, () => step);
    });
    return {
      ...this.#defineDirect((ctx, step: number) => steps[step]!(ctx)),
      ...schedule,
      ...withReplicableSchedule(() => true),
    };
  }
}
