// Reads tables in a browser: delimited text, workbooks, and JSON.
import { isGzip, detectPackedFormat } from '../../../base/packed-formats.ts';
import { decodeText } from '../../../base/text-decoder.ts';
import { openBook, openSheet } from '../../../data/convert/tables/book.ts';
import { formatPlainCell } from '../../../data/convert/tables/cells.ts';
import { hasWrapperColumn } from '../../../data/cells/extended-json.ts';
import { looksLikeJson } from '../../../data/convert/tables/json-text.ts';
import { selectListCells } from '../../../data/cells/integer-tags.ts';
import { readRecords } from '../../../data/convert/tables/records.ts';
import { readZipArchive, gunzip } from './archive.ts';

/** Name and content of a file, or of pasted cells. `encoding`: the one that the user has chosen. */
export type TableFile = {
  readonly name: string;
  readonly bytes: Uint8Array;
  readonly encoding?: string | undefined;
};
export type Lines = readonly (readonly string[])[];

/** The cells of each line; a quoted cell may have line breaks and the delimiter in it. */
export function parseDelimited(text: string, delimiter: string): string[][] {
  const lines: string[][] = [];
  let line: string[] = [];
  for (let at = 0; at <= text.length; at++) {
    let cell = '';
    if (text[at] === '"') {
      let end = text.indexOf('"', at + 1);
      while (end >= 0 && text[end + 1] === '"') end = text.indexOf('"', end + 2);
      if (end < 0) end = text.length;
      cell = text.slice(at + 1, end).replaceAll('""', '"');
      at = end + 1;
    }
    const from = at;
    while (at < text.length && text[at] !== delimiter && text[at] !== '\n') at += 1;
    line.push((cell + text.slice(from, at)).replace(/\r$/, ''));
    if (text[at] === delimiter) continue;
    if (line.length > 1 || line[0] !== '') lines.push(line);
    line = [];
  }
  return lines;
}

const delimiters = [',', ';', '\t', '|'];
const sniffLength = 20_000;

/** The delimiter that yields the most known column names. Ties go to the one that yields the most cells. */
export function detectDelimiter(text: string, names: ReadonlySet<string>): string {
  const candidates = delimiters.map((delimiter) => {
    const lines = parseDelimited(text.slice(0, sniffLength), delimiter);
    const known = lines.map((line) => line.filter((cell) => names.has(cell.trim())).length);
    return { delimiter, known: Math.max(0, ...known), width: lines[0]?.length ?? 0 };
  });
  const [best] = candidates.sort((a, b) => b.known - a.known || b.width - a.width);
  return best!.delimiter;
}

function parseLines(raw: string, names: ReadonlySet<string>): Lines {
  // Programs for the classic Macintosh end lines with CR alone.
  const text = raw.includes('\n') ? raw : raw.replaceAll('\r', '\n');
  return parseDelimited(text, detectDelimiter(text, names));
}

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
  const format = detectPackedFormat(String.fromCharCode(...bytes.subarray(0, 16)));
  if (format === 'zip') return readSheetLines(bytes);
  if (format !== undefined) {
    const rule = `${name} is in ${format} format, which this page cannot read`;
    throw new Error(`${rule}: export it as CSV, or use npx perpetuum`);
  }
  const text = decodeText(bytes, { path: name, encoding });
  return looksLikeJson(text) ? readJsonLines(name, text, rules) : text;
}

/** Reads the lines of a table. `names`: the expected columns. */
export async function readLines(file: TableFile, names: ReadonlySet<string>): Promise<Lines> {
  const listCells = selectListCells(names);
  const content = await readLinesOrText(file, {
    keepsWrappers: hasWrapperColumn(names),
    isListCell: (name) => listCells.has(name),
  });
  return typeof content === 'string' ? parseLines(content, names) : content;
}
