// Encodes an Arrow IPC file with flechette: a record batch for each batch. flechette encodes whole tables, so each batch
// is encoded as a stream of its own, and its record batch is cut out.
//
//   file      ARROW1 │ schema │ record batch │ record batch │ … │ end of stream │ footer │ ARROW1
//   message   0xffffffff │ length of the metadata │ metadata │ body
import type { DataType, Table } from '@uwdata/flechette';
import type { OutputField, TableEncoder, Values, ValueType } from './encoder.ts';
import * as arrow from './writer-packages.ts';

const MAGIC = 'ARROW1\0\0';
const [PREFIX_BYTES, END_BYTES] = [8, 8];

function toArrowType({ kind }: ValueType): DataType {
  const { utf8, bool, dateDay, int, float32, float64 } = arrow;
  return { string: utf8, boolean: bool, date: dateDay, int32: int, float32, float64 }[kind]();
}

const buildColumn = (values: Values, type: ValueType) =>
  ArrayBuffer.isView(values)
    ? arrow.columnFromArray(values)
    : arrow.columnFromArray(
        values as unknown[],
        type.kind === 'date' ? arrow.int() : toArrowType(type),
      );

const encodeMessages = (table: Table): Uint8Array =>
  arrow.tableToIPC(table, { format: 'stream' })!.subarray(0, -END_BYTES);

const measureMetadata = ({ buffer, byteOffset }: Uint8Array): number =>
  PREFIX_BYTES + new DataView(buffer, byteOffset).getInt32(4, true);

export function createArrowEncoder(fields: readonly OutputField[]): TableEncoder {
  const schema = { fields: fields.map(({ name, type }) => arrow.field(name, toArrowType(type))) };
  const head = Buffer.concat([Buffer.from(MAGIC), encodeMessages(new arrow.Table(schema, []))]);
  const blocks: { offset: number; metadataLength: number; bodyLength: number }[] = [];
  let offset = head.length;
  const addHead = (bytes: Uint8Array) =>
    blocks.length === 0 ? Buffer.concat([head, bytes]) : bytes;
  return {
    encode(columns) {
      const built = fields.map(({ type }, i) => buildColumn(columns[i]!, type));
      const messages = encodeMessages(new arrow.Table(schema, built));
      const batch = messages.subarray(measureMetadata(messages));
      const bytes = addHead(batch);
      const metadataLength = measureMetadata(batch);
      blocks.push({ offset, metadataLength, bodyLength: batch.length - metadataLength });
      offset += batch.length;
      return bytes;
    },
    finish() {
      const sink = new arrow.MemorySink();
      arrow.writeFooter(new arrow.Builder(sink), schema, [], blocks, null);
      return addHead(sink.finish());
    },
  };
}
