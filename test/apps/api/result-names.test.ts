// Results of the library have the standard fields, and the released ones beside them.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  classificationReport,
  close,
  crossValidate,
  gridSearch,
  Lasso,
  train,
  type JobEvent,
} from '../../../src/index.ts';
import { withFolder } from '../../helpers/command.ts';

test.after(close);

const rows = Array.from({ length: 40 }, (_, i) => ({ guess: i % 7, y: 2 * (i % 7) + (i % 3) }));
const lasso = new Lasso({ alpha: 0.1, threads: 1 });

test('released fields survive copies and JSON, but console.log hides them', () => {
  const report = classificationReport(['a', 'a', 'b'], ['a', 'b', 'b']);
  for (const copy of [
    { ...report },
    structuredClone(report),
    JSON.parse(JSON.stringify(report)) as typeof report,
  ]) {
    assert.equal(copy.guess, { label: 'a', accuracy: 2 / 3 });
    assert.equal(
      [copy.classes[1]!.said, copy.classes[1]!.predicted, copy.mistakes[0]!.to],
      [2, 2, 1],
    );
  }
  assert.match(inspect(report), 'truePositives');
  assert.not.match(inspect(report), /guess|said|mistakes/);
});

test('explanations and summaries have both names, and saved models only the released ones', () =>
  withFolder(async (folder) => {
    const model = await lasso.fit(rows, 'y');
    const { row, mean, baseValue } = await model.explain(rows, { row: 1 });
    assert.ok(mean! > 0 && mean === baseValue);
    assert.equal([row!.parts[0]!.name, row!.parts[0]!.adds], ['guess', row!.shapValues[0]!.value]);
    assert.is(model.summary.nIter, model.summary.passes);
    await model.save(join(folder, 'model'));
    const { training } = JSON.parse(readFileSync(join(folder, 'model/model.json'), 'utf8')) as {
      training: object;
    };
    assert.match(JSON.stringify(training), /"lambda":.*"passes":/);
    // Settings are newer than the standard names, and the given options keep those of the caller.
    const older = { ...training, settings: undefined, given: undefined };
    assert.not.match(JSON.stringify(older), /nIter|alpha/);
  }));

test('bestScore and testScore are negated for a neg_ scoring, unlike the released score', async () => {
  const options = { cv: 2, scoring: 'neg_mean_absolute_error' };
  const search = await gridSearch(lasso, { alpha: [0.1, 9] }, rows, 'y', options);
  assert.is(search.model, search.bestEstimator);
  assert.equal([search.bestParams, search.params], [{ alpha: 0.1 }, { alpha: 0.1 }]);
  assert.ok(search.score > 0 && search.bestScore === -search.score);
  const folds = await crossValidate(lasso, rows, 'y', options);
  assert.equal(
    folds.testScore,
    folds.map(({ meanAbsoluteError }) => -meanAbsoluteError),
  );
});

test('train returns both names, and emits both in events', () =>
  withFolder(async (folder) => {
    const data = join(folder, 'data.csv');
    writeFileSync(data, `guess,y\n${rows.map(({ guess, y }) => `${guess},${y}\n`).join('')}`);
    const events: JobEvent[] = [];
    const result = await train({
      model: 'lasso',
      data,
      test: data,
      threads: 1,
      onEvent: (event) => events.push(event),
    });
    assert.equal([result.learnt?.label?.at, result.training?.label?.index], [1, 1]);
    assert.equal([result.unseen?.from, result.test?.source], ['files', 'files']);
    const { values } = events.findLast((event) => event.kind === 'progress')!;
    assert.ok('pass' in values ? 'iteration' in values : 'value' in values && 'pathStep' in values);
  }));

test.run();
