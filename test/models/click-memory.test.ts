// The shared memory that a click of 39 one-hot fields takes: 156 bytes of column indices, and little else.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../src/base/limits.ts';
import { sumBy, upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import { sampleDefaults } from '../../src/engine/dataset/dataset.ts';
import { estimateMemory } from '../../src/jobs/memory/estimate.ts';
import { shardedColumns } from '../../src/models/linear/solvers/primal/solve.ts';
import { withFolder } from '../helpers/command.ts';
import { measureHostTraffic } from '../helpers/host-traffic.ts';
import { findModel } from '../helpers/registry.ts';
import { parseTrainJob } from '../helpers/resumed.ts';

/** A hundredth of a large partition, and of its 1.9 million columns. It uses two for each row, a quarter of them. */
const partitionRows = 2500;
const fieldSizes = upTo(39).map((field) => Math.ceil(1.245 ** field));

/** `missing`: the fraction of the fields that have no value. */
function formatClicks(rows: number, missing: number): string {
  const { uniform, below } = createPrng(1, 0);
  const formatRow = () => {
    let end = 0;
    const columns = fieldSizes.map(
      (size) => (end += size) - size + Math.floor((size + 1) ** uniform()),
    );
    const present = columns.filter(() => missing === 0 || uniform() >= missing);
    return `${below(2)} ${present.map((column) => `${column}:1`).join(' ')}\n`;
  };
  return upTo(rows).map(formatRow).join('');
}

/** A host has 16 or 32 partitions. The rows repeat, so the model has the same size. */
const measureClickBytes = (line: string, hosts: number, missing = 0) =>
  withFolder(async (folder) => {
    const [path, rows] = [join(folder, 'clicks.libsvm'), 8 * partitionRows];
    const text = formatClicks(rows, missing);
    const measurePeak = async (copies: number) => {
      writeFileSync(path, text.repeat(copies * hosts));
      const job = parseTrainJob(`${line.replace('FILE', path)} --partitions ${8 * copies * hosts}`);
      const { arenaBytes } = (await measureHostTraffic(job, { hosts })).counts;
      return Math.max(...Object.values(arenaBytes).flat());
    };
    return ((await measurePeak(4)) - (await measurePeak(2))) / (2 * rows);
  });

// These few columns stand for millions, whose vectors are sharded, and whose rows are too many to exchange often.
Object.assign(limits, { replicaCheapBytes: 0 });
Object.assign(shardedColumns, { always: shardedColumns.min });

const fm = 'fm FILE --n-components 4 --lambda 0.2 --max-iter 1';

/** The bytes of a click by which a job decides whether to spill. */
function estimateClickBytes(line: string, hosts: number): number {
  const { model, options } = parseTrainJob(line);
  const estimate = (rows: number) => {
    const sizes = { rows, nonzeros: 39 * rows, columns: sumBy(fieldSizes), classes: ['0', '1'] };
    const data = { ...sampleDefaults, ...sizes, storage: 'csr', hasOnlyOnes: true } as const;
    return estimateMemory(findModel(model) as never, options, data, { threads: 1, hosts }).inMemory;
  };
  return (estimate(80_000) - estimate(40_000)) / 40_000;
}

for (const hosts of [1, 2]) {
  test(`logistic: a click takes at most 200 bytes (${hosts} hosts)`, async () => {
    const bytes = await measureClickBytes('logistic FILE --lambda 0.001 --max-iter 1', hosts);
    assert.ok(bytes > 156 && bytes <= 200, `${bytes}`);
  });
}

// Larger data in random order needs no option to skip the shuffle.
for (const [option, hosts, maxBytes] of [
  ['--no-shuffle', 1, 166],
  ['--shuffle', 2, 174],
] as const) {
  test(`fm ${option}: a click takes at most ${maxBytes} bytes, and is estimated at up to 13 % more`, async () => {
    const bytes = await measureClickBytes(`${fm} ${option}`, hosts);
    assert.ok(bytes > 156 && bytes <= maxBytes, `${bytes}`);
    const estimate = estimateClickBytes(fm, hosts);
    assert.ok(estimate >= bytes && estimate <= 1.13 * bytes, `${estimate} for ${bytes}`);
  });
}

test('fm --shuffle: clicks of different lengths take at most 176 bytes', async () => {
  const bytes = await measureClickBytes(`${fm} --shuffle`, 2, 0.05);
  assert.ok(bytes > 148 && bytes <= 176, `${bytes}`);
});

test.run();
