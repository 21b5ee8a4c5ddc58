// Text of any size, made chunk by chunk and never held as a whole: rows of two classes, whose columns differ a
// little, and ratings.
import { appendFileSync, closeSync, openSync, readFileSync, writeSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';

const linesAtOnce = 20_000;
const [zero, blank, colon, point, lineFeed] = Buffer.from('0 :.\n') as unknown as number[];
const signs = Buffer.from('-+') as unknown as number[];

/** 32 random bits for position `k` of a row. */
function hashBits(row: number, k: number): number {
  let bits = Math.imul(row + 1, 0x9e3779b1) ^ Math.imul(k + 1, 0x85ebca6b);
  bits = Math.imul(bits ^ (bits >>> 16), 0x21f0aaad);
  bits = Math.imul(bits ^ (bits >>> 15), 0x735a2d97);
  return bits ^ (bits >>> 15);
}

/** Writes the last `count` digits of an integer; returns the place behind them. */
function writeDigits(text: Uint8Array, at: number, integer: number, count: number): number {
  let rest = integer | 0;
  for (let place = at + count - 1; place >= at; place--) {
    const left = (rest / 10) | 0;
    text[place] = zero! + rest - 10 * left;
    rest = left;
  }
  return at + count;
}

type Writer = {
  readonly path: string;
  readonly lines: number;
  readonly lineBytes: number;
  /** Writes line `i` to `text`, from place `at` on; returns the place behind it. */
  line(text: Uint8Array, i: number, at: number): number;
};

function writeLines({ path, lines, lineBytes, line }: Writer): string {
  const file = openSync(path, 'w');
  const text = new Uint8Array(linesAtOnce * lineBytes);
  try {
    for (let done = 0; done < lines; done += linesAtOnce) {
      let bytes = 0;
      for (let i = done; i < Math.min(lines, done + linesAtOnce); i++) bytes = line(text, i, bytes);
      writeSync(file, text, 0, bytes);
    }
  } finally {
    closeSync(file);
  }
  return path;
}

const countDigits = (integer: number): number =>
  integer < 10 ? 1 : 1 + countDigits((integer / 10) | 0);

type Rows = Readonly<Record<'rows' | 'each' | 'columns', number>>;

/** Writes `rows` rows of libsvm with `each` numbers that are not 0, of `columns`; returns the path. */
export function writeRows(folder: string, { rows, each, columns }: Rows): string {
  const step = columns / each;
  const widths = Uint8Array.from({ length: columns + 1 }, (_, column) => countDigits(column));
  return writeLines({
    path: join(folder, `rows-${rows}.libsvm`),
    lines: rows,
    lineBytes: 3 + each * (7 + widths[columns]!),
    line(text, row, from) {
      const label = hashBits(row, -1) & 1;
      let at = from;
      text[at++] = signs[label]!;
      at = writeDigits(text, at, 1, 1);
      for (let k = 0; k < each; k++) {
        const bits = hashBits(row, k);
        const column = 1 + ((step * (k + (bits >>> 16) / 65_536)) | 0);
        const thousandths = 1 + ((bits & 0xffff) % 900) + (column % 7 === label ? 99 : 0);
        text[at++] = blank!;
        at = writeDigits(text, at, column, widths[column]!);
        text[at++] = colon!;
        text[at++] = zero!;
        text[at++] = point!;
        at = writeDigits(text, at, thousandths, 3);
      }
      text[at++] = lineFeed!;
      return at;
    },
  });
}

/** Writes a file that repeats the given one, which must fit in memory; returns its path. */
export function repeatFile(path: string, copies: number): string {
  const bytes = readFileSync(path);
  const repeated = join(dirname(path), `${copies}x-${basename(path)}`);
  for (let copy = 0; copy < copies; copy++) appendFileSync(repeated, bytes);
  return repeated;
}

/**
 * Writes ratings from 1 to 5, by four kinds of users and of items, and noise; returns the path. Some items have many
 * ratings, and some pairs several.
 */
export function writeRatings(
  folder: string,
  { ratings, users, items }: Readonly<Record<'ratings' | 'users' | 'items', number>>,
): string {
  const pickKind = (id: number) => hashBits(id, 7) & 3;
  return writeLines({
    path: join(folder, `ratings-${ratings}.txt`),
    lines: ratings,
    lineBytes: 4 + countDigits(users) + countDigits(items),
    line(text, i, from) {
      const bits = hashBits(i, 1);
      const user = 1 + ((users * ((hashBits(i, 0) >>> 0) / 2 ** 32)) | 0);
      const item = 1 + ((items * ((bits >>> 16) / 65_536) ** 2) | 0);
      const rating = 1 + ((pickKind(user) ^ pickKind(item)) + ((bits & 0xff) % 2));
      let at = writeDigits(text, from, user, countDigits(user));
      text[at++] = blank!;
      at = writeDigits(text, at, item, countDigits(item));
      text[at++] = blank!;
      at = writeDigits(text, at, rating, 1);
      text[at++] = lineFeed!;
      return at;
    },
  });
}
