// Test rows share no row or group with the training set, and never precede it in time.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { runToCompletion } from '../../src/base/steps.ts';
import { createTestPrng } from '../helpers/lab.ts';
import {
  createCrossValidationSplits,
  createHoldoutSplit,
  assignFolds,
  markHoldout,
  createFeasibleSplits,
} from '../../src/models/splits/splitter.ts';
import type { RowAttributes, Split } from '../../src/models/splits/attributes.ts';
import { upTo } from '../../src/base/lists.ts';
import { selectAttributes } from '../../src/models/splits/attributes.ts';

type GeneratedRows = RowAttributes & { readonly seed: number };

function* tables(): Generator<GeneratedRows> {
  for (let seed = 1; seed <= 200; seed++) {
    const prng = createTestPrng(seed);
    const rows = 100 + prng.below(200);
    const draw = (most: number) => Int32Array.from({ length: rows }, () => prng.below(most));
    yield {
      seed,
      rows,
      labels: draw(2 + prng.below(4)),
      groups: seed % 2 === 0 ? draw(15 + prng.below(rows)) : undefined,
      times: seed % 3 === 0 ? Float64Array.from(draw(30 + prng.below(100))) : undefined,
    };
  }
}

function check({ rows, groups, times, seed }: GeneratedRows, { train, holdout }: Split): void {
  const learnt = new Set(train);
  assert.ok(train.length > 0 && holdout.length > 0, `seed ${seed}: both sides have rows`);
  assert.ok([...train, ...holdout].every((row) => row >= 0 && row < rows));
  assert.not.ok(
    holdout.some((row) => learnt.has(row)),
    `seed ${seed}: a row on both sides`,
  );
  if (groups !== undefined) {
    const known = new Set(Array.from(train, (row) => groups[row]));
    assert.not.ok(
      holdout.some((row) => known.has(groups[row])),
      `seed ${seed}: a group on both sides`,
    );
  }
  if (times !== undefined) {
    const last = Math.max(...Array.from(train, (row) => times[row]!));
    assert.ok(
      holdout.every((row) => times[row]! > last),
      `seed ${seed}: a model knows the future`,
    );
  }
}

test('splits: training and test sets do not overlap in rows, groups or time', () => {
  for (const made of tables()) {
    const { seed } = made;
    check(made, runToCompletion(createHoldoutSplit(made, { share: 0.2, randomState: seed })));
    const splits = runToCompletion(
      createCrossValidationSplits(made, { folds: 4, randomState: seed }),
    );
    for (const split of splits) check(made, split);
    if (made.times !== undefined) continue;
    const all = splits.flatMap(({ holdout }) => [...holdout]).sort((a, b) => a - b);
    assert.equal(
      all,
      Array.from({ length: made.rows }, (_, row) => row),
      'each row is tried once',
    );
  }
});

test('splits: every fold is stratified by class', () => {
  const labels = Int32Array.from({ length: 1000 }, (_, row) => (row < 100 ? 1 : 0));
  const { holdout } = runToCompletion(
    createHoldoutSplit({ rows: 1000, labels }, { share: 0.2, randomState: 1 }),
  );
  assert.equal([holdout.length, holdout.filter((row) => row < 100).length], [200, 20]);
});

test('splits: the test fraction is accurate to one row, or to one group', () => {
  const prng = createTestPrng(1);
  const rows = 997;
  const groups = Int32Array.from({ length: rows }, () => prng.below(rows / 5));
  const largest = Math.max(...groups.map((group) => groups.filter((own) => own === group).length));
  for (let percent = 1; percent < 100; percent++) {
    const share = percent / 100;
    for (const [facts, off] of [[{ rows }, 1] as const, [{ rows, groups }, largest] as const]) {
      const { train, holdout } = runToCompletion(
        createHoldoutSplit(facts, { share, randomState: 1 }),
      );
      assert.is(train.length + holdout.length, rows);
      assert.ok(
        Math.abs(holdout.length - share * rows) <= off,
        `${percent}%: ${holdout.length} rows`,
      );
    }
  }
});

test('splits: a holdout of 1/k of independent rows equals the first of k folds', () => {
  for (const made of tables()) {
    if ((made.times ?? made.groups) !== undefined) continue;
    for (const folds of [2, 4, 5, 10]) {
      const [first] = runToCompletion(createCrossValidationSplits(made, { folds, randomState: 1 }));
      assert.equal(
        runToCompletion(createHoldoutSplit(made, { share: 1 / folds, randomState: 1 })),
        { train: first!.train, holdout: first!.holdout },
        `1 of ${folds}`,
      );
    }
  }
});

test('splits: a small test fraction of few groups holds out one group', () => {
  const groups = Int32Array.from({ length: 40 }, (_, row) => row % 4);
  const { holdout } = runToCompletion(
    createHoldoutSplit({ rows: 40, groups }, { share: 0.1, randomState: 1 }),
  );
  assert.is(new Set(Array.from(holdout, (row) => groups[row])).size, 1);
});

test('splits: groups after the cutoff are test data, and those before it training data', () => {
  const rows = 100;
  const times = Float64Array.from({ length: rows }, (_, row) => row);
  const groups = Int32Array.from(times, (time) => Math.floor(time / 5));
  const { train, holdout } = runToCompletion(
    createHoldoutSplit({ rows, groups, times }, { share: 0.2, randomState: 1 }),
  );
  assert.equal([train.length, holdout.length], [80, 20]);
});

test('splits: impossible splits are refused', () => {
  const one = { rows: 9, groups: new Int32Array(9) };
  assert.throws(
    () => runToCompletion(createCrossValidationSplits(one, { folds: 3, randomState: 1 })),
    /from 2 to 1, the number of groups/,
  );
  assert.throws(
    () => runToCompletion(createHoldoutSplit(one, { share: 0.1, randomState: 1 })),
    /two groups.*, got 1/,
  );
  const same = { rows: 9, times: new Float32Array(9) };
  assert.throws(
    () => runToCompletion(createHoldoutSplit(same, { share: 0.2, randomState: 1 })),
    /at least 2 distinct times, got 1/,
  );
});

const repeatIds = (sizes: readonly number[]) =>
  Int32Array.from(sizes.flatMap((size, id) => Array<number>(size).fill(id)));

test('splits: groups of any size are drawn by seed, but oversized ones stay in training', () => {
  const groups = repeatIds([2000, ...upTo(40).map((i) => 5 + i)]);
  const attributes = { rows: groups.length, groups };
  const tested = new Set<number>();
  for (let seed = 1; seed <= 30; seed++) {
    const { holdout } = runToCompletion(
      createHoldoutSplit(attributes, { share: 0.1, randomState: seed }),
    );
    assert.ok(Math.abs(holdout.length - 298) <= 22, `${holdout.length} rows`);
    for (const row of holdout) tested.add(groups[row]!);
  }
  assert.equal([tested.size, tested.has(0)], [40, false]);
  assert.not.equal(
    runToCompletion(assignFolds(attributes, { folds: 3, randomState: 1 })),
    runToCompletion(assignFolds(attributes, { folds: 3, randomState: 2 })),
  );
});

test('splits: group folds and holdouts stratify the groups of a rare class', () => {
  const groups = repeatIds(upTo(100).map(() => 4));
  const attributes = { rows: 400, groups, labels: groups.map((id) => Number(id < 5)) };
  for (let seed = 1; seed <= 30; seed++) {
    const splits = [
      ...runToCompletion(createCrossValidationSplits(attributes, { folds: 5, randomState: seed })),
      runToCompletion(createHoldoutSplit(attributes, { share: 0.2, randomState: seed })),
    ];
    for (const { holdout } of splits)
      assert.equal([holdout.length, holdout.filter((row) => row < 20).length], [80, 4]);
  }
});

test('splits: group and time splits do not depend on row order', () => {
  for (const made of tables()) {
    if ((made.times ?? made.groups) === undefined) continue;
    const reversed = selectAttributes(made, Int32Array.from(upTo(made.rows)).reverse());
    const options = { folds: 4, share: 0.3, randomState: made.seed };
    for (const assign of [assignFolds, markHoldout])
      assert.equal(
        runToCompletion(assign(reversed, options)).reverse(),
        runToCompletion(assign(made, options)),
      );
  }
});

test('splits: k time folds need only k + 1 distinct times, however uneven', () => {
  for (const sizes of [
    [1, 1, 1, 90],
    [90, 1, 1, 1],
    [1, 90, 1, 1],
  ]) {
    const attributes = { rows: 93, times: repeatIds(sizes) };
    const splits = runToCompletion(
      createCrossValidationSplits(attributes, { folds: 3, randomState: 1 }),
    );
    assert.equal(
      splits.map(({ holdout }) => holdout.length),
      sizes.slice(1),
    );
    assert.ok(
      runToCompletion(
        createHoldoutSplit(attributes, { share: 0.2, randomState: 1 }),
      ).holdout.includes(92),
    );
  }
});

test('splits: a gap leaves out the last training rows, with all rows of their time', () => {
  const split = (times: ArrayLike<number>, gap: number) =>
    runToCompletion(
      createCrossValidationSplits({ rows: 12, times }, { folds: 2, gap, randomState: 1 }),
    ).map(({ train, holdout }) => [train.at(-1), holdout[0]]);
  assert.equal(split(upTo(12), 1), [
    [2, 4],
    [6, 8],
  ]);
  assert.equal(split(repeatIds([2, 2, 2, 2, 2, 2]), 1), [
    [1, 4],
    [5, 8],
  ]);
  assert.throws(() => split(upTo(12), 4), /a gap of 4 rows leaves none of the 4 earlier rows/);
});

test('splits: without a shuffle, a fold is consecutive rows of each class', () => {
  const attributes = { rows: 9, labels: [0, 0, 1, 0, 0, 1, 0, 0, 1] };
  assert.equal(
    [...runToCompletion(assignFolds(attributes, { folds: 3, randomState: 1, shuffle: false }))],
    [0, 0, 0, 1, 1, 1, 2, 2, 2],
  );
});

test('splits: model selection adapts to few groups or distinct times', () => {
  const [single, three] = [new Int32Array(30), repeatIds([10, 10, 10])];
  const countFolds = (rules: object) =>
    runToCompletion(createFeasibleSplits({ rows: 30, ...rules }, { folds: 5, randomState: 1 }))
      .length;
  const rules = [
    { groups: three },
    { times: three },
    { groups: three, times: single },
    { groups: single, times: three },
    { groups: single },
  ];
  assert.equal(rules.map(countFolds), [3, 2, 3, 2, 5]);
});

test.run();
