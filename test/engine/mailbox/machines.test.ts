// State machines of the parameter server:
// golden scenarios, and property tests against simple reference models.
import { assertProperty, fc } from '../../helpers/properties.ts';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { RowSet, type RowList } from '../../../src/engine/parameter-server/row-set.ts';
import { VectorClock } from '../../../src/engine/parameter-server/vector-clock.ts';
import { goldenFiles, runGolden } from '../../helpers/golden.ts';
import { createTextMachine } from '../../helpers/ps-text.ts';

for (const file of goldenFiles('ps')) {
  test(`ps: ${file.replace('.txt', '').replaceAll('-', ' ')} (golden)`, () => {
    runGolden('ps', file, createTextMachine(file));
  });
}

const rows = 100;
const row = fc.nat(rows - 1);
const run = fc.tuple(row, row).map(([a, b]) => {
  const first = Math.min(a, b);
  return { first, count: Math.abs(a - b) };
});
const someRows = fc.array(row).map((list) => ({ rows: Int32Array.from(list) }));
const rowList: fc.Arbitrary<RowList> = fc.oneof(run, someRows);
type Action = { readonly kind: string; readonly lists: readonly [RowList, RowList, RowList] };
const action: fc.Arbitrary<Action> = fc.record({
  kind: fc.constantFrom('addList', 'addAll', 'addMasked', 'subtract', 'take', 'clear'),
  lists: fc.tuple(rowList, rowList, rowList),
});

function toSet(list: RowList): RowSet {
  const set = new RowSet(rows);
  set.addList(list);
  return set;
}

const listRows = (list: RowList): readonly number[] =>
  'rows' in list ? [...list.rows] : Array.from({ length: list.count }, (_, i) => list.first + i);

test('ps: RowSet behaves like a Set of numbers (property)', async () => {
  const same = (actions: readonly Action[]) => {
    const set = new RowSet(rows);
    const model = new Set<number>();
    for (const {
      kind,
      lists: [list, within, without],
    } of actions) {
      if (kind === 'addList') set.addList(list);
      if (kind === 'addAll') set.addAll(toSet(list));
      if (kind === 'addMasked') set.addAll(toSet(list), toSet(within), toSet(without));
      if (kind === 'subtract') set.subtract(toSet(list));
      if (kind === 'clear') set.clear();
      if (kind === 'take') {
        const present = [...new Set(listRows(list))].filter((n) => model.has(n));
        assert.equal([...set.take(Int32Array.from(listRows(list)))], present);
      }
      const [allowed, excluded] = [new Set(listRows(within)), new Set(listRows(without))];
      for (const n of listRows(list)) {
        if (kind === 'subtract' || kind === 'take') model.delete(n);
        else if (kind !== 'addMasked' || (allowed.has(n) && !excluded.has(n))) model.add(n);
      }
      if (kind === 'clear') model.clear();
      const sorted = [...model].sort((a, b) => a - b);
      assert.equal([...set.toRows()], sorted);
      assert.is(set.isEmpty(), model.size === 0);
    }
  };
  await assertProperty(fc.property(fc.array(action, { maxLength: 20 }), same), {
    seed: 1,
    numRuns: 300,
  });
});

test('ps: RowSet rejects out-of-range rows', () => {
  const set = new RowSet(40);
  assert.throws(() => set.addList({ rows: Int32Array.of(40) }), /the row is of the table/);
  assert.throws(() => set.addList({ rows: Int32Array.of(-1) }), /the row is of the table/);
  assert.throws(() => set.addList({ first: 30, count: 11 }), /the run is of the table/);
  assert.throws(() => set.addAll(new RowSet(41)), /sets over one table/);
  assert.ok(set.isEmpty());
});

test('ps: a vector clock tracks the minimum of its entries (property)', async () => {
  const parties = 4;
  const advances = fc.array(fc.tuple(fc.nat(parties - 1), fc.nat(3)));
  const same = (steps: readonly (readonly [number, number])[]) => {
    const clocks = new VectorClock(parties);
    const model = new Array<number>(parties).fill(0);
    for (const [party, by] of steps) {
      model[party] = (model[party] ?? 0) + by;
      clocks.advance(party, model[party]);
      assert.is(clocks.min(), [...model].sort((a, b) => a - b)[0]);
      for (let but = 0; but < parties; but++) {
        assert.is(clocks.at(but), model[but]);
        const others = model.filter((_, other) => other !== but);
        assert.is(clocks.minExcept(but), others.sort((a, b) => a - b)[0]);
      }
    }
  };
  await assertProperty(fc.property(advances, same), { seed: 1, numRuns: 300 });
});

test('RowSet: a set over a range far into a table takes and returns the rows of the table', () => {
  const first = 2 ** 31 - 3001;
  const toRows = (...offsets: number[]) => Int32Array.from(offsets, (offset) => first + offset);
  const [set, copy] = [new RowSet(3000, first), new RowSet(3000, first)];
  set.addList({ rows: toRows(2999, 0, 1024) });
  set.addList({ first: first + 31, count: 2 });
  copy.addAll(set);
  assert.equal(copy.take(toRows(1024, 5, 31)), toRows(1024, 31));
  assert.equal(copy.take('all'), toRows(0, 32, 2999));
  for (const outside of [-1, 3000])
    assert.throws(() => set.addList({ rows: toRows(outside) }), /of the table/);
});

test.run();
