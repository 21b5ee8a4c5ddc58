// Stored names of hyperparameters: what they mean, and that files keep them. released-options.jsonl has the
// options of release eda83ea8; never rewrite it.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { downgradeJob, toStoredOptions, upgradeJob } from '../../src/base/stored-names/options.ts';
import { describeSettings, extractDefaults } from '../../src/jobs/checkpoint/identity.ts';
import { packageFolder } from '../helpers/command.ts';
import {
  listDefaults,
  type ModelOptions,
  type OptionSpec,
} from '../../src/models/core/options/options.ts';
import type { TrainJob } from '../../src/jobs/job.ts';
import { createRunCard, createRunStartLine, readCard } from '../../src/tools/dashboard/run-card.ts';
import type { LogLine } from '../../src/tools/dashboard/log-line.ts';
import { fromStoredLine, toStoredLine } from '../../src/tools/dashboard/stored-line.ts';
import { createTrainRequest } from '../helpers/models.ts';
import { specsFor } from '../helpers/registry.ts';
import { parseTrainJob, trainOnSite } from '../helpers/resumed.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-stored-options-'));
test.after(() => rmSync(folder, { recursive: true }));

const released = readFileSync(join(packageFolder, 'test/testdata/released-options.jsonl'), 'utf8')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line) as { model: string; options: OptionSpec[] });

const data = join(folder, 'data.csv');
const rows = Array.from({ length: 40 }, (_, i) => `${Math.sin(i)},${1 + (i % 3)},${i % 5 > 2}\n`);
writeFileSync(data, `x,w,y\n${rows.join('')}`);

async function saveOptions(line: string): Promise<ModelOptions> {
  const out = join(folder, 'model');
  await trainOnSite(parseTrainJob(`${line} --out ${out}`), { threads: [1] }, () => ({}));
  return (JSON.parse(readFileSync(join(out, 'model.json'), 'utf8')) as { options: ModelOptions })
    .options;
}

test('every model stores its defaults under the released names and values', () => {
  // Rules choose these defaults, so only the facts and settings store them.
  const isChosen = (model: string, name: string) =>
    ['sparse-coding lambda', 'lda optimize-interval'].includes(`${model} ${name}`);
  for (const { model, options } of released)
    assert.equal(
      toStoredOptions(model, listDefaults(specsFor(model))),
      listDefaults(options.filter(({ name }) => !isChosen(model, name))),
      model,
    );
});

test('every stored option and choice has a flag, which is stored as it was', () => {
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
        const flag = Object.entries(upgradeJob({ model, options: { [name]: value } }).options)
          .map(([key, each]) =>
            typeof each === 'boolean' ? `--${each ? '' : 'no-'}${key}` : `--${key} ${String(each)}`,
          )
          .join(' ');
        const job = parseTrainJob(`${model} ${data} ${flag}`.trim());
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
    [
      createRunCard(info).job.options,
      (toStoredLine(createRunStartLine(info), 'boosting') as TrainJob).options,
    ],
    [expected, expected],
  );
  const stored = toStoredLine(createRunStartLine(info), 'boosting') as LogLine;
  assert.is(fromStoredLine(stored, 'boosting').options['reg-lambda'], 2);
  const search = parseTrainJob(
    `svm ${data} --search loss=hinge,squared_hinge --search max-iter=1,2`,
  );
  assert.equal(downgradeJob(search).search!.space, { loss: ['hinge', 'squared'], passes: [1, 2] });
  assert.equal(upgradeJob(downgradeJob(search)).search, search.search);
});

test('a patience turns early stopping on, but a checkpoint that stored `auto` keeps that', () => {
  const flags = '--n-estimators 50 --early-stopping-rounds 5';
  const now = describeSettings(parseTrainJob(`boosting ${data} ${flags}`), '');
  assert.is(now.job.options['early-stopping'], true);
  const job = { ...now.job, options: { ...now.job.options, 'early-stopping': 'auto' } };
  for (const given of [undefined, now.given, [...now.given, 'early-stopping']])
    assert.is(extractDefaults({ ...now, job, given })['early-stopping'], 'auto');
});

test('run.json is read with standard names; its weight column `distance` is a weighting if the log says so', async () => {
  const job = parseTrainJob(`neighbours ${data} --n-neighbors 3 --sample-weight distance`);
  const card = createRunCard({ job, hosts: [], startedAt: '' });
  writeFileSync(join(folder, 'run.json'), JSON.stringify(card));
  const read = async () => {
    const { options } = (await readCard(folder)).job;
    return [options['n-neighbors'], options['sample-weight'], options['weights']];
  };
  assert.equal(await read(), [3, 'distance', 'triangular']);
  const line = { kind: 'facts', text: 'neighbour weighting: distance; no sample weights' };
  writeFileSync(join(folder, 'events.jsonl'), JSON.stringify(line));
  assert.equal(await read(), [3, undefined, 'distance']);
});

test('a released name that is passed straight to a model fails an assertion', () => {
  assert.throws(() => createTrainRequest('boosting', {}, { trees: 3 }), /trees/);
});

test.run();
