// Encodes a Parquet file with hyparquet-writer: a row group for each batch.
import type { ColumnSource, SchemaElement } from 'hyparquet-writer';
import {
  castValues,
  mapLeafTypes,
  type ExactField,
  type ExactType,
} from '../../data/cells/exact-values.ts';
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

function describeLeaf(type: ExactType): Element {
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
      return { type: 'BYTE_ARRAY', logical_type: { type: 'JSON' } };
    default:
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

function toColumnSource(
  { name, type }: ExactField,
  stored: ExactType,
  values: Values,
): ColumnSource {
  const data = castValues({ name, type, values: values as unknown[] }, stored) as unknown[];
  // Floats hardly compress, and a dictionary would merge 0 and −0.
  const floats = type.kind === 'float' && ({ encoding: 'PLAIN', codec: 'UNCOMPRESSED' } as const);
  return { name, data, offsetIndex: false, ...floats };
}

export function createParquetEncoder(fields: readonly ExactField[]): TableEncoder {
  const stored = fields.map(({ name, type }) => ({ name, type: mapLeafTypes(type, toStoredType) }));
  const schema = [{ name: 'schema', num_children: fields.length }, ...stored.flatMap(listElements)];
  const arrowSchema = Buffer.from(encodeMessages(toArrowSchema(stored))).toString('base64');
  const writer = new ByteWriter();
  const file = new ParquetWriter({
    writer,
    schema,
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
      return takeBytes();
    },
    finish() {
      void file.finish();
      return takeBytes();
    },
  };
}
