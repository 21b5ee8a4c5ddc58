// What a row costs in memory, and the limit on the number of rows.
import { linkSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parquetWriteBuffer } from 'hyparquet-writer';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { withDefaults } from '../../src/apps/api/estimators/estimator.ts';
import { limits } from '../../src/base/limits.ts';
import { denseBlock, sampleDefaults } from '../../src/engine/dataset/dataset.ts';
import { estimateMemory } from '../../src/jobs/memory/estimate.ts';
import { estimateBufferBytes } from '../../src/models/core/train/size-estimate.ts';
import { primalProgram } from '../../src/models/linear/solvers/primal/program.ts';
import { kmeansProgram } from '../../src/models/clusters/lloyd.ts';
import { createTestPrng } from '../helpers/lab.ts';
import { createDiskFixture } from '../helpers/on-disk.ts';
import { findModel, specsFor } from '../helpers/registry.ts';
import { parseTrainJob, trainOnSite } from '../helpers/resumed.ts';
import { planColumnFile } from '../../src/models/linear/shared/column-file.ts';
import { checkTopicSize, checkTopicTotals } from '../../src/models/topics/shared/stored.ts';
import { joinValidation } from '../../src/models/core/holdout/holdout.ts';

const { folder, disk } = createDiskFixture();
const train = (line: string, threads = [1]) =>
  trainOnSite(parseTrainJob(line), { threads }, () => ({}));
const narrow = {
  ...sampleDefaults,
  storage: 'f32',
  columns: 4,
  stride: 4,
  classes: ['0', '1'],
} as const;

test('out of core, logistic keeps 8 bytes of a dense row in memory', () => {
  const options = withDefaults(specsFor('logistic'), {});
  const { onDisk } = estimateMemory(
    findModel('logistic') as never,
    options,
    { ...narrow, rows: 25e7 },
    { threads: 1, hosts: 4 },
  );
  assert.is((onDisk / 25e7).toFixed(1), '8.0');
});

test('a solver has an index and buffers only for the rows of its host', () => {
  const blocks = [denseBlock({ rows: 1e6, target: 0, x: 0 })];
  for (const [program, options] of [
    [primalProgram, { loss: { kind: 'logistic' }, l1Ratio: 0, path: 0, maxCells: 64 }],
    [kmeansProgram, { nClusters: 8, addresses: { centres: 0 } }],
  ]) {
    const measure = (rows: number) =>
      estimateBufferBytes(
        program,
        { data: { ...narrow, rows, blocks }, threads: 1 },
        { options, partitions: 64 },
      );
    assert.is(measure(1e9), measure(1e6), program.name);
  }
});

test('a line search on recomputed scores gives the in-memory model', async () => {
  const { uniform } = createTestPrng(3);
  const lines = Array.from({ length: 3000 }, () => {
    const x = [uniform(), uniform(), uniform()];
    return `${x.map((cell) => cell.toFixed(3)).join()},${Number(x[0]! + uniform() / 4 > 0.9)}\n`;
  });
  const path = join(folder, 'rare.csv');
  writeFileSync(path, `a,b,c,y\n${lines.join('')}`);
  const line = `logistic ${path} --partitions 4 --max-iter 3 --C 100 --standardize`;
  assert.is(
    (await train(`${line} --spill ${disk}`, [1, 2])).modelHash,
    (await train(line)).modelHash,
  );
});

test('a data set with too many rows is refused, a typed table before its rows are read', async () => {
  const [parts, text, ratings] = ['parts', 'rows.libsvm', 'ratings.csv'].map((name) =>
    join(folder, name),
  );
  const data = Int32Array.from({ length: 60 }, (_, i) => i % 2);
  const columnData = ['x', 'y'].map((name) => ({ name, data, type: 'INT32' as const }));
  mkdirSync(parts!);
  writeFileSync(join(parts!, 'part-0.parquet'), new Uint8Array(parquetWriteBuffer({ columnData })));
  linkSync(join(parts!, 'part-0.parquet'), join(parts!, 'part-1.parquet'));
  writeFileSync(text!, '0 1:1\n1 2:1\n'.repeat(60));
  writeFileSync(
    ratings!,
    Array.from({ length: 120 }, (_, i) => `${i},${i % 7},${1 + (i % 5)}\n`).join(''),
  );
  const { rowsMax } = limits;
  Object.assign(limits, { rowsMax: 100 });
  try {
    // Reading the table would fail on the spill folder.
    for (const line of [
      `logistic ${parts} --spill ${text}/none`,
      `kmeans ${text}`,
      `mf ${ratings}`,
    ]) {
      const outcome = await train(line, [1, 1]).then(
        () => 'trained',
        (error) => `${error.code} ${error.message}`,
      );
      assert.match(
        outcome,
        /^ERR_LIMIT .* at most 100 rows, on all hosts together; found 120/,
        outcome,
      );
    }
  } finally {
    Object.assign(limits, { rowsMax });
  }
});

test('counts that would wrap around are refused before training', () => {
  const describe = (rows: number) => ({
    ...narrow,
    classes: [],
    rows,
    blocks: [denseBlock({ rows, target: 0, x: 0 })],
  });
  const arena = {} as never;
  const plan = (columns: number) => planColumnFile({ arena }, { ...describe(1e8), columns }, 1024);
  assert.is(plan(600).units.size, 1024);
  assert.throws(() => plan(700), /column-wise copy must fit/);
  assert.throws(
    () => joinValidation(arena, describe(2e9), { validation: describe(2e8) }),
    /found 2,200,000,000/,
  );
  checkTopicSize({ tokens: 1e10 }, 100);
  assert.throws(() => checkTopicSize({ tokens: 1e10 }, 4), /a topic must have fewer/);
  checkTopicTotals(Int32Array.of(0, 2 ** 31 - 1));
  assert.throws(
    () => checkTopicTotals(Int32Array.of(0, 2 ** 31)),
    /topic 1 has grown to 2147483648/,
  );
});

test.run();
