// Models that take steps on some rows at a time, from a file: they are as good as from memory, though rows come in
// another order.
import { basename, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { TrainDone } from '../../src/jobs/job.ts';
import { trainOn } from '../helpers/models.ts';
import { createDiskFixture, writeSparse, writeTable } from '../helpers/on-disk.ts';

const { folder, trainFromFile } = createDiskFixture();
const two = writeSparse(join(folder, 'two.libsvm'), { classes: 2, base: 1 });
const sorted = writeSparse(join(folder, 'sorted.libsvm'), { classes: 3, base: 0, sorted: true });
const cells = writeTable(join(folder, 'cells.csv'));

const cases = [
  ['dnn', two, { 'hidden-layer-sizes': '16' }],
  [
    'dnn',
    sorted,
    { 'hidden-layer-sizes': '16', 'validation-fraction': 0, 'class-weight': 'balanced' },
  ],
  ['dnn', cells, { task: 'autoencoder', 'hidden-layer-sizes': '8,2,8' }],
  ['cnn', cells, { image: '8x5', layers: 'conv 4, pool, 8' }],
  ['mlr', sorted, { solver: 'sgd', 'class-weight': 'balanced' }],
  ['svm', sorted, { 'multi-class': 'crammer-singer' }],
  ['svm', cells, { 'calibration-folds': 2, standardize: true }],
  ['svr', sorted, {}],
] as const;

for (const [model, data, options] of cases) {
  test(`steps on disk: ${model}, ${basename(data)}: as good as from memory, on any number of threads`, async () => {
    const isMachine = /^sv[mr]$/.test(model);
    const job = { data, options, ...(isMachine ? { tol: 0.02 } : { maxIter: 3 }) };
    const { objective } = await trainOn(model, job);
    const filed = await trainFromFile(model, job);
    const ratio = filed.objective / objective;
    assert.ok(ratio < 1.1, `${ratio} times the objective`);
    const { modelHash } = await trainFromFile(model, { ...job, threads: 1 });
    assert.is(filed.modelHash, modelHash);
  });
}

test('steps on disk: dnn learns a class and a number together, as well as from memory', async () => {
  const input = { format: undefined, label: 'class,c7', delimiter: undefined, header: undefined };
  const job = {
    data: cells,
    test: cells,
    maxIter: 4,
    input,
    options: { 'hidden-layer-sizes': '16' },
  };
  const readErrors = ({ test: holdout }: TrainDone) => {
    const [label, number] = holdout!.targets!.map((target) => target.metrics);
    return [1 - Number(label!['accuracy']), Number(number!['rmse'])] as const;
  };
  const errors = readErrors(await trainOn('dnn', job));
  const filed = await trainFromFile('dnn', job);
  readErrors(filed).forEach((error, i) => {
    assert.ok(error < 1.1 * errors[i]! + 0.01, `target ${i}: ${error} from disk, ${errors[i]}`);
  });
  assert.is((await trainFromFile('dnn', { ...job, threads: 1 })).modelHash, filed.modelHash);
});

test.run();
