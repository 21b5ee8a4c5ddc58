// Files for TensorBoard, byte for byte as its own writer makes them.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { crc32c, EventRecords } from '../../../src/tools/dashboard/tfevents.ts';
import type { LogLine } from '../../../src/tools/dashboard/log-line.ts';
import { createLogLines } from '../../helpers/watched.ts';

test('crc32c matches the test vectors of RFC 3720, B.4', () => {
  const bytes = (make: (i: number) => number) => Uint8Array.from({ length: 32 }, (_, i) => make(i));
  assert.is(crc32c(bytes(() => 0)), 0x8a9136aa);
  assert.is(crc32c(bytes(() => 0xff)), 0x62a8ab43);
  assert.is(crc32c(bytes((i) => i)), 0x46dd794e);
  assert.is(crc32c(bytes((i) => 31 - i)), 0x113fdb5c);
});

/**
 * Output of `RecordWriter` of TensorBoard 2.21 for Event(wall_time=1767323045, file_version='brain.Event:2') and
 * Event(wall_time=1767323047.5, step=300, summary=Summary(value=[Value(tag='loss', simple_value=0.25)])).
 */
const written =
  '1800000000000000a37f4b220900004069cd55da411a0d627261696e2e4576656e743a323a55afd8' +
  '1b000000000000001a0d9e13090000e069cd55da4110ac022a0d0a0b0a046c6f7373150000803e83f7cfe8';

test('tfevents: the header and a scalar record match the bytes of TensorBoard', () => {
  const records = new EventRecords();
  const [begin] = createLogLines({ clockMs: [1], staleness: 0, clocks: 10 });
  const values = { loss: 0.25, pass: 300, passes: 300 };
  const bytes = [
    ...records.encode(begin!),
    ...records.encode({ at: 2.5, rank: 0, kind: 'progress', clock: 7, values }),
    ...records.encode({ at: 2.5, rank: 1, kind: 'progress', clock: 7, values }),
  ];
  assert.is(Buffer.concat(bytes).toString('hex'), written);
});

/** Steps and tags of records: their varints and texts, read by the rules of protobuf. */
function parseEvents(records: readonly Buffer[]) {
  const parseFields = (
    bytes: Buffer,
  ): readonly (readonly [field: number, value: number | Buffer])[] => {
    let at = 0;
    const varint = () => {
      let value = 0;
      for (let scale = 1; ; scale *= 128) {
        const byte = bytes.readUInt8(at++);
        value += (byte & 127) * scale;
        if (byte < 128) return value;
      }
    };
    const take = (length: number) => bytes.subarray(at, (at += length));
    const found: (readonly [number, number | Buffer])[] = [];
    while (at < bytes.length) {
      const key = varint();
      const type = key % 8;
      assert.ok([0, 1, 2, 5].includes(type), `wire type ${type}`);
      const value = type === 0 ? varint() : take(type === 1 ? 8 : type === 5 ? 4 : varint());
      found.push([key >> 3, value]);
    }
    return found;
  };
  const findFields = (bytes: Buffer, field: number) =>
    parseFields(bytes).flatMap(([own, value]) => (own === field ? [value as Buffer] : []));
  return records.map((record) => {
    const event = record.subarray(12, -4);
    const [step] = parseFields(event).flatMap(([field, value]) => (field === 2 ? [value] : []));
    const values = findFields(event, 5).flatMap((summary) => findFields(summary, 1));
    const scalars = values.map((value) => {
      const [tag, number] = [findFields(value, 1)[0]!, findFields(value, 2)[0]!];
      return [tag.toString(), number.readFloatLE()] as const;
    });
    return { step, scalars: Object.fromEntries(scalars) };
  });
}

test('tfevents: steps stay integers and scalars are kept for any reported values', () => {
  const records = new EventRecords();
  records.encode(createLogLines({ clockMs: [1], staleness: 0, clocks: 10 })[0]!);
  const written = (values: Record<string, unknown>) => {
    const line = { at: 1, rank: 0, kind: 'progress', clock: 7, values } as LogLine;
    return parseEvents(records.encode(line))[0];
  };
  assert.equal(written({ value: -0.25, rows: 3 }), { step: 7, scalars: { value: -0.25, rows: 3 } });
  assert.equal(written({ pass: 0.5, passes: 2 }), { step: 7, scalars: { pass: 0.5, passes: 2 } });
  assert.equal(written({ pass: 300, rows: 5, loss: 1 }), { step: 300, scalars: { loss: 1 } });
  assert.equal(written({ pathStep: 2, pathLength: 9, gap: 1 }), { step: 2, scalars: { gap: 1 } });
  assert.equal(written({ best: Infinity, loss: null, note: 'x' }), {
    step: 7,
    scalars: { best: Infinity, loss: NaN },
  });
  const [status] = createLogLines({ clockMs: [300], staleness: 0, clocks: 2 }).slice(1);
  assert.equal(records.encode({ ...status, workers: [] } as LogLine), [], 'no worker has begun');
});

test.run();
