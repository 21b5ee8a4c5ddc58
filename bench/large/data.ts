// Random data for large models: only its sizes matter.
import { appendFileSync, rmSync } from 'node:fs';
import { createPrng } from '../../src/base/prng.ts';

const { below } = createPrng(1);

/** Lines that are written at once: few, so that their texts are collected while they are young. */
const chunkLines = 200;
/** Entries of a row or a document. */
const each = 50;

/** Writes a file anew, some lines at a time. */
function write(path: string, lines: number, lineOf: (line: number) => string): string {
  rmSync(path, { force: true });
  for (let first = 0; first < lines; first += chunkLines) {
    const length = Math.min(chunkLines, Math.ceil(lines - first));
    appendFileSync(path, Array.from({ length }, (_, i) => `${lineOf(first + i)}\n`).join(''));
  }
  return path;
}

/** `count` ascending numbers up to `most`, each with a value of its own. */
function entries(count: number, most: number, valueOf: () => number): string {
  const width = Math.floor(most / count);
  let text = '';
  for (let i = 0; i < count; i++) text += ` ${1 + i * width + below(width)}:${valueOf()}`;
  return text;
}

/** Documents of 50 different words, 4 tokens of each on average. */
export const documents = (path: string, { tokens, words }: Record<'tokens' | 'words', number>) =>
  write(path, tokens / (4 * each), () => `0${entries(each, words, () => 1 + below(7))}`);

type Ratings = Readonly<Record<'count' | 'users' | 'items', number>>;

/** Every user has as many ratings as the others. */
export const ratings = (path: string, { count, users, items }: Ratings) =>
  write(path, count, (i) => `${i % users} ${below(items)} ${1 + below(5)}`);

type Rows = Readonly<Record<'rows' | 'columns' | 'classes' | 'value', number>>;

/** Rows with 50 entries in random columns. */
export const randomRows = (path: string, { rows, columns, classes, value }: Rows) =>
  write(path, rows, () => `${below(classes)}${entries(each, columns, () => value)}`);

/** Columns that all rows draw from, and entries of a row in them. */
const common = { columns: 10_000, entries: 5 } as const;

/** Rows of two classes in which all of so many columns occur: a row has 5 common columns, and 45 of its own. */
export function longTail(path: string, columns: number): string {
  const own = each - common.entries;
  return write(path, columns / own, (row) => {
    let text = `${below(2)}${entries(common.entries, common.columns, () => 1)}`;
    for (let i = 1; i <= own; i++) text += ` ${common.columns + row * own + i}:1`;
    return text;
  });
}
