// A map-reduce framework for programs that make many passes over the rows. Workers map the rows of their partitions and
// accumulate sums. A schedule reads the sums, updates the inputs of the maps, and calls the next map.
//
//   const sums = yield* rows.map('assign', 12, moved);      12 cells (f64), added over all partitions in
//   kernels.kmeans_step(…, sums, …);                        their order: the same bits on any number of
//   ctx.share('centres', 0, bytes);                         threads and hosts
//
// `mapOnce` makes a program that goes over the rows of this host once, such as one that scores them.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import {
  directoryBytes,
  openRowReader,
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
import { onEveryPartition, type Shared, type Stepping } from './phases.ts';
import { partitionRows, storageCode, unpackBytes, weightsAt } from './rows.ts';
import type { Range } from '../../../base/ranges.ts';
import { align } from '../../../engine/memory/address.ts';

/** The arguments that describe rows to a kernel: storage, count, directory, columns, scale. */
export type RowArguments = readonly [number, number, number, number, number];
/** Returns the address of the first row's values in the `perRow` buffer `name`. */
type PlaceOf = (name: string) => number;

export type PartitionRows = {
  readonly count: number;
  readonly at: PlaceOf;
  /** Address of the partition's sums: f64 cells, initially 0. */
  readonly sums: number;
  /** Address of the thread's private memory: a buffer for an unpacked row, and the program's `work` bytes. */
  readonly work: number;
  /** Calls `call` with the rows of part `part` of `parts`, in chunks of about a millisecond's work. */
  each(
    which: { readonly part?: number; readonly parts?: number },
    call: (rows: RowArguments, at: PlaceOf, weights: number) => void,
  ): void;
  /** Address of the rows' weights, f64; 0 if all rows weigh the same. */
  readonly weights: number;
  /** Shuffles the rows, and their weights in the data, permanently. */
  shuffle(): void;
};

export type Call = Shared<{
  readonly map: string;
  readonly cells: number;
  readonly given: unknown;
}>;
type State = StepState<Call, void>;
/** A thread's own private memory and rows. */
type Own = { readonly work: number; readonly rows: RowReader };
type Pushing<Options, Shape> = PushContext<Options, Own> & { readonly shape: Shape };
type Maps<Options, Shape> = Readonly<
  Record<string, (ctx: Pushing<Options, Shape>, rows: PartitionRows, given: never) => void>
>;
export type Given<Map> = Map extends (ctx: never, rows: never, given: infer G) => void
  ? G
  : unknown;

/** Operations of a schedule on all rows. */
export type AllRows<M> = {
  /**
   * Runs a map that sums `cells` f64 cells over all rows. Returns the address of the sums, valid until the next map.
   */
  map<Name extends keyof M & string>(
    name: Name,
    cells: number,
    ...given: unknown extends Given<M[Name]> ? [] : [Given<M[Name]>]
  ): Stepping<Call, void, number>;
  /**
   * Draws rows with probability proportional to `weights`, an f32 for each row. The first cell of the previous map
   * must be the sum of these weights. The drawn rows are written to `buffer`, as dense f32 rows from byte `to` on.
   */
  draw(
    count: number,
    from: { readonly weights: string; readonly buffer: string; readonly to: number },
  ): Stepping<Call, void, void>;
};

/** Buffer sizes in bytes, by name. Three names are reserved for the buffers that every program has. */
type Sizes = Readonly<Record<string, number>> & {
  readonly directory?: never;
  readonly sums?: never;
  readonly total?: never;
};

type Parts<Options, Shape, M extends Maps<Options, Shape>> = {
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
   * run read. Otherwise other hosts keep the old values.
   */
  steps(
    ctx: ScheduleContext<Options, State>,
    rows: AllRows<M>,
    shape: Shape,
  ): Stepping<Call, void, void>;
};

/** Built-in maps. The brackets keep their names from clashing with a program's own maps. */
const [opening, drawing] = ['(open)', '(draw)'];

const chunkRows = 512;
/** Bytes of a partition's sums: whole cache lines, so that no two threads write to the same one. */
const lineBytes = (cells: number) => align(cells, 8) * 8;

/**
 * Rows to draw by weight. `rest`: the point in the cumulative weights of `partition` that selects the row.
 * `to`: the row's destination offset in `buffer`.
 */
type Drawn = {
  readonly weights: string;
  readonly buffer: string;
  readonly rows: readonly { partition: number; rest: number; to: number }[];
};

const ownRange = (ctx: PushContext<unknown, Own>, partition: number): Range =>
  partitionRows((ctx.data as Samples).rows, ctx.partitions, partition);

/** Describes the rows of a directory to a kernel. */
export function rowsAt(data: Samples, directory: number, count: number): RowArguments {
  return [storageCode[data.storage], count, directory, data.columns, data.scale];
}

function takeDrawn(ctx: PushContext<unknown, Own>, partition: number, drawn: Drawn): void {
  const { kernels, state } = ctx;
  const data = ctx.data as Samples;
  const { first, last } = ownRange(ctx, partition);
  for (const { partition: own, rest, to } of drawn.rows) {
    if (own !== partition) continue;
    const weights = ctx.buffer(drawn.weights) + first * 4;
    const row = first + kernels.f32_draw(last - first, weights, weightsAt(data, first), rest);
    const at = ctx.buffer(drawn.buffer) + to;
    visitRows(state.rows, { first: row, last: row + 1 }, ({ directory }) => {
      const { columns, scale, storage } = data;
      kernels.row_dense(storageCode[storage], directory, columns, scale, at, state.work);
    });
    ctx.share(drawn.buffer, to, data.columns * 4);
  }
}

function openAllRows<M>(ctx: ScheduleContext<unknown, State>): AllRows<M> {
  const { arena, kernels, partitions } = ctx;
  /** Bytes of a partition's sums in the last map. */
  let bytes = 0;
  return {
    *map(map, cells, ...[given]) {
      yield* onEveryPartition(ctx, { map, cells, given });
      bytes = lineBytes(cells);
      const [from, to] = [ctx.buffer('sums'), ctx.buffer('total')];
      kernels.f64_sum_parts(bytes / 8, partitions, from, to);
      return to;
    },
    *draw(count, { to, ...from }) {
      const all = arena.f64[ctx.buffer('total') / 8]!;
      const rows = Array.from({ length: count }, (_, i) => {
        let [partition, rest] = [0, ctx.prng.uniform() * all];
        for (; partition < partitions - 1; partition++) {
          const part = arena.f64[(ctx.buffer('sums') + partition * bytes) / 8]!;
          if (rest < part) break;
          rest -= part;
        }
        return { partition, rest, to: to + i * (ctx.data as Samples).columns * 4 };
      });
      yield* onEveryPartition(ctx, { map: drawing, cells: 0, given: { ...from, rows } });
    },
  };
}

/** The rows of a partition, in the form that maps receive. */
function rowsOf(
  ctx: PushContext<unknown, Own>,
  partition: number,
  sums: number,
  perRow: Sizes,
): PartitionRows {
  const data = ctx.data as Samples;
  const { work, rows } = ctx.state;
  const range = ownRange(ctx, partition);
  const { first, last } = range;
  const placesFrom = (row: number) => (name: string) =>
    ctx.buffer(name) + row * (perRow[name] ?? 0);
  return {
    count: last - first,
    at: placesFrom(first),
    sums,
    work,
    weights: weightsAt(data, first),
    each({ part = 0, parts = 1 }, call) {
      const visited = {
        first: first + Math.floor(((last - first) * part) / parts),
        last: first + Math.floor(((last - first) * (part + 1)) / parts),
      };
      visitRows(rows, visited, ({ first: row, last: end, directory }) => {
        ctx.poll();
        call(rowsAt(data, directory, end - row), placesFrom(row), weightsAt(data, row));
      });
    },
    shuffle: () => rows.shuffle(range, weightsAt(data, first)),
  };
}

/** The buffers that every program has, plus its per-row buffers. */
function buffersFor(setup: Setup<unknown>, perRow: Sizes, cells: number): readonly BufferSpec[] {
  const data = setup.data as Samples;
  return [
    ...Object.entries(perRow).map(([name, bytes]) => ({ name, bytes: data.rows * bytes })),
    { name: 'directory', bytes: directoryBytes(data) },
    { name: 'sums', bytes: setup.partitions * lineBytes(cells) },
  ];
}

/** Memory of a thread, with `work` bytes for the program's own kernels. */
function openOwn(ctx: Context<unknown>, work: number): Own {
  const data = ctx.data as Samples;
  return {
    work: ctx.arena.allocate(unpackBytes(data, work)),
    rows: openRowReader(ctx, data, { directory: ctx.buffer('directory'), grain: chunkRows }),
  };
}

/** Zeroes the partition's sums, and returns their address. */
function clearSums({ arena, buffer }: Context<unknown>, partition: number, cells: number): number {
  const bytes = lineBytes(cells);
  const sums = buffer('sums') + partition * bytes;
  arena.wipe(sums, bytes);
  return sums;
}

type Once<Options> = {
  readonly name: string;
  /** Per-row buffers, with their bytes per row. */
  perRow(setup: Setup<Options>): Sizes;
  /** Number of cells that are added up: `totalsOf` (../run.ts) reads 8 at most. */
  readonly sums: number;
  /** Bytes of private memory for kernels. */
  work?(setup: Setup<Options>): number;
  map(ctx: PushContext<Options, Own>, rows: PartitionRows): void;
};

export const mapOnce = <Options>({ name, perRow, sums, work, map }: Once<Options>) =>
  defineProgram<Options, PartitionWork, Own>({
    name,
    tables: () => [],
    clocks: () => 1,
    deltaBytes: () => 0,
    buffers: (setup) => buffersFor(setup, perRow(setup), sums),
    start: (ctx) => openOwn(ctx, work?.(ctx) ?? 0),
    push(ctx, { partition }) {
      ctx.state.rows.open(ownRange(ctx, partition));
      map(ctx, rowsOf(ctx, partition, clearSums(ctx, partition, sums), perRow(ctx)));
    },
  });

export function mapRows<Options, Shape, M extends Maps<Options, Shape>>(
  parts: Parts<Options, Shape, M>,
): Program<Options, Call, Own, State, void> {
  function runMap(ctx: PushContext<Options, Own>, { map, cells, given, first, last }: Call): void {
    const shape = parts.shape(ctx);
    // Copies the context once for all partitions: a copy takes as long as mapping a small partition.
    const [own, perRow] = [{ ...ctx, shape }, parts.perRow(shape)];
    for (let partition = first; partition < last; partition++) {
      const rows = rowsOf(ctx, partition, clearSums(ctx, partition, cells), perRow);
      parts.maps[map]!(own, rows, given as never);
    }
  }
  return defineProgram({
    name: parts.name,
    endsEarly: true,
    tables: () => [],
    buffers(setup) {
      const shape = parts.shape(setup);
      const cells = parts.sums(shape);
      const shared = { total: lineBytes(cells), ...parts.buffers(shape) };
      return [
        ...buffersFor(setup, parts.perRow(shape), cells),
        ...Object.entries(shared).map(([name, bytes]) => ({ name, bytes })),
      ];
    },
    start: (ctx) => openOwn(ctx, parts.work(parts.shape(ctx))),
    push(ctx, call) {
      const { map, cells, first, last } = call;
      if (map === opening) for (let p = first; p < last; p++) ctx.state.rows.open(ownRange(ctx, p));
      else if (map === drawing)
        for (let p = first; p < last; p++) takeDrawn(ctx, p, call.given as Drawn);
      else runMap(ctx, call);
      const bytes = lineBytes(cells);
      if (bytes > 0) ctx.share('sums', first * bytes, (last - first) * bytes);
    },
    ...stepwise<Options, Call, void>(function* (ctx) {
      yield* onEveryPartition(ctx, { map: opening, cells: 0, given: undefined });
      yield* parts.steps(ctx, openAllRows(ctx), parts.shape(ctx));
    }),
  });
}
