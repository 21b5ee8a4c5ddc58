// Logistic regression on one-hot fields, as in click data.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import { withFolder } from '../../helpers/command.ts';
import { trainWithCheckpoints } from '../../helpers/large-states.ts';
import { parseTrainJob, trainOnSite } from '../../helpers/resumed.ts';

const sizes = [3, 5, 9, 17, 30, 60, 100, 200, 400, 20_000];
const countColumns = (fields: number) =>
  sizes.slice(0, fields).reduce((sum, size) => sum + size, 0);

/**
 * Rows of a numeric column, which half of them lack, and of fields with skewed values. `scatters`: numbers the columns so
 * that no field is a range. That is the same problem.
 */
function formatRows(scatters: boolean): string {
  const prng = createPrng(1);
  const columns = countColumns(sizes.length);
  const formatRow = () => {
    const ids = sizes.map((size, f) => countColumns(f) + Math.floor(size ** prng.uniform()));
    const score = ids.reduce((sum, id) => sum + Math.sin(id * id), 0);
    const label = Number(prng.uniform() < 1 / (1 + Math.exp(-score)));
    const numeric = prng.below(2) === 0 ? [`1:${prng.uniform().toFixed(2)}`] : [];
    const numbered = ids.map((id) => 2 + (scatters ? (id * 7919) % columns : id));
    return [label, ...numeric, ...numbered.sort((a, b) => a - b).map((id) => `${id}:2`)].join(' ');
  };
  return Array.from({ length: 20_000 }, formatRow).join('\n');
}

const withTrainer = (
  scatters: boolean,
  use: (
    train: (options: string, threads: readonly number[]) => ReturnType<typeof trainOnSite>,
  ) => Promise<void>,
) =>
  withFolder((folder) => {
    const path = join(folder, 'rows.svm');
    writeFileSync(path, formatRows(scatters));
    return use((options, threads) =>
      trainOnSite(parseTrainJob(`logistic ${path} ${options}`), { threads }, () => ({})),
    );
  });

test('one-hot fields reach the same optimum in far fewer clocks, bit-identically on 3 hosts', () =>
  withTrainer(false, (trainFields) =>
    withTrainer(true, async (trainScattered) => {
      const options = '--tol 1e-7 --partitions 7';
      const [fields, scattered] = [
        await trainFields(options, [1]),
        await trainScattered(options, [1]),
      ];
      assert.ok(fields.converged && scattered.converged);
      assert.ok(
        Math.abs(fields.objective / scattered.objective - 1) <= 1e-7,
        `${fields.objective}`,
      );
      assert.ok(
        fields.clocks < scattered.clocks / 2,
        `${fields.clocks} and ${scattered.clocks} clocks`,
      );
      assert.is((await trainFields(options, [2, 1, 1])).modelHash, fields.modelHash);
    }),
  ));

test('traffic does not grow with the partitions, for replicated or sharded vectors', () =>
  withFolder(async (folder) => {
    const [path, first] = [join(folder, 'rows.svm'), join(folder, 'model')];
    writeFileSync(path, formatRows(false));
    const train = (options: string, threads: readonly number[]) =>
      trainWithCheckpoints(join(folder, 'state'), `logistic ${path} ${options}`, threads, () => {});

    await train(`--lambda 1e-2 --out ${first}`, [1]);
    // The hosts are reused, and keep counting.
    let total = 0;
    const countBytes = async (partitions: number) => {
      const options = `--lambda 1e-3 --warm-start ${first} --partitions ${partitions}`;
      const before = total;
      total = (await train(options, [1, 1])).bytesSent;
      return total - before;
    };
    // Vectors are sharded from 6 partitions on.
    for (const partitions of [2, 8]) {
      const [few, many] = [await countBytes(partitions), await countBytes(2 * partitions)];
      assert.ok(
        many > 0 && many < 1.2 * few,
        `${partitions} partitions: ${few}, twice as many: ${many}`,
      );
    }
  }));

test.run();
