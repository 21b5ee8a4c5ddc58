// --group, --time and --sample-weight reach every split and score of a training, on one host and on several.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseCommandLine } from '../../src/apps/cli/arguments/parse.ts';
import { sumBy, upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import { formatMessage } from '../../src/base/message.ts';
import { createInlineHost } from '../../src/jobs/host/inline-host.ts';
import type { JobEvent, TrainDone } from '../../src/jobs/job.ts';
import { runJob } from '../../src/jobs/run-job.ts';
import type { RegressionReport } from '../../src/models/metrics/report.ts';
import { trainWithCheckpoints } from '../helpers/large-states.ts';
import { all } from '../helpers/long.ts';
import { captureRefusal } from '../helpers/refusal.ts';
import { trainable } from '../helpers/registry.ts';
import { parseTrainJob, trainOnSite } from '../helpers/resumed.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-inner-splits-'));
test.after(() => rmSync(folder, { recursive: true }));
const prng = createPrng(2);

function write(name: string, rows: readonly object[]): string {
  writeFileSync(
    join(folder, name),
    `${[Object.keys(rows[0]!), ...rows.map(Object.values)].join('\n')}\n`,
  );
  return join(folder, name);
}

async function runCommand(line: string, onEvent: (event: JobEvent) => void = () => undefined) {
  const request = parseCommandLine([...line.split(' '), '--json'], trainable);
  if (request.kind !== 'job') throw new Error('not a job');
  const done = await runJob(request.job, {
    onEvent,
    signal: new AbortController().signal,
    makeHost: createInlineHost,
  });
  return (done.command === 'train' ? done.result : done) as TrainDone;
}

/** Patients with rows that differ only in `visit`, and a random label. A split by row rewards a model that memorizes them. */
const drawPatients = (count: number, drawFeatures: () => object, copies = 6) =>
  upTo(count).flatMap((patient) => {
    const row = { patient: `p${patient}`, day: patient, ...drawFeatures(), y: prng.below(2) };
    return upTo(copies).map((visit) => ({ visit: visit / 2, ...row }));
  });
const drawNoise = () =>
  Object.fromEntries(upTo(60).map((j) => [`x${j}`, prng.uniform().toFixed(3)]));
const drawDoctor = () => ({ doctor: `d${prng.below(500)}` });

/** The test file has one row per patient, and no group column. */
const writePair = (name: string, count: number, drawFeatures: () => object) => {
  const holdout = drawPatients(300, drawFeatures, 1).map(({ patient: _, day, ...row }) => ({
    ...row,
    day: day % count,
  }));
  return `${write(`${name}.csv`, drawPatients(count, drawFeatures))} --label y --test ${write(`${name}-new.csv`, holdout)}`;
};
const [noise, doctors] = [writePair('noise', 60, drawNoise), writePair('doctors', 600, drawDoctor)];

const logLoss = ({ metrics }: TrainDone) => metrics['logLoss']!;
const heldOutLoss = ({ test: holdout }: TrainDone) => holdout!.metrics['logLoss']!;
const squaredError = ({ metrics }: TrainDone) => metrics['rmse']! ** 2;
function missRate({ test: holdout }: TrainDone) {
  const { interval, rows } = holdout!.report as RegressionReport;
  return 1 - interval!.covered / rows;
}

/** Without `visit`, a patient's rows are copies of each other. */
const rules = ['--group patient', '--time day --drop patient', '--drop patient,visit'];
const splits = [
  [
    'early stopping of boosting',
    `boosting ${noise} --n-estimators 30 --early-stopping-rounds 5`,
    logLoss,
    true,
  ],
  [
    '--eval-metric',
    `boosting ${noise} --n-estimators 30 --early-stopping=auto --learning-rate 0.3 --validation-fraction 0.3 --eval-metric brier`,
    logLoss,
    true,
  ],
  [
    'early stopping of a network',
    `dnn ${noise} --validation-fraction 0.3 --max-iter 20`,
    logLoss,
    false,
  ],
  [
    'early stopping on shuffled rows',
    `dnn ${noise} --validation-fraction 0.3 --max-iter 20 --partitions 2 --consistency bsp`,
    logLoss,
    false,
  ],
  [
    'target encoding',
    `boosting ${doctors} --n-estimators 20 --max-depth 2 --no-early-stopping`,
    logLoss,
    true,
  ],
  // Without --C, the penalty trial repeats the calibration for each fold of each candidate.
  ['calibration', `svm ${noise} --calibration-folds 3${all ? '' : ' --C 1'}`, logLoss, true],
  ['the choice of λ', `lasso ${noise} --cv 4 --path 5`, squaredError, true],
  [
    'the choice of λ for the Huber loss',
    `elastic-net ${noise} --loss huber --cv 4 --path 4`,
    squaredError,
    false,
  ],
  ['the choice of k', `neighbours ${noise}`, logLoss, false],
  ['a linear prediction interval', `lasso ${noise} --alpha 0.003 --interval 80`, missRate, false],
] as const;

for (const [turn, [what, line, measure, isDistributed]] of splits.entries()) {
  test(`inner splits: ${what} generalizes to new groups, times and copies`, async () => {
    const leaking = measure(await runCommand(`train ${line} --drop patient`));
    // Two columns of few values could be equal by chance. Neighbours have a test of their own.
    const hasCopies =
      !line.includes(doctors) && !line.startsWith('neighbours') && (all || turn % 3 === 2);
    for (const rule of hasCopies ? rules : rules.slice(0, 2)) {
      const loss = measure(await runCommand(`train ${line} ${rule}`));
      assert.ok(loss < 0.8 * leaking, `${rule}: ${loss}, and ${leaking} with splits by row`);
      if (!isDistributed || !(all || rule === rules[turn % 3])) continue;
      const job = parseTrainJob(`${line} ${rule} --partitions 4 --consistency bsp`);
      const train = (threads: number[]) => trainOnSite(job, { threads }, () => ({}));
      assert.is((await train([1, 1])).modelHash, (await train([1])).modelHash, rule);
    }
  });
}

test('random forest: out-of-bag scores respect groups and copies, also with sample weights', async () => {
  const rows = drawPatients(100, () => ({ visit: 0, x: prng.uniform(), w: 1 + prng.below(3) }));
  for (const weights of ['', ' --sample-weight w']) {
    const line = `random-forest ${write('bags.csv', rows)} --n-estimators 20 --partitions 4${weights}`;
    // Without their patients, the rows are copies.
    for (const rule of [
      '--group patient',
      `--drop patient${weights ? '' : ' --max-samples 0.05'}`,
    ]) {
      const { objective, modelHash } = await runCommand(`train ${line} ${rule}`);
      assert.ok(objective > 0.3, `${rule}: error rate ${objective} on random labels`);
      const state = join(folder, 'state');
      const distributed = await trainWithCheckpoints(state, `${line} ${rule}`, [1, 1]);
      assert.equal([distributed.modelHash, distributed.objective], [modelHash, objective]);
    }
  }
});

test('inner splits: training succeeds with few groups or missing group values', async () => {
  for (const groups of [['a'], ['a', 'b'], ['a', '']]) {
    const file = write(
      'few.csv',
      upTo(60).map((i) => ({ x: i, site: groups[i % groups.length], y: i + prng.uniform() })),
    );
    const warnings: string[] = [];
    const { metrics } = await runCommand(
      `train lasso ${file} --cv 5 --path 10 --group site --test ${file}`,
      (event) => void (event.kind === 'warning' && warnings.push(formatMessage(event.text))),
    );
    assert.ok(metrics['r2']! > 0.99);
    assert.is(
      warnings.some((text) => text.includes('site is empty in 30 of 60 rows')),
      groups.includes(''),
    );
  }
});

test('ranking: holdouts keep queries whole', async () => {
  // No feature has a signal, so one relevant result among ten has an expected NDCG of 0.45. Parts of queries score more.
  const rows = upTo(3000).map((i) => ({
    query: i % 300,
    day: i % 300,
    x: prng.uniform(),
    y: Number(i < 300),
  }));
  for (const split of [
    '--test 30%',
    '--cross-validate 3',
    '--test 30% --time day --time-gap 50 --validation-fraction 0.2',
  ]) {
    const { test: holdout } = await runCommand(
      `train boosting ${write('queries.csv', rows)} --task ranking --group query --n-estimators 3 --early-stopping=auto ${split}`,
    );
    assert.ok(
      Math.abs(holdout!.metrics['ndcg']! - 0.454) < 0.08,
      `${split}: ${holdout!.metrics['ndcg']}`,
    );
  }
});

test('sample weights act like repeated rows in holdouts, test files and evaluate', async () => {
  const rows = upTo(100).flatMap(() => {
    const x = prng.uniform();
    return [
      { w: x > 0.5 ? 9 : 1, x, y: 1 },
      { w: x > 0.5 ? 1 : 9, x, y: 0 },
    ];
  });
  const [file, out] = [write('counts.csv', rows), join(folder, 'model')];
  const repeated = write(
    'repeated.csv',
    rows.flatMap(({ w, ...row }) => upTo(w).map(() => row)),
  );
  for (const model of [
    'logistic',
    'boosting --max-depth 1 --n-estimators 10 --early-stopping=auto --validation-fraction 0.3 --eval-metric balanced-accuracy',
  ]) {
    const line = `${model} ${file} --sample-weight w`;
    const expected = await runCommand(`train ${line} --test ${repeated} --out ${out}`);
    for (const { metrics } of [
      await runCommand(`train ${line} --test ${file}`),
      await trainWithCheckpoints(
        join(folder, 'state'),
        `${line} --test ${file} --partitions 4`,
        [1, 1],
      ),
      await runCommand(`evaluate ${out} ${file} --sample-weight w`),
    ]) {
      for (const name of ['accuracy', 'auc'])
        assert.ok(Math.abs(metrics[name]! - expected.metrics[name]!) < 1e-9, `${model} ${name}`);
    }
    assert.is((await runCommand(`evaluate ${out} ${file}`)).metrics['accuracy'], 0.5);
    assert.ok(
      (await runCommand(`train ${line} --cross-validate 3`)).test!.metrics['accuracy']! > 0.8,
    );
  }
  assert.match(
    await captureRefusal(() => runCommand(`evaluate ${out} ${repeated} --sample-weight w`)),
    'ERR_CONFIG --sample-weight must name a column',
  );
  const unusable = write(
    'unusable.csv',
    rows.map((row) => ({ ...row, w: '' })),
  );
  assert.is(
    (await runCommand(`train logistic ${file} --sample-weight w --test ${unusable}`)).metrics[
      'accuracy'
    ],
    0.5,
  );
});

test('inner splits: tripling every row does not make a model memorize', async () => {
  const draw = (count: number) =>
    upTo(count).map(() => {
      const x = upTo(6).map(() => prng.uniform());
      const cells = Object.fromEntries(x.map((value, j) => [`x${j}`, value]));
      return { ...cells, y: Number(x[0]! + x[1]! + 1.5 * prng.uniform() > 2.1) };
    });
  const [rows, holdout] = [draw(300), write('distinct.csv', draw(1000))];
  const tripled = write('tripled.csv', [...rows, ...rows, ...rows]);
  // A constant has a log loss of about 0.6, and a model that memorizes has one above 1.
  const loss = logLoss(await runCommand(`train neighbours ${tripled} --test ${holdout}`));
  assert.ok(loss < 0.6, `${loss}`);
});

test('inner splits: rows that are equal by chance stay on both sides', async () => {
  const rows = upTo(400).map((i) => ({ city: `c${i % 10}`, y: Number(i % 10 < 5) }));
  const path = write('lookup.csv', rows);
  for (const model of ['boosting', 'dnn --hidden-layer-sizes 8']) {
    const loss = logLoss(await runCommand(`train ${model} ${path} --test ${path}`));
    assert.ok(loss < 0.1, `${model}: ${loss}`);
  }
});

/** Cities with their own rates, as a row for each city and label. `scale` multiplies the counts. The test file has the true rates. */
function writeAggregated(name: string, { cities = 300, cases = 40, scale = 1 } = {}) {
  const own = createPrng(cities + cases);
  const rates = upTo(cities).map(() => 0.1 + 0.8 * own.uniform());
  const listRows = (count: (rate: number) => number, total: number, unit: number) =>
    rates.flatMap((rate, city) => {
      const yes = count(rate);
      return [total - yes, yes].map((n, y) => ({ city: `c${city}`, n: n * unit, y }));
    });
  const draw = (rate: number) =>
    cases > 1000 ? Math.round(rate * cases) : sumBy(upTo(cases), () => +(own.uniform() < rate));
  const truth = listRows((rate) => rate, 1, 1);
  return {
    line: `${write(`${name}.csv`, listRows(draw, cases, scale))} --label y --sample-weight n --categorical city`,
    truth: write(`${name}-truth.csv`, truth),
    best: -sumBy(truth, ({ n }) => n * Math.log(n)) / cities,
  };
}

// A constant has a log loss of 0.69, and the true rates have one of about 0.58.
for (const [model, table] of [
  ['boosting', {}],
  ['boosting', { cases: 1e6 }],
  ['random-forest --n-estimators 31', {}],
  ['logistic', {}],
  ['neighbours', { cities: 40 }],
  ['logistic --search C=0.001,1', {}],
  ['auto --budget 2s', { cities: 40 }],
] as const) {
  test(`aggregated tables: ${model} learns the rates, ${JSON.stringify(table)}`, async () => {
    const { line, truth, best } = writeAggregated('aggregated', table);
    const loss = logLoss(await runCommand(`train ${model} ${line} --test ${truth}`));
    assert.ok(loss < best + 0.035, `${loss} for ${best}`);
  });
}

test('aggregated tables: the test score is that of new cases', async () => {
  const { line, best } = writeAggregated('tested');
  for (const model of ['logistic', 'logistic --search C=0.001,1']) {
    const loss = heldOutLoss(await runCommand(`train ${model} ${line} --test 20%`));
    assert.ok(loss > best - 0.02 && loss < best + 0.04, `${model}: ${loss} for ${best}`);
  }
});

test('aggregated tables: weights that are no counts give no model worse than a constant', async () => {
  const { line, truth } = writeAggregated('fractions', { scale: 0.03 });
  for (const model of ['boosting', 'random-forest --n-estimators 31']) {
    const loss = logLoss(await runCommand(`train ${model} ${line} --test ${truth}`));
    assert.ok(loss < 0.7, `${model}: ${loss}`);
  }
});

test('aggregated tables: hosts change neither the model nor its score', async () => {
  const { line } = writeAggregated('hosts', { cases: 8 });
  for (const model of [
    'boosting --n-estimators 5',
    'random-forest --n-estimators 5',
    'neighbours',
  ]) {
    const job = parseTrainJob(`${model} ${line} --test 20% --partitions 4 --consistency bsp`, {
      holdsOut: true,
    });
    const [one, two] = [
      await trainOnSite(job, { threads: [1] }, () => ({})),
      await trainOnSite(job, { threads: [1, 2] }, () => ({})),
    ];
    assert.is(two.modelHash, one.modelHash);
    assert.is(heldOutLoss(two), heldOutLoss(one));
  }
});

test.run();
