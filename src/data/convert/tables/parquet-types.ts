// Finds the logical types (cells/logical-types.ts) of a Parquet file's leaf columns, and limits the nesting depth.
// See LogicalTypes.md of apache/parquet-format.
import type { FileMetaData, SchemaElement, SchemaTree } from 'hyparquet';
import { attempt } from '../../../base/attempt.ts';
import { limits } from '../../../base/limits.ts';
import { listLeafTypes } from '../../cells/arrow-types.ts';
import {
  createValueConverter,
  decodeInteger,
  type LogicalType,
  type ValueConverter,
} from '../../cells/logical-types.ts';
import { decodeSchemaMessage } from './arrow-messages.ts';
import { nestingError } from './nested-columns.ts';
import { findDurationUnits } from './pandas-metadata.ts';
import { parquetSchema } from './parquet-packages.ts';
import { unsupportedParquetError } from './parquet-unsupported.ts';

type Leaf = SchemaElement & { readonly leafType?: LogicalType };

const timeUnits = { MILLIS: 'ms', MICROS: 'us', NANOS: 'ns' } as const;

/** Annotations without parameters, and then physical types. */
const typesByName: Readonly<Record<string, LogicalType>> = {
  STRING: { kind: 'string' },
  UTF8: { kind: 'string' },
  ENUM: { kind: 'string' },
  JSON: { kind: 'json' },
  UUID: { kind: 'uuid' },
  INTERVAL: { kind: 'interval' },
  GEOMETRY: { kind: 'other' },
  GEOGRAPHY: { kind: 'other' },
  FLOAT16: { kind: 'float', bits: 16 },
  DATE: { kind: 'date', unit: 'day' },
  TIME_MILLIS: { kind: 'time', unit: 'ms' },
  TIME_MICROS: { kind: 'time', unit: 'us' },
  TIMESTAMP_MILLIS: { kind: 'timestamp', unit: 'ms', isInstant: true },
  TIMESTAMP_MICROS: { kind: 'timestamp', unit: 'us', isInstant: true },
  BOOLEAN: { kind: 'boolean' },
  INT32: { kind: 'integer', bits: 32, isSigned: true },
  INT64: { kind: 'integer', bits: 64, isSigned: true },
  INT96: { kind: 'timestamp', unit: 'ns', isInstant: true },
  FLOAT: { kind: 'float', bits: 32 },
  DOUBLE: { kind: 'float', bits: 64 },
};

function describeElement(element: SchemaElement): LogicalType {
  const { type = '', converted_type: converted = '', logical_type: logical } = element;
  if (logical?.type === 'TIME') return { kind: 'time', unit: timeUnits[logical.unit] };
  if (logical?.type === 'TIMESTAMP')
    return { kind: 'timestamp', unit: timeUnits[logical.unit], isInstant: logical.isAdjustedToUTC };
  if (logical?.type === 'INTEGER')
    return { kind: 'integer', bits: logical.bitWidth, isSigned: logical.isSigned };
  if (logical?.type === 'DECIMAL' || converted === 'DECIMAL') {
    const { precision = 38, scale = 0 } = logical?.type === 'DECIMAL' ? logical : element;
    return { kind: 'decimal', precision, scale };
  }
  const [, unsigned, bits] = /^(U?)INT_(\d+)$/.exec(converted) ?? [];
  if (bits !== undefined) return { kind: 'integer', bits: Number(bits), isSigned: unsigned === '' };
  return (
    typesByName[logical?.type ?? ''] ??
    typesByName[converted] ??
    typesByName[type] ?? { kind: 'binary' }
  );
}

/** The physical types that can hold a logical one, with the length of FIXED_LEN_BYTE_ARRAY. */
const physicalTypes: Partial<Record<LogicalType['kind'], RegExp>> = {
  string: /BYTE_ARRAY/,
  json: /BYTE_ARRAY/,
  uuid: /ARRAY 16$/,
  interval: /ARRAY 12$/,
  float: /FLOAT|DOUBLE|ARRAY 2$/,
  integer: /INT32|INT64/,
  decimal: /INT32|INT64|BYTE_ARRAY/,
  date: /INT32/,
  time: /INT32|INT64/,
  timestamp: /INT64|INT96/,
};

/** @throws if the physical type of a leaf cannot hold its logical type, or a decimal has an invalid scale */
function assertAnnotation(element: SchemaElement): void {
  const { type, type_length, name } = element;
  const logical = describeElement(element);
  if (type !== undefined && physicalTypes[logical.kind]?.test(`${type} ${type_length}`) === false)
    throw unsupportedParquetError(`the type ${logical.kind} stored as ${type} in "${name}"`);
  if (logical.kind !== 'decimal') return;
  // Writers repeat the scale for old readers.
  const { scale, precision } = logical;
  const repeated = element.converted_type === 'DECIMAL' ? element.scale : undefined;
  if (!(scale >= 0 && scale <= precision && precision > 0 && scale === (repeated ?? scale)))
    throw new RangeError(`the column "${name}" has an invalid scale`);
}

export const findMetadataValue = (
  { key_value_metadata }: FileMetaData,
  name: string,
): string | undefined => key_value_metadata?.find(({ key }) => key === name)?.value;

/** The types of the leaves in the schema that writers of Arrow tables embed; none if it is absent or unreadable. */
function listArrowTypes(metadata: FileMetaData): readonly LogicalType[] {
  const bytes = Buffer.from(findMetadataValue(metadata, 'ARROW:schema') ?? '', 'base64');
  return attempt(() => decodeSchemaMessage(bytes).fields.flatMap(listLeafTypes)) ?? [];
}

/** Parquet has no durations, INT96 has no wall-clock times, and older writers annotate neither UUIDs nor JSON. */
function refineType(element: SchemaElement, hint: LogicalType | undefined): LogicalType {
  const type = describeElement(element);
  const isRefined =
    /^(integer duration|binary uuid|string json)$/.test(`${type.kind} ${hint?.kind}`) ||
    (element.type === 'INT96' && hint?.kind === 'timestamp');
  return isRefined ? hint! : type;
}

/** The type that a leaf has for models without `Schema.logicalTypes`. */
function findLegacyType(
  { element, path }: SchemaTree,
  duration: LogicalType | undefined,
): LogicalType {
  const type = (element.type === 'INT64' ? duration : undefined) ?? describeElement(element);
  if (type.kind === 'decimal') return { ...type, isRounded: true };
  if (type.kind === 'binary') return { kind: element.type === 'BYTE_ARRAY' ? 'string' : 'other' };
  return type.kind === 'timestamp' && path.length > 1 ? { ...type, isInstant: false } : type;
}

/** Removes the annotations of the types that we convert, so that hyparquet returns their stored values. */
function annotateLeaf(element: SchemaElement, leafType: LogicalType): Leaf {
  const leaf = { ...element, leafType };
  if (leafType.kind === 'string') leaf.converted_type = 'UTF8';
  else if (leafType.kind === 'json') leaf.converted_type = 'JSON';
  else if (createLeafConverter(leaf) !== undefined) {
    delete leaf.converted_type;
    delete leaf.logical_type;
  }
  return leaf;
}

/** The metadata with a logical type on each leaf of its schema. hyparquet must read it with `utf8: false`. */
export function resolveTypes(metadata: FileMetaData, legacyTypes = false): FileMetaData {
  const leaves: (SchemaTree | undefined)[] = [];
  const visit = (node: SchemaTree, isInVariant: boolean) => {
    // hyparquet decodes variants, for which it needs their annotations.
    if (node.children.length === 0) leaves.push(isInVariant ? undefined : node);
    for (const child of node.children)
      visit(child, isInVariant || node.element.logical_type?.type === 'VARIANT');
  };
  const root = parquetSchema(metadata);
  if (root.count !== metadata.schema.length) throw new RangeError('its schema is not a tree');
  visit(root, false);
  const hints = listArrowTypes(metadata);
  const durations = findDurationUnits(findMetadataValue(metadata, 'pandas'));
  const resolved = new Map<SchemaElement, Leaf>();
  for (const [i, leaf] of leaves.entries()) {
    if (leaf === undefined) continue;
    assertAnnotation(leaf.element);
    const unit = leaf.path.length === 1 ? durations.get(leaf.element.name) : undefined;
    const duration = unit && ({ kind: 'duration', unit } as const);
    const type = legacyTypes
      ? findLegacyType(leaf, duration)
      : refineType(leaf.element, hints.length === leaves.length ? hints[i] : duration);
    resolved.set(leaf.element, annotateLeaf(leaf.element, type));
  }
  return {
    ...metadata,
    schema: metadata.schema.map((element) => resolved.get(element) ?? element),
  };
}

/** The type of an element in a schema from `resolveTypes`; 'other' for a group. */
export const getLeafType = (element: Leaf): LogicalType => element.leafType ?? { kind: 'other' };

/** Converts the values of a leaf that hyparquet returns, apart from nulls; undefined if they need no conversion. */
export function createLeafConverter(element: SchemaElement): ValueConverter | undefined {
  const type = getLeafType(element);
  if (type.kind === 'json' || element.type === 'INT96') return undefined;
  const convert = createValueConverter(type);
  if (type.kind === 'decimal' && element.type?.endsWith('BYTE_ARRAY'))
    return (bytes) => convert!(decodeInteger(bytes as Uint8Array, 'big-endian'));
  if (type.kind !== 'interval') return convert;
  return (bytes) => {
    const [months, days, ms] = new Uint32Array(Uint8Array.from(bytes as Uint8Array).buffer);
    return convert!({ months, days, ms });
  };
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
    if (open.length - 1 > limits.nestingMax) throw nestingError(path, names[1]!);
  }
}
