// Test program: pushes change rows in place. A table's last columns have a cell for each partition, which counts that
// partition's visits. So a read shows exactly which pushes it has seen.
import { defineProgram, type PartitionWork } from '../../src/engine/program/program.ts';
import type { PushContext, TableSpec } from '../../src/engine/program/program.ts';

export type ReplicatedOptions = {
  readonly tables: readonly TableSpec[];
  readonly passClocks: number;
  readonly passes: number;
  /** Every so many clocks is a barrier; by default none. */
  readonly barrierEvery?: number;
  /** The clock at which the program asks to end. */
  readonly endAt?: number | undefined;
  /**
   * If given, a push visits so many rows, twice each, and moves their values towards random targets: the result depends on the
   * order of pushes. Otherwise it visits every row once, and adds 1 to its partition's value.
   */
  readonly visits?: number;
};

/** The visits that a push finds in a row, by partition. `counts` is valid only during the call. */
export type RowRead = PartitionWork & {
  readonly table: TableSpec;
  readonly row: number;
  readonly counts: Float32Array;
};

type Lists = Readonly<Record<'rows' | 'addresses', Uint32Array>>;
type Context = PushContext<ReplicatedOptions, readonly Lists[]>;

/** The distinct rows that a push visits. Those of neighbouring partitions overlap. */
export const listVisitedRows = (rows: number, count: number, { partition, clock }: PartitionWork) =>
  Array.from({ length: count }, (_, i) => (2 * partition + 7 * clock + count - i) % rows);

function visitRows(
  ctx: Context,
  id: number,
  work: PartitionWork,
  onRead?: (read: RowRead) => void,
) {
  const [table, { rows, addresses }] = [ctx.options.tables[id]!, ctx.state[id]!];
  // Visits of a table that is read only at barriers are counted, but not judged.
  const isRead = !table.barrierOnly || work.clock % (ctx.options.barrierEvery ?? NaN) === 0;
  const values = table.columns - ctx.partitions;
  ctx.table(table.name).locate(rows.byteOffset, rows.length, addresses.byteOffset);
  addresses.forEach((at, i) => {
    const cells = ctx.arena.f32.subarray(at / 4, at / 4 + table.columns);
    if (isRead) onRead?.({ ...work, table, row: rows[i]!, counts: cells.subarray(values) });
    cells[values + work.partition]! += 1;
    if (ctx.options.visits === undefined) cells[work.partition]! += 1;
    else for (let j = 0; j < values; j++) cells[j]! += 0.3 * (ctx.prng.uniform() - cells[j]!);
  });
}

export const createReplicatedProgram = (onRead?: (read: RowRead) => void) =>
  defineProgram<ReplicatedOptions, PartitionWork, readonly Lists[]>({
    name: 'replicated',
    tables: ({ options }) => options.tables,
    clocks: ({ options }) => options.passes * options.passClocks,
    passClocks: ({ options }) => options.passClocks,
    barrier: (clock, { options }) => clock % (options.barrierEvery ?? NaN) === 0,
    checkpoint: () => ({}),
    start: ({ arena, options }) =>
      options.tables.map((table) => {
        const length = options.visits ?? table.rows;
        const allocate = () =>
          new Uint32Array(arena.memory.buffer, arena.allocate(4 * length), length);
        return { rows: allocate(), addresses: allocate() };
      }),
    reads: ({ options, state }, work) =>
      Object.fromEntries(
        options.tables.map((table, id) => {
          const { rows } = state[id]!;
          rows.set(listVisitedRows(table.rows, rows.length, work));
          return [table.name, { at: rows.byteOffset, count: rows.length }];
        }),
      ),
    push(ctx, work) {
      for (const id of ctx.options.tables.keys()) {
        visitRows(ctx, id, work, onRead);
        if (ctx.options.visits !== undefined) visitRows(ctx, id, work);
      }
      if (work.clock === ctx.options.endAt) ctx.end();
    },
  });

export const program = createReplicatedProgram();
