// Weighted column moments over the rows of all hosts: the number of nonzero values, their sum, and the sum of their
// squares. Every host reads its own rows. In the first clock each partition sums its rows. In the second, each
// partition adds up the sums of all partitions for a share of the columns.
import { together } from '../../../base/together.ts';
import { rangeOf } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import {
  directoryBytes,
  openRowReader,
  visitRows,
  type RowReader,
} from '../../../engine/dataset/rows/blocks.ts';
import { defineProgram, type PartitionWork } from '../../../engine/program/program.ts';
import { tensorAt } from '../begin.ts';
import type { Session, TrainedModel } from '../model.ts';
import { bufferBytes, type Sketched } from '../needs.ts';
import { cellsOf, runHere } from '../run.ts';
import { partitionRows, storageCode, unpackBytes, weightsAt } from './rows.ts';
import { call } from './call.ts';

/** f64 cells per column, as in assembly/data.ts. In messages between hosts, the last cell holds the column index. */
const momentCells = 4;
const numberCell = 3;
/** Number of partitions. It is small for very wide data, because each partition keeps sums for all columns. */
const partitionsOf = { narrow: 16, wide: 2, wideColumns: 4096 } as const;
/** Rows of one kernel call, which takes a few milliseconds. */
const chunkRows = 4096;

type Own = { readonly work: number; readonly rows: RowReader };

export const columnMoments = defineProgram<null, PartitionWork, Own>({
  name: 'column-moments',
  tables: () => [],
  clocks: () => 2,
  inStep: () => true,
  buffers: ({ data, partitions }) => [
    { name: 'directory', bytes: directoryBytes(data as Samples) },
    { name: 'moments', bytes: partitions * (data as Samples).columns * momentCells * 8 },
  ],
  start(ctx) {
    const data = ctx.data as Samples;
    return {
      work: ctx.arena.allocate(unpackBytes(data, 0)),
      rows: openRowReader(ctx, data, { directory: ctx.buffer('directory'), grain: chunkRows }),
    };
  },
  push(ctx, { partition, clock }) {
    const { arena, kernels, state } = ctx;
    const data = ctx.data as Samples;
    const bytes = data.columns * momentCells * 8;
    const all = ctx.buffer('moments');
    if (clock === 1) {
      const { first, last } = rangeOf(data.columns * momentCells, ctx.partitions, partition);
      for (let p = 1; p < ctx.partitions; p++) {
        kernels.f64_axpy(last - first, 1, all + p * bytes + first * 8, all + first * 8);
      }
      return;
    }
    const range = partitionRows(data.rows, ctx.partitions, partition);
    const moments = all + partition * bytes;
    arena.wipe(moments, bytes);
    state.rows.open(range);
    visitRows(state.rows, range, ({ first, last, directory }) => {
      ctx.poll();
      call(ctx, 'columns_moments', {
        storage: storageCode[data.storage],
        count: last - first,
        directory,
        d: data.columns,
        scale: data.scale,
        weights: weightsAt(data, first),
        moments,
        work: state.work,
      });
    });
  },
});

const partitionsFor = (columns: number, threads: number): number =>
  Math.max(partitionsOf[columns >= partitionsOf.wideColumns ? 'wide' : 'narrow'], threads);

/** Bytes that `momentsOf` allocates. */
export const momentBytes = (sketched: Sketched): number =>
  bufferBytes(columnMoments, sketched, {
    options: null,
    partitions: partitionsFor(sketched.data.columns, sketched.threads),
  });

export type ColumnMoments = {
  /** Number of values that are not 0. */
  count(column: number): number;
  sum(column: number): number;
  squares(column: number): number;
};

/** Keeps only the columns that have nonzero values on this host. In very wide data these may be few. */
function packed(cells: Float64Array): Float64Array {
  let used = 0;
  for (let at = 0; at < cells.length; at += momentCells) if (cells[at] !== 0) used += 1;
  const own = new Float64Array(used * momentCells);
  for (let at = 0, to = 0; at < cells.length; at += momentCells) {
    if (cells[at] === 0) continue;
    for (let cell = 0; cell < numberCell; cell++) own[to + cell] = cells[at + cell]!;
    own[to + numberCell] = at / momentCells;
    to += momentCells;
  }
  return own;
}

/** The moments of `data`, the same on every host. */
export async function momentsOf(session: Session, data: Samples): Promise<ColumnMoments> {
  const { host, world } = session;
  const partitions = partitionsFor(data.columns, host.threads);
  const cells = await together(world, 'moments', async (talk) => {
    const run = await runHere(session, columnMoments, { data, options: null, partitions });
    const sums = cellsOf(session, run, 'moments').subarray(0, data.columns * momentCells);
    if (world.size === 1) return sums;
    const shares = await talk.gather(new Uint8Array(packed(sums).buffer));
    sums.fill(0);
    for (const share of shares) {
      const theirs = new Float64Array(share.slice().buffer); // a copy is aligned
      for (let from = 0; from < theirs.length; from += momentCells) {
        const to = theirs[from + numberCell]! * momentCells;
        for (let cell = 0; cell < numberCell; cell++) sums[to + cell]! += theirs[from + cell]!;
      }
    }
    return sums;
  });
  const of = (cell: number) => (column: number) => cells[column * momentCells + cell] ?? 0;
  const [count, squares] = [of(0), of(2)];
  // Sparse rows may store explicit zeros.
  return { count: (column) => (squares(column) > 0 ? count(column) : 0), sum: of(1), squares };
}

/** A column is constant if its standard deviation is below this share of its mean: f32 cannot tell the difference. */
const constantShare = 1e-6;

/** Mean and standard deviation of every column. The deviation of a constant column is 0. */
export async function spreadOf(session: Session, data: Samples) {
  const { columns } = data;
  const rows = data.weights?.total ?? data.rows;
  const moments = await momentsOf(session, data);
  const means = Float64Array.from({ length: columns }, (_, j) => moments.sum(j) / rows);
  const deviations = means.map((mean, j) => {
    const variance = moments.squares(j) / rows - mean ** 2;
    return variance > (constantShare * mean) ** 2 ? Math.sqrt(variance) : 0;
  });
  return { means, deviations };
}

/**
 * The columns that have a unit: dates and numbers, even if all values are 0 or 1. Booleans, categories, words and
 * missing-value indicators have none.
 */
export function measuredColumns({ schema, columns }: Samples): readonly number[] {
  if (schema === undefined) return Array.from({ length: columns }, (_, j) => j);
  const { features } = schema;
  return features.flatMap(({ kind, to }) => (kind === 'number' || kind === 'date' ? [to] : []));
}

/**
 * True if all columns share one scale: words, and the columns of sparse files. A table with many categories is also
 * stored as sparse, but its columns have different scales.
 */
export const isOfOneScale = ({ storage, schema }: Samples): boolean =>
  storage === 'csr' && (schema?.features.some(({ kind }) => kind === 'words') ?? true);

/**
 * Factors of the columns, which make distances and variances independent of units. With `standardize`, the factor of
 * a measured column is 1 / its standard deviation, or 0 if the column is constant. All other factors are 1.
 */
export function columnScales(
  data: Samples,
  { deviations, standardize }: { readonly deviations: Float64Array; readonly standardize: boolean },
): Float64Array {
  const scales = new Float64Array(data.columns).fill(1);
  const scaled = standardize ? measuredColumns(data) : [];
  for (const j of scaled) scales[j] = deviations[j]! > 0 ? 1 / deviations[j]! : 0;
  return scales;
}

/**
 * Returns the addresses of two f32 vectors: the column factors (`columnScales`), and the column means. A warm start
 * keeps the factors of its model, `from`.
 */
export async function scalesOf(
  session: Session,
  data: Samples,
  standardize: boolean,
  from?: TrainedModel,
): Promise<readonly [scales: number, means: number]> {
  const { arena } = session.host;
  const { means, deviations } = await spreadOf(session, data);
  const place = (values: Float64Array) => {
    const at = arena.allocate(values.length * 4);
    arena.f32.set(values, at / 4);
    return at;
  };
  const saved = from && tensorAt(from, 'scales');
  return [saved ?? place(columnScales(data, { deviations, standardize })), place(means)];
}

/** If the standard deviations of two columns differ by more than this factor, the units seem to differ. */
const unitsApart = 100;

/** Minimum number of columns for `areOfOneUnit`: a few columns may have similar deviations by chance. */
export const sameUnitMin = 16;
/** This fraction of the columns is trimmed from each end of the sorted deviations before they are compared. */
const extremes = 0.05;

/** True if all columns are numbers with similar standard deviations, which suggests that they have the same unit. */
export function areOfOneUnit(data: Samples, deviations: Float64Array): boolean {
  if (data.columns < sameUnitMin) return false;
  const varying = deviations.filter((deviation) => deviation > 0).sort();
  const few = Math.floor(extremes * varying.length);
  const [least = 0, most = 0] = [varying[few], varying.at(-1 - few)];
  return most <= unitsApart * least && measuredColumns(data).length === data.columns;
}

/** Warns that columns with large values dominate a model, if the units seem to differ. `remedy`: advice. */
export function tellOfScales(
  { warn, world }: Session,
  data: Samples,
  { deviations, remedy }: { readonly deviations: Float64Array; readonly remedy: string },
): void {
  if (world.rank > 0 || data.storage === 'u8' || isOfOneScale(data)) return;
  const varying = measuredColumns(data).filter((column) => deviations[column]! > 0);
  const sorted = varying.toSorted((a, b) => deviations[a]! - deviations[b]!);
  const [least, most] = [sorted[0] ?? 0, sorted.at(-1) ?? 0];
  const ratio = deviations[most]! / deviations[least]!;
  if (!(ratio > unitsApart)) return;
  const nameOf = (column: number) => data.columnNames[column] ?? `column ${column + data.base}`;
  const size = Number(ratio.toPrecision(1));
  warn(
    `${nameOf(most)} varies ${size} times as much as ${nameOf(least)}, and counts so: ${remedy}`,
  );
}
