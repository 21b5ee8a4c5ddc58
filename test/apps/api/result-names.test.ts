// Results of the library have the standard fields, and saved models the stored ones.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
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

test('a summary has the standard names, and a saved model the stored ones', () =>
  withFolder(async (folder) => {
    const model = await lasso.fit(rows, 'y');
    assert.match(JSON.stringify(model.summary), /"alpha":.*"nIter":/);
    assert.not.match(JSON.stringify(model.summary), /"(lambda|passes|tolerance)":/);
    await model.save(join(folder, 'model'));
    const { training } = JSON.parse(readFileSync(join(folder, 'model/model.json'), 'utf8')) as {
      training: object;
    };
    assert.match(JSON.stringify(training), /"lambda":.*"passes":/);
    // Settings are newer than the standard names, and the given options keep those of the caller.
    const older = { ...training, settings: undefined, given: undefined };
    assert.not.match(JSON.stringify(older), /nIter|alpha/);
  }));

test('bestScore and testScore are negated for a neg_ scoring', async () => {
  const options = { cv: 2, scoring: 'neg_mean_absolute_error' };
  const search = await gridSearch(lasso, { alpha: [0.1, 9] }, rows, 'y', options);
  assert.equal(search.bestParams, { alpha: 0.1 });
  assert.ok(search.bestScore < 0);
  const folds = await crossValidate(lasso, rows, 'y', options);
  assert.equal(
    folds.testScore,
    folds.map(({ meanAbsoluteError }) => -meanAbsoluteError),
  );
});

test('train has only the standard names in its result and its events, and lambda in a path', () =>
  withFolder(async (folder) => {
    const data = join(folder, 'data.csv');
    writeFileSync(data, `guess,y\n${rows.map(({ guess, y }) => `${guess},${y}\n`).join('')}`);
    const events: JobEvent[] = [];
    const result = await train({
      model: 'lasso',
      data,
      test: data,
      options: { path: 4 },
      threads: 1,
      onEvent: (event) => events.push(event),
    });
    assert.equal([result.training?.label?.index, result.test?.source], [1, 'files']);
    assert.not.match(JSON.stringify(result), /"(learnt|unseen|passes|seed|at)":/);
    const [{ alpha, lambda }] = result.path!.values;
    assert.ok(lambda > 0 && alpha === lambda);
    const { values } = events.findLast((event) => event.kind === 'progress')!;
    assert.ok('iteration' in values || 'pathStep' in values);
    assert.not('pass' in values || 'value' in values);
  }));

test.run();
