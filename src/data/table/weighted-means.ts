// Means of columns, also by the weights of the rows: missing cells are filled with them.
import type { Samples } from '../dataset.ts';
import type { Session } from '../load/session.ts';
import { ofOwnRows } from '../load/shares.ts';
import { findColumn, type Named } from './find-columns.ts';
import type { FeatureColumn, Schema } from './schema.ts';
import type { SamplesOptions } from '../load/sample-options.ts';
import { allocateCleared } from '../../memory/arena.ts';

export type PlacedRows = Pick<Samples, 'rows' | 'blocks' | 'storage' | 'columns' | 'stride'>;

/** Numbers that a thread adds up at once: about a millisecond. */
const SUMMED_VALUES = 1 << 22;

/** The schema with other means; a column without one keeps its own. */
const withMeans = (schema: Schema, meanOf: (feature: FeatureColumn) => number): Schema => ({
  ...schema,
  features: schema.features.map((feature) => {
    const mean = Math.fround(meanOf(feature));
    return 'mean' in feature && Number.isFinite(mean) ? { ...feature, mean } : feature;
  }),
});

/** The schema of a training set with the means of its columns, which have a number in each cell. */
export async function withPlainMeans(
  session: Session,
  schema: Schema,
  { rows: all, columns, stride, storage, blocks }: PlacedRows,
): Promise<Schema> {
  if (!schema.features.some((feature) => 'mean' in feature)) return schema;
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
  const own = Array.from({ length: columns }, (_, i) => {
    return steps.reduce((sum, { sums }) => sum + (arena.f64[sums / 8 + i] ?? 0), 0);
  });
  const hosts = await ofOwnRows(session, own);
  return withMeans(
    schema,
    ({ to }) => hosts.reduce((before, host) => before + (host[to] ?? 0), 0) / all,
  );
}

/** By column, Σ weight · number and Σ weight of the missing cells, then Σ weight of all rows; over all hosts. */
async function weightedSums(
  session: Session,
  rows: PlacedRows,
  weight: number,
): Promise<Float64Array> {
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
  const own = parts.reduce(add, new Float64Array(size));
  return (await ofOwnRows(session, [...own])).reduce(add, new Float64Array(size));
}

/** The schema of a training set with weighted means, if a column has weights. Missing cells must still be NaN. */
export async function withWeightedMeans(
  session: Session,
  schema: Schema,
  named: readonly Named[],
  rows: PlacedRows & Pick<SamplesOptions, 'rowColumns'>,
): Promise<Schema> {
  const name = rows.rowColumns?.['weights'];
  const at = name === undefined ? -1 : findColumn(named, name, 'weights');
  const weight = schema.features.find((feature) => feature.at === at)?.to;
  const hasMeans = schema.features.some((feature) => 'mean' in feature);
  if (weight === undefined || !hasMeans) return schema;
  const sums = await weightedSums(session, rows, weight);
  const all = sums[sums.length - 1]!;
  return withMeans(schema, ({ to }) => sums[2 * to]! / (all - sums[2 * to + 1]!));
}
