// Columns that describe the rows but are not features, such as a row's weight or exposure. Models do not
// learn from them, and later files may lack them.
import { SystemError } from '../../base/errors.ts';
import type { Samples } from '../../data/dataset.ts';
import type { Schema } from '../../data/table/schema.ts';
import type { Arena } from '../../memory/arena.ts';
import { localSamples } from '../rows.ts';
import { columnOf } from '../subset.ts';

/** Options that name such a column. */
const options = ['weights', 'exposure'] as const;

/** The columns that a model's options name, by option; undefined if there are none. */
export function rowColumnsIn(given: Readonly<Record<string, unknown>>) {
  const named = options.flatMap((option) => {
    const name = given[option];
    return typeof name === 'string' ? [[option, name] as const] : [];
  });
  return named.length === 0 ? undefined : Object.fromEntries(named);
}

/** Index of a column, given by its name or, in data without names, by its number. @throws ERR_CONFIG */
export function findColumn(
  { columnNames, columns, base }: Samples,
  name: string,
  option: string,
): number {
  const at = columnNames.indexOf(name);
  if (at >= 0) return at;
  const number = /^\d+$/.test(name) ? Number(name) - base : -1;
  if (columnNames.length === 0 && number >= 0 && number < columns) return number;
  const known = columnNames.slice(0, 12).join(', ');
  const rule = `--${option} must name a column of the data${known === '' ? '' : `: ${known}`}`;
  throw new SystemError('ERR_CONFIG', `${rule}, got "${name}"`);
}

/** A column of the data, with its value for each row on this host. */
export type RowColumn = { readonly column: number; readonly values: Float32Array };

/** Reads the column that an option names. @throws ERR_CONFIG if the file lacks it */
export function rowColumn(
  arena: Arena,
  data: Samples,
  { name, option }: { readonly name: string; readonly option: string },
): RowColumn {
  const column = findColumn(data, name, option);
  return { column, values: columnOf(arena, data, column) };
}

/**
 * The error message for the first invalid value, or undefined if all are valid. Invalid means missing, infinite or
 * negative. 0 is valid only if `zero` is true.
 */
export function wrongNumber(
  { first }: Pick<Samples, 'first'>,
  { values }: RowColumn,
  {
    name,
    option,
    zero,
  }: { readonly name: string; readonly option: string; readonly zero: boolean },
): string | undefined {
  const isRight = (value: number) => (zero ? value >= 0 : value > 0) && value < Infinity;
  const wrong = values.findIndex((value) => !isRight(value));
  if (wrong < 0) return undefined;
  const value = values[wrong]!;
  const found = Number.isNaN(value) ? 'has none' : `has ${value}`;
  const rule = `each row needs a number ${zero ? 'from 0 on' : 'above 0'}`;
  return `--${option} ${name}: row ${first + wrong + 1} ${found}; ${rule}`;
}

/** Exposures of rows to predict; 1 for rows without exposure, so that their prediction is a rate. */
export function exposuresOf(arena: Arena, data: Samples, column: number): Float32Array {
  return columnOf(arena, localSamples(data), column).map((x) => (x > 0 ? x : 1));
}

/** Copies per-row values into the host's memory, and returns their address. */
export function placed(arena: Arena, values: Float32Array): number {
  const at = arena.allocate(values.byteLength + 16);
  arena.f32.set(values, at / 4);
  return at;
}

/** The schema for the facts of a model, in which the given columns are marked as optional. */
export function withAside(
  { schema }: Samples,
  columns: readonly number[],
): { readonly schema?: Schema } {
  if (schema === undefined || columns.length === 0) return {};
  const features = schema.features.map((feature) =>
    // The value of a missing column is 0: no weight, or no exposure.
    columns.includes(feature.to) ? ({ ...feature, mean: 0, aside: true } as const) : feature,
  );
  return { schema: { ...schema, features } };
}

/** Class weights inversely proportional to the row counts, so that all classes have the same total weight. */
export function balancedWeights(counts: ArrayLike<number>): Float32Array {
  const all = Array.from(counts);
  const rows = all.reduce((sum, count) => sum + count, 0);
  return Float32Array.from(all, (count) => rows / all.length / (count || 1));
}
