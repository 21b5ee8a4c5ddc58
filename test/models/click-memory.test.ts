// The shared memory that a click of 39 one-hot fields takes: 156 bytes of column indices, and little else.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import { shardedColumns } from '../../src/models/linear/solvers/primal/solve.ts';
import { withFolder } from '../helpers/command.ts';
import { measureHostTraffic } from '../helpers/host-traffic.ts';
import { parseTrainJob } from '../helpers/resumed.ts';

/** A hundredth of a large partition, and of its 1.9 million columns. It uses two for each row, a quarter of them. */
const partitionRows = 2500;
const fieldSizes = upTo(39).map((field) => Math.ceil(1.245 ** field));

function formatClicks(rows: number): string {
  const { uniform, below } = createPrng(1, 0);
  const formatRow = () => {
    let end = 0;
    const columns = fieldSizes.map(
      (size) => (end += size) - size + Math.floor((size + 1) ** uniform()),
    );
    return `${below(2)} ${columns.map((column) => `${column}:1`).join(' ')}\n`;
  };
  return upTo(rows).map(formatRow).join('');
}

/** A host has 16 or 32 partitions. The rows repeat, so the model has the same size. */
const measureClickBytes = (line: string, hosts: number) =>
  withFolder(async (folder) => {
    const [path, rows] = [join(folder, 'clicks.libsvm'), 8 * partitionRows];
    const text = formatClicks(rows);
    const measurePeak = async (copies: number) => {
      writeFileSync(path, text.repeat(copies * hosts));
      const job = parseTrainJob(`${line.replace('FILE', path)} --partitions ${8 * copies * hosts}`);
      const { arenaBytes } = (await measureHostTraffic(job, { hosts })).counts;
      return Math.max(...Object.values(arenaBytes).flat());
    };
    return ((await measurePeak(4)) - (await measurePeak(2))) / (2 * rows);
  });

// These few columns stand for millions, whose vectors are sharded.
Object.assign(shardedColumns, { always: shardedColumns.min });

for (const line of [
  'logistic FILE --lambda 0.001 --max-iter 1',
  // Larger data in random order needs no option to skip the shuffle, which copies the rows.
  'fm FILE --n-components 4 --lambda 0.2 --max-iter 1 --no-shuffle',
]) {
  for (const hosts of [1, 2]) {
    test(`${line.split(' ')[0]}: a click takes at most 200 bytes (${hosts} hosts)`, async () => {
      const bytes = await measureClickBytes(line, hosts);
      assert.ok(bytes > 156 && bytes <= 200, `${bytes}`);
    });
  }
}

test.run();
