// What the threads find for a split is what the main thread finds: the rows' order, their hashes, and a column that leaks.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import { runToCompletion } from '../../src/base/steps.ts';
import type { Samples } from '../../src/engine/dataset/dataset.ts';
import { openDivision } from '../../src/models/core/holdout/division.ts';
import { hashRows, hashRowsOnThreads } from '../../src/models/core/holdout/duplicate-rows.ts';
import { findLeakingColumn } from '../../src/models/core/holdout/leaking-groups.ts';
import { createHoldoutSplit } from '../../src/models/splits/splitter.ts';
import { findPositions, placeKeyRange } from '../../src/models/splits/row-order.ts';
import type { RowOrder } from '../../src/models/splits/attributes.ts';
import type { Session } from '../../src/models/core/model.ts';
import { noData, withHost } from '../helpers/hosts.ts';
import { createTestSession } from '../helpers/models.ts';

test('row order: ranges of keys give the positions of a single sort', () => {
  for (const seed of upTo(60)) {
    const { below } = createPrng(seed);
    const [rows, bits, classes] = [1 + below(3000), 1 + below(3), [0, 2, 12, 5000][seed % 4]!];
    const labels = classes > 0 ? Int32Array.from(upTo(rows), () => below(classes)) : undefined;
    function* order(given: RowOrder) {
      const positions = new Int32Array(rows).fill(-1);
      for (const index of upTo(2 ** bits)) yield* placeKeyRange(given, { bits, index }, positions);
      return positions;
    }
    const expected = runToCompletion(findPositions({ rows, labels }, seed));
    assert.equal(runToCompletion(findPositions({ rows, labels, order }, seed)), expected);
  }
});

const [rows, columns] = [110_000, 16];

/** Codes of 50 categories in each column. Columns 5 and 9 decide the label. `body` must start one run. */
const withCodes = (body: (session: Session, data: Samples) => Promise<void>) =>
  withHost(2, async (host) => {
    const [{ allocate, f32, i32 }, { below }] = [host.arena, createPrng(1)];
    const [x, target] = [allocate(4 * rows * columns), allocate(4 * rows)];
    for (let row = 0, at = x / 4; row < rows; row++, at += columns) {
      for (let j = 0; j < columns; j++) f32[at + j] = below(50);
      i32[target / 4 + row] = (f32[at + 9] = f32[at + 5]!) % 2;
    }
    const blocks = [{ rows, nonzeros: 0, x, target, rowStart: 0, index: 0, value: 0 }];
    const shape = { rows, columns, stride: columns, blocks, classes: ['a', 'b'] };
    const [workers, mark]: [number[], number] = [[], host.arena.mark()];
    const session = { ...createTestSession(host), onRun: (count: number) => workers.push(count) };
    await body(session, { ...noData, ...shape, labels: 'class' });
    assert.equal([workers, host.arena.mark()], [[2], mark]);
  });

test('row order: a division on threads holds out the same rows', () =>
  withCodes(async (session, data) => {
    const facts = { rows, labels: Int32Array.from(upTo(rows), (row) => (row * row) % 7) };
    const options = { share: 0.2, randomState: 3 };
    const { split } = await openDivision(
      session,
      { model: {}, request: { data } } as never,
      () => ({ facts }),
    );
    const [found] = await split(function* (attributes) {
      return [yield* createHoldoutSplit(attributes, options)];
    });
    assert.is(
      found!.holdout.join(),
      runToCompletion(createHoldoutSplit(facts, options)).holdout.join(),
    );
  }));

test('row hashes: threads give the same ones', () =>
  withCodes(async (session, data) => {
    const { keys } = await hashRowsOnThreads(session, data);
    const expected = runToCompletion(hashRows(session.host.arena, data)).keys;
    assert.ok(keys.length === rows && keys.every((key, row) => key === expected[row]));
  }));

test('leaking groups: threads find the first column that predicts the label', () =>
  withCodes(async (session, data) => {
    const suspects = upTo(10).map((start) => ({
      start,
      width: 1,
      isCode: true,
      isIdentifier: false,
    }));
    assert.is(await findLeakingColumn(session, data, suspects), 5);
  }));

test.run();
