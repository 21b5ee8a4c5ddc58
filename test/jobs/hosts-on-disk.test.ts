// Rows on the disks of several hosts: each has a file with its share, and the model is the one from memory. Hosts are
// simulated.
import { basename, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { some } from '../helpers/long.ts';
import { createDiskFixture, writeRatings, writeSparse, writeTable } from '../helpers/on-disk.ts';
import { takeAllCheckpoints } from '../helpers/resumed.ts';

const { folder, disk, filesLeft } = createDiskFixture();
const three = writeSparse(join(folder, 'three.libsvm'), { classes: 3, base: 0 });
const two = writeSparse(join(folder, 'two.libsvm'), { classes: 2, base: 1 });
const cells = writeTable(join(folder, 'cells.csv'));
const ratings = writeRatings(join(folder, 'ratings.csv'), 'names');

for (const asked of some(
  [
    `kmeans ${cells} --n-clusters 3 --n-init 1 --max-iter 3`,
    `pca ${cells} --n-components 2 --max-iter 3`,
    `nmf ${two} --n-components 2 --max-iter 2`,
    `logistic ${two} --max-iter 3`,
    `mlr ${three} --max-iter 3`,
    `svm ${three} --loss squared_hinge --max-iter 3`,
    `svr ${two} --loss squared_epsilon_insensitive --max-iter 3`,
    `lasso ${two} --alpha-ratio 0.1`,
    `mf ${ratings} --max-iter 3 --test ${ratings}`,
    `mf ${ratings} --solver als --n-components 6 --max-iter 2 --test ${ratings}`,
    `mf ${ratings} --solver ccd --n-components 6 --subspace 4 --max-iter 2`,
  ],
  6,
)) {
  const [model, path, ...rest] = asked.split(' ');
  test(`distributed out-of-core training matches in-memory training: ${[model, basename(path!), ...rest].join(' ')}`, async () => {
    const line = `${asked} --consistency bsp`;
    const { done } = await takeAllCheckpoints(line, { threads: [2, 1] });
    const filed = await takeAllCheckpoints(`${line} --spill ${disk}`, { threads: [2, 1] });
    assert.is(filed.done.modelHash, done.modelHash);
    assert.equal(filesLeft(), []);
  });
}

for (const asked of [
  `dnn ${two} --hidden-layer-sizes 8 --max-iter 3`,
  `svm ${three} --lambda 0.01`,
]) {
  test(`distributed out-of-core ${asked.split(' ')[0]} is within 10% of the in-memory objective`, async () => {
    const line = `${asked} --consistency bsp`;
    const { done } = await takeAllCheckpoints(line, { threads: [1, 1] });
    const filed = await takeAllCheckpoints(`${line} --spill ${disk}`, { threads: [1, 1] });
    const ratio = filed.done.objective / done.objective;
    assert.ok(ratio < 1.1, `${ratio} times the objective`);
    assert.equal(filesLeft(), []);
  });
}

test('distributed training fails if the spill folder cannot be created', async () => {
  const line = `kmeans ${two} --n-clusters 3 --spill ${two}/none`;
  const thrown = await takeAllCheckpoints(line, { threads: [1, 1] }).then(
    () => assert.unreachable('it must fail'),
    (error: Error & { readonly code: string }) => error,
  );
  assert.match(`${thrown!.code} ${thrown!.message}`, /ERR_CONFIG --spill /);
});

test.run();
