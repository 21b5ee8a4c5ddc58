// Boosting on many rows: the precision of the gradients, histograms with wide cells, and the memory of a row.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { denseBlock, sampleDefaults, type Samples } from '../../../src/engine/dataset/dataset.ts';
import { estimateRowBytes } from '../../../src/jobs/memory/budget.ts';
import type { Session } from '../../../src/models/core/model.ts';
import { estimateBoostingBytes } from '../../../src/models/trees/boosting/memory.ts';
import { computeScales, planHistograms } from '../../../src/models/trees/boosting/quantization.ts';
import { close } from '../../helpers/lab.ts';
import { parseTrainJob, trainOnSite } from '../../helpers/resumed.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-wide-'));
const { packedHistogramRowsMax } = limits;
test.after(() => rmSync(folder, { recursive: true }));
test.after.each(() => void Object.assign(limits, { packedHistogramRowsMax }));

const describeRows = (rows: number): Samples => ({
  ...sampleDefaults,
  storage: 'f32',
  rows,
  columns: 4,
  stride: 4,
  classes: ['0', '1'],
  blocks: [denseBlock({ rows, target: 0, x: 0 })],
  spill: { path: '', bytes: 0 },
});

test('boosting: the scales of the gradients do not fall with the number of rows', async () => {
  const arena = { i32: new Int32Array(4), u32: new Uint32Array(5), allocate: () => 0 };
  const session = { host: { arena } } as unknown as Session;
  for (const rows of [1e7, 1e8, 2 ** 31 - 1]) {
    const plan = await planHistograms(session, describeRows(rows), { kinds: 0, weights: 0 });
    const bounds = { turn: 0, loss: rows / 32, sizes: [rows, rows, 1], weight: rows } as const;
    const kinds = ['logistic', 'softmax', 'quantile', 'huber', 'tweedie', 'rank'] as const;
    for (const kind of kinds) {
      const scales = computeScales({ ...plan, loss: { kind, shape: 1 } }, bounds);
      assert.equal(scales, [2 ** 16, 2 ** 16]);
    }
    // A single row could have the whole squared error.
    const [scale] = computeScales({ ...plan, loss: { kind: 'squared', shape: 0 } }, bounds);
    assert.ok(scale > 2 ** 14 && scale * Math.sqrt(2 * bounds.loss) < 2 ** 30);
  }
});

test('boosting: wide cells have room for the heaviest row, and for the bits that count rows', () => {
  const rows = 1e8;
  const bounds = { turn: 0, loss: rows, sizes: [0, 0], weight: rows } as const;
  const loss = { kind: 'logistic', shape: 0 } as const;
  const heavy = computeScales({ loss, wide: { rows, maxWeight: 2 ** 20 } }, bounds);
  assert.equal(heavy, [2 ** 10, 2 ** 10]);
  const leafRows = { min: 1000, bits: 11 };
  const counted = computeScales({ loss, leafRows, wide: { rows, maxWeight: 1 } }, bounds);
  assert.equal(counted, [2 ** 16, 2 ** 27]);
});

test('boosting: out of core, a row of 4 columns is estimated at 28 bytes', () => {
  const data = describeRows(1e8);
  const bytes = estimateRowBytes(data).others + estimateBoostingBytes({ data, threads: 4 });
  close(bytes / data.rows, 28, 0.2, 'bytes per row');
});

const prng = createPrng(5);
const table = join(folder, 'table.csv');
const lines = upTo(1200).map((row) => {
  const [a, b, city] = [prng.below(100), prng.below(6), prng.below(7)];
  const y = a * (city % 3 === 0 ? 3 : 1) + (b === 0 ? 90 : 10 * b) + 90 * prng.uniform();
  const [grade, weight] = [Math.min(2, Math.floor(y / 130)), row === 1000 ? 40 : 1 + prng.below(2)];
  return [a, b || '', `town${city}`, y, grade, weight, Math.floor(row / 30)].join();
});
writeFileSync(table, `a,b,city,y,grade,weight,qid\n${lines.join('\n')}\n`);

const sparse = join(folder, 'sparse.svm');
const entries = upTo(1200).map(() => {
  const [first, second] = [1 + prng.below(20), 21 + prng.below(200)];
  return `${Number(prng.below(20) < first)} ${first}:${1 + prng.below(3)} ${second}:1\n`;
});
writeFileSync(sparse, entries.join(''));

const [numbers, grades] = [`${table} --label y --drop grade`, `${table} --label grade --drop y`];
for (const [name, options] of Object.entries({
  'squared error with weights': `${numbers} --sample-weight weight`,
  quantile: `${numbers} --quantile 0.8`,
  huber: `${numbers} --loss huber`,
  poisson: `${numbers} --loss poisson --sample-weight weight`,
  softmax: `${grades} --task classification --min-samples-leaf 90`,
  ranking: `${grades} --task ranking`,
  'sparse rows': sparse,
})) {
  test(`boosting: wide cells reach the loss of packed ones, with one model on any hosts (${name})`, async () => {
    const job = parseTrainJob(`boosting ${options} --n-estimators 4 --max-depth 3 --partitions 4`);
    const packed = await trainOnSite(job, { threads: [1] }, () => ({}));
    Object.assign(limits, { packedHistogramRowsMax: 0 });
    const wide = await trainOnSite(job, { threads: [1] }, () => ({}));
    assert.is.not(wide.modelHash, packed.modelHash);
    close(wide.objective, packed.objective, 1e-4 * packed.objective, 'loss');
    assert.is((await trainOnSite(job, { threads: [2, 1] }, () => ({}))).modelHash, wide.modelHash);
  });
}

test.run();
