// Training leaves the loaded data as it was, bit for bit: further targets, folds and scores read it again.
import { createHash } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import type { Corpus, Samples, Storage } from '../../src/engine/dataset/dataset.ts';
import type { Arena } from '../../src/engine/memory/arena.ts';
import type { Model } from '../../src/models/core/model.ts';
import type { ModelOptions } from '../../src/models/core/options/options.ts';
import { withScaledRows } from '../../src/models/linear/shared/scaled-rows.ts';
import { readColumn } from '../../src/engine/dataset/rows/columns.ts';
import { withHost } from '../helpers/hosts.ts';
import { placeSamples, createTrainRequest, createTestSession } from '../helpers/models.ts';
import { models } from '../helpers/registry.ts';
import { placeCorpus } from '../helpers/topics.ts';

function placeRows(arena: Arena, storage: Storage, rows: number, columns: number): Samples {
  const { uniform } = createPrng(3);
  // Column 0 is far from 0, and column 1 is constant.
  const cell = (j: number) => [1000 + uniform(), 7][j] ?? (j < 12 ? j * uniform() : 0);
  const values = Array.from({ length: rows }, () =>
    Array.from({ length: columns }, (_, j) => cell(j)),
  );
  const targets = values.map((row) => Number(row[2]! > 1));
  return placeSamples(arena, { storage, values, targets, columns, classes: 2, scale: 1 });
}

/** The same rows, with the labels 1 and 2 as numbers. */
function withNumbers({ i32, f32 }: Arena, data: Samples): Samples {
  for (const { target, rows } of data.blocks) {
    for (let at = target / 4; at < target / 4 + rows; at++) f32[at] = 1 + i32[at]!;
  }
  return { ...data, labels: 'number', classes: [] };
}

function hashMemory({ u8 }: Arena, from: number, to: number): string {
  return createHash('sha256').update(u8.slice(from, to)).digest('hex');
}

/** Options that keep a training small, and those that select other code. */
const ways: Readonly<Record<string, readonly ModelOptions[]>> = {
  logistic: [{}, { 'l1-ratio': 1 }, { standardize: false }],
  'elastic-net': [{}, { loss: 'poisson' }, { loss: 'huber', interval: 80 }],
  mlr: [{}, { solver: 'sgd' }],
  svm: [{}, { kernel: 'rbf', landmarks: 8 }, { 'calibration-folds': 2 }],
  boosting: [{ 'n-estimators': 3 }],
  'random-forest': [{ 'n-estimators': 3 }],
  kmeans: [{ 'n-clusters': 2 }],
  nmf: [{ 'n-components': 2 }],
  dml: [{ pairs: 50 }],
  'sparse-coding': [{ 'n-components': 3 }],
  dnn: [{ 'hidden-layer-sizes': '4' }],
  cnn: [{ layers: 'conv 2, mean' }],
};

for (const model of models.filter(
  ({ input }) => input === 'samples',
) as readonly Model<Samples>[]) {
  test(`${model.name} does not modify the loaded rows`, () =>
    withHost(1, async (host) => {
      const { arena } = host;
      const scales = model.options.some(({ name }) => name === 'standardize');
      // Models with weights for each column renumber the columns of wide sparse rows.
      const wide = ['lasso', 'logistic'].includes(model.name) ? ([['csr', 1 << 14]] as const) : [];
      for (const way of ways[model.name] ?? [{}]) {
        for (const [storage, columns] of [['f32', 16], ['csr', 16], ...wide] as const) {
          const from = arena.mark();
          const rows = placeRows(arena, storage, 40, columns);
          const data = model.labels === 'number' ? withNumbers(arena, rows) : rows;
          const to = arena.mark();
          const before = hashMemory(arena, from, to);
          const options = { ...(scales && { standardize: true }), ...way };
          const request = createTrainRequest(model.name, data, options, {
            maxIter: 3,
            audit: false,
          });
          await model.train(createTestSession(host), request);
          assert.is(hashMemory(arena, from, to), before, `${storage} ${JSON.stringify(way)}`);
          arena.release(from);
        }
      }
    }));
}

for (const model of models.filter(({ input }) => input === 'corpus') as readonly Model<Corpus>[]) {
  test(`${model.name} does not modify the loaded documents`, () =>
    withHost(1, async (host) => {
      const { arena } = host;
      const from = arena.mark();
      const documents = Array.from(
        { length: 30 },
        (_, i) =>
          [
            [i % 4, 2],
            [4 + (i % 5), 1],
          ] as const,
      );
      const data = { ...placeCorpus(arena, documents, 9), classes: ['a', 'b'] };
      for (const { target, documents: count } of data.blocks) {
        for (let i = 0; i < count; i++) arena.i32[target / 4 + i] = i % 2;
      }
      const to = arena.mark();
      const before = hashMemory(arena, from, to);
      const request = createTrainRequest(
        model.name,
        data,
        { 'n-components': 2 },
        { maxIter: 3, audit: false },
      );
      await model.train(createTestSession(host), request);
      assert.is(hashMemory(arena, from, to), before);
    }));
}

test('only mf loads ratings, which it sorts in place to save memory', () => {
  const names = models.filter(({ input }) => input === 'ratings').map(({ name }) => name);
  assert.equal(names, ['mf']);
});

for (const storage of ['f32', 'csr'] as const) {
  test(`loaded rows: large ${storage} rows are scaled without a copy, and restored after a failure too`, () =>
    withHost(2, async (host) => {
      const { arena } = host;
      const from = arena.mark();
      // Many blocks with the same values, of which the last has one that cannot be restored.
      const part = placeRows(arena, storage, 3000, 12);
      const [cells, copies] = [storage === 'csr' ? 'value' : 'x', 60] as const;
      const blocks = Array.from({ length: copies }, () => part.blocks)
        .flat()
        .map((block) => {
          const at = arena.allocate(block.rows * 48);
          arena.copy(at, block[cells], block.rows * 48);
          return { ...block, [cells]: at };
        });
      const data = { ...part, rows: copies * part.rows, nonzeros: copies * part.nonzeros, blocks };
      arena.f32[blocks.at(-1)[cells] / 4 + 12 * 100 + 1] = 8;
      const to = arena.mark();
      const before = hashMemory(arena, from, to);
      const shifts = [1000.5, 7, ...new Array<number>(10).fill(0)];
      const factors = shifts.map((_, j) => (j === 1 ? 0 : 3 / (j + 7)));
      const place = (values: readonly number[]) => {
        const at = arena.allocate(96);
        arena.f64.set(values, at / 8);
        return at;
      };
      const inverses = place(factors.map((factor) => (factor > 0 ? 1 / factor : 0)));
      const transform = { shifts: place(shifts), factors: place(factors), inverses };
      const checked = [0, 1, 5];
      const want = checked.map((j) =>
        readColumn(arena, data, j).map((x) => (x - shifts[j]!) * factors[j]!),
      );
      await withScaledRows(createTestSession(host), data, transform, (scaled) => {
        assert.equal(
          scaled.blocks.map((block, b) => block === blocks[b]),
          blocks.map((_, b) => b < blocks.length - 1),
        );
        checked.forEach((j, i) =>
          assert.ok(readColumn(arena, scaled, j).every((x, row) => x === want[i]![row])),
        );
        return Promise.resolve();
      });
      assert.is(hashMemory(arena, from, to), before);
      const failing = withScaledRows(createTestSession(host), data, transform, () =>
        Promise.reject(new Error('failed')),
      );
      assert.is(await failing.catch((error: Error) => error.message), 'failed');
      assert.is(hashMemory(arena, from, to), before);
    }));
}

test.run();
