// Small made-up files of each kind, for tests that train all models.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import { createTestPrng } from './lab.ts';

const words = ['river', 'bridge', 'boat', 'market', 'price', 'bank'];
const many = <T>(count: number, make: (i: number) => T) =>
  Array.from({ length: count }, (_, i) => make(i));

/** Paths of files that are there until the test file ends. */
export function smallData(name: string) {
  const folder = mkdtempSync(join(tmpdir(), `perpetuum-${name}-`));
  test.after(() => rmSync(folder, { recursive: true }));
  const prng = createTestPrng(3);
  const put = (file: string, lines: readonly string[]): string => {
    const path = join(folder, file);
    writeFileSync(path, `${lines.join('\n')}\n`);
    return path;
  };
  const rows = (labelOf: (a: number, b: number) => number | string) =>
    many(90, () => {
      const [a, b, c] = [prng.uniform(), prng.uniform(), prng.below(9)];
      return `${a},${b},${c},${labelOf(a, b)}`;
    });
  /** So many columns that hosts share them: a few of all rows, and those of one alone. */
  const broad = (classes: number) => {
    const lines = many(80, (i) => {
      const own = many(210, (j) => `${30 + i * 210 + j}:0.1`);
      const cells = many(20, (j) => `${j + 1}:${prng.below(9) / 8}`);
      return `${prng.below(classes)} ${[...cells, ...own].join(' ')}`;
    });
    return put(`broad-${classes}.svm`, lines);
  };
  return {
    classes: put('classes.csv', ['a,b,c,y', ...rows((a, b) => (a + b > 1 ? 'high' : 'low'))]),
    numbers: put('numbers.csv', ['a,b,c,y', ...rows((a, b) => a + b)]),
    ratings: put('ratings.csv', [
      'user,item,rating',
      ...many(600, (i) => `u${i % 30},i${Math.floor(i / 30)},${1 + prng.below(5)}`),
    ]),
    /** SGD diverges on the one that is far from the others, until its steps are short. */
    uneven: put('uneven.csv', [
      'user,item,rating',
      ...many(2400, (i) => `${i % 60},${Math.floor(i / 60)},${i === 7 ? 1e4 : (3 * i) % 5}`),
    ]),
    texts: put('texts.tsv', [
      'label\ttext',
      ...many(60, (i) => {
        const text = many(9, () => words[prng.below(3) + 3 * (i % 2)]).join(' ');
        return `${i % 2 === 0 ? 'water' : 'money'}\t${text}`;
      }),
    ]),
    /** More numbers in a row than a pass of pca finds directions. */
    wide: put('wide.csv', [
      many(80, (j) => `n${j}`).join(','),
      ...many(60, () => {
        const [a, b] = [prng.uniform(), prng.uniform()];
        return many(80, (j) => a * (j % 3) + b * (j % 5) + prng.uniform()).join(',');
      }),
    ]),
    /** Enough rows for threads to share them out. */
    get long() {
      const lines = many(40_000, () => {
        const digits = many(12, () => prng.below(10));
        return `${digits.join(',')},${digits[0]! + digits[1]! > 9 ? 'high' : 'low'}`;
      });
      return put('long.csv', lines);
    },
    /** More columns than rows, most cells of which are 0. */
    get sparse() {
      const lines = many(80, (i) => {
        const columns = [...new Set(many(110, () => prng.below(1700)))].sort((a, b) => a - b);
        const cells = columns.map((j) => `${j + 1}:${(1 + prng.below(9)) / 8}`);
        return `${i % 2} ${cells.join(' ')}`;
      });
      return put('sparse.svm', lines);
    },
    get broad() {
      return broad(2);
    },
    get broadClasses() {
      return broad(5);
    },
  };
}
