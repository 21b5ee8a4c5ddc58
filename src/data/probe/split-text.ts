// Splits delimited text in memory as a load splits a file, for pages, which have no kernels.
import { createLineNormalizer } from '../convert/normalize-lines.ts';
import { splitCells, type CellRows } from './cells.ts';
import type { TableHints } from './delimiter.ts';
import { readDialect } from './dialect.ts';
import type { HeadLine } from './head.ts';

const probedLines = 200;

function normalize(path: string, text: string, delimiter: string | undefined): string {
  const { push, end } = createLineNormalizer(path, delimiter);
  return push(text) + end();
}

const isFilled = (line: string) => line.trim() !== '';

const takeHead = (text: string): HeadLine[] =>
  text
    .split('\n', probedLines)
    .flatMap((line, at) =>
      isFilled(line) ? { number: at + 1, at, next: at + 1, text: line } : [],
    );

/** The text as the parsers need it, with a line for each record. @throws ERR_DATA for an unclosed quote */
export function normalizeText(path: string, text: string, hints: TableHints = {}): string {
  const head = takeHead(normalize(path, text, undefined));
  return head.length === 0 ? '' : normalize(path, text, readDialect(head, hints).delimiter);
}

/** The cells of the header, if there is one, and of the rows. @throws ERR_DATA for an unclosed quote */
export function splitText(path: string, raw: string, hints: TableHints): CellRows {
  const text = normalizeText(path, raw, hints);
  if (text === '') return [];
  const { delimiter, names, first } = readDialect(takeHead(text), hints);
  const lines = first === undefined ? [] : text.split('\n').slice(first.number - 1);
  const rows = lines.filter(isFilled).map((line) => splitCells(line, delimiter));
  return names.length === 0 ? rows : [names, ...rows];
}
