// Test rows that also occur in the training set.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { countOverlap } from '../../src/models/core/holdout/duplicate-rows.ts';
import { runToCompletion } from '../../src/base/steps.ts';

const createRows = (keys: readonly number[], labels = keys.map(() => 0)) => ({
  keys: Float64Array.from(keys),
  labels,
  rows: keys.length,
});

test('duplicate detection finds the first matching training row despite hash collisions', () => {
  const [a, b, c, absent] = [15, 31, 47, 63];
  const train = createRows([a, b, a, c, a, 0], [1, 0, 0, 1, 0, 1]);
  const overlap = runToCompletion(countOverlap(createRows([a, b, c, absent], [1, 1, 1, 1]), train));
  assert.equal(overlap, { same: 2, other: 1, duplicated: 3 });
  assert.is(runToCompletion(countOverlap(createRows([a]), createRows([]))).same, 0);
});

test.run();
