// Rows that a model is tried on are never those that it learnt from, nor of their groups, nor older.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  crossSplits,
  holdBack,
  type RowFacts,
  type Split,
} from '../../../src/models/metrics/splits.ts';
import { prngOf } from '../../helpers/lab.ts';

type Made = RowFacts & { readonly seed: number };

function* tables(): Generator<Made> {
  for (let seed = 1; seed <= 200; seed++) {
    const prng = prngOf(seed);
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

function check({ rows, groups, times, seed }: Made, { train, held }: Split): void {
  const learnt = new Set(train);
  assert.ok(train.length > 0 && held.length > 0, `seed ${seed}: both sides have rows`);
  assert.ok([...train, ...held].every((row) => row >= 0 && row < rows));
  assert.not.ok(
    held.some((row) => learnt.has(row)),
    `seed ${seed}: a row on both sides`,
  );
  if (groups !== undefined) {
    const known = new Set(Array.from(train, (row) => groups[row]));
    assert.not.ok(
      held.some((row) => known.has(groups[row])),
      `seed ${seed}: a group on both sides`,
    );
  }
  if (times !== undefined) {
    const last = Math.max(...Array.from(train, (row) => times[row]!));
    assert.ok(
      held.every((row) => times[row]! > last),
      `seed ${seed}: a model knows the future`,
    );
  }
}

test('splits: sides have no row in common, no group, and no time after', () => {
  for (const made of tables()) {
    const { seed } = made;
    check(made, holdBack(made, { share: 0.2, seed }));
    const splits = crossSplits(made, { folds: 4, seed });
    for (const split of splits) check(made, split);
    if (made.times !== undefined) continue;
    const all = splits.flatMap(({ held }) => [...held]).sort((a, b) => a - b);
    assert.equal(
      all,
      Array.from({ length: made.rows }, (_, row) => row),
      'each row is tried once',
    );
  }
});

test('splits: every part has as much of each class', () => {
  const labels = Int32Array.from({ length: 1000 }, (_, row) => (row < 100 ? 1 : 0));
  const { held } = holdBack({ rows: 1000, labels }, { share: 0.2, seed: 1 });
  assert.equal([held.length, held.filter((row) => row < 100).length], [200, 20]);
});

test('splits: any share of the rows is held back, to a row, and to a group where rows have groups', () => {
  const prng = prngOf(1);
  const rows = 997;
  const groups = Int32Array.from({ length: rows }, () => prng.below(rows / 5));
  const largest = Math.max(...groups.map((group) => groups.filter((own) => own === group).length));
  for (let percent = 1; percent < 100; percent++) {
    const share = percent / 100;
    for (const [facts, off] of [[{ rows }, 1] as const, [{ rows, groups }, largest] as const]) {
      const { train, held } = holdBack(facts, { share, seed: 1 });
      assert.is(train.length + held.length, rows);
      assert.ok(Math.abs(held.length - share * rows) <= off, `${percent} %: ${held.length} rows`);
    }
  }
});

test('splits: a share that is one whole part is the first part of a cross-validation', () => {
  for (const made of tables()) {
    if (made.times !== undefined) continue;
    for (const folds of [2, 4, 5, 10]) {
      const [first] = crossSplits(made, { folds, seed: 1 });
      assert.equal(holdBack(made, { share: 1 / folds, seed: 1 }), first, `1 of ${folds}`);
    }
  }
});

test('splits: a small share of few groups is one of them', () => {
  const groups = Int32Array.from({ length: 40 }, (_, row) => row % 4);
  const { held } = holdBack({ rows: 40, groups }, { share: 0.1, seed: 1 });
  assert.is(new Set(Array.from(held, (row) => groups[row])).size, 1);
});

test('splits: all groups that begin after the time are tried, and those that end before it are learnt from', () => {
  const rows = 100;
  const times = Float64Array.from({ length: rows }, (_, row) => row);
  const groups = Int32Array.from(times, (time) => Math.floor(time / 5));
  const { train, held } = holdBack({ rows, groups, times }, { share: 0.2, seed: 1 });
  assert.equal([train.length, held.length], [80, 20]);
});

test('splits: impossible splits are refused', () => {
  const one = { rows: 9, groups: new Int32Array(9) };
  assert.throws(() => crossSplits(one, { folds: 3, seed: 1 }), /from 2 to 1, the number of groups/);
  assert.throws(() => holdBack(one, { share: 0.1, seed: 1 }), /two groups or more .*, got 1/);
  const same = { rows: 9, times: new Float32Array(9) };
  assert.throws(() => holdBack(same, { share: 0.2, seed: 1 }), /enough different times/);
});

test.run();
