// Recognizes the header lines in the middle of concatenated files: lines whose cells are the names of the columns.
import { foldName } from '../../base/column-names.ts';
import { splitCells, isText, type CellRows } from '../probe/cells.ts';
import { positionedError, quoteExcerpt, reorderedHeaderRule } from '../parse/codes.ts';
import type { HeaderRule, Tidying } from './findings.ts';

/** A row of fewer numbers may equal a header such as 0,1,2. */
const MIN_NUMBERED_COLUMNS = 8;
/** The number of names, and of characters of the rows, that are searched for a rare word. */
const CANDIDATES = 16;
const SAMPLE_LENGTH = 2 ** 16;

/** One string, since every parse task gets a copy. Delimiters at the end of a line add no names. */
const joinNames = (cells: readonly string[]) => cells.map(foldName).join('\n').trimEnd();

const sortNames = (names: string) => names.split('\n').filter(Boolean).sort().join('\n');

/** The usual spellings of a word of the names. Lines that have it are split, so it should be rare in the rows. */
function chooseNeedles(names: readonly string[], rows: CellRows): string[] {
  const words = names
    .slice(0, CANDIDATES)
    .flatMap((name) => name.split(/[\s"]/))
    .sort((a, b) => b.length - a.length);
  let sample = '';
  for (let i = 0; i < rows.length && sample.length < SAMPLE_LENGTH; i++) sample += rows[i]!.join();
  const word = words.find((candidate) => !sample.includes(candidate)) ?? words[0]!;
  const [lower, upper] = [word.toLowerCase(), word.toUpperCase()];
  return [...new Set([word, lower, upper, upper.slice(0, 1) + lower.slice(1)])].filter(Boolean);
}

/** Undefined if no line could be told from a row. `rows`: the first ones of the table. */
export function createHeaderRule(
  names: readonly string[],
  delimiter: string,
  rows: CellRows,
): HeaderRule | undefined {
  const texts = names.filter(isText);
  const rule = { names: joinNames(names), delimiter };
  if (texts.length > 0) return { ...rule, needles: chooseNeedles(texts, rows) };
  if (names.length < MIN_NUMBERED_COLUMNS) return undefined;
  return { ...rule, needles: [names.slice(0, MIN_NUMBERED_COLUMNS).join(delimiter)] };
}

/** Whether the cells are the header's names, in any letter case. Numbers count only in the header's order. */
function matchHeader(
  cells: readonly string[],
  { names }: Pick<HeaderRule, 'names'>,
): 'copy' | 'reordered' | undefined {
  const found = joinNames(cells);
  // R writes no name for the column of row names.
  if (found === names || `\n${found}` === names) return 'copy';
  const isReordered = sortNames(found) === sortNames(names) && cells.some(isText);
  return isReordered ? 'reordered' : undefined;
}

/** The rows that do not have the `names`. */
export function omitHeaders(rows: CellRows, names: readonly string[]): CellRows {
  const rule = { names: joinNames(names) };
  const name = foldName(names.findLast(Boolean) ?? '');
  const hasName = (cell: string) => cell.length === name.length && cell.toLowerCase() === name;
  return rows.filter((cells) => !cells.some(hasName) || matchHeader(cells, rule) === undefined);
}

export function matchHeaderLine(line: string, { header }: Tidying = { notes: [] }) {
  if (!header?.needles.some((needle) => line.includes(needle))) return undefined;
  return matchHeader(splitCells(line, header.delimiter), header);
}

/** True if line `number` of a file repeats its header. @throws ERR_DATA if it has the names in another order */
export function isHeaderCopy(
  { path, tidying }: { readonly path: string; readonly tidying?: Tidying | undefined },
  line: string,
  number: number,
): boolean {
  const match = matchHeaderLine(line, tidying);
  if (match !== 'reordered') return match === 'copy';
  throw positionedError(path, number, 1, reorderedHeaderRule, quoteExcerpt(line));
}
