// Reads tables in a browser: delimited text, workbooks, and JSON.
import { isGzip, detectPackedFormat } from '../../../base/packed-formats.ts';
import { decodeText } from '../../../base/text-decoder.ts';
import { openBook, openSheet } from '../../../data/convert/tables/book.ts';
import { formatPlainCell } from '../../../data/convert/tables/cells.ts';
import { hasWrapperColumn } from '../../../data/cells/extended-json.ts';
import { looksLikeJson } from '../../../data/convert/tables/json-text.ts';
import { selectListCells } from '../../../data/cells/integer-tags.ts';
import { readRecords } from '../../../data/convert/tables/records.ts';
import { splitText } from '../../../data/probe/split-text.ts';
import { listSavedColumns } from '../../../data/table/saved-columns.ts';
import type { Schema } from '../../../engine/dataset/schema.ts';
import { readZipArchive, gunzip } from './archive.ts';

/** Name and content of a file, or of pasted cells. `encoding`: the one that the user has chosen. */
export type TableFile = {
  readonly name: string;
  readonly bytes: Uint8Array;
  readonly encoding?: string | undefined;
};
export type Lines = readonly (readonly string[])[];

async function readSheetLines(bytes: Uint8Array): Promise<Lines> {
  const archive = readZipArchive(bytes);
  const { book, sheets } = await openBook(archive, 'the workbook');
  const sheet = sheets.find(({ hidden }) => !hidden) ?? sheets[0];
  const rows = sheet && (await openSheet(archive, sheet, book));
  const lines: (readonly string[])[] = [];
  for await (const { texts } of rows ?? []) lines.push(texts);
  return lines;
}

type FlatteningRules = Omit<Parameters<typeof readRecords>[0], 'path' | 'readChunks'>;

async function readJsonLines(path: string, text: string, rules: FlatteningRules): Promise<Lines> {
  const { names, rows } = await readRecords({ path, readChunks: () => [text], ...rules });
  const lines: (readonly string[])[] = names === undefined ? [] : [names];
  for await (const row of rows()) lines.push(row.map((cell) => formatPlainCell(cell, '.')));
  return lines;
}

/**
 * The lines of a workbook or of JSON, or the text of a delimited file.
 * @throws RangeError for a zip file that is not a workbook, Error for compressed formats other than gzip
 */
export async function readLinesOrText(
  { name, bytes, encoding }: TableFile,
  rules: FlatteningRules = {},
): Promise<Lines | string> {
  if (isGzip(bytes)) return readLinesOrText({ name, encoding, bytes: await gunzip(bytes) }, rules);
  const format = detectPackedFormat(
    Array.from(bytes.subarray(0, 16), (byte) => String.fromCharCode(byte)).join(''),
  );
  if (format === 'zip') return readSheetLines(bytes);
  if (format !== undefined) {
    const rule = `${name} is in ${format} format, which this page cannot read`;
    throw new Error(`${rule}: export it as CSV, or use npx perpetuum`);
  }
  const text = decodeText(bytes, { path: name, encoding });
  return looksLikeJson(text) ? readJsonLines(name, text, rules) : text;
}

/** Reads the lines of a table for a model with this schema. */
export async function readLines(file: TableFile, schema: Schema): Promise<Lines> {
  const headings = listSavedColumns(schema).flatMap(({ heading }) => heading || []);
  const names = new Set(headings);
  const listCells = selectListCells(names);
  const content = await readLinesOrText(file, {
    keepsWrappers: hasWrapperColumn(names),
    isListCell: (name) => listCells.has(name),
  });
  if (typeof content !== 'string') return content;
  return splitText(file.name, content, schema.named ? { names: headings } : { isUnnamed: true });
}
