// Empty columns of sparse data get zero weights, and do not otherwise change the model.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Samples } from '../../src/engine/dataset/dataset.ts';
import type { Model, TrainedModel } from '../../src/models/core/model.ts';
import { fitSamples } from '../helpers/fit-cluster.ts';
import { withHost } from '../helpers/hosts.ts';
import { createTestPrng } from '../helpers/lab.ts';
import {
  placeSamples,
  createTrainRequest,
  createTestSession,
  readTensor,
  trainOn,
} from '../helpers/models.ts';
import { findModel } from '../helpers/registry.ts';

const [rows, few, step] = [90, 40, 997];
const columns = few * step;
const prng = createTestPrng(7);
const values = Array.from({ length: rows }, () =>
  Array.from({ length: few }, (_, j) => (prng.uniform() < 0.2 || j === 0 ? prng.uniform() : 0)),
);
const samples = {
  values,
  targets: values.map((row) => Number(row[1]! + row[2]! > row[3]!)),
  columns: few,
  classes: 2,
  ...({ storage: 'csr', scale: 1 } as const),
};

const models: readonly (readonly [string, Record<string, unknown>])[] = [
  ['logistic', {}],
  ['logistic', { 'l1-ratio': 0.5, lambda: 1e-3, standardize: true }],
  ['mlr', {}],
  ['mlr', { solver: 'sgd' }],
  ['svm', { standardize: true }],
  ['svr', {}],
  ['lasso', { alpha: 1e-3 }],
  ['elastic-net', { alpha: 1e-3, loss: 'huber' }],
];

/** The same rows, with a column of the data in `step`. */
function spaceOutColumns(host: Parameters<typeof createTestSession>[0], data: Samples): Samples {
  for (const { index, nonzeros } of data.blocks) {
    for (let i = 0; i < nonzeros; i++) host.arena.i32[index / 4 + i]! *= step;
  }
  return { ...data, columns };
}

for (const [name, options] of models) {
  const model = findModel(name) as unknown as Model<Samples>;
  test(`empty columns do not change the model: ${name} ${JSON.stringify(options)}`, async () => {
    await withHost(2, async (host) => {
      const place = () => {
        const data = placeSamples(host.arena, samples);
        if (model.labels !== 'number') return data;
        for (const { target, rows: count } of data.blocks) {
          for (let i = target / 4; i < target / 4 + count; i++) {
            host.arena.f32[i] = host.arena.i32[i]!;
          }
        }
        return { ...data, labels: 'number' as const, classes: [] };
      };
      const fit = async (data: Samples, from?: TrainedModel) => {
        const request = createTrainRequest(name, data, options as never, {
          maxIter: 20,
          // By default their number follows the columns.
          partitions: 16,
          ...(from && { from }),
        });
        const outcome = await model.train(createTestSession(host), { ...request, audit: false });
        return { outcome, weights: readTensor(host, outcome, 'weights') };
      };
      const narrow = await fit(place());
      const data = spaceOutColumns(host, place());
      const entries = () =>
        data.blocks.map(({ index, nonzeros }) =>
          host.arena.i32.slice(index / 4, index / 4 + nonzeros),
        );
      const before = entries();
      const wide = await fit(data);
      const width = narrow.weights.length / few;
      assert.is(wide.weights.length, columns * width);
      assert.is(wide.outcome.objective, narrow.outcome.objective);
      wide.weights.forEach((weight, i) => {
        const column = Math.floor(i / width);
        const own = column % step === 0 ? narrow.weights[(column / step) * width + (i % width)] : 0;
        if (weight !== own) assert.is(weight, own, `column ${column}`);
      });
      assert.equal(entries(), before, 'the rows have their columns again');
    });
  });
}

test('empty columns: an SGD warm start continues from their weights', async () => {
  const model = findModel('mlr') as unknown as Model<Samples>;
  await withHost(2, async (host) => {
    const data = spaceOutColumns(host, placeSamples(host.arena, samples));
    const at = host.arena.allocate(columns * 8);
    host.arena.f32.fill(0, at / 4, at / 4 + columns * 2);
    host.arena.f32[at / 4 + 5 * 2] = 1;
    const from: TrainedModel = {
      model: 'mlr',
      facts: { ...data, features: columns, intercept: false },
      tensors: [{ name: 'weights', shape: [columns, 2], at }],
    };
    const options = { solver: 'sgd', 'fit-intercept': false, lambda: 1e-4 };
    const request = createTrainRequest('mlr', data, options, { from, maxIter: 2 });
    const outcome = await model.train(createTestSession(host), { ...request, audit: false });
    const weights = readTensor(host, outcome, 'weights');
    assert.ok(weights[10]! > 0.9, 'a column of earlier rows keeps its weight');
    assert.is(weights[12], 0);
  });
});

test('empty columns: the model is the same on several hosts and with rows on disk', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-occurring-'));
  try {
    const data = join(folder, 'wide.svm');
    const lines = values.map((row, i) => {
      const cells = row.flatMap((x, j) => (x === 0 ? [] : [`${j * step + 1}:${x.toFixed(4)}`]));
      return `${samples.targets[i]} ${cells.join(' ')}\n`;
    });
    writeFileSync(data, lines.join(''));
    const options = { lambda: 1e-2 };
    const logistic = findModel('logistic') as unknown as Model<Samples>;
    const alone = await fitSamples(logistic, [1], { data, options, partitions: 3 });
    const shared = await fitSamples(logistic, [1, 2], { data, options, partitions: 3 });
    assert.is(shared.hash, alone.hash);
    for (const [model, own] of [
      ['logistic', 'class'],
      ['lasso', 'number'],
    ] as const) {
      const job = {
        data,
        options: model === 'lasso' ? { alpha: 1e-2 } : options,
        label: 'last',
        audit: false,
      };
      const memory = await trainOn(model, job);
      const file = await trainOn(model, { ...job, spill: folder });
      const off = Math.abs(file.objective / memory.objective - 1);
      assert.ok(off < 1e-5, `${model}, ${own}: ${file.objective}, in memory ${memory.objective}`);
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test.run();
