// A map-reduce framework for programs that make many passes over the rows. Workers map the rows of their partitions and
// accumulate sums. A schedule reads the sums, updates the inputs of the maps, and calls the next map.
//
//   const sums = yield* rows.map('assign', 12, moved);      12 cells (f64), added over all partitions in
//   kernels.kmeans_step(…, sums, …);                        a fixed tree: bit-identical results on any number of
//   rows.broadcast('centres', bytes);                       threads and hosts
//
// Sums are all-reduced, and large inputs are scattered and then all-gathered. So no host sends or receives more than
// about twice their size, however many hosts and partitions there are.
//
// `mapOnce` makes a program that goes over the rows of this host once, such as one that scores them.
import { evenShards, type Shards } from '../../../engine/collectives/operations.ts';
import { sumPartitions } from '../../../engine/program/partition-sums.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import {
  rowIndexBytes,
  createRowReader,
  visitRows,
  type RowReader,
} from '../../../engine/dataset/rows/blocks.ts';
import {
  defineProgram,
  type BufferSpec,
  type Context,
  type PartitionWork,
  type Program,
  type PushContext,
  type ScheduleContext,
  type Setup,
} from '../../../engine/program/program.ts';
import { stepwise, type StepState } from '../../../engine/program/steps.ts';
import {
  hostOfWorker,
  hostParts,
  onEveryPartition,
  type PartitionTask,
  type ScheduleSteps,
  type MapArgument,
} from './phases.ts';
import { partitionRows, storageCode, unpackBytes, weightsAddress } from './rows.ts';
import type { Range } from '../../../base/ranges.ts';
import { align } from '../../../engine/memory/address.ts';

/** The arguments that describe rows to a kernel: storage, count, directory, columns, scale. */
export type RowArguments = readonly [number, number, number, number, number];
/** Returns the address of the first row's values in the `perRow` buffer `name`. */
type RowAddress = (name: string) => number;

export type PartitionRows = {
  readonly count: number;
  readonly at: RowAddress;
  /** Address of the partition's sums: f64 cells, initially 0. */
  readonly sums: number;
  /** Address of the thread's private memory: a buffer for an unpacked row, and the program's `work` bytes. */
  readonly work: number;
  /** Calls `call` with the rows of part `part` of `parts`, in chunks of about a millisecond's work. */
  each(
    which: { readonly part?: number; readonly parts?: number },
    call: (rows: RowArguments, at: RowAddress, weights: number) => void,
  ): void;
  /** Address of the rows' weights, f64; 0 if all rows weigh the same. */
  readonly weights: number;
  /** Shuffles the rows, and their weights in the data, permanently. */
  shuffle(): void;
};

export type MapCall = PartitionTask<{
  readonly map: string;
  readonly cells: number;
  readonly argument: unknown;
}>;
type State = StepState<MapCall, void>;
/** A thread's private memory and row reader. */
type ThreadState = { readonly work: number; readonly rows: RowReader };
type MapContext<Options, Shape> = PushContext<Options, ThreadState> & { readonly shape: Shape };
type Maps<Options, Shape> = Readonly<
  Record<string, (ctx: MapContext<Options, Shape>, rows: PartitionRows, argument: never) => void>
>;
export type Broadcaster = {
  /** Copies the first `bytes` bytes of a buffer to all hosts, before the next map. */
  readonly broadcast: (buffer: string, bytes: number) => void;
};
/** Operations of a schedule on all rows. */
export type AllRows<M> = Broadcaster & {
  /**
   * Runs a map that sums `cells` f64 cells over all rows. Returns the address of the sums, valid until the next map.
   */
  map<Name extends keyof M & string>(
    name: Name,
    cells: number,
    ...argument: unknown extends MapArgument<M[Name]> ? [] : [MapArgument<M[Name]>]
  ): ScheduleSteps<MapCall, void, number>;
  /**
   * Draws rows with probability proportional to `weights`, an f32 for each row. The first cell of the previous map
   * must be the sum of these weights. The drawn rows are written to `buffer`, as dense f32 rows from byte `to` on.
   */
  draw(
    count: number,
    from: { readonly weights: string; readonly buffer: string; readonly to: number },
  ): ScheduleSteps<MapCall, void, void>;
};

/** Buffer sizes in bytes, by name. Four names are reserved for the buffers that every program has. */
type Sizes = Readonly<Record<string, number>> & {
  readonly directory?: never;
  readonly sums?: never;
  readonly firstCells?: never;
  readonly total?: never;
};

type MapRowsDefinition<Options, Shape, M extends Maps<Options, Shape>> = {
  readonly name: string;
  /** Computes the `shape` (the program's sizes) that the other callbacks receive. */
  shape(setup: Setup<Options>): Shape;
  /** Per-row buffers, with their bytes per row. Only the host that has a row sees its bytes. */
  perRow(shape: Shape): Sizes;
  /** Buffers that all threads of a host share. */
  buffers(shape: Shape): Sizes;
  /** Largest number of cells that a map adds up. */
  sums(shape: Shape): number;
  /** Bytes of private memory for kernels. */
  work(shape: Shape): number;
  readonly maps: M;
  /**
   * The schedule. It must call `ctx.share` for everything that it writes into buffers and that maps or the end of the
   * run read, or `rows.broadcast` for large inputs of maps. Otherwise other hosts keep the old values.
   */
  steps(
    ctx: ScheduleContext<Options, State>,
    rows: AllRows<M>,
    shape: Shape,
  ): ScheduleSteps<MapCall, void, void>;
};

/** Built-in maps. The brackets keep their names from clashing with a program's own maps. */
const [openMapName, drawMapName, gatherMapName] = ['(open)', '(draw)', '(gather)'];

/** A smaller broadcast is not worth a clock of its own: rank 0 sends it to every host. */
const minScatteredBytes = 2 ** 20;

/** Buffers whose shards are on different hosts. */
type Scattered = readonly { readonly buffer: string; readonly shards: Shards }[];

const chunkRows = 512;
/** Bytes of a partition's sums: whole cache lines, so that no two threads write to the same one. */
const lineBytes = (cells: number) => align(cells, 8) * 8;

/**
 * Rows to draw by weight. `weightOffset`: the point in the cumulative weights of `partition` that selects the row.
 * `to`: the row's destination offset in `buffer`.
 */
type DrawRequest = {
  readonly weights: string;
  readonly buffer: string;
  readonly rows: readonly { partition: number; weightOffset: number; to: number }[];
};

const partitionRange = (ctx: PushContext<unknown, ThreadState>, partition: number): Range =>
  partitionRows((ctx.data as Samples).rows, ctx.partitions, partition);

/** Describes the rows of a row index to a kernel. */
function toRowArguments(data: Samples, directory: number, count: number): RowArguments {
  return [storageCode[data.storage], count, directory, data.columns, data.scale];
}

function copyDrawnRows(
  ctx: PushContext<unknown, ThreadState>,
  partition: number,
  request: DrawRequest,
): void {
  const { kernels, state } = ctx;
  const data = ctx.data as Samples;
  const { first, last } = partitionRange(ctx, partition);
  for (const { partition: owner, weightOffset, to } of request.rows) {
    if (owner !== partition) continue;
    const weights = ctx.buffer(request.weights) + first * 4;
    const row =
      first + kernels.f32_draw(last - first, weights, weightsAddress(data, first), weightOffset);
    const at = ctx.buffer(request.buffer) + to;
    visitRows(state.rows, { first: row, last: row + 1 }, ({ directory }) => {
      const { columns, scale, storage } = data;
      kernels.row_dense(storageCode[storage], directory, columns, scale, at, state.work);
    });
    ctx.share(request.buffer, to, data.columns * 4);
  }
}

function createAllRows<M>(ctx: ScheduleContext<unknown, State>): AllRows<M> {
  const { arena, hosts, partitions } = ctx;
  const scattered: Scattered[number][] = [];
  return {
    *map(map, cells, ...[argument]) {
      if (scattered.length > 0) {
        yield* onEveryPartition(ctx, {
          map: gatherMapName,
          cells: 0,
          argument: scattered.splice(0),
        });
      }
      yield* onEveryPartition(ctx, { map, cells, argument });
      return ctx.buffer('total');
    },
    broadcast(buffer, bytes) {
      // The number of hosts must not decide this: clocks select the schedule's random numbers.
      if (bytes < minScatteredBytes) return ctx.share(buffer, 0, bytes);
      const shards = evenShards(bytes, hosts.length);
      for (const [host, { first }] of hosts.entries()) {
        ctx.share(buffer, shards[host]!, shards[host + 1]! - shards[host]!, first);
      }
      scattered.push({ buffer, shards });
    },
    *draw(count, { to, ...from }) {
      const all = arena.f64[ctx.buffer('total') / 8]!;
      const rows: DrawRequest['rows'] = Array.from({ length: count }, (_, i) => {
        let [partition, rest] = [0, ctx.prng.uniform() * all];
        for (; partition < partitions - 1; partition++) {
          const part = arena.f64[ctx.buffer('firstCells') / 8 + partition]!;
          if (rest < part) break;
          rest -= part;
        }
        return { partition, weightOffset: rest, to: to + i * (ctx.data as Samples).columns * 4 };
      });
      yield* onEveryPartition(ctx, { map: drawMapName, cells: 0, argument: { ...from, rows } });
    },
  };
}

/** The rows of a partition, in the form that maps receive. */
function createPartitionRows(
  ctx: PushContext<unknown, ThreadState>,
  partition: number,
  sums: number,
  perRow: Sizes,
): PartitionRows {
  const data = ctx.data as Samples;
  const { work, rows } = ctx.state;
  const range = partitionRange(ctx, partition);
  const { first, last } = range;
  const addressesFrom = (row: number) => (name: string) =>
    ctx.buffer(name) + row * (perRow[name] ?? 0);
  return {
    count: last - first,
    at: addressesFrom(first),
    sums,
    work,
    weights: weightsAddress(data, first),
    each({ part = 0, parts = 1 }, call) {
      const visited = {
        first: first + Math.floor(((last - first) * part) / parts),
        last: first + Math.floor(((last - first) * (part + 1)) / parts),
      };
      visitRows(rows, visited, ({ first: row, last: end, directory }) => {
        ctx.poll();
        call(
          toRowArguments(data, directory, end - row),
          addressesFrom(row),
          weightsAddress(data, row),
        );
      });
    },
    shuffle: () => rows.shuffle(range, weightsAddress(data, first)),
  };
}

/** The row index, and a program's per-row buffers. */
function listBuffers(setup: Setup<unknown>, perRow: Sizes): readonly BufferSpec[] {
  const data = setup.data as Samples;
  return [
    ...Object.entries(perRow).map(([name, bytes]) => ({ name, bytes: data.rows * bytes })),
    { name: 'directory', bytes: rowIndexBytes(data) },
  ];
}

/** Memory of a thread, with `work` bytes for the program's own kernels. */
function createThreadState(ctx: Context<unknown>, work: number): ThreadState {
  const data = ctx.data as Samples;
  return {
    work: ctx.arena.allocate(unpackBytes(data, work)),
    rows: createRowReader(ctx, data, { directory: ctx.buffer('directory'), grain: chunkRows }),
  };
}

/** Zeroes a slot of the buffer `sums`, and returns its address. */
function clearSums({ arena, buffer }: Context<unknown>, slot: number, cells: number): number {
  const bytes = lineBytes(cells);
  const sums = buffer('sums') + slot * bytes;
  arena.wipe(sums, bytes);
  return sums;
}

type MapOnceDefinition<Options> = {
  readonly name: string;
  /** Per-row buffers, with their bytes per row. */
  perRow(setup: Setup<Options>): Sizes;
  /** Number of cells that are added up: `totalsOf` (../run.ts) reads 8 at most. */
  readonly sums: number;
  /** Bytes of private memory for kernels. */
  work?(setup: Setup<Options>): number;
  map(ctx: PushContext<Options, ThreadState>, rows: PartitionRows): void;
};

export const mapOnce = <Options>({ name, perRow, sums, work, map }: MapOnceDefinition<Options>) =>
  defineProgram<Options, PartitionWork, ThreadState>({
    name,
    tables: () => [],
    clocks: () => 1,
    deltaBytes: () => 0,
    buffers: (setup) => [
      ...listBuffers(setup, perRow(setup)),
      { name: 'sums', bytes: setup.partitions * lineBytes(sums) },
    ],
    start: (ctx) => createThreadState(ctx, work?.(ctx) ?? 0),
    push(ctx, { partition }) {
      ctx.state.rows.open(partitionRange(ctx, partition));
      map(ctx, createPartitionRows(ctx, partition, clearSums(ctx, partition, sums), perRow(ctx)));
    },
  });

/** Sums `cells` cells over all partitions into the buffer `total`. `draw` needs each partition's first cell, too. */
function reduceRows(
  ctx: PushContext<unknown, ThreadState>,
  { cells, first, last }: Range & { readonly cells: number },
  mapPartition: (partition: number, sums: number) => void,
): void {
  const { f64 } = ctx.arena;
  const vector = { type: 'f64', length: cells } as const;
  let slot = first - hostParts(ctx, ctx.partitions, hostOfWorker(ctx, ctx.worker)).first;
  const allocate = () => clearSums(ctx, slot++, cells);
  const terms = sumPartitions(
    ctx,
    { ...vector, range: { first, last }, allocate },
    (partition, sums) => {
      mapPartition(partition, sums);
      f64[ctx.buffer('firstCells') / 8 + partition] = f64[sums / 8]!;
    },
  );
  ctx.share('firstCells', first * 8, (last - first) * 8);
  ctx.allReduce({ ...vector, terms, into: ctx.buffer('total'), sparse: true });
}

export function mapRows<Options, Shape, M extends Maps<Options, Shape>>(
  definition: MapRowsDefinition<Options, Shape, M>,
): Program<Options, MapCall, ThreadState, State, void> {
  function runMap(
    ctx: PushContext<Options, ThreadState>,
    { map, cells, argument, first, last }: MapCall,
  ): void {
    const shape = definition.shape(ctx);
    // Copies the context once for all partitions: a copy takes as long as mapping a small partition.
    const [mapContext, perRow] = [{ ...ctx, shape }, definition.perRow(shape)];
    const mapPartition = (partition: number, sums: number) => {
      const rows = createPartitionRows(ctx, partition, sums, perRow);
      definition.maps[map]!(mapContext, rows, argument as never);
    };
    if (cells > 0) return reduceRows(ctx, { cells, first, last }, mapPartition);
    for (let partition = first; partition < last; partition++) mapPartition(partition, 0);
  }
  return defineProgram({
    name: definition.name,
    endsEarly: true,
    tables: () => [],
    buffers(setup) {
      const shape = definition.shape(setup);
      const cells = definition.sums(shape);
      const hostRanges = setup.hosts.map((_, host) => hostParts(setup, setup.partitions, host));
      const slots = Math.max(...hostRanges.map(({ first, last }) => last - first));
      const shared = {
        sums: slots * lineBytes(cells),
        total: lineBytes(cells),
        firstCells: setup.partitions * 8,
        ...definition.buffers(shape),
      };
      return [
        ...listBuffers(setup, definition.perRow(shape)),
        ...Object.entries(shared).map(([name, bytes]) => ({ name, bytes })),
      ];
    },
    start: (ctx) => createThreadState(ctx, definition.work(definition.shape(ctx))),
    push(ctx, call) {
      const { map, first, last } = call;
      if (map === openMapName)
        for (let p = first; p < last; p++) ctx.state.rows.open(partitionRange(ctx, p));
      else if (map === drawMapName)
        for (let p = first; p < last; p++) copyDrawnRows(ctx, p, call.argument as DrawRequest);
      else if (map === gatherMapName)
        for (const { buffer, shards } of call.argument as Scattered)
          ctx.allGather({ at: ctx.buffer(buffer), shards });
      else runMap(ctx, call);
    },
    ...stepwise<Options, MapCall, void>(function* (ctx) {
      yield* onEveryPartition(ctx, { map: openMapName, cells: 0, argument: undefined });
      yield* definition.steps(ctx, createAllRows(ctx), definition.shape(ctx));
    }),
  });
}
