// Detection of time series and of group leakage.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { countTimeSteps, hasGroupLeakage } from '../../../src/models/metrics/dependent-rows.ts';
import { createTestPrng } from '../../helpers/lab.ts';

const times = (rows: number, at: (row: number) => number) =>
  Float32Array.from({ length: rows }, (_, row) => at(row));

test('counts distinct times in any order, despite gaps', () => {
  assert.is(countTimeSteps(times(100, (row) => row)), 100);
  assert.is(countTimeSteps(times(100, (row) => (row * 37) % 100)), 100);
  assert.is(countTimeSteps(times(100, (row) => (row % 10 === 0 ? NaN : row))), 90);
  assert.is(countTimeSteps(times(100, (row) => row % 12)), 12);
  assert.is(countTimeSteps(times(100, (row) => row % 7)), 0);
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
