// Writes a drawn table in a drawn format, as one file or as a folder of parts. No writer of the product takes part.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import * as arrow from '@uwdata/flechette';
import { parquetWriteBuffer } from 'hyparquet-writer';
import { upTo } from '../../src/base/lists.ts';
import type { Prng } from '../../src/base/prng.ts';
import { createWorkbook } from './archives.ts';
import { pick, type Cell, type Column } from './drawn-tables.ts';

type Table = readonly Column[];

type Writer = {
  readonly extension: string;
  readonly encode: (table: Table, part: number) => Uint8Array | string;
};

export const spellCell = (cell: Cell): string =>
  cell instanceof Date ? cell.toISOString().slice(0, 10) : String(cell ?? '');

const listRows = (table: Table) =>
  table[0]!.cells.map((_, row) => table.map(({ cells }) => cells[row]!));

function drawCsvWriter(prng: Prng): Writer {
  const delimiter = pick(prng, [',', ',', ',', ';', '\t', '|']);
  const newline = pick(prng, ['\n', '\r\n']);
  const encoding = pick(prng, ['utf8', 'utf8', 'utf8', 'utf8', 'utf16be', 'utf16le'] as const);
  const [quotesStrings, hasOneHeader, isGzipped, isUnterminated, hasBom] = upTo(5).map(
    () => prng.below(5) === 0,
  );
  const bom = encoding !== 'utf8' || hasBom ? '\ufeff' : '';
  const format = (cell: Cell) =>
    typeof cell === 'string' && (quotesStrings || cell.includes(delimiter) || /["\r\n]/.test(cell))
      ? `"${cell.replaceAll('"', '""')}"`
      : spellCell(cell);
  return {
    extension: `${delimiter === '\t' ? 'tsv' : 'csv'}${isGzipped ? '.gz' : ''}`,
    encode(table, part) {
      const header = part > 0 && hasOneHeader ? [] : [table.map(({ name }) => name)];
      const lines = [...header, ...listRows(table)].map(
        (cells) => cells.map(format).join(delimiter) + newline,
      );
      const text = lines.join('').slice(0, isUnterminated ? -newline.length : undefined);
      const bytes = Buffer.from(bom + text, encoding === 'utf8' ? 'utf8' : 'utf16le');
      if (encoding === 'utf16be') bytes.swap16();
      return isGzipped ? gzipSync(bytes) : bytes;
    },
  };
}

function encodeWorkbook(table: Table): Uint8Array {
  const format = (cell: Cell, place: string) => {
    if (cell === null) return '';
    if (cell instanceof Date)
      return `<c r="${place}" s="1"><v>${cell.getTime() / 86_400_000 + 25_569}</v></c>`;
    if (typeof cell === 'string')
      return `<c r="${place}" t="inlineStr"><is><t xml:space="preserve">${cell.replaceAll('\r', '&#13;')}</t></is></c>`;
    return `<c r="${place}" t="${typeof cell === 'boolean' ? 'b' : 'n'}"><v>${Number(cell)}</v></c>`;
  };
  const rows = [table.map(({ name }) => name), ...listRows(table)].map((cells, row) => {
    const xml = cells.map((cell, at) => format(cell, `${String.fromCharCode(65 + at)}${row + 1}`));
    return `<row r="${row + 1}">${xml.join('')}</row>`;
  });
  return createWorkbook({ orders: rows.join('') });
}

/** The top-level fields of a table, each with either a `type` or the `members` of a struct. */
function nestColumns(table: Table) {
  return [...new Set(table.map(({ name }) => name.split('.')[0]!))].map((name) => {
    const plain = table.find((column) => column.name === name);
    if (plain) return { name, type: plain.type, data: [...plain.cells] as unknown[] };
    const members = table
      .filter((column) => column.name.startsWith(`${name}.`))
      .map((column) => ({ ...column, name: column.name.slice(name.length + 1) }));
    const data = listRows(members).map((cells) =>
      Object.fromEntries(cells.map((cell, i) => [members[i]!.name, cell])),
    );
    return { name, members, data };
  });
}

function drawJsonWriter(prng: Prng): Writer {
  const extension = pick(prng, ['json', 'jsonl']);
  const omitsNulls = prng.below(3) === 0;
  const replace = (_: string, value: unknown) => (value === null && omitsNulls ? undefined : value);
  const indent = pick(prng, [0, 2]);
  return {
    extension,
    encode(table) {
      // A literal is first written as a string with this mark.
      const mark = (cell: Cell) => cell && `\uffff${String(cell)}`;
      const unmark = (text: string) =>
        text.replace(/"\uffff(?:[^"\\]|\\.)*"/g, (string) =>
          (JSON.parse(string) as string).slice(1),
        );
      const fields = nestColumns(
        table.map((column) =>
          column.isLiteral ? { ...column, cells: column.cells.map(mark) } : column,
        ),
      );
      const rows = table[0]!.cells.map((_, row) =>
        Object.fromEntries(fields.map(({ name, data }) => [name, data[row]])),
      );
      if (extension === 'json') return unmark(JSON.stringify(rows, replace, indent));
      return rows.map((row) => `${unmark(JSON.stringify(row, replace))}\n`).join('');
    },
  };
}

const parquetTypes = {
  string: { type: 'BYTE_ARRAY', converted_type: 'UTF8' },
  number: { type: 'DOUBLE' },
  boolean: { type: 'BOOLEAN' },
  date: { type: 'INT32', converted_type: 'DATE' },
} as const;

function encodeParquet(table: Table, rowGroupSize: number): Uint8Array {
  const fields = nestColumns(table);
  const optional = { repetition_type: 'OPTIONAL' } as const;
  const toLeaf = ({ name, type }: Pick<Column, 'name' | 'type'>) => ({
    name,
    ...optional,
    ...parquetTypes[type],
  });
  const elements = fields.flatMap(({ name, type, members }) =>
    members
      ? [{ name, ...optional, num_children: members.length }, ...members.map(toLeaf)]
      : [toLeaf({ name, type })],
  );
  const schema = [{ name: 'root', num_children: fields.length }, ...elements];
  const columnData = fields.map(({ name, data }) => ({ name, data }));
  return new Uint8Array(parquetWriteBuffer({ schema, columnData, rowGroupSize }));
}

function encodeArrow(table: Table, format: 'file' | 'stream'): Uint8Array {
  const types = {
    string: arrow.utf8(),
    number: arrow.float64(),
    boolean: arrow.bool(),
    date: arrow.dateDay(),
  };
  const toStruct = (members: Table) =>
    arrow.struct(members.map(({ name, type }) => arrow.field(name, types[type])));
  const columns = nestColumns(table).map(
    ({ name, type, members, data }) =>
      [
        name,
        arrow.columnFromArray(data, members ? toStruct(members) : types[type], {
          maxBatchRows: 100,
        }),
      ] as const,
  );
  return arrow.tableToIPC(arrow.tableFromColumns(Object.fromEntries(columns)), { format })!;
}

const writers = {
  csv: drawCsvWriter,
  json: drawJsonWriter,
  xlsx: () => ({ extension: 'xlsx', encode: encodeWorkbook }),
  parquet: (prng) => ({
    extension: 'parquet',
    encode: (table) => encodeParquet(table, pick(prng, [50, 10_000])),
  }),
  arrow: (prng) => ({
    extension: 'arrow',
    encode: (table) => encodeArrow(table, pick(prng, ['file', 'stream'])),
  }),
} satisfies Record<string, (prng: Prng, table: Table) => Writer>;

export type Format = keyof typeof writers;

/** Parts differ in size, and some have one row or none. A folder may also have the leftover of an interrupted copy. */
export function writeTable(
  prng: Prng,
  table: Table,
  folder: string,
): { format: Format; path: string } {
  const format = pick<Format>(prng, ['csv', 'csv', 'csv', 'json', 'xlsx', 'parquet', 'arrow']);
  const { extension, encode } = writers[format](prng, table);
  if (prng.below(2) === 0) {
    const path = join(folder, `orders.${extension}`);
    writeFileSync(path, encode(table, 0));
    return { format, path };
  }
  const path = join(folder, 'orders');
  mkdirSync(path);
  const rows = table[0]!.cells.length;
  const cuts = [0, rows, ...upTo(1 + prng.below(7)).map(() => 1 + prng.below(rows))].sort(
    (a, b) => a - b,
  );
  for (const part of upTo(cuts.length - 1)) {
    const slice = table.map((column) => ({
      ...column,
      cells: column.cells.slice(cuts[part], cuts[part + 1]),
    }));
    const [name, bytes] = [join(path, `part-0000${part}.${extension}`), encode(slice, part)];
    writeFileSync(name, bytes);
    if (prng.below(40) === 0) writeFileSync(`${name}._COPYING_`, bytes);
  }
  if (prng.below(2) === 0) writeFileSync(join(path, '_SUCCESS'), '');
  return { format, path };
}
