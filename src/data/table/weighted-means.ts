// Column means, optionally weighted by row. They fill in missing cells.
import { lastItem } from '../../base/assert.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { reduceShards, type Session } from '../load/session.ts';
import { findColumn, listNamedColumns } from './find-columns.ts';
import type { FeatureColumn, NumberColumn, Schema } from '../../engine/dataset/schema.ts';
import type { SamplesOptions } from '../load/sample-options.ts';
import { allocateCleared } from '../../engine/memory/arena.ts';
import { asCsvShape } from './profile.ts';
import type { Probe } from '../probe/shapes.ts';
import type { TableSchemaPlan } from './infer-schema.ts';
import type { FeatureTally } from './warnings.ts';
import { sumBy, upTo } from '../../base/lists.ts';

export type LoadedRows = Pick<Samples, 'rows' | 'blocks' | 'storage' | 'columns' | 'stride'>;

/** Values that a thread sums in one step: about a millisecond of work. */
const SUMMED_VALUES = 1 << 22;

/** The schema with new means. A column keeps its old mean if the new one is not finite. */
const replaceMeans = (
  schema: Schema,
  computeMean: (feature: FeatureColumn, i: number) => number,
): Schema => ({
  ...schema,
  features: schema.features.map((feature, i) => {
    const mean = Math.fround(computeMean(feature, i));
    const isTag = feature.part?.of === 'choice' && feature.part.list === true;
    return 'mean' in feature && !isTag && Number.isFinite(mean) ? { ...feature, mean } : feature;
  }),
});

/** Adds the column means to the schema of a training set in which every cell is a number. */
async function fitPlainMeans(
  session: Session,
  schema: Schema,
  { rows: all, columns, stride, storage, blocks }: LoadedRows,
): Promise<Schema> {
  const { arena } = session;
  const parts: { blocks: number[]; rows: number }[] = [];
  for (const { rows, x } of blocks) {
    let part = parts.at(-1);
    if (part === undefined || part.rows * columns >= SUMMED_VALUES) {
      part = { blocks: [], rows: 0 };
      parts.push(part);
    }
    part.blocks.push(rows, x);
    part.rows += rows;
  }
  const bytes = Number(storage === 'u8');
  const steps = parts.map((part) => {
    const sums = arena.allocate(stride * 8);
    return { op: 'sums' as const, ...part, columns, stride, bytes, sums };
  });
  await session.steps(steps);
  const local = upTo(columns).map((i) => sumBy(steps, ({ sums }) => arena.f64[sums / 8 + i]!));
  const sums = await reduceShards(session, local, sumBy);
  return replaceMeans(schema, ({ to }) => (sums[to] ?? 0) / all);
}

/** Sums over all hosts. Per column: Σ weight · value, and Σ weight of missing cells. Last: Σ weight of all rows. */
async function computeWeightedSums(
  session: Session,
  rows: LoadedRows,
  weight: number,
): Promise<readonly number[]> {
  const { arena } = session;
  const { blocks, storage, columns, stride } = rows;
  const size = 2 * columns + 1;
  const op = storage === 'csr' ? 'table_weighted_entries' : 'table_weighted_rows';
  const form = { op, columns, stride, bytes: Number(storage === 'u8'), weight } as const;
  const steps = blocks.map((block) => ({
    ...block,
    ...form,
    sums: allocateCleared(arena, size * 8),
  }));
  await session.steps(steps);
  const add = (all: Float64Array, part: ArrayLike<number>) => all.map((sum, i) => sum + part[i]!);
  const parts = steps.map(({ sums }) => arena.f64.subarray(sums / 8, sums / 8 + size));
  const local = parts.reduce(add, new Float64Array(size));
  return reduceShards(session, [...local], sumBy);
}

/** Index of the column that holds the row weights, or −1. */
export function findWeightField(probe: Probe, { rowColumns }: SamplesOptions): number {
  const name = rowColumns?.['weights'];
  return name === undefined
    ? -1
    : findColumn(listNamedColumns(asCsvShape(probe)), name, 'sample-weight');
}

/**
 * Adds the column means, and the latest date of each date column, to the schema of a training set. `weights`: the
 * column of row weights. Missing cells must still be NaN.
 */
export async function fitMeans(
  session: Session,
  { schema: initial, plain, cells }: TableSchemaPlan & { readonly cells: readonly FeatureTally[] },
  rows: LoadedRows,
  weights: number,
): Promise<Schema> {
  const features = initial.features.map((feature, i) => {
    const { count, largest } = cells[i]!;
    return feature.kind === 'date' && count > 0 ? { ...feature, last: largest } : feature;
  });
  const dated = { ...initial, features };
  if (!features.some((feature) => 'mean' in feature)) return dated;
  const schema = plain
    ? await fitPlainMeans(session, dated, rows)
    : replaceMeans(dated, (_, i) => cells[i]!.sum / cells[i]!.count);
  const weight = features.find((feature) => feature.at === weights)?.to;
  if (weight === undefined) return schema;
  const sums = await computeWeightedSums(session, rows, weight);
  return replaceMeans(schema, ({ to }) => sums[2 * to]! / (lastItem(sums) - sums[2 * to + 1]!));
}

/**
 * Counts the cells of a batch, and moves the means to those of all batches so far. `isFirst`: all features start counting.
 * Otherwise those that do not count stay as they are.
 */
export async function addBatchMeans(
  session: Session,
  { schema, plain, cells }: TableSchemaPlan & { readonly cells: readonly FeatureTally[] },
  rows: LoadedRows,
  isFirst: boolean,
): Promise<Schema> {
  if (!isFirst && schema.features.every((feature) => feature.cells === undefined)) return schema;
  const tallies = new Map(cells.map((tally) => [tally.feature.to, tally]));
  const plainMeans = plain && !isFirst ? await fitPlainMeans(session, schema, rows) : undefined;
  const features = schema.features.map((feature) => {
    const before = isFirst ? 0 : feature.cells;
    const count = tallies.get(feature.to)?.count ?? 0;
    if (before === undefined) return feature;
    return { ...feature, cells: before + (plain || !('mean' in feature) ? rows.rows : count) };
  });
  if (isFirst) return { ...schema, features };
  return replaceMeans({ ...schema, features }, ({ to, cells: all = NaN }, i) => {
    const { mean = NaN, cells: before = NaN } = schema.features[i] as NumberColumn;
    const { mean: batchMean } = (plainMeans?.features[i] ?? {}) as Partial<NumberColumn>;
    const sum = batchMean === undefined ? (tallies.get(to)?.sum ?? 0) : batchMean * rows.rows;
    return (before * mean + sum) / all;
  });
}
