// The Arrow schema of an output table. Arrow files begin with it, and Parquet files carry it in their metadata.
import type { DataType, Field, Schema, Table } from '@uwdata/flechette';
import type { ExactField, ExactType } from '../../data/cells/exact-values.ts';
import * as arrow from './writer-packages.ts';

const timeUnits = { s: 0, ms: 1, us: 2, ns: 3 } as const;
/** The marker at the end of a stream. */
const END_BYTES = 8;

export function toArrowType(type: ExactType): DataType {
  switch (type.kind) {
    case 'boolean':
      return arrow.bool();
    case 'integer':
      return arrow.int(type.bits as 8 | 16 | 32 | 64, type.isSigned);
    case 'float':
      return type.bits === 64 ? arrow.float64() : arrow.float32();
    case 'decimal':
      return arrow.decimal(type.precision, type.scale, type.precision > 38 ? 256 : 128);
    case 'date':
      return arrow.dateDay();
    case 'time':
      return arrow.time(timeUnits[type.unit]);
    case 'duration':
      return arrow.duration(timeUnits[type.unit]);
    case 'timestamp':
      return arrow.timestamp(timeUnits[type.unit], type.isInstant ? 'UTC' : null);
    case 'binary':
      return arrow.binary();
    case 'uuid':
      return arrow.fixedSizeBinary(16);
    case 'list':
      return arrow.list(toArrowField({ name: 'element', type: type.item }));
    case 'struct':
      return arrow.struct(type.fields.map(toArrowField));
    case 'interval':
    case 'json':
    case 'literal':
    case 'null':
    case 'other':
    case 'string':
      return arrow.utf8();
  }
}

function toArrowField({ name, type }: ExactField): Field {
  const extension = new Map([
    ['ARROW:extension:name', `arrow.${type.kind}`],
    ['ARROW:extension:metadata', ''],
  ]);
  return arrow.field(
    name,
    toArrowType(type),
    true,
    /^(uuid|json)$/.test(type.kind) ? extension : null,
  );
}

export const toArrowSchema = (fields: readonly ExactField[]): Schema => ({
  fields: fields.map(toArrowField),
});

/** The message of the schema, and with `columns` that of their record batch. */
export const encodeMessages = (schema: Schema, columns: Table['children'] = []): Uint8Array =>
  arrow.tableToIPC(new arrow.Table(schema, columns), { format: 'stream' })!.subarray(0, -END_BYTES);
