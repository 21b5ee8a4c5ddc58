// The pooled validation of trials on small tables, and the evidence for a warm start's update.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { countTrialFolds, findBestStep } from '../../src/models/core/holdout/trial-folds.ts';
import { chooseUpdateShare } from '../../src/models/core/warm-start/evidence.ts';

const countFolds = (data, request = {}) =>
  countTrialFolds({ world: { size: 1 }, host: {} } as never, {
    data: {
      kind: 'samples',
      storage: 'f32',
      labels: 'none',
      columns: 10,
      first: 0,
      blocks: [],
      ...data,
    },
    ...request,
  });

test('folds are added until 200 rows are validated', async () => {
  const counts = [4, 5, 249, 250, 499, 500, 999, 1000].map((rows) => countFolds({ rows }));
  assert.equal(await Promise.all(counts), [1, 5, 5, 4, 3, 2, 2, 1]);
});

test('a very wide table has fewer folds', async () => {
  const counts = [4000, 5000, 10_000, 20_000].map((columns) => countFolds({ rows: 100, columns }));
  assert.equal(await Promise.all(counts), [5, 4, 2, 1]);
});

test('times, few groups and checkpoints of 1.0.0 have one holdout', async () => {
  const column = (count) => Int32Array.from({ length: 100 }, (_, i) => i % count);
  assert.is(await countFolds({ rows: 100, groups: column(5) }), 5);
  assert.is(await countFolds({ rows: 100, groups: column(4) }), 1);
  assert.is(await countFolds({ rows: 100, times: Float64Array.from(column(50)) }), 1);
  assert.is(
    await countFolds(
      { rows: 100 },
      { replayed: { options: { crossValidates: { value: false } } } },
    ),
    1,
  );
});

test('the best step has the lowest loss over the rows of all folds', () => {
  const falling = { losses: [NaN, 4, 3, 2], rows: 1 };
  assert.equal(findBestStep([falling, { losses: [NaN, 4, 3, 4], rows: 3 }]), { steps: 2, loss: 3 });
});

test('a fold that has stopped early counts as getting worse', () => {
  const falling = { losses: [NaN, 9, 8, 7, 6, 5], rows: 1 };
  assert.is(findBestStep([falling, { losses: [NaN, 3, 1, 3], rows: 1 }]).steps, 2);
});

test('a gain on one fold alone is no evidence for an update', () => {
  const update = { data: { rows: 50, classes: [] }, from: { facts: { seenWeight: 450 } } };
  const choose = (afters) => {
    const folds = afters.map((after) => ({ before: 1, after, rows: 10 }));
    return chooseUpdateShare({} as never, update as never, { folds, option: 'max-iter' });
  };
  assert.is(choose([0.01, 1, 1, 1, 1]), 0.1);
  assert.is(choose([0.7, 0.7, 0.7, 0.7, 0.7]), 1);
});

test('the smaller its share of all rows, the clearer the gain that a batch needs', () => {
  const folds = [0.7, 0.7, 0.7, 0.7, 0.7].map((after) => ({ before: 1, after, rows: 10 }));
  const update = { data: { rows: 50, classes: [] }, from: { facts: { seenWeight: 49_950 } } };
  assert.is(chooseUpdateShare({} as never, update as never, { folds, option: 'max-iter' }), 0.001);
});

test('two outliers among a few rows are no evidence for an update', () => {
  const folds = [1e-9, 1e-9, 1, 1, 1].map((after) => ({ before: 1, after, rows: 2 }));
  const update = { data: { rows: 10, classes: [] }, from: { facts: { seenWeight: 90 } } };
  assert.is(chooseUpdateShare({} as never, update as never, { folds, option: 'max-iter' }), 0.1);
});

test('an exact fit of a single validation row is no evidence for an update', () => {
  const folds = [{ before: 1, after: 1e-12, rows: 1 }];
  const update = { data: { rows: 4, classes: [] }, from: { facts: { seenWeight: 36 } } };
  assert.is(chooseUpdateShare({} as never, update as never, { folds, option: 'max-iter' }), 0.1);
});

test.run();
