// Means of columns, also by the weights of the rows: missing cells are filled with them.
import type { Samples } from '../dataset.ts';
import type { Session } from '../load/session.ts';
import { ofOwnRows } from '../load/shares.ts';
import { findColumn, namedColumns } from './find-columns.ts';
import type { FeatureColumn, Schema } from './schema.ts';
import type { SamplesOptions } from '../load/sample-options.ts';
import { allocateCleared } from '../../memory/arena.ts';
import { shapeOf } from './profile.ts';
import type { Probe } from '../probe/shapes.ts';
import type { Studied } from './study.ts';
import type { Tallied } from './doubts.ts';
import { sumOf, upTo } from '../lists.ts';

export type PlacedRows = Pick<Samples, 'rows' | 'blocks' | 'storage' | 'columns' | 'stride'>;

/** Numbers that a thread adds up at once: about a millisecond. */
const SUMMED_VALUES = 1 << 22;

/** The schema with other means; a column without one keeps its own. */
const meansOf = (
  schema: Schema,
  meanOf: (feature: FeatureColumn, i: number) => number,
): Schema => ({
  ...schema,
  features: schema.features.map((feature, i) => {
    const mean = Math.fround(meanOf(feature, i));
    return 'mean' in feature && Number.isFinite(mean) ? { ...feature, mean } : feature;
  }),
});

/** The schema of a training set with the means of its columns, which have a number in each cell. */
async function withPlainMeans(
  session: Session,
  schema: Schema,
  { rows: all, columns, stride, storage, blocks }: PlacedRows,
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
  const own = upTo(columns).map((i) => sumOf(steps, ({ sums }) => arena.f64[sums / 8 + i]!));
  const hosts = await ofOwnRows(session, own);
  return meansOf(schema, ({ to }) => sumOf(hosts, (host) => host[to] ?? 0) / all);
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

/** The column of a table with the weights of its rows; −1: none. */
export function weightsIn(probe: Probe, { rowColumns }: SamplesOptions): number {
  const name = rowColumns?.['weights'];
  return name === undefined ? -1 : findColumn(namedColumns(shapeOf(probe)), name, 'weights');
}

/**
 * The schema of a training set with the means of its columns, and the last date of each column of dates. `weights`:
 * the column by which the rows count in means. Missing cells must still be NaN.
 */
export async function withMeans(
  session: Session,
  { schema: given, plain, cells }: Studied & { readonly cells: readonly Tallied[] },
  rows: PlacedRows,
  weights: number,
): Promise<Schema> {
  const features = given.features.map((feature, i) => {
    const { count, largest } = cells[i]!;
    return feature.kind === 'date' && count > 0 ? { ...feature, last: largest } : feature;
  });
  const dated = { ...given, features };
  if (!features.some((feature) => 'mean' in feature)) return dated;
  const schema = plain
    ? await withPlainMeans(session, dated, rows)
    : meansOf(dated, (_, i) => cells[i]!.sum / cells[i]!.count);
  const weight = features.find((feature) => feature.at === weights)?.to;
  if (weight === undefined) return schema;
  const sums = await weightedSums(session, rows, weight);
  return meansOf(schema, ({ to }) => sums[2 * to]! / (sums.at(-1) - sums[2 * to + 1]!));
}
