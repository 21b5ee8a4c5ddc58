// Checkpoints written by releases resume to the same model (or objective, if
// the solver was removed), which catches changes to a model's state. For later
// releases, see stored-checkpoints.test.ts.
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { isState } from '../../src/jobs/checkpoint/files.ts';
import type { JobEvent, TrainJob } from '../../src/jobs/job.ts';
import { packageFolder, withFolder } from '../helpers/command.ts';
import { checkMigration, findLegacyState } from '../helpers/migrated.ts';
import { parseTrainJob, trainOnSite } from '../helpers/resumed.ts';
import { formatMessage } from '../../src/base/message.ts';

const stored = join(packageFolder, 'test/testdata/states');

type Training = {
  readonly line: string;
  /** Threads of each host that wrote the state; one host by default. */
  readonly threads?: readonly number[];
  /** Partitions of the release, where later ones have others by default. */
  readonly partitions?: number;
  /** Share by which the objective may differ: each host has a part of the state, or the arithmetic has changed since. */
  readonly near?: number;
  /** No options state how its release scaled labels or weights, so the uninterrupted run is upgraded too. */
  readonly isUpgraded?: true;
  /** Options that state the data-dependent defaults of its release, which it keeps. */
  readonly defaults?: string;
};

/** 0.05 times the standard deviation of the ratings. */
const alsDefaults = '--lambda 0.066186';

/** Trainings of 2076bdf8, by the folder of their state. Options have their values in the release, where later defaults may differ. */
const first: Readonly<Record<string, Training>> = {
  boosting: { line: 'boosting classes.csv --n-estimators 8 --early-stopping=auto --max-depth 5' },
  cnn: {
    line: 'cnn ../releases/2076bdf8/photos/photos --layers "conv 2, pool, 4" --max-iter 6 --consistency bsp',
  },
  dml: { line: 'dml classes.csv --n-components 2 --tol 0 --max-iter 12', near: 1e-6 },
  dnn: {
    line: 'dnn classes.csv --hidden-layer-sizes 8 --max-iter 5 --batch-size 16 --consistency bsp',
  },
  'elastic-net': { line: 'elastic-net numbers.csv --loss huber --path 9', isUpgraded: true },
  kmeans: { line: 'kmeans classes.csv --n-clusters 5 --tol 0 --n-init 3' },
  lasso: { line: 'lasso numbers.csv --path 9 --alpha-ratio 0.01' },
  lda: { line: 'lda texts.tsv --n-components 8 --max-iter 6', defaults: '--optimize-interval 0' },
  logistic: { line: 'logistic classes.csv --lambda 1e-4' },
  medlda: { line: 'medlda texts.tsv --n-components 4 --max-iter 6' },
  mf: { line: 'mf ratings.csv --n-components 5 --max-iter 7' },
  'mf-als': {
    line: 'mf ratings.csv --solver als --n-components 5 --max-iter 6 --tol 0',
    near: 2e-3,
    defaults: alsDefaults,
  },
  // Its rows lie block by block.
  'mf-ccd': {
    line: 'mf ratings.csv --solver ccd --n-components 20 --max-iter 9 --tol 0',
    near: 2e-3,
    defaults: alsDefaults,
  },
  mlr: { line: 'mlr classes.csv --lambda 1e-4' },
  'mlr-sgd': {
    line: 'mlr classes.csv --solver sgd --max-iter 5 --consistency bsp',
    defaults: `--standardize --lambda ${0.3 / 90}`,
  },
  nmf: { line: 'nmf wide.csv --n-components 2 --max-iter 40 --tol 0', near: 1e-6 },
  pca: { line: 'pca wide.csv --n-components 3 --tol 0 --max-iter 9', near: 1e-6 },
  program: {
    line: '../releases/2076bdf8/program/line.mjs numbers.csv --max-iter 6 --consistency bsp',
  },
  'random-forest': { line: 'random-forest classes.csv --n-estimators 40' },
  'sparse-coding': {
    line: 'sparse-coding wide.csv --n-components 3 --max-iter 6 --tol 0',
    defaults: '--alpha 1',
    near: 1e-6,
  },
  svm: { line: 'svm classes.csv --tol 1e-9' },
  svr: { line: 'svr numbers.csv --tol 1e-9 --partitions 2' },
  'on-hosts/lda': {
    line: 'lda texts.tsv --n-components 8 --max-iter 6',
    defaults: '--optimize-interval 0',
    threads: [2, 1],
    partitions: 16,
  },
  'on-hosts/lasso': { line: 'lasso numbers.csv --path 9', threads: [2, 1] },
  'on-hosts/dnn': {
    line: 'dnn classes.csv --hidden-layer-sizes 8 --max-iter 5 --batch-size 16 --consistency bsp',
    threads: [2, 1],
    near: 0.2,
  },
  'in-files/lda': {
    line: 'lda texts.tsv --n-components 8 --max-iter 6',
    defaults: '--optimize-interval 0',
    threads: [2, 1],
  },
  'in-files/mf': {
    line: 'mf ratings.csv --n-components 5 --max-iter 7',
    threads: [2, 1],
    near: 1e-6,
  },
};

const twoHosts = [2, 1];
const net = '--max-iter 6 --batch-size 16 --consistency bsp';

/** Trainings of 6108e216. */
const second: Readonly<Record<string, Training>> = {
  'boosting-weights': {
    line: 'boosting numbers.csv --n-estimators 8 --early-stopping=auto --max-depth 3 --sample-weight b',
    isUpgraded: true,
  },
  'forest-weights': {
    line: 'random-forest classes.csv --n-estimators 40 --sample-weight b',
    isUpgraded: true,
  },
  huber: { line: 'elastic-net numbers.csv --loss huber --path 9', isUpgraded: true },
  'kmeans-weights': {
    line: 'kmeans classes.csv --n-clusters 5 --tol 0 --sample-weight b',
    isUpgraded: true,
  },
  'logistic-weights': {
    line: 'logistic classes.csv --lambda 1e-4 --sample-weight b',
    isUpgraded: true,
  },
  'mf-als': {
    line: 'mf ratings.csv --solver als --n-components 5 --max-iter 6 --tol 0',
    near: 2e-3,
    defaults: alsDefaults,
  },
  pca: { line: 'pca wide.csv --n-components 3 --tol 0 --max-iter 9', near: 1e-6 },
  'svr-hinge': { line: 'svr numbers.csv --loss epsilon_insensitive --tol 1e-9', isUpgraded: true },
  'two-hosts-boosting': {
    line: 'boosting classes.csv --n-estimators 8 --early-stopping=auto --max-depth 5',
    threads: twoHosts,
  },
  'two-hosts-dnn': {
    line: `dnn classes.csv --hidden-layer-sizes 8 ${net}`,
    threads: twoHosts,
    near: 0.2,
  },
  'two-hosts-kmeans': {
    line: 'kmeans classes.csv --n-clusters 5 --tol 0 --n-init 3',
    threads: twoHosts,
  },
  'two-hosts-lasso': { line: 'lasso numbers.csv --path 9', threads: twoHosts },
  'two-hosts-logistic': { line: 'logistic classes.csv --lambda 1e-4', threads: twoHosts },
  'two-hosts-mf': {
    line: 'mf ratings.csv --n-components 5 --max-iter 7',
    threads: twoHosts,
    near: 1e-6,
  },
  'two-hosts-lda-in-files': {
    line: 'lda texts.tsv --n-components 8 --max-iter 6',
    defaults: '--optimize-interval 0',
    threads: twoHosts,
  },
};

const trainings: Readonly<Record<string, Training>> = {
  ...first,
  ...Object.fromEntries(
    Object.entries(second).map(([name, training]) => [
      `../releases/6108e216/checkpoints/${name}`,
      training,
    ]),
  ),
};

test.before(() => process.chdir(stored));
test.after(() => process.chdir(packageFolder));

type ResumeCase = {
  readonly threads?: readonly number[];
  readonly job?: TrainJob;
  /** Changes the text of the state. */
  change?(text: string): string;
};

/** Goes on from a copy of a stored state; also returns what was said. */
const goOn = (name: string, { threads = [2], job, change = (text) => text }: ResumeCase = {}) =>
  withFolder(async (folder) => {
    const directory = join(folder, 'state');
    cpSync(name, directory, { recursive: true });
    for (const file of readdirSync(directory).filter(isState)) {
      const path = join(directory, file);
      writeFileSync(path, change(readFileSync(path, 'latin1')), 'latin1');
    }
    const checkpoint = { directory, everyMs: 3_600_000, fresh: false };
    const events: JobEvent[] = [];
    const onEvent = (event: JobEvent) => void events.push(event);
    const own = { ...(job ?? parseTrainJob(trainings[name]!.line)), checkpoint };
    const done = await trainOnSite(own, { threads }, () => ({ onEvent }));
    const said = events.flatMap((event) => ('text' in event ? [formatMessage(event.text)] : []));
    return { done, events, said: said.join('\n') };
  });

/** No run resumes from the state of another program. */
const dropProgress = (text: string) => text.replace(/"program":"[^"]*"/, '"program":"none"');

/** These saved one array over all rows, which now is divided among the hosts. */
const withRowState = /^(?:lasso|nmf|sparse-coding) /;

for (const [name, training] of Object.entries(trainings)) {
  const { line, threads = [1], partitions, near, isUpgraded, defaults } = training;
  test(`a released checkpoint resumes: ${name}`, async () => {
    const job = { ...parseTrainJob(defaults ? `${line} ${defaults}` : line), partitions };
    const whole = isUpgraded
      ? (await goOn(name, { threads, change: dropProgress })).done
      : await trainOnSite(job, { threads }, () => ({}));
    const legacy = await findLegacyState(name);
    const places = threads.length > 1 ? [threads, [2]] : [[2]];
    if (withRowState.test(line)) places.push([1, 1, 1]);
    for (const place of places) {
      const { done, events, said } = await goOn(name, { threads: place });
      assert.match(said, /resuming (?:after pass \d+|from where it stopped)/);
      if (legacy) checkMigration(legacy, { done, events }, whole);
      else if (near === undefined) assert.is(done.modelHash, whole.modelHash);
      else
        assert.ok(
          Math.abs(done.objective / whole.objective - 1) < near,
          `${done.objective}, not ${whole.objective}`,
        );
    }
  });
}

test('a checkpoint from another kernel build resumes with a note', async () => {
  const change = (text: string) => text.replace('"kernels":"release"', '"kernels":"relaxed"');
  const { said } = await goOn('mlr', { change });
  assert.match(said, /computed with relaxed kernels, but this machine has release ones/);
  assert.match(said, /resuming after pass \d+/);
});

test('unset CLI options keep their checkpointed values, but API options must match', async () => {
  const change = (text: string) => text.replace('"continuation":true', '"continuation":false');
  const { said } = await goOn('mf', { change });
  assert.match(said, /resuming after pass/);
  const { sources: _, ...job } = parseTrainJob(trainings['mf']!.line);
  const refused = await goOn('mf', { change, job }).then(() => 'trained', String);
  assert.match(refused, /--continuation was false and is now true/);
});

test('an API run resumes a boosting checkpoint with the former default loss', async () => {
  const { sources: _, ...job } = parseTrainJob(trainings['boosting']!.line);
  const goOnFrom = (loss: string) => {
    const change = (text: string) =>
      text.replace(/"given":.*?\],/, '').replace('"loss":"squared"', `"loss":"${loss}"`);
    return goOn('boosting', { change, job });
  };
  assert.match((await goOnFrom('squared')).said, /resuming after pass/);
  const refused = await goOnFrom('huber').then(() => 'trained', String);
  assert.match(refused, '--loss was "huber" and is now not given');
});

test.run();
