// Inconsistent Parquet files are refused, although their pages have no checksums.
import { parquetMetadata, type Encoding, type FileMetaData, type SchemaElement } from 'hyparquet';
import { parquetHeader } from 'hyparquet/src/column.js';
import { ByteWriter, parquetWriteBuffer } from 'hyparquet-writer';
import { deltaBinaryPack } from 'hyparquet-writer/src/delta.js';
import { writeMetadata } from 'hyparquet-writer/src/metadata.js';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { openBytes } from '../../../src/base/files/bytes.ts';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng, type Prng } from '../../../src/base/prng.ts';
import { readColumnCell } from '../../../src/data/columns/cells.ts';
import { openParquet } from '../../../src/data/convert/tables/parquet.ts';
import { PageDecoder } from '../../../src/data/convert/tables/parquet-decoder.ts';
import { convertToPlain } from '../../../src/data/convert/tables/parquet-encodings.ts';
import { assertRunCount } from '../../../src/data/convert/tables/parquet-lengths.ts';
import { toReader } from '../../../src/data/convert/tables/parquet-values.ts';
import { fuzzAsync } from '../../helpers/fuzz.ts';
import { openFailure } from '../../helpers/opened.ts';

type PhysicalType = NonNullable<SchemaElement['type']>;

/** No value is 0, since zeros may pad a page. */
const drawValue = {
  BOOLEAN: () => true,
  INT32: (prng: Prng) => 1 + prng.below(2 ** 30),
  INT64: (prng: Prng) => BigInt(1 + prng.below(2 ** 30)) << 12n,
  DOUBLE: (prng: Prng) => 1 + prng.uniform(),
  BYTE_ARRAY: (prng: Prng) => `key ${prng.below(300)}`,
};

/**
 * A file with the column `s.x`. Inside a struct, only its levels say how many values a page has. Padding hides the number
 * of dictionary codes, so they get a flat column, whose header counts its nulls.
 */
function writeFile(prng: Prng, type: keyof typeof drawValue, encoding: Encoding) {
  const values = upTo(40).map((i) =>
    i < 24 && prng.below(3) === 0 ? null : drawValue[type](prng),
  );
  const annotation = type === 'BYTE_ARRAY' ? ({ converted_type: 'UTF8' } as const) : {};
  const isFlat = encoding === 'RLE_DICTIONARY';
  const struct = { name: 's', repetition_type: 'REQUIRED', num_children: 1 } as const;
  const column = isFlat
    ? { name: 's.x', data: values }
    : { name: 's', data: values.map((x) => ({ x })) };
  const buffer = parquetWriteBuffer({
    columnData: [{ ...column, encoding, offsetIndex: false }],
    schema: [
      { name: 'root', num_children: 1 },
      ...(isFlat ? [] : [struct]),
      { name: isFlat ? 's.x' : 'x', repetition_type: 'OPTIONAL', type, ...annotation },
    ],
    codec: 'UNCOMPRESSED',
    statistics: false,
  });
  return { bytes: new Uint8Array(buffer), values };
}

async function readCells(bytes: Uint8Array): Promise<string> {
  const reader = await openParquet({ path: 'FILE', file: openBytes(bytes), purpose: 'samples' });
  const cells = reader.describe().chunks.flatMap((chunk) =>
    Array.from(
      reader.read(chunk, () => true),
      ({ rows, columns }) =>
        upTo(rows).map((row) => columns.map((column) => readColumnCell(column!, row) || null)),
    ).flat(),
  );
  return `${reader.headings?.join()}: ${cells.join()}`;
}

/** The bytes before the values of the first data page, and those of the footer. */
function listStructure(bytes: Uint8Array): number[] {
  const { row_groups, metadata_length } = parquetMetadata(bytes);
  const first = Number(row_groups[0]!.columns[0]!.meta_data!.data_page_offset);
  const reader = toReader(bytes.subarray(first));
  const levelBytes = parquetHeader(reader).data_page_header_v2!.definition_levels_byte_length;
  return [
    ...upTo(reader.offset + levelBytes).map((i) => first + i),
    ...upTo(metadata_length + 8).map((i) => bytes.length - 1 - i),
  ];
}

const columns = [
  ['INT64', 'PLAIN'],
  ['BYTE_ARRAY', 'PLAIN'],
  ['BYTE_ARRAY', 'RLE_DICTIONARY'],
  ['INT32', 'DELTA_BINARY_PACKED'],
  ['INT64', 'DELTA_BINARY_PACKED'],
  ['BYTE_ARRAY', 'DELTA_LENGTH_BYTE_ARRAY'],
  ['BYTE_ARRAY', 'DELTA_BYTE_ARRAY'],
  ['DOUBLE', 'BYTE_STREAM_SPLIT'],
  ['BOOLEAN', 'RLE'],
] as const;
for (const [type, encoding] of columns) {
  test(`parquet: a flipped bit in a header, the levels or the footer changes no cell (${type}, ${encoding})`, () =>
    fuzzAsync({ seeds: 2, seconds: 2 }, async (seed) => {
      const prng = createPrng(seed);
      const { bytes, values } = writeFile(prng, type, encoding);
      const wanted = `s.x: ${values.join()}`;
      assert.is(await readCells(bytes), wanted);
      for (const at of listStructure(bytes)) {
        for (let bit = prng.below(2); bit < 8; bit += 2) {
          const found = await readCells(bytes.with(at, bytes[at]! ^ (1 << bit))).catch(
            () => wanted,
          );
          assert.is(found, wanted, `bit ${bit} of byte ${at}`);
        }
      }
    }).then(() => {}));
}

const footers: Record<string, readonly [(metadata: FileMetaData) => unknown, RegExp]> = {
  'another type': [({ schema }) => (schema[2]!.type = 'DOUBLE'), /does not match the schema/],
  'another name': [({ schema }) => (schema[2]!.name = 'y'), /does not match the schema/],
  'an annotation of another type': [
    ({ schema }) => (schema[2]!.converted_type = 'DATE'),
    /date stored as INT64/,
  ],
  'a scale above the precision': [
    ({ schema }) =>
      Object.assign(schema[2]!, { converted_type: 'DECIMAL', precision: 3, scale: 4 }),
    /invalid scale/,
  ],
  'a node outside the tree': [({ schema }) => schema.push(schema[2]!), /not a tree/],
  'a chunk too many': [
    ({ row_groups }) => row_groups[0]!.columns.push(row_groups[0]!.columns[0]!),
    /do not match the schema/,
  ],
};
for (const [what, [change, rule]] of Object.entries(footers)) {
  test(`parquet: a footer with ${what} is refused`, async () => {
    const { bytes } = writeFile(createPrng(1), 'INT64', 'PLAIN');
    const metadata = parquetMetadata(bytes);
    const writer = new ByteWriter();
    writer.appendBytes(bytes.subarray(0, -8 - metadata.metadata_length));
    change(metadata);
    writeMetadata(writer, metadata);
    writer.appendBytes(bytes.subarray(-4));
    const failure = await openFailure(writer.getBytes(), { wrapping: 'parquet' });
    assert.match(failure, /^ERR_DATA FILE: /);
    assert.match(failure, rule);
  });
}

const decoder = new PageDecoder();
const convert = (type: PhysicalType, encoding: Encoding, count: number, bytes: Uint8Array) =>
  convertToPlain(encoding, { bytes, count, decoder, element: { name: 'x', type, type_length: 2 } });

test('parquet: the lengths of prefixes and suffixes must fit their values and their page', () => {
  const read = (prefixes: number[], suffixes: number[], text: string) => {
    const writer = new ByteWriter();
    for (const lengths of [prefixes, suffixes]) deltaBinaryPack(writer, lengths, 'INT32');
    writer.appendBytes(Buffer.from(text));
    return String(convert('FIXED_LEN_BYTE_ARRAY', 'DELTA_BYTE_ARRAY', 2, writer.getBytes()));
  };
  assert.is(read([0, 1], [2, 1], 'abc'), 'abac');
  assert.throws(() => read([1, 1], [1, 1], 'ab'), /invalid length/);
  assert.throws(() => read([0, -1], [2, 3], 'abcde'), /invalid length/);
  assert.throws(() => read([0, 1], [1, 2], 'abc'), /invalid length/);
  assert.throws(() => read([0, 1], [2, 1], 'ab'), /ends before/);
  assert.throws(() => read([0, 1], [2, 1], 'abcd'), /do not match/);
  assert.throws(() => read([0, 1, 1], [2, 1, 1], 'abcd'), /do not match/);
});

test('parquet: blocks of deltas have a valid size, and an encoding suits its type', () => {
  const page = (...sizes: number[]) => Uint8Array.of(...sizes, 2, 2, 2, 0, 0, 0, 0);
  const read = (type: PhysicalType, bytes: Uint8Array) =>
    convert(type, 'DELTA_BINARY_PACKED', 2, bytes);
  assert.equal([...read('INT32', page(128, 1, 4))], [1, 0, 0, 0, 2, 0, 0, 0]);
  for (const bytes of [page(0, 4), page(128, 1, 0), page(128, 1, 3)])
    assert.throws(() => read('INT32', bytes), /invalid size/);
  assert.throws(() => read('DOUBLE', page(128, 1, 4)), /invalid encoding/);
});

test('parquet: the vectors of an ALP page lie in order, and their fields are in range', () => {
  // The header and one offset; exponent 1, factor 0, one exception, frame 15, 4 bits; two deltas; the exception, 7.
  const page = Buffer.from(
    '00000302000000 04000000 01000100 0f000000 04 00 0100 0000e040'.replaceAll(' ', ''),
    'hex',
  );
  const read = (bytes: Uint8Array) => new Float32Array(convert('FLOAT', 'ALP', 2, bytes).buffer);
  assert.equal([...read(page)], [1.5, 7]);
  for (const [at, byte] of [
    [7, 3],
    [11, 11],
    [12, 2],
    [13, 0],
    [21, 2],
  ] as const)
    assert.throws(() => read(page.with(at, byte)), `byte ${at}`);
});

test('parquet: runs may end with padding, but not with more values', () => {
  const check = (count: number, ...bytes: number[]) =>
    assertRunCount(Uint8Array.from(bytes), 2, count);
  check(10, 20, 1, 0, 0, 0);
  check(11, 20, 1, 3, 255, 255);
  assert.throws(() => check(9, 20, 1), /do not match/);
  assert.throws(() => check(8, 63, 255, 255), /ends before/);
  assert.throws(() => check(10, 20, 1, 3, 255, 255), /do not match/);
});

test('parquet: no entry continues an empty list', async () => {
  const buffer = parquetWriteBuffer({
    columnData: [{ name: 'x', data: [[], ['a'], ['b', 'c']] }],
    schema: [
      { name: 'root', num_children: 1 },
      { name: 'x', repetition_type: 'REQUIRED', converted_type: 'LIST', num_children: 1 },
      { name: 'list', repetition_type: 'REPEATED', num_children: 1 },
      { name: 'element', repetition_type: 'REQUIRED', type: 'BYTE_ARRAY', converted_type: 'UTF8' },
    ],
    codec: 'UNCOMPRESSED',
  });
  const bytes = Buffer.from(buffer);
  await readCells(bytes);
  // One bit-packed run of repetition levels, then one of definition levels. Now 'a' continues the first row.
  bytes[bytes.indexOf(Uint8Array.of(3, 0b1000, 3, 0b1110)) + 1] = 0b0010;
  assert.match(await openFailure(bytes, { wrapping: 'parquet' }), /an empty list has items/);
});

test.run();
