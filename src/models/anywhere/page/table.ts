// Finds the columns of a model in the lines of a table.
import { deduplicateNames } from '../../../base/column-names.ts';
import { findIndices, maxBy, upTo } from '../../../base/lists.ts';
import { listSavedColumns } from '../../../data/table/saved-columns.ts';
import { dropTotalRows } from '../../../data/tidy/totals.ts';
import type { Schema } from '../../../engine/dataset/schema.ts';
import { listRequiredColumns, nameAllColumns, nameColumn } from './columns.ts';
import type { Lines } from './read-table.ts';

export type Table = {
  readonly names: readonly string[];
  readonly rows: Lines;
};

/** Number of leading lines searched for the header, since titles may precede it. */
const headerSearchLines = 20;

const quoteNames = (names: readonly string[]) => names.map((name) => `"${name}"`).join(', ');

/** A name in lower case, without spaces and punctuation: people write "Last login days" for last_login_days. */
const normalizeName = (name: string) =>
  name
    .normalize('NFC')
    .toLowerCase()
    .replace(/[^\p{L}\p{N}]/gu, '');

/** Returns a function that maps a header line to the model's column names. Unknown names are kept. */
function createHeaderMapper(
  required: readonly string[],
): (line: readonly string[]) => readonly string[] {
  const known = new Set(required);
  const keys = required.map(normalizeName);
  const byNormalized = new Map(keys.map((key, i) => [key, required[i]!]));
  return (line) => {
    const names = deduplicateNames(line.map((cell) => cell.normalize('NFC').trim()));
    // If some of the model's columns differ only in punctuation or case, names must match exactly.
    if (byNormalized.size < required.length) return names;
    return names.map((name) => {
      const match = known.has(name) ? name : byNormalized.get(normalizeName(name));
      return match === undefined || (match !== name && names.includes(match)) ? name : match;
    });
  };
}

/** Columns without a name are matched in their order: with all such columns of the training data, or with some. */
function fillNames(names: readonly string[], schema: Schema): readonly string[] {
  const unnamed = listSavedColumns(schema).filter(({ name }) => name === '' || !schema.named);
  const empty = findIndices(names, (name) => name === '');
  const matched = [
    unnamed,
    unnamed.filter(({ role }) => role !== 'label'),
    unnamed.filter(({ role }) => role === 'needed'),
  ].find(({ length }) => length === empty.length);
  if (matched === undefined) return names;
  return names.map((name, i) => name || nameColumn({ name, at: matched[empty.indexOf(i)]!.at }));
}

/**
 * Finds the table in `lines`. If the training data had a header, it is the line with the most of its names.
 * @throws Error if a required column is missing
 */
export function findTable(lines: Lines, schema: Schema): Table {
  const required = listRequiredColumns(nameAllColumns(schema));
  const known = new Set(required);
  const candidates = schema.named
    ? lines.slice(0, headerSearchLines).map(createHeaderMapper(required))
    : [upTo(lines[0]?.length ?? 0).map(() => '')];
  const headers = candidates.map((line) => fillNames(line, schema));
  const counts = headers.map((line) => new Set(line.filter((cell) => known.has(cell))).size);
  const at = counts.indexOf(maxBy(counts));
  const names = headers[at] ?? [];
  const missing = required.filter((name) => !names.includes(name));
  if (missing.length > 0) {
    const columns = missing.length === 1 ? 'the column' : 'the columns';
    const found = schema.named ? quoteNames(names) : `${names.length} columns`;
    const actual = names.length === 0 ? 'It is empty.' : `It has ${found}.`;
    throw new Error(`The table lacks ${columns} ${quoteNames(missing)}. ${actual}`);
  }
  const body = schema.named ? lines.slice(at + 1) : lines;
  const rows = body.filter((cells) => cells.some((cell) => cell.trim() !== ''));
  return { names, rows: dropTotalRows(rows) };
}
