// Reads tables in a browser: delimited text (in the encodings that spreadsheets write), workbooks, and JSON.
import { isGzip, packingOf } from '../../../base/packings.ts';
import { openBook, openSheet } from '../../../data/open/tables/book.ts';
import { plainText } from '../../../data/open/tables/cells.ts';
import { looksJson } from '../../../data/open/tables/json-text.ts';
import { readRecords } from '../../../data/open/tables/records.ts';
import { archiveOf, gunzip } from './archive.ts';

/** Name and content of a file, or of pasted cells. */
export type GivenTable = { readonly name: string; readonly bytes: Uint8Array };
export type Lines = readonly (readonly string[])[];

/** The cells of each line; a quoted cell may have line breaks and the delimiter in it. */
export function cellsOf(text: string, delimiter: string): string[][] {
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
const beginning = 20_000;

/** Decodes text: UTF-16 with a byte order mark, UTF-8, or else Windows-1252. */
function decoded(bytes: Uint8Array): string {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return new TextDecoder('utf-16le').decode(bytes);
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return new TextDecoder('utf-16be').decode(bytes);
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch {
    return new TextDecoder('windows-1252').decode(bytes);
  }
}

/** The delimiter that yields the most known column names. Ties go to the one that yields the most cells. */
export function delimiterOf(text: string, names: ReadonlySet<string>): string {
  const found = delimiters.map((delimiter) => {
    const lines = cellsOf(text.slice(0, beginning), delimiter);
    const known = lines.map((line) => line.filter((cell) => names.has(cell.trim())).length);
    return { delimiter, known: Math.max(0, ...known), width: lines[0]?.length ?? 0 };
  });
  const [best] = found.sort((a, b) => b.known - a.known || b.width - a.width);
  return best!.delimiter;
}

function linesOf(given: string, names: ReadonlySet<string>): Lines {
  // Programs for the classic Macintosh end lines with CR alone.
  const text = given.includes('\n') ? given : given.replaceAll('\r', '\n');
  return cellsOf(text, delimiterOf(text, names));
}

async function sheetLines(bytes: Uint8Array): Promise<Lines> {
  const archive = archiveOf(bytes);
  const { book, sheets } = await openBook(archive, 'the workbook');
  const sheet = sheets.find(({ hidden }) => !hidden) ?? sheets[0];
  const rows = sheet && (await openSheet(archive, sheet, book));
  const lines: (readonly string[])[] = [];
  for await (const { texts } of rows ?? []) lines.push(texts);
  return lines;
}

async function recordLines(path: string, text: string): Promise<Lines> {
  const { names, rows } = await readRecords({ path, pieces: () => [text] });
  const lines: (readonly string[])[] = names === undefined ? [] : [names];
  for await (const row of rows()) lines.push(row.map((cell) => plainText(cell, '.')));
  return lines;
}

/**
 * The lines of a workbook or of JSON, or the text of a delimited file.
 * @throws RangeError for a zip file that is not a workbook, Error for compressed formats other than gzip
 */
export async function linesOrText({ name, bytes }: GivenTable): Promise<Lines | string> {
  if (isGzip(bytes)) return linesOrText({ name, bytes: await gunzip(bytes) });
  const packing = packingOf(String.fromCharCode(...bytes.subarray(0, 16)));
  if (packing === 'zip') return sheetLines(bytes);
  if (packing !== undefined) {
    const rule = `${name} is a file of ${packing}, which this page does not read`;
    throw new Error(`${rule}: save its table as CSV, or give it to npx perpetuum`);
  }
  const text = decoded(bytes);
  return looksJson(text) ? recordLines(name, text) : text;
}

/** Reads the lines of a table. `names`: the expected columns. */
export async function readLines(file: GivenTable, names: ReadonlySet<string>): Promise<Lines> {
  const found = await linesOrText(file);
  return typeof found === 'string' ? linesOf(found, names) : found;
}
