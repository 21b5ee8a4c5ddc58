// Weighted column moments over the rows of all hosts: the number of nonzero values, their sum, and the sum of their
// squares. Every host reads its own rows. In the first clock each partition sums its rows. In the second, each
// partition adds up the sums of all partitions for a share of the columns. Then the hosts' sums are added up.
import { collective } from '../../../base/collective.ts';
import { sumBy } from '../../../base/lists.ts';
import { splitRange } from '../../../base/ranges.ts';
import { msg, type Message } from '../../../base/message.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { groupItems } from '../../../engine/dataset/vector-columns.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { findTensor, viewFloats } from '../warm-start/axes.ts';
import type { Session, TrainedModel } from '../model.ts';
import { estimateBufferBytes, type SizeEstimate } from '../train/size-estimate.ts';
import { chooseCautiousFactor, findMomentExtent } from '../prepare/range-factor.ts';
import { runLocal } from '../train/run.ts';
import { withFittingThreads } from '../train/fit-threads.ts';
import { sumOverHosts } from './host-sums.ts';
import { measureData, roundPartitions } from './partition-count.ts';
import { localSamples } from './rows.ts';
import { countSmallPartitions } from './small-data.ts';
import { callKernel, f64, viewRecord } from '../solver/buffers.ts';
import { Solver, type SolverSetup } from '../solver/solver.ts';
import { ColumnMoments as MomentsStruct } from '../../../engine/memory/bindings/data.ts';

const momentCells = MomentsStruct.bytes / 8;
/** Each partition keeps sums for all columns. There are at least `narrow` or `wide`, and more if the entries outweigh these. */
const partitionCounts = {
  narrow: 16,
  wide: 2,
  wideColumns: 4096,
  entriesPerColumn: 32,
  minEntries: 2 ** 19,
  max: 64,
} as const;

/** Rows of one kernel call. Dense rows get short calls, because V8 optimizes a kernel only between two calls. */
const countChunkRows = ({ storage, columns }: Samples): number =>
  storage === 'csr' ? 4096 : Math.min(4096, 8 * Math.ceil(2 ** 14 / columns));

const solver = new Solver({
  name: 'column-moments',
  shape: ({ data, partitions }: SolverSetup<null>) => ({
    partitions,
    cells: data.columns * momentCells,
    chunkRows: countChunkRows(data),
  }),
  buffers: ({ partitions, cells }) => ({ moments: f64(partitions * cells) }),
  chunkRows: (shape) => shape.chunkRows,
});

export const columnMoments = solver.localProgram(
  (ctx, { index, scan }) => {
    const moments = viewRecord(ctx.buffers.moments, index, ctx.shape.cells);
    ctx.arena.wipe(moments.byteOffset, moments.byteLength);
    scan((chunk) => callKernel(ctx, 'columns_moments', { moments }, chunk));
  },
  ({ kernels, buffers, shape: { partitions, cells } }, { index }) => {
    const { first, last } = splitRange(cells, partitions, index);
    const total = buffers.moments.byteOffset + first * 8;
    for (let p = 1; p < partitions; p++)
      kernels.f64_axpy(last - first, 1, total + p * cells * 8, total);
  },
);

function choosePartitions(data: Samples): number {
  const { entries, columns } = measureData(data);
  const { narrow, wide, wideColumns, entriesPerColumn, minEntries, max } = partitionCounts;
  const affordable = entries / Math.max(minEntries, entriesPerColumn * columns);
  const min = columns >= wideColumns ? wide : (countSmallPartitions(entries) ?? narrow);
  return roundPartitions(Math.min(max, affordable), min);
}

/** Bytes that `computeMoments` allocates. */
export const momentBytes = (sizes: SizeEstimate): number =>
  estimateBufferBytes(columnMoments, sizes, {
    options: null,
    partitions: choosePartitions(sizes.data),
  });

export type ColumnMoments = {
  /** Number of values that are not 0. */
  count(column: number): number;
  sum(column: number): number;
  squares(column: number): number;
};

/** The moments of `data`, the same on every host. */
export async function computeMoments(session: Session, data: Samples): Promise<ColumnMoments> {
  const { world } = session;
  const nonzeros = sumBy(data.blocks, (block) => block.nonzeros);
  const partitions = choosePartitions({ ...localSamples(data), nonzeros });
  // In a collective, so that a failure on one host is a failure on all.
  const run = await collective(world, 'moments', () =>
    withFittingThreads((fitting) =>
      runLocal(fitting, columnMoments, { data, options: null, partitions }),
    )(session),
  );
  const cells = run.buffers.moments.subarray(0, data.columns * momentCells);
  await sumOverHosts(session, data, cells);
  const reader = (name: keyof typeof MomentsStruct.fields) => {
    const cell = MomentsStruct.fields[name].offset / 8;
    return (column: number) => cells[column * momentCells + cell] ?? 0;
  };
  const [count, squares] = [reader('count'), reader('squares')];
  // Sparse rows may store explicit zeros.
  return {
    count: (column) => (squares(column) > 0 ? count(column) : 0),
    sum: reader('sum'),
    squares,
  };
}

/** A column is constant if its standard deviation is below this share of its mean: f32 cannot tell the difference. */
export const constantTolerance = 1e-6;
/** The size of a column of mostly zeros is at least this share of the size of its other values. */
export const rareShare = 0.2;

/**
 * Mean and standard deviation of every column, and the share of all values that are not 0. The deviation of a constant
 * column is 0. `ofNonzeros`: a deviation is divided by the root of its column's share of nonzero values.
 */
export async function computeMeanAndStdDev(session: Session, data: Samples, ofNonzeros = false) {
  const { columns } = data;
  const rows = data.weights?.total ?? data.rows;
  const moments = await computeMoments(session, data);
  const [means, deviations] = [new Float64Array(columns), new Float64Array(columns)];
  let [nonzeros, totalVariance] = [0, 0];
  for (let j = 0; j < columns; j++) {
    const mean = (means[j] = moments.sum(j) / rows);
    const variance = moments.squares(j) / rows - mean ** 2;
    nonzeros += moments.count(j);
    if (!(variance > (constantTolerance * mean) ** 2)) continue;
    deviations[j] = Math.sqrt(ofNonzeros ? (variance * rows) / moments.count(j) : variance);
    totalVariance += variance;
  }
  return { means, deviations, totalVariance, density: nonzeros / (rows * columns) };
}

/**
 * The columns that have a unit: dates and numbers, even if all values are 0 or 1. Booleans, categories, words and
 * missing-value indicators have none.
 */
export function listMeasuredColumns({ schema, columns }: Samples): readonly number[] {
  if (schema === undefined) return Array.from({ length: columns }, (_, j) => j);
  const { features } = schema;
  return features.flatMap(({ kind, to }) => (kind === 'number' || kind === 'date' ? [to] : []));
}

/**
 * True if all columns share one scale: words, and the columns of sparse files. A table with many categories is also
 * stored as sparse, but its columns have different scales. So do numbers beside a text.
 */
export function hasUniformScale(data: Samples): boolean {
  const { storage, schema } = data;
  if (storage !== 'csr' || schema === undefined) return storage === 'csr';
  return (
    schema.features.some(({ kind }) => kind === 'words') && listMeasuredColumns(data).length === 0
  );
}

/** The columns of each vector in a table. */
export function listVectorColumns({ schema }: Samples): number[][] {
  const vectors = groupItems(schema?.features ?? []).filter(({ items }) => items[0]!.vector);
  return vectors.map(({ items }) => items.flatMap(({ kind, to }) => (kind === 'number' ? to : [])));
}

/**
 * Gives the items of each vector their root mean square deviation, in place. They share a unit, and scales of their own
 * would distort distances and variances.
 */
export function poolVectorDeviations(data: Samples, deviations: Float64Array): Float64Array {
  for (const columns of listVectorColumns(data)) {
    const pooled = Math.sqrt(sumBy(columns, (j) => deviations[j]! ** 2) / columns.length);
    for (const j of columns) deviations[j] = pooled;
  }
  return deviations;
}

/**
 * Factors of the columns, which make distances and variances independent of units. With `standardize`, the factor of
 * a measured column is 1 / its standard deviation, or 0 if the column is constant. All other factors are 1.
 */
export function columnScales(
  data: Samples,
  { deviations, standardize }: { readonly deviations: Float64Array; readonly standardize: boolean },
): Float64Array {
  const scales = new Float64Array(data.columns).fill(1);
  const scaled = standardize ? listMeasuredColumns(data) : [];
  for (const j of scaled) scales[j] = deviations[j]! > 0 ? 1 / deviations[j]! : 0;
  return scales;
}

/** The column factors of a warm start's model; undefined if there is none, or `standardize` asks for the other scaling. */
export function findSavedScales(arena: Arena, standardize: boolean, from?: TrainedModel) {
  const scales = from && viewFloats(arena, findTensor(from, 'scales')!);
  return scales?.some((scale) => scale !== 1) === standardize ? scales : undefined;
}

/**
 * Returns the addresses of two f32 vectors: the column factors (`columnScales`), and the column means; the share of values
 * that are not 0; and the range factor, by which a training multiplies the column factors. A warm start keeps the factors
 * of its model, `from`, if they suit `standardize`.
 */
export async function computeScales(
  session: Session,
  data: Samples,
  standardize: boolean,
  from?: TrainedModel,
) {
  const { arena } = session.host;
  const { means, deviations, density } = await computeMeanAndStdDev(session, data);
  const store = (values: Float64Array) => {
    const at = arena.allocate(values.length * 4);
    arena.f32.set(values, at / 4);
    return at;
  };
  const saved = findSavedScales(arena, standardize, from)?.byteOffset;
  return {
    scales:
      saved ??
      store(
        columnScales(data, {
          deviations: poolVectorDeviations(data, deviations.slice()),
          standardize,
        }),
      ),
    means: store(means),
    density,
    deviations,
    rangeFactor: standardize
      ? 1
      : chooseCautiousFactor(findMomentExtent({ means, deviations }, data.rows)),
  };
}

/** If the standard deviations of two columns differ by more than this factor, the units seem to differ. */
const unitRatioMax = 100;

/** Minimum number of columns for `hasUniformUnit`: a few columns may have similar deviations by chance. */
export const sameUnitMin = 16;
/** This fraction of the columns is trimmed from each end of the sorted deviations before they are compared. */
const trimFraction = 0.05;

/** True if all columns are numbers with similar standard deviations, which suggests that they have the same unit. */
export function hasUniformUnit(data: Samples, deviations: Float64Array): boolean {
  if (data.columns < sameUnitMin) return false;
  const varying = deviations.filter((deviation) => deviation > 0).sort();
  const trimmed = Math.floor(trimFraction * varying.length);
  const [smallest = 0, largest = 0] = [varying[trimmed], varying.at(-1 - trimmed)];
  return largest <= unitRatioMax * smallest && listMeasuredColumns(data).length === data.columns;
}

/** Warns that columns with large values dominate a model, if the units seem to differ. `remedy`: advice. */
export function warnIfScalesDiffer(
  { warn, world }: Session,
  data: Samples,
  { deviations, remedy }: { readonly deviations: Float64Array; readonly remedy: Message },
): void {
  if (world.rank > 0 || data.storage === 'u8' || hasUniformScale(data)) return;
  deviations = poolVectorDeviations(data, deviations.slice());
  const varying = listMeasuredColumns(data).filter((column) => deviations[column]! > 0);
  const [first = 0] = varying;
  const smallest = varying.reduce((a, b) => (deviations[b]! < deviations[a]! ? b : a), first);
  const largest = varying.reduce((a, b) => (deviations[b]! >= deviations[a]! ? b : a), first);
  const ratio = deviations[largest]! / deviations[smallest]!;
  if (!(ratio > unitRatioMax)) return;
  const columnName = (column: number) => data.columnNames[column] ?? `column ${column + data.base}`;
  const size = Number(ratio.toPrecision(1));
  warn(
    msg`${columnName(largest)} has ${size} times the scale of ${columnName(smallest)}, and dominates it: ${remedy}`,
  );
}
