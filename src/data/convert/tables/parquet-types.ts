// Handles what hyparquet leaves out of a Parquet schema: formats times of day and durations, which it returns as raw
// numbers, and limits the nesting depth.
import type { FileMetaData, SchemaElement, SchemaTree } from 'hyparquet';
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { formatTimeCell } from './cells.ts';

/** Converts a raw value of a column to its form in a cell. */
export type ValueConverter = (value: unknown) => unknown;

const perMs = { MILLIS: 1, MICROS: 1e3, NANOS: 1e6 } as const;
/** Ticks per millisecond of each unit that pandas uses for durations. */
const pandasTicksPerMs: Readonly<Record<string, number>> = { s: 1e-3, ms: 1, us: 1e3, ns: 1e6 };

function findTicksPerMs({ converted_type, logical_type }: SchemaElement): number | undefined {
  if (logical_type?.type === 'TIME') return perMs[logical_type.unit];
  if (converted_type === 'TIME_MILLIS') return perMs.MILLIS;
  return converted_type === 'TIME_MICROS' ? perMs.MICROS : undefined;
}

const createTimeConverter =
  (units: number): ValueConverter =>
  (value) =>
    formatTimeCell(Number(value) / units);

/** Extends a converter to nulls and lists. hyparquet returns lists as plain arrays, and maps as objects. */
function liftOverLists(converter: ValueConverter): ValueConverter {
  const read: ValueConverter = (value) => {
    if (value === null || value === undefined) return null;
    return Array.isArray(value) ? value.map(read) : converter(value);
  };
  return read;
}

/** The converter for a column's values; undefined if they need no conversion. */
function createConverter({ element, children }: SchemaTree): ValueConverter | undefined {
  const units = findTicksPerMs(element);
  if (units !== undefined) return liftOverLists(createTimeConverter(units));
  const converters = children.map((child) => [child.element.name, createConverter(child)] as const);
  if (converters.every(([, converter]) => converter === undefined)) return undefined;
  const { converted_type } = element;
  const [[, first] = []] = converters;
  if (converted_type === 'LIST') {
    // In the schema, a list has a repeated group, usually with one more level for the item.
    const [item] = children[0]?.children ?? [];
    const single = children[0]?.children.length === 1 && item !== undefined;
    return single ? createConverter(item) : first;
  }
  if (converted_type === 'MAP') {
    const values = children[0]?.children[1];
    const converter = values && createConverter(values);
    return liftOverLists((value) =>
      Object.fromEntries(
        Object.entries(value as object).map(([key, item]) => [key, converter?.(item) ?? item]),
      ),
    );
  }
  const byName = new Map(converters);
  return liftOverLists((value) =>
    Object.fromEntries(
      Object.entries(value as object).map(([name, item]) => {
        return [name, byName.get(name)?.(item) ?? item];
      }),
    ),
  );
}

/** Ticks per millisecond of each duration column. Parquet has no duration type; pandas records it in the metadata. */
function findDurationUnits({ key_value_metadata }: FileMetaData): ReadonlyMap<string, number> {
  const note = key_value_metadata?.find(({ key }) => key === 'pandas')?.value ?? '{}';
  type PandasColumn = { readonly field_name?: unknown; readonly numpy_type?: unknown };
  const { columns = [] } = JSON.parse(note) as { readonly columns?: readonly PandasColumn[] };
  return new Map(
    columns.flatMap(({ field_name, numpy_type }): [string, number][] => {
      const unit = /^timedelta64\[(\w+)\]$/.exec(String(numpy_type))?.[1] ?? '';
      const units = pandasTicksPerMs[unit];
      return units === undefined ? [] : [[String(field_name), units]];
    }),
  );
}

export function createConverters(
  metadata: FileMetaData,
  columns: readonly SchemaTree[],
): ReadonlyMap<string, ValueConverter> {
  const durations = findDurationUnits(metadata);
  const converters = new Map<string, ValueConverter>();
  for (const column of columns) {
    const { name, type } = column.element;
    const units = type === 'INT64' ? durations.get(name) : undefined;
    const converter =
      units === undefined ? createConverter(column) : liftOverLists(createTimeConverter(units));
    if (converter !== undefined) converters.set(name, converter);
  }
  return converters;
}

/** Checks the nesting depth. The schema lists its tree in preorder. @throws ERR_DATA for too many levels */
export function assertShallow(path: string, { schema }: FileMetaData): void {
  const open: number[] = [];
  const names: string[] = [];
  for (const { name, num_children } of schema) {
    while (open.length > 0 && open.at(-1) === 0) {
      open.pop();
      names.pop();
    }
    if (open.length > 0) open.push(open.pop()! - 1);
    open.push(num_children ?? 0);
    names.push(name);
    if (open.length - 1 <= limits.nestingMax) continue;
    const rule = `a column can be nested at most ${limits.nestingMax} levels deep`;
    const actual = `"${names[1]}" is nested deeper; flatten it`;
    throw new SystemError('ERR_DATA', `${path}: ${rule}; ${actual}`);
  }
}
