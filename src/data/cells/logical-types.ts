// The one mapping from logical types to cells. Parquet (parquet-types.ts), Arrow (arrow-types.ts) and the values of
// database drivers (typed-values.ts) only say which type a value has. Uses no Node APIs, because web pages run it.
//
//     decimal                     the nearest number; an integer that float64 would round keeps its digits
//     date, timestamp             a Date, to the millisecond
//     time, duration, interval    a text such as 36:10:00.500, which is parsed as hours
//     uuid                        its canonical text
//     binary                      its text if it is UTF-8; else 1 byte is a number, 16 are a UUID, and others base64
//     json                        the parsed value
import { decodeUtf8 } from '../../base/utf8.ts';
import { DAY_MS } from '../../base/format-day.ts';
import { formatTimeCell } from '../convert/tables/cells.ts';

export type TimeUnit = 's' | 'ms' | 'us' | 'ns';

/** The type of a value that is not a list, struct or map. */
export type LogicalType =
  | { readonly kind: 'boolean' | 'string' | 'binary' | 'uuid' | 'json' | 'interval' | 'other' }
  | { readonly kind: 'integer'; readonly bits: number; readonly isSigned: boolean }
  | { readonly kind: 'float'; readonly bits: number }
  /** `isRounded`: converted to float64 before it is scaled, as for models without `Schema.logicalTypes`. */
  | {
      readonly kind: 'decimal';
      readonly precision: number;
      readonly scale: number;
      readonly isRounded?: boolean;
    }
  | { readonly kind: 'date'; readonly unit: 'day' | 'ms' }
  | { readonly kind: 'time' | 'duration'; readonly unit: TimeUnit }
  /** `isInstant`: in UTC, as opposed to wall-clock time. */
  | { readonly kind: 'timestamp'; readonly unit: TimeUnit; readonly isInstant: boolean };

type Integer = number | bigint;
export type Interval = { readonly months: number; readonly days: number; readonly ms: number };

export const ticksPerMs = { s: 1e-3, ms: 1, us: 1e3, ns: 1e6 } as const;

/** Rounds towards zero. */
export function toMilliseconds(ticks: Integer, unit: TimeUnit | 'day'): number {
  if (unit === 'day' || unit === 's') return Number(ticks) * (unit === 's' ? 1000 : DAY_MS);
  return Number(BigInt(ticks) / BigInt(ticksPerMs[unit]));
}

/** True if dividing by 10^scale gives the nearest number, because both operands are exact. */
export const isShortDecimal = (unscaled: number, scale: number): boolean =>
  Number.isSafeInteger(unscaled) && scale >= 0 && scale <= 22;

export function convertDecimal(unscaled: Integer, scale: number): Integer {
  if (isShortDecimal(Number(unscaled), scale)) return Number(unscaled) / 10 ** scale;
  const nearest = Number(`${unscaled}e${-scale}`);
  if (Math.abs(nearest) < 2 ** 53 || !Number.isFinite(nearest)) return nearest;
  const [digits, factor] = [BigInt(unscaled), 10n ** BigInt(Math.abs(scale))];
  if (scale < 0) return digits * factor;
  return digits % factor === 0n ? digits / factor : nearest;
}

/** A month has 30 days, as in the comparisons of PostgreSQL and DuckDB. */
export const convertInterval = ({ months, days, ms }: Interval): string =>
  formatTimeCell((30 * months + days) * DAY_MS + ms);

export function convertBinary(bytes: Uint8Array): string | number {
  if (bytes.length === 1 && (bytes[0]! < 32 || bytes[0]! > 126)) return bytes[0]!;
  const text = decodeUtf8(bytes);
  // Control characters other than white space, or the replacement of an invalid byte.
  if (!/[^\s -\ufffc]/.test(text)) return text;
  // Polars and MySQL have no type for UUIDs.
  if (bytes.length === 16) return convertUuid(bytes);
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
}

export const convertUuid = (bytes: Uint8Array): string =>
  Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0'))
    .join('')
    .replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');

/** Writers do not validate JSON columns, so an invalid document stays a text. */
export function convertJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

/** Converts a stored value that is not null: an integer, bytes, an `Interval`, or the text of JSON. */
export type ValueConverter = (value: unknown) => unknown;

/** Undefined if the stored values are cells already. */
export function createValueConverter(type: LogicalType): ValueConverter | undefined {
  switch (type.kind) {
    case 'decimal':
      return type.isRounded
        ? (value) => Number(value) / 10 ** type.scale
        : (value) => convertDecimal(value as Integer, type.scale);
    case 'date':
    case 'timestamp':
      return (value) => new Date(toMilliseconds(value as Integer, type.unit));
    case 'time':
    case 'duration':
      return (value) => formatTimeCell(toMilliseconds(value as Integer, type.unit));
    case 'interval':
      return convertInterval as ValueConverter;
    case 'binary':
      return convertBinary as ValueConverter;
    case 'uuid':
      return convertUuid as ValueConverter;
    case 'json':
      return convertJson as ValueConverter;
    case 'boolean':
    case 'integer':
    case 'float':
    case 'string':
    case 'other':
      return undefined;
  }
}

export const isInstant = (type: LogicalType): boolean =>
  type.kind === 'timestamp' && type.isInstant;

/** The two's complement integer in which decimals are stored. */
export function decodeInteger(bytes: Uint8Array, order: 'big-endian' | 'little-endian'): Integer {
  const { length } = bytes;
  const [first, step] = order === 'big-endian' ? [0, 1] : [length - 1, -1];
  const top = (bytes[first]! << 24) >> 24;
  let short = top;
  for (let i = 1; i < length; i++) short = 256 * short + bytes[first + i * step]!;
  if (Number.isSafeInteger(short)) return short;
  let long = BigInt(top);
  for (let i = 1; i < length; i++) long = 256n * long + BigInt(bytes[first + i * step]!);
  return long;
}
