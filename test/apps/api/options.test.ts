// Names of options in a program: unknown ones raise a warning, and messages spell options as the program does.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  close,
  Lasso,
  LatentDirichletAllocation,
  LogisticRegression,
  RandomForestClassifier,
  LinearSVC,
  train,
} from '../../../src/index.ts';
import { formatForLibrary } from '../../../src/apps/api/options/option-names.ts';
import { trainable } from '../../helpers/registry.ts';
import { captureWarnings } from '../../helpers/warnings.ts';
import { msg } from '../../../src/base/message.ts';

const X = Array.from({ length: 30 }, (_, i) => [i % 7, i % 4]);
const y = X.map(([a = 0]) => (a > 3 ? 'high' : 'low'));
const odd = (options: object) => options as { readonly threads?: number };

test('an unknown option is refused, with the closest name', () => {
  const calls = [
    [RandomForestClassifier, 'n_estimators', 'did you mean nEstimators?'],
    [RandomForestClassifier, 'n_jobs', 'did you mean nJobs?'],
    [RandomForestClassifier, 'min_leaf', 'did you mean minSamplesLeaf?'],
    [LogisticRegression, 'c', 'did you mean C?'],
    [LogisticRegression, 'lamda', 'did you mean lambda?'],
    [LogisticRegression, 'constructor', 'it has'],
  ] as const;
  for (const [Type, name, hint] of calls) {
    const expected = `${Type.name} has no option ${name}: ${hint}`;
    assert.throws(
      () => new Type(odd({ [name]: 1, unset: undefined })),
      (error: Error) => error.message.startsWith(expected) && !error.message.includes('unset'),
    );
  }
});

test('known options raise no warning', async () => {
  const warnings = await captureWarnings(() => {
    void new LatentDirichletAllocation({ nComponents: 3, stopWords: 'none', minDf: 1 });
    void new Lasso({
      alpha: 1,
      randomState: 3,
      table: { drop: ['id'] },
      signal: AbortSignal.abort(),
    });
  });
  assert.equal(warnings, []);
});

test('messages use the API spelling of option names', () => {
  const pairs = [
    [msg`which --calibration-folds 5 does`, 'which calibrationFolds: 5 does'],
    [msg`use --solver ${'als'}, or a larger --min-leaf`, "use solver: 'als', or a larger minLeaf"],
    [msg`train it with --no-standardize`, 'train it with standardize: false'],
    [msg`--solver batch needs --lambda > 0`, "solver: 'batch' needs lambda > 0"],
    [msg`override with --numeric or --tf-idf`, 'override with table.numeric or table.tfIdf'],
    [msg`--out ${'model'} cannot be written`, 'model cannot be written'],
    [msg`--class-weight names ${'--no-sale'}`, 'classWeight names --no-sale'],
  ];
  for (const [message, text] of pairs) assert.is(formatForLibrary(message), text);
  for (const { options } of trainable) {
    for (const { name } of options) assert.not.match(formatForLibrary(msg`use --${name}`), '--');
  }
});

test('a column whose name looks like a flag keeps its name in errors', async () => {
  const rows = X.map(([x], i) => ({ x, '--max-iter': i }));
  const fit = new LinearSVC({ threads: 1, table: { drop: ['--max-itre'] } }).fit(rows, y);
  const text = await fit.then(() => 'nothing', String);
  assert.match(text, /table\.drop must name columns.*--max-itre[^]*--max-iter/, text);
});

test('errors and notes reach the caller with API option names', async () => {
  const message = (body: () => Promise<unknown>) => body().then(() => 'nothing', String);
  const svm = await new LinearSVC({ threads: 1 }).fit(X, y);
  assert.match(await message(() => svm.predictProba(X)), /train it with calibrationFolds: 5/);
  assert.match(
    await message(() => new LinearSVC({ threads: 1, calibrationFolds: 50 }).fit(X, y)),
    /^SystemError: calibrationFolds must be 0, or 2 to the number of rows/,
  );
  const rows = X.map(([a = 0], i) => ({ a, word: `w${i}`, y: a }));
  const { summary } = await new Lasso({ threads: 1 }).fit(rows, 'y');
  assert.match(summary.notes.join(), /table\.categorical/);
  assert.not.match(summary.notes.join(), '--');
  const wrong = { model: 'svm', data: 'none.csv', options: { calibrationFolds: -1 } };
  assert.match(await message(() => train(wrong)), /calibrationFolds must be an integer/);
  for (const given of [{ maxIter: 0 }, { maxIter: 2.5 }, { tol: -1 }, { randomState: 0.5 }]) {
    const refused = await message(() => train({ model: 'svm', data: 'none.csv', ...given }));
    assert.match(refused, new RegExp(`${Object.keys(given).join()} must be an? `));
  }
});

test.after(close);
test.run();
