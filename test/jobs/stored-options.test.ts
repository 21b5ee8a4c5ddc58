// Released names of hyperparameters: what they mean now, and that files keep them. released-options.jsonl has the
// options of release eda83ea8; never rewrite it.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  downgradeJob,
  toStoredOptions,
  upgradeJob,
  upgradeParams,
} from '../../src/base/compat/options.ts';
import { describeSettings, extractDefaults } from '../../src/jobs/checkpoint/identity.ts';
import { packageFolder } from '../helpers/command.ts';
import {
  listDefaults,
  type ModelOptions,
  type OptionSpec,
} from '../../src/models/core/options/options.ts';
import { createRunCard, createRunStartLine } from '../../src/tools/dashboard/run-card.ts';
import { createTrainRequest } from '../helpers/models.ts';
import { specsFor } from '../helpers/registry.ts';
import { parseTrainJob, trainOnSite } from '../helpers/resumed.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-stored-options-'));
test.after(() => rmSync(folder, { recursive: true }));

const released = readFileSync(join(packageFolder, 'test/testdata/released-options.jsonl'), 'utf8')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line) as { model: string; options: OptionSpec[] });

function writeTable(column: string): string {
  const path = join(folder, `${column}.csv`);
  const rows = Array.from({ length: 40 }, (_, i) => `${Math.sin(i)},${1 + (i % 3)},${i % 5 > 2}\n`);
  writeFileSync(path, `x,${column},y\n${rows.join('')}`);
  return path;
}
const data = writeTable('w');

async function saveOptions(line: string): Promise<ModelOptions> {
  const out = join(folder, 'model');
  await trainOnSite(parseTrainJob(`${line} --out ${out}`), { threads: [1] }, () => ({}));
  return (JSON.parse(readFileSync(join(out, 'model.json'), 'utf8')) as { options: ModelOptions })
    .options;
}

test('every model stores its defaults under the released names and values', () => {
  // A rule chooses this default, so only the facts store it.
  const isChosen = (model: string, name: string) => model === 'sparse-coding' && name === 'lambda';
  for (const { model, options } of released)
    assert.equal(
      toStoredOptions(model, listDefaults(specsFor(model))),
      listDefaults(options.filter(({ name }) => !isChosen(model, name))),
      model,
    );
});

test('every released flag and choice is accepted, and stored as it was typed', () => {
  for (const { model, options } of released) {
    for (const { name, choices, default: usual } of options) {
      if (usual === undefined && choices === undefined) {
        const renamed = upgradeJob({ model, options: { [name]: 1 } });
        assert.ok(
          specsFor(model).some((spec) => spec.name in renamed.options),
          `${model} ${name}`,
        );
        assert.is(downgradeJob(renamed).options[name], 1);
        continue;
      }
      for (const value of choices ?? [usual]) {
        const flag =
          typeof value === 'boolean' ? `--${value ? '' : 'no-'}${name}` : `--${name} ${value}`;
        const job = parseTrainJob(`${model} ${data} ${flag}`);
        assert.is(downgradeJob(job).options[name], value, `${model} ${flag}`);
      }
    }
  }
});

test('model.json, run.json and the log have released names after a run with standard flags', async () => {
  const line = `boosting ${data} --n-estimators 3 --reg-lambda 2 --sample-weight w`;
  const defaults = listDefaults(released.find(({ model }) => model === 'boosting')!.options);
  const expected = { ...defaults, trees: 3, lambda: 2, weights: 'w', 'early-stopping': 'no' };
  assert.equal(await saveOptions(line), expected);
  const info = { job: parseTrainJob(line), hosts: [], startedAt: '' };
  assert.equal(
    [createRunCard(info).job.options, createRunStartLine(info).options],
    [expected, expected],
  );
  const search = parseTrainJob(
    `svm ${data} --search loss=hinge,squared_hinge --search max-iter=1,2`,
  );
  assert.equal(downgradeJob(search).search!.space, { loss: ['hinge', 'squared'], passes: [1, 2] });
  assert.equal(upgradeJob(downgradeJob(search)).search, search.search);
});

test('released boosting flags keep their early stopping', () => {
  const parse = (flags: string) => parseTrainJob(`boosting ${data} ${flags}`).options;
  assert.is(parse('--trees 50')['early-stopping'], 'auto');
  assert.is(parse('--search trees=50,60')['early-stopping'], 'auto');
  assert.equal(parse('--early-stopping no'), parse('--no-early-stopping'));
  assert.is(parse('--early-stopping no --held-out 0.2')['early-stopping-rounds'], 20);
});

test('a patience turns early stopping on, but a checkpoint that stored `auto` keeps that', () => {
  for (const flags of ['--n-estimators 50 --early-stopping-rounds 5', '--trees 50 --patience 5']) {
    const now = describeSettings(parseTrainJob(`boosting ${data} ${flags}`), '');
    assert.is(now.job.options['early-stopping'], true, flags);
    const job = { ...now.job, options: { ...now.job.options, 'early-stopping': 'auto' } };
    for (const given of [undefined, now.given, [...now.given, 'early-stopping']])
      assert.is(extractDefaults({ ...now, job, given })['early-stopping'], 'auto', flags);
  }
});

test('conflicting names are an error on the command line; in the library the released one wins', () => {
  assert.throws(() => parseTrainJob(`boosting ${data} --depth 2 --max-depth 3`), /max-depth/);
  assert.equal(upgradeParams('boosting', { depth: 2, maxDepth: 3 }), { maxDepth: 2 });
  assert.equal(upgradeParams('boosting', { maxDepth: 3, depth: 2 }), { maxDepth: 2 });
});

test('neighbours --weights distance names a column if the data has it, and otherwise the weighting', async () => {
  const read = async (line: string) => {
    const { weights, votes } = await saveOptions(`neighbours --weights distance ${line}`);
    return [weights, votes];
  };
  const withColumn = writeTable('distance');
  assert.equal(await read(withColumn), ['distance', 'nearer']);
  assert.equal(await read(data), [undefined, 'distance']);
  assert.equal(await read(`${withColumn} --n-neighbors 3`), [undefined, 'distance']);
});

test('a released name that is passed straight to a model fails an assertion', () => {
  assert.throws(() => createTrainRequest('boosting', {}, { trees: 3 }), /trees/);
});

test.run();
