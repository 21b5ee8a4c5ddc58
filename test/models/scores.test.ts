// Quality of models with their defaults on holdout rows: tables of different shape, split the same way on every
// run. test/testdata/tables/README.md and examples/data/README.md name their origins.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { close, train } from '../../src/index.ts';
import { packageFolder } from '../helpers/command.ts';
import { longTest } from '../helpers/long.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-scores-'));
test.after(async () => {
  rmSync(folder, { recursive: true });
  await close();
});

const shipped = (name: string) => join(packageFolder, 'examples/data', name);
const tablePath = (name: string) => join(packageFolder, 'test/testdata/tables', name);
const everyFifth = (row: number) => row % 5 === 4;

type SplitRule = { readonly isHeld: (row: number) => boolean; readonly header?: true };

/** Splits a file into training rows and holdout rows. */
function splitFile(file: string, { isHeld, header }: SplitRule): { data: string; test: string } {
  const lines = gunzipSync(readFileSync(file)).toString('latin1').trimEnd().split('\n');
  const names = header === undefined ? [] : lines.splice(0, 1);
  const write = (name: string, held: boolean): string => {
    const path = join(folder, name);
    const own = lines.filter((_, row) => isHeld(row) === held);
    writeFileSync(path, `${[...names, ...own].join('\n')}\n`);
    return path;
  };
  return { data: write('data.csv', false), test: write('test.csv', true) };
}

type Table = {
  readonly files: () => { readonly data: string; readonly test: string };
  readonly label?: number;
  readonly metric?: 'r2';
  /** The least score by model. */
  readonly least: Readonly<Record<string, number>>;
};

const tables: Readonly<Record<string, Table>> = {
  letter: {
    files: () => splitFile(tablePath('letter.csv.gz'), { isHeld: (row) => row >= 16_000 }),
    label: 0,
    least: { 'random-forest': 0.96, boosting: 0.945 },
  },
  adult: {
    files: () => splitFile(tablePath('adult.csv.gz'), { isHeld: (row) => row >= 32_561 }),
    least: { boosting: 0.872, 'random-forest': 0.858, logistic: 0.848 },
  },
  spambase: {
    files: () => splitFile(tablePath('spambase.csv.gz'), { isHeld: everyFifth, header: true }),
    least: { boosting: 0.94, 'random-forest': 0.94 },
  },
  california: {
    files: () => splitFile(tablePath('california.csv.gz'), { isHeld: everyFifth }),
    metric: 'r2',
    least: { boosting: 0.8, 'random-forest': 0.79 },
  },
  digits: {
    files: () => splitFile(shipped('digits.csv.gz'), { isHeld: everyFifth }),
    least: { 'random-forest': 0.96, boosting: 0.94 },
  },
  a9a: {
    files: () => ({ data: shipped('a9a.gz'), test: shipped('a9a.t.gz') }),
    least: { svm: 0.848, boosting: 0.845 },
  },
};

for (const [name, { files, label, metric = 'accuracy', least }] of Object.entries(tables)) {
  (name === 'digits' ? test : longTest)(
    `default options reach the expected test score: ${name}`,
    async () => {
      const options = { task: metric === 'r2' ? 'regression' : 'classification' };
      const given = { ...files(), ...(label !== undefined && { label }) };
      for (const [model, wanted] of Object.entries(least)) {
        const isTree = model === 'boosting' || model === 'random-forest';
        const job = { ...given, model, threads: 2, consistency: 'bsp' as const };
        const { metrics } = await train({ ...job, ...(isTree && { options }) });
        assert.ok((metrics[metric] ?? 0) >= wanted, `${model}: ${metrics[metric]}`);
      }
    },
  );
}

test.run();
