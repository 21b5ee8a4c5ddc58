// Models of the library are evaluated as on the command line, and keep the operating point that they were given.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { ClassificationModel } from '../../../src/apps/api/fitted/classification-model.ts';
import { LogisticRegression } from '../../../src/index.ts';
import { Lasso } from '../../../src/apps/api/estimators/predicting.ts';
import { load } from '../../../src/apps/api/fitted/load.ts';
import { crossValidate } from '../../../src/apps/api/selection/cross-validation.ts';
import { close } from '../../../src/apps/api/hosts/shared-hosts.ts';
import { parseCommandLine } from '../../../src/apps/cli/arguments/parse.ts';
import { runJob } from '../../../src/jobs/run-job.ts';
import { trainable } from '../../helpers/registry.ts';
import { createInlineHost } from '../../../src/jobs/host/inline-host.ts';
import { createTestPrng } from '../../helpers/lab.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-report-'));
test.after(async () => {
  await close();
  rmSync(folder, { recursive: true });
});

const prng = createTestPrng(11);
const people = Array.from({ length: 300 }, (_, i) => {
  const idle = prng.below(100);
  return { idle, shop: `s${i % 20}`, day: i, left: prng.below(100) < idle / 2 ? 'yes' : 'no' };
});
const columns = people.map(({ idle, left }) => ({ idle, left }));

test('report: has per-class metrics and a baseline', async () => {
  const model = await new LogisticRegression().fit(columns, 'left');
  const report = await model.report(columns);
  const yes = people.filter(({ left }) => left === 'yes').length;
  assert.equal(
    report.classes.map(({ label, support }) => [label, support]),
    [
      ['no', 300 - yes],
      ['yes', yes],
    ],
  );
  assert.is(report.baseline.accuracy, (300 - yes) / 300);
  const { accuracy, auc } = await model.score(columns);
  assert.equal([accuracy, auc], [report.accuracy, report.auc]);
  assert.ok(auc > 0.6 && auc < 0.95);
  const line = await new Lasso().fit(
    people.map(({ idle }) => ({ idle, twice: 2 * idle })),
    'twice',
  );
  const { baseline, rmse } = await line.report(
    people.map(({ idle }) => ({ idle, twice: 2 * idle })),
  );
  assert.ok(rmse < baseline.rmse / 10);
});

test('report: the decision threshold is saved and applies to all predictions', async () => {
  const file = join(folder, 'people.csv');
  writeFileSync(
    file,
    ['idle,left', ...columns.map(({ idle, left }) => `${idle},${left}`)].join('\n'),
  );
  const out = join(folder, 'model');
  const line = `train logistic ${file} --threshold 0.2 --positive yes --json --out ${out}`;
  const request = parseCommandLine(line.split(' '), trainable);
  if (request.kind !== 'job') throw new Error('not a job');
  const hooks = { onEvent: () => undefined, signal: new AbortController().signal };
  await runJob(request.job, { ...hooks, makeHost: createInlineHost });
  const model = await load(out);
  assert.instance(model, ClassificationModel);
  const rows = columns.map(({ idle }) => ({ idle }));
  const shares = await (model as ClassificationModel).predictProba(rows);
  const wanted = shares.map(([, yes = 0]) => (yes >= 0.2 ? 'yes' : 'no'));
  assert.ok(wanted.filter((label) => label === 'yes').length > 100);
  assert.equal(await model.predict(rows), wanted);
  assert.equal(
    rows.map((row) => model.predictOne(row)),
    wanted,
  );
  const right = wanted.filter((label, i) => label === columns[i]!.left).length;
  assert.is((await model.score(columns))['accuracy'], right / 300);
});

test('cross-validation: keeps groups together, and trains on earlier rows', async () => {
  const seen: {
    train: readonly (typeof people)[number][];
    held: readonly (typeof people)[number][];
  }[] = [];
  const model = {
    params: {},
    clone: () => model,
    fit(train: readonly (typeof people)[number][]) {
      const score = (held: readonly (typeof people)[number][]) => {
        seen.push({ train, held });
        return Promise.resolve({ accuracy: 1 });
      };
      return Promise.resolve({ score });
    },
  };
  const shops = people.map(({ shop }) => shop);
  await crossValidate(model, people, 'left', { cv: 4, groups: shops });
  for (const { train, held } of seen.splice(0)) {
    const known = new Set(train.map(({ shop }) => shop));
    assert.not.ok(held.some(({ shop }) => known.has(shop)));
  }
  await crossValidate(model, people, 'left', { cv: 4, time: 'day' });
  for (const { train, held } of seen.splice(0)) {
    const last = Math.max(...train.map(({ day }) => day));
    assert.ok(held.every(({ day }) => day > last));
  }
  await crossValidate(model, people, 'left', { cv: 4, groups: 'shop' });
  assert.not.ok(
    seen.some(({ train }) => train.some((row) => 'shop' in row)),
    'it is no feature',
  );
});

test.run();
