// Synthetic data of six shapes: files of rows to train on and of others to test on.
//
//   tall     200,000 rows of 10 numbers, two classes
//   wide     300 rows of 20,000 numbers, two classes
//   broad    20,000 rows of 1,000 numbers, two classes
//   tiny     100 rows of 5 numbers, two classes
//   classes  20,000 rows of 20 numbers, 250 classes
//   zeros    20,000 rows of 10,000 columns, of which 20 are not 0 (libsvm text)
//
// A table has the class of a row in `kind` and a number in `amount`; libsvm text has a file for each of them.
import { closeSync, existsSync, openSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createPrng, type Prng } from '../../../src/base/prng.ts';
import { smoke } from '../../bench.ts';
import { work } from '../data.ts';

export type Sizes = {
  readonly rows: number;
  readonly columns: number;
  readonly classes: number;
  /** Entries of a row that are not 0; by default all are numbers. */
  readonly entries?: number;
};

const all = {
  tall: { rows: 200_000, columns: 10, classes: 2 },
  wide: { rows: 300, columns: 20_000, classes: 2 },
  broad: { rows: 20_000, columns: 1000, classes: 2 },
  tiny: { rows: 100, columns: 5, classes: 2 },
  classes: { rows: 20_000, columns: 20, classes: 250 },
  zeros: { rows: 20_000, columns: 10_000, classes: 2, entries: 20 },
} as const satisfies Record<string, Sizes>;

export type Shape = keyof typeof all;
export const shapes = Object.keys(all) as Shape[];
/** A smoke run has at most 200 rows, 40 columns and 5 classes. */
export const getShapeSizes = (shape: Shape): Sizes => {
  const sizes: Sizes = all[shape];
  if (!smoke) return sizes;
  const columns = Math.max(5, Math.min(40, sizes.columns));
  const classes = Math.min(5, sizes.classes);
  return { ...sizes, rows: Math.min(200, sizes.rows), columns, classes };
};

export type Files = { readonly train: string; readonly test: string };

/** Writes a file of that many lines, unless it is there. */
function write(name: string, head: string, rows: number, lineOf: (row: number) => string): string {
  const path = join(work, name);
  if (existsSync(path)) return path;
  const file = openSync(`${path}.new`, 'w');
  writeFileSync(file, head);
  for (let row = 0; row < rows; row++) writeFileSync(file, `${lineOf(row)}\n`);
  closeSync(file);
  renameSync(`${path}.new`, path);
  return path;
}

const testRows = (rows: number) => Math.max(100, Math.min(10_000, rows / 10));

/** The centre of each class in the columns that tell classes apart: at most 50 of them. */
function drawClassCentres({ columns, classes }: Sizes): readonly (readonly number[])[] {
  const { uniform } = createPrng(11);
  const telling = Math.min(columns, 50);
  return Array.from({ length: classes }, () => Array.from({ length: telling }, uniform));
}

function tableLine(sizes: Sizes, places: ReturnType<typeof drawClassCentres>, prng: Prng): string {
  const kind = prng.below(sizes.classes);
  const place = places[kind]!;
  const x = Array.from({ length: sizes.columns }, (_, j) => {
    const own = place[j];
    return own === undefined ? prng.uniform() : (own + 2 * prng.uniform()) / 3;
  });
  const sum = place.reduce((total, _, j) => total + (j % 3 === 0 ? -1 : 1) * x[j]!, 0);
  const amount = sum + 4 * x[0]! * x[1]! + prng.uniform();
  return `${x.map((value) => value.toFixed(4)).join()},${amount.toFixed(4)},k${kind}`;
}

function sparseLine(sizes: Sizes, numbers: boolean, prng: Prng): string {
  // Common columns come first.
  const picked = Array.from({ length: sizes.entries! }, () =>
    Math.floor(sizes.columns * prng.uniform() ** 2),
  );
  const cells = [...new Set(picked)].sort((a, b) => a - b);
  const sum = cells.reduce((total, j) => total + ((j * 7) % 11) - 5, 4 * prng.uniform() - 2);
  const label = numbers ? sum.toFixed(3) : sum > 0 ? '+1' : '-1';
  return `${label} ${cells.map((j) => `${j + 1}:${(1 + (j % 4)) / 4}`).join(' ')}`;
}

/** Files of a shape, of rows with a class or a number to predict. */
export function prepareShapeFiles(shape: Shape, numbers: boolean): Files {
  const sizes = getShapeSizes(shape);
  const places = drawClassCentres(sizes);
  const file = (end: string, seed: number, rows: number) => {
    const prng = createPrng(seed);
    if (sizes.entries !== undefined) {
      const name = `${shape}-${numbers ? 'numbers' : 'signs'}${end}.svm`;
      return write(name, '', rows, () => sparseLine(sizes, numbers, prng));
    }
    const names = Array.from({ length: sizes.columns }, (_, j) => `c${j}`);
    const head = `${names.join()},amount,kind\n`;
    return write(`${shape}${end}.csv`, head, rows, () => tableLine(sizes, places, prng));
  };
  return { train: file('', 12, sizes.rows), test: file('.t', 13, testRows(sizes.rows)) };
}
