// Every model can be evaluated on holdout data.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseCommandLine } from '../../src/apps/cli/arguments/parse.ts';
import type { JobEvent, TrainDone, TrainJob } from '../../src/jobs/job.ts';
import { formatUnusedTimeWarning } from '../../src/jobs/evaluate/holdout-evaluation.ts';
import { runJob } from '../../src/jobs/run-job.ts';
import { formatHeadline } from '../../src/models/metrics/format.ts';
import { trainable } from '../helpers/registry.ts';
import { createInlineHost } from '../../src/jobs/host/inline-host.ts';
import { createTestPrng } from '../helpers/lab.ts';
import { formatMessage } from '../../src/base/message.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-held-back-'));
test.after(() => rmSync(folder, { recursive: true }));

const prng = createTestPrng(3);
const write = (name: string, lines: readonly string[]) => {
  writeFileSync(join(folder, name), `${lines.join('\n')}\n`);
};
write('table.csv', [
  'a,b,c,label',
  ...Array.from({ length: 90 }, () => {
    const [a, b, c] = [prng.below(50), prng.below(50), prng.below(9)];
    return `${a},${b},${c},${a + b > 50 ? 'high' : 'low'}`;
  }),
]);
write('numbers.csv', [
  'a,b,y',
  ...Array.from({ length: 90 }, () => {
    const [a, b] = [prng.below(50), prng.below(50)];
    return `${a},${b},${2 * a - b + prng.below(3) + 0.5}`;
  }),
]);
write('ratings.csv', [
  'user,item,rating',
  ...Array.from({ length: 600 }, (_, i) => `u${i % 30},i${(i * 7) % 20},${1 + ((i + i * i) % 5)}`),
]);
const words = ['river', 'bridge', 'boat', 'market', 'price', 'bank'];
write(
  'texts.txt',
  Array.from({ length: 60 }, (_, i) =>
    Array.from({ length: 12 }, () => words[prng.below(3) + 3 * (i % 2)]).join(' '),
  ),
);

async function train(
  line: string,
  holdout?: TrainJob['holdout'],
  onEvent: (event: JobEvent) => void = () => undefined,
): Promise<TrainDone> {
  const typed = line.split(' ').map((word) => (/\.\w{3}$/.test(word) ? join(folder, word) : word));
  const request = parseCommandLine(['train', ...typed, '--json'], trainable);
  if (request.kind !== 'job') throw new Error('not a job');
  const hooks = { onEvent, signal: new AbortController().signal };
  const job = { ...request.job, ...(holdout && { holdout }) } as TrainJob;
  const done = await runJob(job, { ...hooks, makeHost: createInlineHost });
  if (done.command !== 'train') throw new Error('not a training');
  return done.result;
}

/** A number that grows from day to day; `shuffled`: in any order. */
const series = (shuffled: boolean) => {
  const days = Array.from({ length: 300 }, (_, i) => ({ i, key: shuffled ? prng.below(1e6) : i }));
  days.sort((a, b) => a.key - b.key);
  return days.map(({ i }) => {
    const day = new Date(Date.UTC(2021, 0, 1 + i)).toISOString().slice(0, 10);
    return `${day},${prng.below(9)},${10 * i + prng.below(40) + 0.5}`;
  });
};
write('series.csv', ['date,noise,sold', ...series(false)]);
write('shuffled.csv', ['date,noise,sold', ...series(true)]);

// Rows of a class lie together, so a model that has not seen rows from everywhere is wrong.
write('sorted.csv', [
  'a,b,size,label,side',
  ...Array.from({ length: 3000 }, (_, i) => {
    const [kind, side] = [Math.floor(i / 1000), prng.below(2)];
    const [a, b] = [kind === 1 ? 40 : 0, kind === 2 ? 40 : 0].map((from) => from + prng.below(50));
    return `${a},${b},${side * 30 + prng.below(40)},${'xyz'[kind]},${'lr'[side]}`;
  }),
]);

test('holdout: out-of-core rows are evaluated like in-memory rows', async () => {
  const accuracies = async (line: string) => {
    const { test: holdout } = await train(`${line} --columns a,b,size`);
    const reports = holdout!.targets?.map(({ report }) => report) ?? [holdout!.report];
    return reports.map((report) => {
      assert.ok(report?.kind === 'classes');
      return { rows: report.rows, accuracy: report.accuracy };
    });
  };
  for (const [line, share] of [
    ['mlr sorted.csv --lambda 1e-3 --label label --test 20%', 0.2],
    ['mlr sorted.csv --lambda 1e-3 --label label --cross-validate 3', 1],
    ['random-forest sorted.csv --label label,side --n-estimators 10 --test 20%', 0.2],
  ] as const) {
    const [here, filed] = [await accuracies(line), await accuracies(`${line} --spill ${folder}`)];
    filed.forEach(({ rows, accuracy }, t) => {
      assert.ok(Math.abs(rows / 3000 - share) < 0.01, `${line}: ${rows} rows`);
      const error = Math.abs(accuracy - here[t]!.accuracy);
      assert.ok(error < 0.06, `${line}: ${accuracy}, from memory ${here[t]!.accuracy}`);
    });
  }
  const explained = async (line: string) => (await train(line)).test!.metrics['explained']!;
  const line = 'pca sorted.csv --label label --columns a,b,size --n-components 2 --test 20%';
  const error = (await explained(line)) - (await explained(`${line} --spill ${folder}`));
  assert.ok(Math.abs(error) < 0.03, `${error}`);
});

test('holdout: dated rows in any order are also evaluated on a temporal split', async () => {
  const line = (file: string) =>
    train(`random-forest ${file}.csv --label sold --n-estimators 10 --test 20%`);
  const { test: holdout } = await line('series');
  const [drawn, later] = [holdout?.report, holdout?.harderSplit];
  assert.ok(later?.by === 'time');
  assert.equal([later.column, later.report.rows], ['date', 60]);
  assert.ok(later.report.kind === 'numbers' && drawn?.kind === 'numbers');
  const [error, usual] = [later.report.meanAbsoluteError, drawn.meanAbsoluteError];
  assert.ok(error > 3 * usual, `${error}, ${usual}`);
  const shuffled = (await line('shuffled')).test?.harderSplit;
  assert.equal([shuffled?.by, shuffled?.report.rows], ['time', 60]);
  // An asked trial is what was asked for.
  const asked = await train(
    'random-forest series.csv --label sold --n-estimators 10 --time date --test 20%',
  );
  assert.equal([asked.test?.harderSplit, asked.test?.report?.rows], [undefined, 60]);
});

write('visits.csv', [
  'patient,marker,ill',
  ...Array.from({ length: 240 }, (_, i) => {
    const patient = i % 30;
    return `p${patient},${((patient * 7) % 30) + prng.below(10) / 20},${(patient * 11) % 7 > 2 ? 'yes' : 'no'}`;
  }),
]);

test('holdout: a model that memorizes groups is also evaluated on new groups', async () => {
  for (const model of ['random-forest', 'logistic']) {
    const { test: holdout } = await train(`${model} visits.csv --label ill --test 20%`);
    const [drawn, others] = [holdout?.report, holdout?.harderSplit];
    assert.ok(others?.by === 'group' && others.column === 'patient', model);
    assert.ok(others.report.kind === 'classes' && drawn?.kind === 'classes');
    assert.ok(drawn.accuracy > 0.95 && others.report.accuracy < 0.8, model);
  }
});

test('holdout: numeric subject IDs count as groups even if only partly predictive', async () => {
  const drift = Array.from({ length: 30 }, () => prng.below(100));
  write('tests.csv', [
    'Subject,day,speed',
    ...Array.from({ length: 240 }, (_, i) => {
      const person = i % 30;
      return `${300 + person},${Math.floor(i / 30)},${drift[person]! + prng.below(60) + 0.5}`;
    }),
  ]);
  const { test: holdout } = await train(
    'random-forest tests.csv --n-estimators 20 --label speed --test 20%',
  );
  const others = holdout?.harderSplit;
  assert.ok(others?.by === 'group' && others.column === 'Subject');
});

test('test rows that also occur in the training set are counted', async () => {
  const rows = (count: number) =>
    Array.from({ length: count }, () => `${prng.below(1e6)},${prng.below(9)},${prng.below(2)}`);
  const [own, others] = [rows(100), rows(60)];
  write('own.csv', ['a,b,label', ...own]);
  write('half.csv', ['a,b,label', ...own.slice(40), ...others]);
  write('others.csv', ['a,b,label', ...others]);
  // Few different rows: those of a test are among them by chance.
  const few = (count: number) =>
    Array.from({ length: count }, () => prng.below(4)).map((a) => `${a},${a % 3},${a % 2}`);
  write('few.csv', ['a,b,label', ...few(100)]);
  write('others-few.csv', ['a,b,label', ...few(60)]);
  for (const model of ['logistic --standardize', 'random-forest --n-estimators 5']) {
    const known = async (line: string) => (await train(`${model} ${line}`)).test?.overlapRows;
    assert.is(await known('own.csv --test own.csv'), 100, model);
    assert.is(await known('own.csv --test half.csv'), 60, model);
    assert.is(await known('own.csv --test others.csv'), undefined, model);
    assert.is(await known('few.csv --test others-few.csv'), undefined, model);
  }
});

test('holdout and test files: the baseline for dates is a date', async () => {
  const days = Array.from({ length: 90 }, (_, i) => {
    const day = new Date(Date.UTC(2021, 0, 1 + (i % 60))).toISOString().slice(0, 10);
    return `${i % 60},${prng.below(9)},${day}`;
  });
  write('parcels.csv', ['ordered,weight,delivered', ...days]);
  for (const tried of ['20%', 'parcels.csv']) {
    const { test: holdout } = await train(`lasso parcels.csv --label delivered --test ${tried}`);
    assert.match(
      formatHeadline(holdout!.report!).join('; '),
      /days.*always predict 2021-0[123]-\d\d/,
    );
  }
});

test('an explicit threshold is saved without a validation set', async () => {
  await train('logistic table.csv --out first.dir');
  const line = 'logistic table.csv --warm-start first.dir --threshold 0.2 --positive low';
  const { test: holdout } = await train(`${line} --test table.csv --out next.dir`);
  const card = readFileSync(join(folder, 'next.dir', 'model.json'), 'utf8');
  const { facts } = JSON.parse(card) as { readonly facts: Readonly<Record<string, unknown>> };
  const point = { label: 'low', threshold: 0.2 };
  assert.equal([facts['operatingPoint'], holdout?.operatingPoint], [point, point]);
  assert.is(holdout?.source, 'files');
});

/** For each model a metric that it has on other data. */
const lines: readonly (readonly [string, string])[] = [
  ['logistic table.csv --test 20%', 'auc'],
  ['random-forest table.csv --n-estimators 10 --cross-validate 3', 'balancedAccuracy'],
  ['neighbours table.csv --test 20%', 'brier'],
  ['svm table.csv --test 20%', 'averagePrecision'],
  ['dnn table.csv --max-iter 3 --test 20%', 'accuracy'],
  ['lasso numbers.csv --test 20%', 'r2'],
  ['boosting numbers.csv --n-estimators 10 --early-stopping=auto --test 20%', 'meanAbsoluteError'],
  ['kmeans table.csv --drop label --n-clusters 2 --cross-validate 3', 'inertia'],
  ['pca table.csv --drop label --n-components 2 --test 20%', 'explained'],
  ['dml table.csv --n-components 2 --max-iter 3 --test 20%', 'accuracy'],
  ['mf ratings.csv --solver als --n-components 2 --test 20%', 'rmse'],
  ['lda texts.txt --n-components 2 --max-iter 5 --test 20%', 'perplexity'],
];
for (const [line, metric] of lines) {
  test(`holdout: scores a split, then fits all rows: train ${line}`, async () => {
    const { test: holdout, modelHash } = await train(line);
    assert.is(holdout?.source, 'holdout');
    assert.ok(Number.isFinite(holdout?.metrics[metric]), JSON.stringify(holdout?.metrics));
    // The model has learnt from all rows, as without it.
    const plain = line.replace(/ --(test|cross-validate) \S+/, '');
    const alone = await train(plain);
    assert.equal([alone.modelHash, alone.test], [modelHash, undefined]);
  });
}

test('holdout: by default, ratings are held out, too', async () => {
  const line = 'mf ratings.csv --solver als --n-components 2';
  const { test: holdout } = await train(line, { asked: false });
  const asked = await train(`${line} --test 20%`);
  assert.equal(holdout, asked.test);
  const { rmse, baselineRmse } = holdout!.metrics;
  // Ratings are 1 + (0, 2, 1, 2, 0), which spread by 0.89 around their mean.
  assert.ok(rmse! > 0 && Math.abs(baselineRmse! - 0.894) < 0.1, `${baselineRmse}`);
});

test('holdout: by default, documents with labels are held out, too', async () => {
  const createText = (i: number) => words.slice(3 * (i % 2), 3 * (i % 2) + 3).join(' ');
  const rows = Array.from(
    { length: 60 },
    (_, i) => `${createText(i)},${i % 2 === 0 ? 'sea' : 'town'}`,
  );
  write('labelled.csv', ['text,label', ...rows]);
  const line = 'medlda labelled.csv --n-components 2 --max-iter 5';
  const { test: holdout } = await train(line, { asked: false });
  assert.equal(holdout, (await train(`${line} --test 20%`)).test);
  const { report, metrics } = holdout!;
  assert.is(report?.rows, 12);
  assert.is(metrics['accuracy'], report?.kind === 'classes' && report.accuracy);
  const { test: none } = await train('lda texts.txt --n-components 2 --max-iter 5', {
    asked: false,
  });
  assert.is(none, undefined, 'without labels only on request');
});

test('holdout: accuracy on pure noise is at chance level', async () => {
  write('noise.csv', [
    'a,b,label',
    ...Array.from({ length: 400 }, () => `${prng.uniform()},${prng.uniform()},${prng.below(2)}x`),
  ]);
  const { test: holdout, metrics } = await train('random-forest noise.csv --test 50%');
  assert.ok(
    Math.abs(holdout!.metrics['accuracy']! - 0.5) < 0.12,
    `${holdout!.metrics['accuracy']}`,
  );
  assert.not.ok('accuracy' in metrics);
});

test('holdout: auto evaluates a fast final model even after a long search', async () => {
  const now = performance.now.bind(performance);
  let searched = 0;
  performance.now = () => now() + searched;
  try {
    const { test: holdout } = await train('auto table.csv --cv 2', { asked: false }, (event) => {
      if (event.kind === 'facts' && formatMessage(event.text).startsWith('selected: '))
        searched = 60_000;
    });
    assert.is(searched, 60_000);
    assert.is(holdout?.report?.rows, 18);
  } finally {
    performance.now = now;
  }
});

test('holdout: --time warns if a warm start prevents a temporal split', () => {
  const [job, from] = [{ apart: { time: 'day' } }, { model: '', facts: {}, tensors: [] }];
  assert.match(
    formatMessage(formatUnusedTimeWarning(job, from) ?? ''),
    /^--time gives no test set, because the warm-start model/,
  );
  assert.equal(
    [formatUnusedTimeWarning(job), formatUnusedTimeWarning({}, from)],
    [undefined, undefined],
  );
});

test.run();
