// Watches which rows the workers of a simulated run write. Their pushes take turns on one thread, so what changes in an
// owned table during a push is that worker's doing, even if a kernel has written it. Deltas are seen as they are added.
import type { TableSpec } from '../parameter-server/types.ts';
import type { TableView } from '../parameter-server/views.ts';
import type { AnyProgram, PartitionWork, PushContext } from '../program/program.ts';
import { createWriteOrder, type Stamp } from './write-order.ts';

export type RowWrite = {
  readonly table: string;
  readonly row: number;
  readonly worker: number;
  readonly clock: number;
};

/** A write of the same row that nothing orders after the `other` one. */
export type Overlap = RowWrite & { readonly other: Pick<RowWrite, 'worker' | 'clock'> };

export type WriteFindings = {
  /** The first overlap in an owned table, whose rows must have one writer at a time. */
  overlap?: Overlap;
  /** The first in another table of a scheduled program. Deltas add up, so it need not be a mistake. */
  addedOverlap?: Overlap;
  /** The first write in place that another host lacked when it wrote the row, or at the end. */
  unshared?: RowWrite & { readonly host: number; readonly lackedBy: number };
};

type Ctx = PushContext<unknown, unknown>;

/** A host's copy of an owned table. */
type OwnedTable = { readonly name: string; readonly rowBytes: number; readonly bytes: Uint8Array };

const areEqual = (a: Uint8Array, b: Uint8Array) => Buffer.compare(a, b) === 0;

/** Visits the rows in [first, last) that differ. Halving skips most of a large table in a few comparisons. */
function visitChangedRows(
  { bytes, rowBytes }: OwnedTable,
  before: Uint8Array,
  visit: (row: number) => void,
): void {
  const search = (first: number, last: number): void => {
    const range = [first * rowBytes, last * rowBytes] as const;
    if (areEqual(bytes.subarray(...range), before.subarray(...range))) return;
    if (last - first === 1) return visit(first);
    const middle = (first + last) >>> 1;
    search(first, middle);
    search(middle, last);
  };
  search(0, bytes.length / rowBytes);
}

const selectRow = (bytes: Uint8Array, rowBytes: number, row: number) =>
  bytes.subarray(row * rowBytes, (row + 1) * rowBytes);

/** A view that calls `onRow` for each row that gets a delta through it. */
function watchDeltas(ctx: Ctx, view: TableView, onRow: (row: number) => void): TableView {
  const onList = (at: number, count: number) =>
    ctx.arena.i32.subarray(at / 4, at / 4 + count).forEach((row) => onRow(row));
  const onRange = (first: number, count: number) => {
    for (let row = first; row < first + count; row++) onRow(row);
  };
  const watchers = {
    inc: onRow,
    incSparse: onRow,
    incColumns: onRow,
    incSpan: onRow,
    incRange: onRange,
    incRows: onList,
  };
  const methods = Object.entries(watchers).map(([name, watch]) => {
    const value = (...args: [number, number]): unknown => {
      const result: unknown = Reflect.apply(view[name as keyof typeof watchers], view, args);
      watch(...args);
      return result;
    };
    return [name, { value }] as const;
  });
  return Object.create(view, Object.fromEntries(methods)) as TableView;
}

/** The last write of each row, over all hosts. */
function createWriteLog(workers: number) {
  const order = createWriteOrder(workers);
  const findings: WriteFindings = {};
  const stamps = new Map<string, Stamp>();
  const written = new Map<string, { write: RowWrite; host: number; bytes: Uint8Array }>();
  const checkShared = (key: string, host: number, bytes: Uint8Array) => {
    const last = written.get(key);
    if (last !== undefined && last.host !== host && !areEqual(last.bytes, bytes))
      findings.unshared ??= { ...last.write, host: last.host, lackedBy: host };
  };
  const noteWrite = (table: string, row: number, worker: number, isOwned: boolean): RowWrite => {
    const [key, stamp] = [`${row} ${table}`, order.stamp(worker)];
    const [write, last] = [{ table, row, worker, clock: stamp.clock }, stamps.get(key)];
    if (last !== undefined && !order.precedes(last, worker))
      findings[isOwned ? 'overlap' : 'addedOverlap'] ??= {
        ...write,
        other: { worker: last.worker, clock: last.clock },
      };
    stamps.set(key, stamp);
    return write;
  };
  return {
    order,
    findings,
    noteWrite,
    noteChanges(
      table: OwnedTable,
      before: Uint8Array,
      { worker, host }: Readonly<Record<'worker' | 'host', number>>,
    ): void {
      const { name, bytes, rowBytes } = table;
      visitChangedRows(table, before, (row) => {
        const [key, write] = [`${row} ${name}`, noteWrite(name, row, worker, true)];
        checkShared(key, host, selectRow(before, rowBytes, row));
        written.set(key, { write, host, bytes: selectRow(bytes, rowBytes, row).slice() });
      });
    },
    checkFinal({ name, bytes, rowBytes }: OwnedTable): void {
      for (let row = 0; row < bytes.length / rowBytes; row++)
        checkShared(`${row} ${name}`, 0, selectRow(bytes, rowBytes, row));
    },
  };
}

type WriteLog = ReturnType<typeof createWriteLog>;

type HostWatch = {
  readonly log: WriteLog;
  readonly host: number;
  readonly isScheduled: boolean;
  /** The host's owned tables, and their bytes before the running part of a push. */
  readonly owned: readonly { readonly table: OwnedTable; readonly before: Uint8Array }[];
};

/** Changes a worker's context, so that it reports deltas, signals and barriers. Returns a function that runs a part of a push. */
function watchWorker(ctx: Ctx, { log, host, isScheduled, owned }: HostWatch) {
  const { worker, table, signal, afterSignal, afterCollectives } = ctx;
  const copy = () => owned.forEach(({ table: { bytes }, before }) => before.set(bytes));
  const compare = () =>
    owned.forEach((each) => log.noteChanges(each.table, each.before, { worker, host }));
  const run = (part: () => unknown): unknown => {
    copy();
    const result = part();
    compare();
    return result;
  };
  const continueAfter = (note: (worker: number) => void, finish: () => unknown) => () => {
    note(worker);
    return run(finish);
  };
  Object.assign(ctx, {
    table(name) {
      const isOwned = owned.some((each) => each.table.name === name);
      if (!isOwned && !isScheduled) return table(name);
      return watchDeltas(ctx, table(name), (row) => log.noteWrite(name, row, worker, isOwned));
    },
    signal(to) {
      compare();
      copy();
      log.order.signal(worker, to);
      signal(to);
    },
    afterSignal: (finish) => afterSignal(continueAfter(log.order.receive, finish)),
    afterCollectives: (finish) => afterCollectives(continueAfter(log.order.passBarrier, finish)),
  } satisfies Partial<Ctx>);
  return run;
}

const openOwnedTables = (ctx: Ctx, specs: readonly TableSpec[]): HostWatch['owned'] =>
  specs
    .filter(({ access }) => access === 'owned')
    .map(({ name }) => {
      const { at, rows, rowBytes } = ctx.table(name);
      const bytes = ctx.arena.u8.subarray(at, at + rows * rowBytes);
      return { table: { name, rowBytes, bytes }, before: new Uint8Array(bytes.length) };
    });

/** For one run with this many workers on all hosts. */
export function createWriteWatch(workers: number) {
  const log = createWriteLog(workers);
  const ownedByHost: HostWatch['owned'][] = [];
  const runners: ReturnType<typeof watchWorker>[] = [];
  return {
    watch(program: AnyProgram, host: number): AnyProgram {
      const isScheduled = program.schedule !== undefined;
      let specs: readonly TableSpec[] = [];
      const watched: AnyProgram = {
        ...program,
        tables: (setup) => (specs = program.tables(setup)),
        push(ctx, work) {
          const owned = (ownedByHost[host] ??= openOwnedTables(ctx, specs));
          const run = (runners[ctx.worker] ??= watchWorker(ctx, { log, host, isScheduled, owned }));
          log.order.begin(
            ctx.worker,
            ctx.clock,
            isScheduled ? 0 : ((work as PartitionWork).stage ?? 0),
          );
          return run(() => program.push(ctx, work));
        },
      };
      if (!isScheduled) return watched;
      return {
        ...watched,
        schedule(ctx) {
          const works = program.schedule!(ctx);
          if (works !== undefined) log.order.schedule(ctx.clock);
          return works;
        },
        pull(ctx, partials) {
          log.order.pull(ctx.clock);
          return program.pull?.(ctx, partials);
        },
      };
    },
    /** Call after the run, while its memory is still there. */
    end(): WriteFindings {
      for (const { table } of ownedByHost[0] ?? []) log.checkFinal(table);
      return log.findings;
    },
  };
}
