// Data that takes 1.6 MB in memory, and a training that may take less, so that it reads its rows from a file. Tests
// look into its folder for temporary files.
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readlinkSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative, sep } from 'node:path';
import * as assert from 'uvu/assert';
import { test } from 'uvu';
import type { JobEvent } from '../../src/jobs/job.ts';
import { listLeftovers } from './command.ts';
import { createTestPrng } from './lab.ts';
import { trainOn } from './models.ts';
import { formatMessage } from '../../src/base/message.ts';

/** Several chunks of text. */
export const rows = 10_000;
const columns = 40;
/** Bytes that a training may take. */
export const memory = 1_500_000;

const { uniform, below } = createTestPrng(5);
const many = <T>(count: number, make: (i: number) => T) =>
  Array.from({ length: count }, (_, i) => make(i));

/** Values of a row whose columns say its class, some more than others. */
const row = (label: number, classes: number) =>
  many(columns, (j) =>
    j % 2 === below(2) ? Number((uniform() + (j % classes === label ? 1 : 0)).toFixed(3)) : 0,
  );

type SparseFileOptions = {
  readonly classes: number;
  /** Number of the first column. */
  readonly base: number;
  /** Rows of a class lie together, and the first has most of them. */
  readonly sorted?: boolean;
};

/** Writes libsvm; returns its path. */
export function writeSparse(
  path: string,
  { classes, base, sorted = false }: SparseFileOptions,
): string {
  const lines = many(rows, (i) => {
    const label = sorted ? Math.floor(classes * (i / rows) ** 2) : i % classes;
    const cells = row(label, classes).flatMap((x, j) => (x === 0 ? [] : [`${j + base}:${x}`]));
    return `${label} ${cells.join(' ')}\n`;
  });
  writeFileSync(path, lines.join(''));
  return path;
}

/** Writes a table with two labels, whose first rows are bytes and whose later ones are not. */
export function writeTable(path: string, [first, second] = ['no', 'yes']): string {
  const head = `${many(columns, (j) => `c${j}`).join(',')},class\n`;
  const lines = many(rows, (i) => {
    const cells = row(i % 2, 2).map((x) => (i < rows / 2 ? Math.ceil(x) : x));
    return `${cells.join(',')},${i % 2 === 0 ? first : second}\n`;
  });
  writeFileSync(path, head + lines.join(''));
  return path;
}

/** Writes ratings, some of them of the same pair; returns the path. */
export function writeRatings(path: string, ids: 'numbers' | 'names'): string {
  const before = ids === 'names' ? 'x' : '';
  const lines = many(rows, () => {
    const [user, item] = [1 + below(300), 1 + below(90)];
    return `${before}${user},${before}${item},${1 + ((user * item + below(2)) % 5)}\n`;
  });
  writeFileSync(path, `user,item,rating\n${lines.join('')}`);
  return path;
}

const descriptors = '/proc/self/fd';

/** The folders of a test file, which are removed in the end. */
export function createDiskFixture() {
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-rows-'));
  const disk = join(folder, 'disk');
  mkdirSync(disk);
  const before = process.env['TMPDIR'];
  process.env['TMPDIR'] = disk;
  test.after(() => {
    if (before === undefined) delete process.env['TMPDIR'];
    else process.env['TMPDIR'] = before;
    rmSync(folder, { recursive: true, force: true });
  });

  /**
   * The folders of spill files, including those of files that are unlinked but still open. A new file briefly has both a
   * name and a descriptor, and counts once.
   */
  function filesLeft(): readonly string[] {
    if (!existsSync(descriptors)) return listLeftovers(disk);
    const open = readdirSync(descriptors).flatMap((name) => {
      try {
        return [readlinkSync(join(descriptors, name))];
      } catch {
        return []; // The one that listed them is closed.
      }
    });
    const openFolders = open
      .filter((path) => path.startsWith(disk + sep))
      .map((path) => relative(disk, path).split(sep)[0]!.replace(' (deleted)', ''));
    return [...new Set([...listLeftovers(disk), ...openFolders])];
  }

  /**
   * Trains within `memory`, or for models that keep much of each row with all rows in a file; checks that they were
   * read from there, and that it is gone.
   */
  async function trainFromFile(model: string, job: Parameters<typeof trainOn>[1]) {
    const isLarge = /^(sv[mr]|lasso|elastic-net|boosting|random-forest|mf)$/.test(model);
    const told: string[] = [];
    let files = 0;
    const onEvent = (event: JobEvent) => {
      if (event.kind === 'facts') told.push(formatMessage(event.text));
      if (event.kind === 'progress') files = Math.max(files, filesLeft().length);
    };
    const where = isLarge ? { spill: disk } : { memory };
    const done = await trainOn(model, { ...job, ...where, onEvent });
    if (!isLarge) assert.match(told.join('\n'), /rows are kept in .*disk during training/);
    const sets = job.test === undefined ? 1 : 2;
    assert.is(files, sets, 'all was read from files');
    assert.equal(filesLeft(), []);
    return done;
  }
  return { folder, disk, filesLeft, trainFromFile };
}
