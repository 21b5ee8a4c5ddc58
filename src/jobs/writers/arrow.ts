// Encodes an Arrow IPC file with flechette: a record batch for each batch. flechette encodes whole tables, so each batch
// is encoded as a stream of its own, and its record batch is cut out.
//
//   file      ARROW1 │ schema │ record batch │ record batch │ … │ end of stream │ footer │ ARROW1
//   message   0xffffffff │ length of the metadata │ metadata │ body
import type { ExactField } from '../../data/cells/exact-values.ts';
import { buildBatch } from './arrow-batch.ts';
import { encodeMessages, toArrowSchema } from './arrow-schema.ts';
import type { TableEncoder } from './encoder.ts';
import * as arrow from './writer-packages.ts';

const MAGIC = 'ARROW1\0\0';
const PREFIX_BYTES = 8;

const measureMetadata = ({ buffer, byteOffset }: Uint8Array): number =>
  PREFIX_BYTES + new DataView(buffer, byteOffset).getInt32(4, true);

export function createArrowEncoder(fields: readonly ExactField[]): TableEncoder {
  const schema = toArrowSchema(fields);
  const head = Buffer.concat([Buffer.from(MAGIC), encodeMessages(schema)]);
  const blocks: { offset: number; metadataLength: number; bodyLength: number }[] = [];
  let offset = head.length;
  const addHead = (bytes: Uint8Array) =>
    blocks.length === 0 ? Buffer.concat([head, bytes]) : bytes;
  return {
    encode(columns) {
      const built = fields.map(({ type }, i) => new arrow.Column([buildBatch(columns[i]!, type)]));
      const messages = encodeMessages(schema, built);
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
