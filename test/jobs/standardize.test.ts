// On the command line, models standardize the columns of tables; in programs they do not.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseCommandLine } from '../../src/apps/cli/arguments/parse.ts';
import type { JobEvent, TrainDone } from '../../src/jobs/job.ts';
import { runJob } from '../../src/jobs/run-job.ts';
import { trainable } from '../helpers/registry.ts';
import { createInlineHost } from '../../src/jobs/host/inline-host.ts';
import { createTestPrng } from '../helpers/lab.ts';
import { formatMessage } from '../../src/base/message.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-alike-'));
test.after(() => rmSync(folder, { recursive: true }));

const prng = createTestPrng(5);
/** Two groups that differ by age, with a salary that has large numbers but no information. */
const rows = Array.from({ length: 120 }, (_, i) => {
  const age = (i % 2 === 0 ? 20 : 60) + prng.below(8);
  return `${age},${30_000 + prng.below(40_000)},${i % 2 === 0 ? 'young' : 'old'}`;
});
const named = join(folder, 'people.csv');
writeFileSync(named, `age,salary,group\n${rows.join('\n')}\n`);
const plain = join(folder, 'plain.csv');
writeFileSync(plain, `${rows.join('\n')}\n`);

async function train(line: string, warnings: string[] = []): Promise<TrainDone> {
  const request = parseCommandLine(['train', ...line.split(' '), '--json'], trainable);
  if (request.kind !== 'job') throw new Error('not a job');
  const hooks = {
    onEvent(event: JobEvent) {
      if (event.kind === 'warning') warnings.push(formatMessage(event.text));
    },
    signal: new AbortController().signal,
  };
  const done = await runJob(request.job, { ...hooks, makeHost: createInlineHost });
  if (done.command !== 'train') throw new Error('not a training');
  return done.result;
}

for (const model of ['kmeans --n-clusters 2', 'logistic', 'pca --n-components 1', 'svm', 'mlr']) {
  test(`standardize: is the default for ${model} on tables, with or without a header`, async () => {
    const label =
      model.startsWith('kmeans') || model.startsWith('pca') ? '--drop group' : '--label group';
    const hash = async (rest: string) => (await train(`${model} ${rest}`)).modelHash;
    const usual = await hash(`${named} ${label}`);
    assert.is(usual, await hash(`${named} ${label} --standardize`));
    assert.is.not(usual, await hash(`${named} ${label} --no-standardize`));
    const place = label.replace('group', '2');
    assert.is(await hash(`${plain} ${place}`), await hash(`${plain} ${place} --standardize`));
  });
}

test('standardize: explicit regularization applies to unscaled columns, with a warning', async () => {
  const hash = async (line: string) => (await train(line)).modelHash;
  const warnings: string[] = [];
  const own = `${named} --lambda 0.01`;
  const given = await train(`logistic ${own}`, warnings);
  assert.is(given.modelHash, await hash(`logistic ${own} --no-standardize`));
  assert.match(warnings.join(), /^salary has \d+ times the scale of age.*--lambda.*--standardize/);
  // That of a kernel is on rows.
  const kernel = `svm ${own} --kernel rbf`;
  assert.is(await hash(kernel), await hash(`${kernel} --standardize`));
});

/** Columns whose sizes differ little, of which the large ones tell the groups apart. */
function createTable(columns: number, sizeOf: (column: number) => number): string {
  const lines = Array.from({ length: 60 }, (_, i) => {
    const cells = Array.from({ length: columns }, (__, j) =>
      (sizeOf(j) * (prng.uniform() + (j < 3 ? i % 2 : 0))).toPrecision(4),
    );
    return `${cells.join(',')},${i % 2 === 0 ? 'young' : 'old'}`;
  });
  const path = join(folder, `${columns}-${sizeOf(2)}.csv`);
  writeFileSync(path, `${lines.join('\n')}\n`);
  return path;
}

test('standardize: is the default of a table of any shape, even if its columns share a unit', async () => {
  const detectDefault = async (data: string) => {
    const usual = (await train(`mlr ${data}`)).modelHash;
    const plainly = (await train(`mlr ${data} --no-standardize`)).modelHash;
    const scaled = (await train(`mlr ${data} --standardize`)).modelHash;
    assert.is.not(plainly, scaled);
    return usual === scaled ? 'scaled' : 'plain';
  };
  const ofOneUnit = (column: number) => (column < 3 ? 9 : 1);
  assert.is(await detectDefault(createTable(80, ofOneUnit)), 'scaled');
  assert.is(await detectDefault(createTable(5, ofOneUnit)), 'scaled');
  assert.is(await detectDefault(createTable(80, (column) => 10 ** (column % 5))), 'scaled');
});

test.run();
