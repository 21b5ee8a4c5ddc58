// Human-readable results, compared in full at 80 columns.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { withShellQuotes } from '../../helpers/platform.ts';
import { parseCommandLine } from '../../../src/apps/cli/arguments/parse.ts';
import { formatResult } from '../../../src/apps/cli/result.ts';
import type { JobDone, TrainDone } from '../../../src/jobs/job.ts';
import { evaluateNumbers } from '../../../src/models/metrics/numbers.ts';
import { extractMetrics, type Report } from '../../../src/models/metrics/report.ts';
import type { TopicsListing } from '../../../src/models/core/predict/listings.ts';
import type { Explanation } from '../../../src/models/explain/explanation.ts';
import { metricName } from '../../../src/models/metrics/progress.ts';
import { fakeModels } from '../../helpers/fake-models.ts';
import { evaluateAllClasses } from '../../helpers/evaluate-classes.ts';
import type { HoldoutEvaluation } from '../../../src/jobs/evaluate/holdout-types.ts';

const done: TrainDone = {
  model: 'logistic',
  objective: 0.51,
  metrics: { trainAccuracy: 0.8 },
  converged: true,
  gap: 1e-6,
  tol: 1e-5,
  clocks: 9,
  nIter: 9,
  threads: 2,
  hosts: 1,
  consistency: 'bsp',
  staleness: 0,
  randomState: 1,
  seconds: { load: 0.1, train: 0.5, total: 0.7 },
  memoryBytesMax: 1e8,
  bytesSent: 0,
  links: [],
  stalenessHistogram: [],
  modelHash: '0123456789abcdef',
  eventLoopLagP99Ms: 0,
  out: 'churn',
};
const label = { name: 'churned', index: 8, classes: ['no', 'yes'] };

function train(changes: Partial<TrainDone>, line = 'train mlr a', details = false): string {
  const request = parseCommandLine(line.split(' '), fakeModels);
  if (request.kind !== 'job') throw new Error('not a job');
  const result = { ...done, ...changes };
  return formatResult({ command: 'train', result }, request.job, { width: 80, details });
}

/** A report from a confusion matrix: counts by true and predicted class. */
function createReport(classes: readonly string[], counts: readonly (readonly number[])[]): Report {
  const pairs = counts.flatMap((row, truth) =>
    row.flatMap((rows, best) => Array.from({ length: rows }, () => [truth, best] as const)),
  );
  return evaluateAllClasses({
    classes,
    truth: Int32Array.from(pairs, ([truth]) => truth),
    best: Int32Array.from(pairs, ([, best]) => best),
  })!;
}

const createHoldout = (report: Report): HoldoutEvaluation => {
  return { source: 'holdout', metrics: extractMetrics(report), report, folds: 1 };
};

const churned = createReport(
  ['no', 'yes'],
  [
    [483, 58],
    [157, 102],
  ],
);

test('train: --cost compares the misclassification cost with the cheaper baseline', () => {
  const holdout = createHoldout({ ...churned, positiveClass: 'yes' } as typeof churned);
  // 157 are missed, and 58 are false alarms; 541 are "no".
  assert.match(
    train({ test: holdout }, 'train mlr a --cost fn=5,fp=1'),
    'cost 843 (baseline 541: always predict "yes")',
  );
  assert.not.match(train({ test: holdout }), 'cost');
});

test('train: a binary classifier is reported with a baseline and next steps', () => {
  const text = train({ training: { rows: 4000, columns: 7, label }, test: createHoldout(churned) });
  assert.is(
    text,
    `Trained in 0.70 s. Saved to churn.
Next:  perpetuum explain churn        feature importance
       perpetuum predict churn FILE   predict new rows

Target: churned (no, yes); 7 features.
Test set: 800 held-out rows. Baseline: always predict "no".

              predicted no  predicted yes
  actual no            483             58
  actual yes           157            102

Precision 63.7%, recall 39.4% for "yes"
Accuracy 73.1% ± 3.2 (baseline 67.6%)
`,
  );
});

test('train: the suggested explain command includes FILE if the model needs data', () => {
  const request = parseCommandLine(['train', 'mlr', 'a'], fakeModels);
  if (request.kind !== 'job' || request.job.command !== 'train') throw new Error('not a training');
  const { job } = request;
  const next = (changes: Partial<TrainDone>, options = {}) => {
    const result = { ...done, ...changes };
    const layout = { width: 80, details: false };
    const text = formatResult({ command: 'train', result }, { ...job, options }, layout);
    return /perpetuum explain .*/.exec(text)?.[0];
  };
  const alone = 'perpetuum explain churn        feature importance';
  const byRows = 'perpetuum explain churn FILE   permutation importance';
  assert.is(next({ model: 'svm' }), alone);
  assert.is(next({ model: 'svm' }, { kernel: 'rbf' }), byRows);
  assert.is(next({ model: 'dnn' }), byRows);
  assert.is(next({ model: 'auto', bestModel: { model: 'neighbours', options: {} } }), byRows);
});

test('train: a model that is no better than the baseline is flagged', () => {
  const report = createReport(
    ['no', 'yes'],
    [
      [540, 1],
      [258, 1],
    ],
  );
  const text = train({ training: { rows: 4000, columns: 7, label }, test: createHoldout(report) });
  assert.match(
    text,
    /does not beat the baseline: the features may carry no\sinformation about "churned"/,
  );
  for (const end of [{ converged: false, stalled: 'divergence' }, { stoppedEarly: 'SIGINT' }]) {
    const training = { rows: 4000, columns: 7, label };
    const unfinished = train({ training, test: createHoldout(report), ...end });
    assert.match(unfinished, /its\straining\shas\snot\sfinished/);
    assert.not.match(unfinished, /no\sinformation|--label/);
  }
  const good = train({ training: { rows: 4000, columns: 7, label }, test: createHoldout(churned) });
  assert.not.match(good, 'does not beat');
});

test('train: advice on a rare class uses its row count and ROC AUC, not accuracy', () => {
  const renderResult = (rare: number, shift: number, folds = 1) => {
    const truth = Int32Array.from({ length: 2000 }, (_, i) => (i < rare ? 1 : 0));
    const chances = [...truth].map((y, i) => 0.01 + 0.2 * ((i % 7) / 7) + shift * y);
    const probabilities = Float32Array.from(chances.flatMap((p) => [1 - p, p]));
    const best = new Int32Array(2000);
    const report = evaluateAllClasses({ classes: ['no', 'yes'], truth, best, probabilities })!;
    const holdout = { ...createHoldout(report), folds };
    const text = train({ training: { rows: 4000, columns: 7, label }, test: holdout });
    return text.replaceAll('\n', ' ');
  };
  assert.match(
    renderResult(6, 0),
    /only 6 rows of class "yes", too few .* --cross-validate 5 to test/,
  );
  assert.not.match(renderResult(6, 0, 5), '--cross-validate');
  assert.match(
    renderResult(60, 0.2),
    /ROC AUC is 1.00: .* --cost fn=10,fp=1 --positive yes to lower/,
  );
  assert.match(renderResult(60, 0), 'may carry no information');
});

test('train: suggests the Tweedie loss for a heavy-tailed target', () => {
  const renderResult = (power: number) => {
    const truth = Float64Array.from({ length: 200 }, (_, i) => Math.exp((power * i) / 200));
    const report = evaluateNumbers(
      truth,
      truth.map((y) => 1.3 * y),
    )!;
    const text = train({
      training: { rows: 4000, columns: 7, label },
      test: createHoldout(report),
    });
    return text.replaceAll('\n', ' ');
  };
  assert.match(renderResult(12), /"churned" is at least 100 times its median, .* --loss tweedie/);
  assert.not.match(renderResult(4), '--loss tweedie');
});

test('train: blames the features only for a score near the baseline', () => {
  const values = Float64Array.from({ length: 200 }, (_, i) => i);
  const explain = (truth: Float64Array, predicted: number, found = {}) => {
    const report = evaluateNumbers(truth, new Float64Array(200).fill(predicted))!;
    const holdout = { ...createHoldout(report), ...found };
    return train({ training: { rows: 4000, columns: 7, label }, test: holdout }).replaceAll(
      '\n',
      ' ',
    );
  };
  assert.match(explain(values, 102), 'no information');
  for (const [text, cause] of [
    [explain(values, 900), /far worse than the baseline: .* diverged/],
    [explain(values, 900, { extremeTarget: 123456789 }), /"churned" is 123456789 .* --loss huber/],
    [explain(new Float64Array(200), 1), /All test rows have the same value/],
  ] as const) {
    assert.match(text, cause);
    assert.not.match(text, /no information|--label/);
  }
});

test('train: warns about suspiciously high accuracy', () => {
  const renderResult = (wrong: number) => {
    const report = createReport(
      ['no', 'yes'],
      [
        [540, 1],
        [wrong, 259 - wrong],
      ],
    );
    return train({ training: { rows: 4000, columns: 7, label }, test: createHoldout(report) });
  };
  assert.match(renderResult(1), /almost perfect, .*derived\sfrom\s"churned"/s);
  assert.not.match(renderResult(9), 'almost perfect');
});

test("train: warns if times or groups inflate a random split's score", () => {
  const renderSplit = (by: 'time' | 'group') => {
    const harderSplit = { by, column: 'sold on', report: churned };
    const holdout = { ...createHoldout(churned), harderSplit };
    return train({ test: holdout }).replaceAll('\n', ' ');
  };
  assert.match(renderSplit('time'), 'by time ("sold on") scores worse than a random split. On the');
  assert.match(
    renderSplit('time'),
    withShellQuotes("future rows. Use --time 'sold on' to split this way."),
  );
  assert.match(renderSplit('group'), `Rows with the same "sold on" leak the label`);
  assert.match(
    renderSplit('group'),
    withShellQuotes("new groups. Use --group 'sold on' to split this way."),
  );
});

test('train: warns if the test set contains training rows', () => {
  const holdout = { ...createHoldout(churned), source: 'files' as const, overlapRows: 700 };
  const text = train({ training: { rows: 4000, columns: 7, label }, test: holdout });
  assert.match(text, '700 test rows are also in the training set');
});

test('--quiet prints the scores, but no advice or output paths', () => {
  const request = parseCommandLine('train mlr a --quiet'.split(' '), fakeModels);
  if (request.kind !== 'job') throw new Error('not a job');
  const look = { width: 80, details: false };
  const both = (result: JobDone) =>
    [false, true].map((quiet) => formatResult(result, request.job, { ...look, quiet }));
  const [loud = '', quiet] = both({ command: 'train', result: { ...done, out: 'm' } });
  assert.match(loud, /Saved to m\.\nNext: /);
  assert.is(quiet, '  training accuracy  80.00%\n');
  const listing = { rows: [], details: [], page: 't.html' } as unknown as TopicsListing;
  const explanation = { columns: [], page: 'x.html', shapFile: 'x.csv' } as unknown as Explanation;
  for (const [result, files] of [
    [{ command: 'topics', model: 'lda', listing }, /page: open t.html in a browser\n$/],
    [{ command: 'explain', model: 'mlr', explanation }, /open x.html .*\nwritten: x.csv\n$/],
    [{ command: 'convert', model: 'mlr', to: 'm.onnx' }, /^written: m.onnx\n$/],
    [
      { command: 'evaluate', model: 'mlr', rows: 9, metrics: {}, page: 'an e.html' },
      /\n\npage: open ['"]an e.html['"] in a browser\n$/,
    ],
  ] as const) {
    const [said = '', silent = ''] = both(result);
    assert.match(said, files);
    assert.not.match(silent, /written|browser/);
    assert.ok(said.startsWith(silent));
  }
});

test('evaluate: labels the mean squared distance as such', () => {
  const metrics = { inertia: 12, meanDistance: 3 };
  const request = parseCommandLine(['evaluate', 'm', 'a'], fakeModels);
  if (request.kind !== 'job') throw new Error('not a job');
  const text = formatResult(
    { command: 'evaluate', model: 'kmeans', rows: 4, metrics },
    request.job,
  );
  assert.match(text, /meanSquaredDistance +3\n/);
  assert.is(metricName('meanDistance'), 'mean squared distance');
});

test('train: suggests --test if there is no test set', () => {
  const text = train({ training: { rows: 4000, columns: 7, label }, out: null });
  assert.is(
    text,
    `Trained in 0.70 s. Not saved: add --out DIR to save the model.
No test set: add --test 20% to hold one out.

Target: churned (no, yes); 7 features.
  training accuracy  80.00%
`,
  );
});

test('train: does not suggest --test after a stop, which skips the evaluation', () => {
  const text = train({ training: { rows: 4000, columns: 7, label }, stoppedEarly: 'deadline' });
  assert.not.match(text, 'No test set');
});

test('train: reports per-fold scores, test files, interruption and non-convergence', () => {
  const folds = {
    ...createHoldout(churned),
    folds: 5,
    metric: 'accuracy',
    scores: [0.7, 0.76, 0.71],
  };
  assert.match(train({ test: folds }), 'Per-fold accuracy: 70.0% to 76.0%');
  assert.match(train({ test: folds }), '5-fold cross-validation on 800 rows.');
  const files = { ...createHoldout(churned), source: 'files' as const };
  assert.match(train({ test: files }, 'train mlr a --test b.csv'), 'Test set: 800 rows of b.csv.');
  assert.match(train({ stoppedEarly: 'SIGTERM' }), 'Stopped by SIGTERM after 9 iterations.');
  const open = train({ converged: false });
  assert.match(open, 'Did not converge in 9 iterations: increase --max-iter or --tol.');
});

test('evaluate: lists many classes in descending order of size', () => {
  const classes = Array.from({ length: 12 }, (_, k) => `class ${k}`);
  const counts = classes.map((_, i) =>
    classes.map((__, j) => (i === j ? 10 + i : i === 11 && j === 0 ? 4 : 0)),
  );
  const report = createReport(classes, counts);
  const evaluated = {
    command: 'evaluate',
    model: 'mlr',
    rows: report.rows,
    metrics: extractMetrics(report),
    report,
  } as const;
  const request = parseCommandLine(['evaluate', 'm', 'a'], fakeModels);
  if (request.kind !== 'job') throw new Error('not a job');
  const text = formatResult(evaluated, request.job);
  const start = `Test set: 190 rows. Baseline: always predict "class 11".

  class     support  precision  recall     F1
  class 11       25     100.0%   84.0%  0.913
  class 10       20     100.0%  100.0%  1.000
`;
  assert.is(text.slice(0, start.length), start);
});

test('train: a regressor is compared with the mean baseline', () => {
  const truth = Array.from({ length: 100 }, (_, i) => i);
  const report = evaluateNumbers(
    truth,
    truth.map((value, i) => value + (i % 2 === 0 ? 2 : -1)),
  )!;
  const price = { name: 'price', index: 3 };
  const text = train({
    model: 'lasso',
    training: { rows: 400, columns: 3, label: price },
    test: createHoldout(report),
  });
  assert.is(
    text.slice(text.indexOf('Target')),
    `Target: price (regression); 3 features.
Test set: 100 held-out rows. Baseline: always predict 49.5.
RMSE 1.58, R² 0.997, median absolute error 1.5
MAE 1.5 ± 0.098 (baseline 25)
`,
  );
});

test('evaluate: prints enough digits to distinguish close target values', () => {
  const truth = Array.from({ length: 100 }, (_, i) => 42 + i / 10_000);
  const report = evaluateNumbers(
    truth,
    truth.map((value) => value + 0.001),
  )!;
  const text = train({ model: 'lasso', test: createHoldout(report) }, 'train mlr a', true);
  assert.match(text, /always predict 42\.00495\.\n.*\(baseline 0\.0025\)\n$/s);
  assert.match(text, /\n  42 to 42\.0009 +10 +0\.001 +\+0\.001\n  42\.001 to 42\.0019 /);
});

test('results: a simulated program without a loss has no objective, and no NaN', () => {
  const policy = {
    consistency: 'bsp',
    staleness: 0,
    secondsToObjective: 0,
    seconds: 1,
    objective: NaN,
    clocks: 3,
    meanStaleness: 0,
    stalenessHistogram: [],
    objectives: [],
    waitFraction: 0,
    bytesSentPerHost: 0,
    epochs: [],
    modelHash: '',
    traceHash: '',
  } as const;
  const result = {
    model: 'own',
    hosts: 2,
    threads: 1,
    randomState: 1,
    target: null,
    pushMs: 5,
    measuredPushMs: 1,
    policies: [policy],
    traceHash: '',
  };
  const request = parseCommandLine(['train', 'mlr', 'a'], fakeModels);
  assert.ok(request.kind === 'job');
  const text = formatResult({ command: 'simulate', result }, request.job);
  assert.match(text, /bsp .* none /);
  assert.not.match(text, 'NaN');
});

test.run();
