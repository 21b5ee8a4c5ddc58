// lasso on several hosts, with more nonzero coefficients than the working set holds. Hosts are simulated.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Samples } from '../../../src/engine/dataset/dataset.ts';
import { noFaults } from '../../../src/engine/simulator/faults.ts';
import { lasso } from '../../../src/models/linear/lasso/model.ts';
import { close, createTestPrng } from '../../helpers/lab.ts';
import {
  parseTrainJob,
  resumeTraining,
  takeAllCheckpoints,
  trainOnSite,
} from '../../helpers/resumed.ts';
import { trainSimulated } from '../../helpers/simulate.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-lasso-hosts-'));
test.after(() => rmSync(folder, { recursive: true }));

/** Rows with 20 of 2,000 columns each. Every tenth column moves the label. */
function writeRows(name: string, rows: number): string {
  const { below, uniform } = createTestPrng(5);
  const lines = Array.from({ length: rows }, () => {
    const indices = Array.from({ length: 20 }, (_, k) => 100 * k + below(100));
    const values = indices.map(() => (1 + below(8)) / 8);
    const effects = indices.map((j, k) => (j % 10 === 0 ? values[k]! * Math.sin(j + 1) : 0));
    const label = effects.reduce((all, effect) => all + effect, 0.1 * uniform());
    return `${label.toFixed(4)} ${indices.map((j, k) => `${j + 1}:${values[k]}`).join(' ')}`;
  });
  writeFileSync(join(folder, name), lines.join('\n'));
  return join(folder, name);
}
const data = writeRows('rows.svm', 4000);

const train = (line: string, threads: readonly number[]) =>
  trainOnSite(parseTrainJob(line), { threads }, () => ({}));

for (const options of ['lasso', 'elastic-net --standardize', 'lasso --no-fit-intercept']) {
  test(`${options}: several hosts reach the Gram solver's optimum in as many passes as one`, async () => {
    const [model, ...rest] = options.split(' ');
    const line = `${model} ${data} ${rest.join(' ')} --alpha-ratio 0.05`;
    const best = await train(`${line} --tol 1e-9`, [1]);
    assert.ok(best.metrics['nonzeros']! > 150);
    const alone = await train(`${line} --working-set 16`, [1]);
    for (const threads of [
      [1, 1],
      [2, 1, 1],
    ]) {
      const found = await train(`${line} --working-set 16`, threads);
      assert.ok(found.converged);
      close(found.objective, best.objective, 1e-6 * best.gapScale!, `${threads.length} hosts`);
      assert.is(found.nIter, alone.nIter);
    }
  });
}

test('lasso: a large support is forecast, before the working set is full', async () => {
  const { nIter, metrics } = await train(
    `lasso ${writeRows('tall.svm', 12_000)} --alpha-ratio 0.006 --working-set 300`,
    [1, 1],
  );
  assert.ok(metrics['nonzeros']! > 150);
  assert.ok(nIter <= 3, `${nIter} passes`);
});

test('lasso: a host sends one sum, however many partitions it has', async () => {
  const simulate = async (partitions: number) => {
    const line = `lasso ${data} --alpha-ratio 0.05 --working-set 16 --partitions ${partitions}`;
    const { done, runs } = await trainSimulated(parseTrainJob(line), [1, 1, 1, 1], noFaults);
    return { ...done, bytes: runs.reduce((all, { bytesSent }) => all + bytesSent, 0) };
  };
  const [few, many, idle] = [await simulate(4), await simulate(32), await simulate(2)];
  assert.ok(many.bytes < 1.2 * few.bytes, `${many.bytes} and ${few.bytes} bytes`);
  close(idle.objective, few.objective, 1e-6 * few.gapScale!, 'hosts without rows');
});

test('lasso: a large support is bit-identical from disk and after any checkpoint', async () => {
  const line = `lasso ${data} --path 4 --path-ratio 0.05 --working-set 16`;
  const { done, states } = await takeAllCheckpoints(line, { threads: [2, 1] });
  assert.is((await train(`${line} --spill ${folder}`, [2, 1])).modelHash, done.modelHash);
  const resumed = await resumeTraining(line, { threads: [1, 1, 1] }, states.at(-1));
  assert.is(resumed.modelHash, done.modelHash);
});

test('lasso: rank 0 trains alone on small data, and for a path on short columns', () => {
  const count = (options: object, nonzeros: number, hosts = 2) => {
    const sizes = { kind: 'samples', storage: 'csr', rows: 1e6, columns: 1e6, nonzeros };
    return lasso.choosePartitions!(sizes as Samples, { ...options }, { size: hosts });
  };
  assert.is(count({ path: 20 }, 1e7), 1);
  assert.is(count({ cv: 5 }, 2e7), 1);
  assert.is(count({ path: 20 }, 1e8), undefined);
  assert.is(count({}, 1e7), 1);
  assert.is(count({}, 2e7), undefined);
  assert.is(count({ path: 20 }, 1e7, 1), undefined);
  assert.is(count({ path: 20, updates: 'independent' }, 1e7), undefined);
});

test.run();
