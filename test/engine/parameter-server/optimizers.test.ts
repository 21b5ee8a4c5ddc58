// Table optimizers against the update rules of their papers, in float64.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { foldLog, wholeTable } from '../../../src/engine/parameter-server/fold.ts';
import type { TableSpec } from '../../../src/engine/parameter-server/types.ts';
import { addPayload } from '../../../src/engine/parameter-server/wire/apply.ts';
import { packLog } from '../../../src/engine/parameter-server/wire/values.ts';
import { denseRow } from '../../helpers/cluster.ts';
import { createBench } from '../../helpers/wire.ts';
import { optimize } from '../../oracle/optimizers.ts';

const bench = createBench();
const { arena, place } = bench;

function createTable(spec: Partial<TableSpec>) {
  const tables = bench.tables([{ name: 't', rows: 3, columns: 1, ...spec }]);
  const log = bench.log(8192);
  return {
    tables,
    log,
    inc: (row: number, values: ArrayLike<number>) =>
      arena.f32.set(values, log.range(tables[0]!, row, 1) / 4),
    fold: (clock = 0) => foldLog(place, tables, log, { share: wholeTable, clock }),
    read: (row: number) => denseRow(arena, tables[0]!, row),
  };
}

for (const kind of ['sgd', 'adagrad', 'ftrl', 'adam'] as const) {
  test(`${kind} follows its update rule, for local and remote gradients, and skips rows of zeros`, () => {
    for (const columns of [1, 4, 6, 17]) {
      const optimizer = { kind, learningRate: 0.1, ...(columns > 4 && { l1: 0.2, l2: 0.3 }) };
      const [local, remote] = [
        createTable({ columns, optimizer }),
        createTable({ columns, optimizer }),
      ];
      const prng = createPrng(columns);
      const gradients = upTo(3).map((row) =>
        upTo(4 + 3 * row).map(() => new Float32Array(columns).map(() => 2 * prng.uniform() - 1)),
      );
      for (const step of upTo(10))
        gradients.forEach((steps, row) => local.inc(row, steps[step] ?? []));
      local.fold();
      for (const payload of packLog(place, local.log, local.tables, () => ({ first: 0, last: 3 })))
        addPayload(place, payload, remote.tables, 0);
      gradients.forEach((steps, row) => {
        assert.equal(remote.read(row), local.read(row));
        local.read(row).forEach((value, j) => {
          const expected = optimize(
            optimizer,
            steps.map((gradient) => gradient[j]!),
          );
          // Ten steps of about ten roundings, on weights below 1.
          assert.ok(Math.abs(value - expected) < 100 * 2 ** -24, `${value}, expected ${expected}`);
        });
      });
    }
  });

  test(`${kind} reports a gradient that is not finite`, () => {
    for (const gradient of [NaN, Infinity]) {
      const { inc, fold } = createTable({ optimizer: { kind, learningRate: 1, l1: 1 } });
      inc(2, [gradient]);
      assert.throws(fold, /row 2, clock 0: the update is not finite/);
    }
  });
}

test('adarevision takes one AdaGrad step for the sum of the gradients of a clock', () => {
  const { inc, fold, read } = createTable({
    columns: 5,
    optimizer: { kind: 'adarevision', learningRate: 0.1 },
  });
  const gradient = [1, -2, 0, 0.5, 3];
  for (const _ of upTo(8)) inc(1, gradient);
  for (const clock of upTo(3)) fold(clock);
  gradient.forEach((g, j) => {
    const adagrad = { kind: 'adagrad', learningRate: 0.1, initialAccumulator: 1 } as const;
    const expected = optimize(adagrad, [8 * g, 8 * g, 8 * g]);
    assert.ok(Math.abs(read(1)[j]! - expected) < 1e-6, `${read(1)[j]}, expected ${expected}`);
  });
});

test('ftrl starts from the initial values', () => {
  const { tables, inc, fold, read } = createTable({
    columns: 2,
    optimizer: { kind: 'ftrl', learningRate: 0.1, l1: 1, l2: 1 },
  });
  arena.f32.set([3, -2], tables[0]!.at / 4);
  inc(0, [1e-6, 1e-6]);
  fold();
  assert.equal(
    read(0).map((value) => value.toFixed(4)),
    ['3.0000', '-2.0000'],
  );
});

test('an invalid optimizer is rejected with an explanation', () => {
  const sgd = { kind: 'sgd', learningRate: 1 };
  const cases: [object, RegExp][] = [
    [{ optimizer: 'adam' }, /kind of sgd, adagrad, ftrl, adam/],
    [{ optimizer: { kind: 'adam' } }, /learningRate must be a number > 0/],
    [{ optimizer: { ...sgd, lambda: 1 } }, /has no lambda/],
    [{ optimizer: { ...sgd, beta2: 1 } }, /beta2 must be/],
    [{ optimizer: { ...sgd, kind: 'adarevision', l2: 1 } }, /only a learningRate/],
    [{ optimizer: sgd, type: 'i32' }, /requires f32/],
    [{ optimizer: sgd, layout: 'sparse' }, /requires dense/],
    [{ optimizer: sgd, reducer: 'nonnegative' }, /either/],
  ];
  for (const [spec, message] of cases) assert.throws(() => createTable(spec), message);
});

test.run();
