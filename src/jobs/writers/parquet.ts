// Encodes a Parquet file with hyparquet-writer: a row group for each batch.
import { gzipSync } from 'node:zlib';
import type { ColumnSource, SchemaElement } from 'hyparquet-writer';
import { isUint8Array } from '../../base/built-ins.ts';
import {
  castValues,
  mapLeafTypes,
  type ExactField,
  type ExactType,
} from '../../data/cells/exact-values.ts';
import { packStrings } from './arrow-batch.ts';
import { encodeMessages, toArrowSchema } from './arrow-schema.ts';
import type { TableEncoder, Values } from './encoder.ts';
import { ByteWriter, ParquetWriter } from './writer-packages.ts';

type Element = Omit<SchemaElement, 'name'>;

const timeUnits = { s: 'MILLIS', ms: 'MILLIS', us: 'MICROS', ns: 'NANOS' } as const;

function describeInteger(bits: number, isSigned: boolean): Element {
  const type = bits === 64 ? 'INT64' : 'INT32';
  if (isSigned && bits >= 32) return { type };
  return { type, converted_type: `${isSigned ? '' : 'U'}INT_${bits as 8 | 16 | 32 | 64}` };
}

function describeDecimal(precision: number, scale: number): Element {
  const decimal = { converted_type: 'DECIMAL', precision, scale } as const;
  if (precision <= 18) return { ...decimal, type: precision <= 9 ? 'INT32' : 'INT64' };
  return {
    ...decimal,
    type: 'FIXED_LEN_BYTE_ARRAY',
    type_length: Math.ceil((precision * Math.log2(10) + 1) / 8),
  };
}

function describeLeaf(type: Exclude<ExactType, { kind: 'list' | 'struct' }>): Element {
  switch (type.kind) {
    case 'boolean':
      return { type: 'BOOLEAN' };
    case 'integer':
      return describeInteger(type.bits, type.isSigned);
    case 'float':
      return { type: type.bits === 64 ? 'DOUBLE' : 'FLOAT' };
    case 'decimal':
      return describeDecimal(type.precision, type.scale);
    case 'date':
      return { type: 'INT32', converted_type: 'DATE' };
    case 'time':
      return {
        type: type.unit === 'ms' ? 'INT32' : 'INT64',
        logical_type: { type: 'TIME', unit: timeUnits[type.unit], isAdjustedToUTC: false },
      };
    case 'timestamp':
      return {
        type: 'INT64',
        logical_type: {
          type: 'TIMESTAMP',
          unit: timeUnits[type.unit],
          isAdjustedToUTC: type.isInstant,
        },
      };
    case 'duration':
      // Parquet has no durations. Readers restore them from the Arrow schema.
      return { type: 'INT64' };
    case 'binary':
      return { type: 'BYTE_ARRAY' };
    case 'uuid':
      return { type: 'FIXED_LEN_BYTE_ARRAY', type_length: 16, logical_type: { type: 'UUID' } };
    case 'json':
    case 'literal':
      return { type: 'BYTE_ARRAY', logical_type: { type: 'JSON' } };
    case 'interval':
    case 'null':
    case 'other':
    case 'string':
      return { type: 'BYTE_ARRAY', converted_type: 'UTF8' };
  }
}

/** The nodes of a field, in preorder. */
function listElements({ name, type }: ExactField): SchemaElement[] {
  const node = { name, repetition_type: 'OPTIONAL' } as const;
  if (type.kind === 'struct')
    return [{ ...node, num_children: type.fields.length }, ...type.fields.flatMap(listElements)];
  if (type.kind !== 'list') return [{ ...node, ...describeLeaf(type) }];
  return [
    { ...node, converted_type: 'LIST', num_children: 1 },
    { name: 'list', repetition_type: 'REPEATED', num_children: 1 },
    ...listElements({ name: 'element', type: type.item }),
  ];
}

/** Parquet has no times in seconds, and no negative scales. */
function toStoredType(type: ExactType): ExactType {
  if (type.kind === 'decimal' && type.scale < 0)
    return { ...type, precision: type.precision - type.scale, scale: 0 };
  return (type.kind === 'timestamp' || type.kind === 'time') && type.unit === 's'
    ? { ...type, unit: 'ms' }
    : type;
}

/** True if the first values differ so often that a dictionary is unlikely to pay. */
function areMostlyDistinct(values: readonly unknown[]): boolean {
  const sample = values.slice(0, 1024);
  return 2 * new Set(sample).size > sample.length;
}

/** Views of one buffer. hyparquet-writer would allocate a buffer for each distinct text, which takes most of its time. */
function encodeTexts(texts: readonly (string | null)[]): (Uint8Array | null)[] {
  const {
    values: { buffer, byteOffset },
    offsets,
  } = packStrings(texts);
  return texts.map((text, i) =>
    text === null
      ? null
      : new Uint8Array(buffer, byteOffset + offsets[i]!, offsets[i + 1]! - offsets[i]!),
  );
}

/** The statistics stay in memory until the footer. As views, they would keep the buffers of their columns, too. */
function detachStatistics({
  columns,
}: InstanceType<typeof ParquetWriter>['row_groups'][number]): void {
  for (const { meta_data: { statistics = {} } = {} } of columns) {
    for (const bound of ['min_value', 'max_value'] as const) {
      const value: unknown = statistics[bound];
      if (isUint8Array(value)) statistics[bound] = new Uint8Array(value);
    }
  }
}

function toColumnSource(
  { name, type }: ExactField,
  stored: ExactType,
  values: Values,
): ColumnSource {
  const data = castValues({ name, type, values: values as unknown[] }, stored) as unknown[];
  const source = { name, data, offsetIndex: false };
  // Scores hardly compress, and span the same range in every row group. A dictionary would merge 0 and −0.
  if (type.kind === 'float')
    return { ...source, encoding: 'PLAIN', codec: 'UNCOMPRESSED', statistics: false };
  return type.kind === 'string' && areMostlyDistinct(data)
    ? { ...source, data: encodeTexts(data as string[]) }
    : source;
}

export function createParquetEncoder(fields: readonly ExactField[]): TableEncoder {
  const stored = fields.map(({ name, type }) => ({ name, type: mapLeafTypes(type, toStoredType) }));
  const schema = [{ name: 'schema', num_children: fields.length }, ...stored.flatMap(listElements)];
  const arrowSchema = Buffer.from(encodeMessages(toArrowSchema(stored))).toString('base64');
  const writer = new ByteWriter();
  const file = new ParquetWriter({
    writer,
    schema,
    // Node's gzip is faster than Snappy in JavaScript.
    codec: 'GZIP',
    compressors: { GZIP: (page) => gzipSync(page, { level: 1 }) },
    kvMetadata: [{ key: 'ARROW:schema', value: arrowSchema }],
  });
  const takeBytes = () => {
    const bytes = writer.getBytes().slice();
    writer.index = 0;
    return bytes;
  };
  return {
    encode(columns) {
      const columnData = fields.map((field, i) =>
        toColumnSource(field, stored[i]!.type, columns[i]!),
      );
      void file.write({ columnData, rowGroupSize: columns[0]!.length });
      detachStatistics(file.row_groups.at(-1)!);
      return takeBytes();
    },
    finish() {
      // DuckDB needs the older annotation. Set earlier, it would make hyparquet-writer serialize the texts again.
      for (const element of file.schema)
        if (element.logical_type?.type === 'JSON') element.converted_type = 'JSON';
      void file.finish();
      return takeBytes();
    },
  };
}
