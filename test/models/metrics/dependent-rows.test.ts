// Detection of time-ordered rows and of group leakage.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { countOrderedSteps, hasGroupLeakage } from '../../../src/models/metrics/dependent-rows.ts';
import { createTestPrng } from '../../helpers/lab.ts';

const times = (rows: number, at: (row: number) => number) =>
  Float32Array.from({ length: rows }, (_, row) => at(row));

test('detects ascending and descending time order, despite gaps and repeated days', () => {
  assert.is(countOrderedSteps(times(100, (row) => row)), 99);
  assert.is(countOrderedSteps(times(100, (row) => -row)), 99);
  assert.is(countOrderedSteps(times(100, (row) => Math.floor(row / 3))), 33);
  assert.is(countOrderedSteps(times(100, (row) => (row % 10 === 0 ? NaN : row))), 80);
});

test('detects time order in concatenated series', () => {
  assert.is(countOrderedSteps(times(100, (row) => row % 12)), 99);
});

test('detects no time order in shuffled rows or with too few days', () => {
  for (let seed = 1; seed <= 200; seed++) {
    const prng = createTestPrng(seed);
    assert.is(countOrderedSteps(times(200, () => prng.below(60))), 0, `seed ${seed}`);
  }
  assert.is(countOrderedSteps(times(100, (row) => Math.floor(row / 10))), 0);
});

test('detects group leakage in classification and regression', () => {
  for (let seed = 1; seed <= 100; seed++) {
    const prng = createTestPrng(seed);
    const groups = Int32Array.from({ length: 240 }, () => prng.below(30));
    const ill = Array.from({ length: 30 }, () => prng.below(2));
    const height = Array.from({ length: 30 }, () => prng.below(1000));
    const name = `seed ${seed}`;
    assert.is(
      hasGroupLeakage(
        groups,
        Int32Array.from(groups, (group) => ill[group]!),
      ),
      true,
      name,
    );
    const near = Float32Array.from(groups, (group) => height[group]! + prng.below(50));
    assert.is(hasGroupLeakage(groups, near), true, name);
    const any = Int32Array.from(groups, () => prng.below(2));
    assert.is(hasGroupLeakage(groups, any), false, name);
    assert.is(hasGroupLeakage(groups, Float32Array.from(any)), false, name);
  }
});

test('a partly predictive column counts as leakage if it is an ID, not a category', () => {
  for (let seed = 1; seed <= 100; seed++) {
    const prng = createTestPrng(seed);
    const groups = Int32Array.from({ length: 2400 }, () => prng.below(30));
    const ill = Array.from({ length: 30 }, () => prng.below(2));
    const mostly = Int32Array.from(groups, (group) =>
      prng.below(5) === 0 ? 1 - ill[group]! : ill[group]!,
    );
    const any = Int32Array.from(groups, () => prng.below(2));
    const isDetected = (labels: Int32Array) =>
      (['category', 'identifier'] as const).map((by) => hasGroupLeakage(groups, labels, by));
    assert.equal(
      [...isDetected(mostly), ...isDetected(any)],
      [false, true, false, false],
      `seed ${seed}`,
    );
  }
});

test('detects no leakage with few groups or singleton groups', () => {
  const shops = Int32Array.from({ length: 200 }, (_, row) => row % 5);
  assert.is(hasGroupLeakage(shops, shops), false);
  const alone = Int32Array.from({ length: 200 }, (_, row) => -1 - row);
  assert.is(
    hasGroupLeakage(
      alone,
      Int32Array.from(alone, (row) => -row % 2),
    ),
    false,
  );
});

test.run();
