// Values that pass from an input file to an output file unchanged, as with `predict --keep`. Unlike cells
// (logical-types.ts), they are never rounded. Any value may be null.
//
//     integer, float                a number; a 64-bit integer is a bigint
//     decimal                       a bigint, unscaled
//     date                          a number: days since 1970
//     time, duration, timestamp     a bigint, in the unit of its type; a time of day in seconds or milliseconds is a number
//     string, json                  a string
//     literal                       a string: the JSON text of any value but null
//     binary, uuid                  bytes
//     list, struct                  an array, an object
import { maxBy } from '../../base/lists.ts';
import { isErrorType } from '../../base/built-ins.ts';
import { SystemError } from '../../base/errors.ts';
import { DAY_MS } from '../../base/format-day.ts';
import { convertUuid, type LogicalType, type TimeUnit } from './logical-types.ts';

export type ExactType =
  | LogicalType
  /** A column that has only nulls, or that a file lacks. */
  | { readonly kind: 'null' }
  /** The values of a JSON file or a workbook, which may differ in type. `holds`: the `literalKinds` among them, if they were scanned. */
  | { readonly kind: 'literal'; readonly holds: number }
  | { readonly kind: 'list'; readonly item: ExactType }
  | { readonly kind: 'struct'; readonly fields: readonly ExactField[] };

export type ExactField = { readonly name: string; readonly type: ExactType };
export type ExactColumn = ExactField & { readonly values: readonly unknown[] };

type Struct = Readonly<Record<string, unknown>>;
type Cast = (value: unknown) => unknown;

const countUnitDigits = (unit: TimeUnit) => ({ s: 0, ms: 3, us: 6, ns: 9 })[unit];

/** The name of a type in messages. Equal names mean equal types. */
export function formatType(type: ExactType): string {
  switch (type.kind) {
    case 'integer':
      return `${type.isSigned ? '' : 'u'}int${type.bits}`;
    case 'float':
      return `float${type.bits}`;
    case 'decimal':
      return `decimal(${type.precision}, ${type.scale})`;
    case 'time':
    case 'duration':
      return `${type.kind}[${type.unit}]`;
    case 'timestamp':
      return `timestamp[${type.unit}${type.isInstant ? ', UTC' : ''}]`;
    case 'list':
      return `list<${formatType(type.item)}>`;
    case 'struct':
      return `struct<${type.fields.map((field) => `${field.name}: ${formatType(field.type)}`).join(', ')}>`;
    case 'binary':
    case 'boolean':
    case 'date':
    case 'interval':
    case 'json':
    case 'literal':
    case 'null':
    case 'other':
    case 'string':
    case 'uuid':
      return type.kind;
  }
}

/** Replaces the types inside lists and structs. */
export function mapLeafTypes(type: ExactType, map: (leaf: ExactType) => ExactType): ExactType {
  if (type.kind === 'list') return { ...type, item: mapLeafTypes(type.item, map) };
  if (type.kind !== 'struct') return map(type);
  return {
    ...type,
    fields: type.fields.map((field) => ({ ...field, type: mapLeafTypes(field.type, map) })),
  };
}

const findMember = (fields: readonly ExactField[], name: string): ExactType =>
  fields.find((field) => field.name === name)?.type ?? { kind: 'null' };

/** Bit flags. An integer is `small` if a float64 holds it, `long` if an int64 does, and `wide` up to 38 digits. */
const literalKinds = { string: 1, boolean: 2, small: 4, long: 8, wide: 16, float: 32, other: 64 };
/** Further flags, for the strings that stand for a workbook's dates. */
export const dateKinds = { date: 128, timestamp: 256 };

export function classifyLiteral(text: string | null): number {
  if (text === null) return 0;
  if (/^["tf[{]/.test(text))
    return literalKinds[text[0] === '"' ? 'string' : /^[tf]/.test(text) ? 'boolean' : 'other'];
  if (/^-?\d{1,38}$/.test(text)) {
    if (Number.isSafeInteger(Number(text))) return literalKinds.small;
    return literalKinds[BigInt.asIntN(64, BigInt(text)) === BigInt(text) ? 'long' : 'wide'];
  }
  const digits = text.replace(/e.*|\D/gi, '').replace(/^0+|(?<!0)0+$/g, '');
  return literalKinds[digits.length <= 17 && Number.isFinite(Number(text)) ? 'float' : 'other'];
}

/** The kinds of literals that the values of a type become. */
function listLiteralKinds(type: ExactType): number {
  if (type.kind === 'literal') return type.holds;
  if (type.kind === 'integer')
    return literalKinds[type.bits < 64 ? 'small' : type.isSigned ? 'long' : 'wide'];
  if (type.kind === 'boolean' || type.kind === 'float') return literalKinds[type.kind];
  return literalKinds[/^(decimal|list|struct)$/.test(type.kind) ? 'other' : 'string'];
}

/** The type that stores scanned literals in a typed file. Nested and mixed values remain JSON. */
export function toStorableType(type: ExactType): ExactType {
  if (type.kind !== 'literal') return type;
  const { string, boolean, small, long, wide, float } = literalKinds;
  const { date, timestamp } = dateKinds;
  const candidates: readonly (readonly [number, ExactType])[] = [
    [string, { kind: 'string' }],
    [date, { kind: 'date', unit: 'day' }],
    [date | timestamp, { kind: 'timestamp', unit: 'ms', isInstant: false }],
    [string | date | timestamp, { kind: 'string' }],
    [boolean, { kind: 'boolean' }],
    [small | long, { kind: 'integer', bits: 64, isSigned: true }],
    [small | long | wide, { kind: 'decimal', precision: 38, scale: 0 }],
    [small | float, { kind: 'float', bits: 64 }],
  ];
  return candidates.find(([kinds]) => (type.holds & ~kinds) === 0)?.[1] ?? { kind: 'json' };
}

/** The narrowest type that holds the values of both. Unrelated types meet as strings. */
export function unifyTypes(a: ExactType, b: ExactType): ExactType {
  if (a.kind === 'null') return b;
  if (b.kind === 'null') return a;
  if (a.kind === 'literal' || b.kind === 'literal')
    return { kind: 'literal', holds: listLiteralKinds(a) | listLiteralKinds(b) };
  if (formatType(a) === formatType(b)) return a;
  if (a.kind === 'integer' && b.kind === 'integer') {
    const isSigned = a.isSigned || b.isSigned;
    const bits = maxBy([a, b], (one) => (one.isSigned === isSigned ? one.bits : 2 * one.bits));
    if (bits <= 64) return { kind: 'integer', bits, isSigned };
  }
  if (a.kind === 'float' && b.kind === 'float') return a.bits > b.bits ? a : b;
  if (a.kind === 'decimal' && b.kind === 'decimal') {
    const scale = Math.max(a.scale, b.scale);
    const precision = Math.max(a.precision - a.scale, b.precision - b.scale) + scale;
    if (precision <= 76) return { kind: 'decimal', precision, scale };
  }
  if (isTicks(a) && isTicks(b) && formatType({ ...a, unit: b.unit }) === formatType(b))
    return countUnitDigits(a.unit) > countUnitDigits(b.unit) ? a : b;
  if (a.kind === 'list' && b.kind === 'list') return { ...a, item: unifyTypes(a.item, b.item) };
  if (a.kind !== 'struct' || b.kind !== 'struct') return { kind: 'string' };
  const names = [...new Set([...a.fields, ...b.fields].map(({ name }) => name))];
  const unify = (name: string) =>
    unifyTypes(findMember(a.fields, name), findMember(b.fields, name));
  return { kind: 'struct', fields: names.map((name) => ({ name, type: unify(name) })) };
}

const isTicks = (type: ExactType): type is Extract<ExactType, { unit: TimeUnit }> =>
  'unit' in type && type.kind !== 'date';

/** @throws RangeError for a time that overflows in the finer unit */
function createPresentCast(from: ExactType, to: ExactType): Cast {
  if (to.kind === 'string') return (value) => formatExact(value, from);
  if (to.kind === 'literal')
    return (value) => formatExactJson(value, from).replace(/^null$/, '') || null;
  if (from.kind === 'literal' && (to.kind === 'date' || to.kind === 'timestamp'))
    return (text) => {
      const ms = Date.parse(formatExact(text, from).replace(/T.*/, '$&Z'));
      return to.kind === 'date' ? ms / DAY_MS : BigInt(ms);
    };
  if (from.kind === 'literal' && to.kind !== 'json')
    return (text) =>
      /^(integer|decimal)$/.test(to.kind)
        ? BigInt(text as string)
        : (JSON.parse(text as string) as unknown);
  if (to.kind === 'integer' && to.bits === 64) return (value) => BigInt(value as number);
  if (from.kind === 'decimal' && to.kind === 'decimal')
    return (value) => (value as bigint) * 10n ** BigInt(to.scale - from.scale);
  if (isTicks(from) && isTicks(to)) {
    const factor = 10n ** BigInt(countUnitDigits(to.unit) - countUnitDigits(from.unit));
    return (value) => {
      const ticks = BigInt(value as bigint | number) * factor;
      if (to.kind === 'time' && countUnitDigits(to.unit) <= 3) return Number(ticks);
      if (BigInt.asIntN(64, ticks) === ticks) return ticks;
      throw new RangeError(`${formatExact(value, from)} does not fit ${formatType(to)}`);
    };
  }
  if (from.kind === 'list' && to.kind === 'list') {
    const cast = createCast(from.item, to.item);
    return (value) => (value as unknown[]).map(cast);
  }
  if (from.kind !== 'struct' || to.kind !== 'struct') return (value) => value;
  const casts = to.fields.map(
    ({ name, type }) => [name, createCast(findMember(from.fields, name), type)] as const,
  );
  return (value) =>
    Object.fromEntries(casts.map(([name, cast]) => [name, cast((value as Struct)[name] ?? null)]));
}

function createCast(from: ExactType, to: ExactType): Cast {
  const cast = createPresentCast(from, to);
  return (value) => (value === null ? null : cast(value));
}

/** Converts a column to a type that holds its values, as from `unifyTypes`. @throws ERR_DATA if a time overflows */
export function castValues({ name, type, values }: ExactColumn, to: ExactType): readonly unknown[] {
  try {
    return formatType(type) === formatType(to) ? values : values.map(createCast(type, to));
  } catch (error) {
    if (!isErrorType(error, RangeError)) throw error;
    throw new SystemError(
      'ERR_DATA',
      `column "${name}": ${error.message}; store it in microseconds in all files`,
    );
  }
}

function formatDecimal(unscaled: bigint, scale: number): string {
  if (scale <= 0) return String(unscaled * 10n ** BigInt(-scale));
  if (unscaled < 0n) return `-${formatDecimal(-unscaled, scale)}`;
  const digits = String(unscaled).padStart(scale + 1, '0');
  return `${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
}

/** 08:15:00, or 30:00:00.000500 with all digits of the unit. */
function formatClock(ticks: bigint, unit: TimeUnit): string {
  if (ticks < 0n) return `-${formatClock(-ticks, unit)}`;
  const [whole, fraction = '0'] = formatDecimal(ticks, countUnitDigits(unit)).split('.');
  const seconds = BigInt(whole!);
  const parts = [seconds / 3600n, (seconds / 60n) % 60n, seconds % 60n];
  const clock = parts.map((part) => String(part).padStart(2, '0')).join(':');
  return Number(fraction) === 0 ? clock : `${clock}.${fraction}`;
}

/** Databases store infinite dates as the extreme integers, which a Date cannot hold. */
const formatDate = (days: number): string =>
  new Date(days * DAY_MS).toJSON()?.slice(0, -14) ?? (days < 0 ? '-infinity' : 'infinity');

function formatTimestamp(ticks: bigint, unit: TimeUnit, zone: string): string {
  const day = 86_400n * 10n ** BigInt(countUnitDigits(unit));
  const time = ((ticks % day) + day) % day;
  const date = formatDate(Number((ticks - time) / day));
  return date.endsWith('infinity') ? date : `${date}T${formatClock(time, unit)}${zone}`;
}

/** The shortest text that identifies a float32. */
function formatFloat32(value: number): string {
  const round = (digits: number) => Number(value.toPrecision(digits));
  return String(round([6, 7, 8].find((digits) => Math.fround(round(digits)) === value) ?? 9));
}

/** The text of a value that is not null: times in ISO 8601, bytes in base64, lists and structs in JSON. */
export function formatExact(value: unknown, type: ExactType): string {
  switch (type.kind) {
    case 'float':
      return type.bits < 64 ? formatFloat32(value as number) : String(value);
    case 'decimal':
      return formatDecimal(value as bigint, type.scale);
    case 'date':
      return formatDate(value as number);
    case 'time':
    case 'duration':
      return formatClock(BigInt(value as bigint | number), type.unit);
    case 'timestamp':
      return formatTimestamp(value as bigint, type.unit, type.isInstant ? 'Z' : '');
    case 'literal':
      return (value as string).startsWith('"')
        ? (JSON.parse(value as string) as string)
        : (value as string);
    case 'uuid':
      return convertUuid(value as Uint8Array);
    case 'binary':
      return Buffer.from(value as Uint8Array).toString('base64');
    case 'list':
      return `[${(value as unknown[]).map((item) => formatExactJson(item, type.item)).join(',')}]`;
    case 'struct': {
      const format = (field: ExactField) =>
        `${JSON.stringify(field.name)}:${formatExactJson((value as Struct)[field.name], field.type)}`;
      return `{${type.fields.map(format).join(',')}}`;
    }
    case 'boolean':
    case 'integer':
    case 'interval':
    case 'json':
    case 'null':
    case 'other':
    case 'string':
      return String(value);
  }
}

/** Numbers keep all their digits. JSON has no NaN or infinities, so they are null. */
export function formatExactJson(value: unknown, type: ExactType): string {
  if (value === null || (type.kind === 'float' && !Number.isFinite(value))) return 'null';
  if (type.kind === 'literal') return value as string;
  const text = formatExact(value, type);
  return /^(boolean|integer|float|decimal|list|struct)$/.test(type.kind)
    ? text
    : JSON.stringify(text);
}
