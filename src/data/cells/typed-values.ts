// Recognises the JavaScript values that have a logical type, so that a feature is read from them as from Parquet and
// Arrow (logical-types.ts). Labels, IDs and models without `Schema.logicalTypes` use `toCell` alone.
import { isDate } from '../../base/built-ins.ts';
import { formatTimeCell } from '../convert/tables/cells.ts';
import type { Fields } from './extended-json.ts';
import { formatLocalDate } from './local-dates.ts';
import { convertBinary, convertDecimal, convertInterval, toMilliseconds } from './logical-types.ts';
import { toCell, TypedValue } from './values.ts';

/** The fields of the value classes of @duckdb/node-api. Each class has a few of them. */
type DuckDbValue = Record<'value' | 'micros' | 'nanos' | 'millis' | 'seconds', bigint> &
  Record<'scale' | 'months' | 'days', number> & {
    readonly bytes: Uint8Array;
    readonly items: readonly unknown[];
    readonly entries: readonly Fields[];
  };

function readMilliseconds({ micros, nanos, millis, seconds, days }: Partial<DuckDbValue>): number {
  const unit = micros ? 'us' : nanos ? 'ns' : millis ? 'ms' : seconds ? 's' : 'day';
  return toMilliseconds(micros ?? nanos ?? millis ?? seconds ?? days!, unit);
}

/** Times and timestamps have the same fields, so the name of the class tells the type. */
function convertDuckDbValue(name: string, value: DuckDbValue, isInList: boolean): unknown {
  const convert = (member: unknown) => convertValue(member, isInList);
  if (name === 'Blob') return convertBinary(value.bytes);
  if (name === 'Decimal') return convertDecimal(value.value, value.scale);
  if (name === 'Interval') return convertInterval({ ...value, ms: readMilliseconds(value) });
  if (/^Time(NS|TZ)?$/.test(name)) return formatTimeCell(readMilliseconds(value));
  // Outside lists their texts are used, which tell instants from wall-clock times.
  if (isInList && /^(Date|Timestamp)/.test(name)) return new Date(readMilliseconds(value));
  if (/^(List|Array)$/.test(name)) return value.items.map((item) => convertValue(item, true));
  if (name === 'Variant') return convert(value.value);
  if (name !== 'Map' && name !== 'Struct') return toCell(value);
  const pairs =
    name === 'Map'
      ? value.entries.map((entry) => [entry['key'], entry['value']])
      : Object.entries(value.entries);
  return Object.fromEntries(pairs.map((pair) => pair.map(convert)));
}

function convertValue(value: unknown, isInList: boolean): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (isDate(value)) return formatLocalDate(value) ?? toCell(value);
  if (value instanceof TypedValue) return toCell(value.logical);
  // A buffer of one byte is always a number, because MySQL returns BIT columns so.
  if (ArrayBuffer.isView(value) && 'readUInt8' in value && value.byteLength !== 1)
    return convertBinary(value as ArrayBufferView as Uint8Array);
  const name = /^DuckDB(\w+)Value$/.exec(value.constructor?.name)?.[1];
  return name ? convertDuckDbValue(name, value as DuckDbValue, isInList) : toCell(value);
}

/** `toCell` for the value of a feature. */
export const toFeatureCell = (value: unknown): unknown => convertValue(value, false);

/** The conversion of a model's features. */
export const findCellConverter = (schema: { readonly logicalTypes?: true }): typeof toCell =>
  schema.logicalTypes ? toFeatureCell : toCell;
