// Narrow Parquet parts: four uniform float32 columns, and a label that is 1 in about 2% of the rows. Every row is a new
// draw. Pages are plain and uncompressed, so that a typed array is written as it is.
import { appendFileSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { ByteWriter } from 'hyparquet-writer/src/bytewriter.js';
import { writePageHeader } from 'hyparquet-writer/src/datapage.js';
import { writeMetadata } from 'hyparquet-writer/src/metadata.js';
import { createPrng, type Prng } from '../../src/base/prng.ts';

type RowGroup = Parameters<typeof writeMetadata>[1]['row_groups'][number];
type ColumnChunk = RowGroup['columns'][number];

const fields = ['a', 'b', 'c', 'd', 'label'].map(
  (name) =>
    ({ name, type: name === 'label' ? 'INT32' : 'FLOAT', repetition_type: 'REQUIRED' }) as const,
);
export const parquetRowBytes = 4 * fields.length;

const [groupRows, partRows] = [250_000, 5_000_000];
const magic = 'PAR1';

function drawColumns({ uint32 }: Prng, rows: number) {
  const column = () => new Float32Array(rows);
  const [a, b, c, d, label] = [column(), column(), column(), column(), new Int32Array(rows)];
  for (const values of [a, b, c, d])
    for (let i = 0; i < rows; i++) values[i] = (uint32() | 0) * 2 ** -31;
  for (let i = 0; i < rows; i++) {
    const logit = -4.9 + 1.5 * a[i]! - b[i]! + 0.5 * c[i]! + 1.5 * c[i]! * d[i]! + d[i]! * d[i]!;
    label[i] = Number(uint32() * (1 + Math.exp(-logit)) < 2 ** 32);
  }
  return [a, b, c, d, label];
}

function writePart(path: string, rows: number, prng: Prng): void {
  let offset = 0;
  const append = (bytes: Uint8Array) => {
    appendFileSync(path, bytes);
    offset += bytes.length;
  };
  const appendColumn = ({ length, buffer }: Float32Array | Int32Array, j: number): ColumnChunk => {
    const [start, header] = [BigInt(offset), new ByteWriter()];
    writePageHeader(header, {
      type: 'DATA_PAGE',
      uncompressed_page_size: 4 * length,
      compressed_page_size: 4 * length,
      data_page_header: {
        num_values: length,
        encoding: 'PLAIN',
        definition_level_encoding: 'RLE',
        repetition_level_encoding: 'RLE',
      },
    });
    append(new Uint8Array(header.getBuffer()));
    append(new Uint8Array(buffer));
    return {
      file_offset: start,
      meta_data: {
        type: fields[j]!.type,
        path_in_schema: [fields[j]!.name],
        encodings: ['PLAIN'],
        codec: 'UNCOMPRESSED',
        num_values: BigInt(length),
        total_uncompressed_size: BigInt(offset) - start,
        total_compressed_size: BigInt(offset) - start,
        data_page_offset: start,
      },
    };
  };
  append(Buffer.from(magic));
  const groups: RowGroup[] = [];
  for (let first = 0; first < rows; first += groupRows) {
    const [count, start] = [Math.min(groupRows, rows - first), offset];
    const columns = drawColumns(prng, count).map(appendColumn);
    groups.push({ columns, num_rows: BigInt(count), total_byte_size: BigInt(offset - start) });
  }
  const footer = new ByteWriter();
  writeMetadata(footer, {
    version: 2,
    schema: [{ name: 'root', num_children: fields.length }, ...fields],
    num_rows: BigInt(rows),
    row_groups: groups,
    metadata_length: 0,
  });
  append(new Uint8Array(footer.getBuffer()));
  append(Buffer.from(magic));
}

/** Creates the folder, and returns it. With the same seed, a smaller data set has the first row groups of a larger one. */
export function writeParts(folder: string, rows: number, seed: number): string {
  mkdirSync(folder);
  const prng = createPrng(seed);
  for (let part = 0; part * partRows < rows; part++) {
    const path = join(folder, `part-${String(part).padStart(5, '0')}.parquet`);
    writePart(path, Math.min(partRows, rows - part * partRows), prng);
  }
  return folder;
}
