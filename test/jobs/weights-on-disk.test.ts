// Sample weights, offsets and validation sets give the same results out of core as in memory.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { iterateParts } from '../../src/engine/dataset/rows/parts.ts';
import { allocateRowValues } from '../../src/engine/dataset/rows/row-values.ts';
import { createInlineHost } from '../../src/jobs/host/inline-host.ts';
import { createSplitUnits } from '../../src/models/core/holdout/subset.ts';
import { createTestPrng } from '../helpers/lab.ts';
import { placeSamples } from '../helpers/models.ts';
import { createDiskFixture } from '../helpers/on-disk.ts';
import { parseTrainJob, trainOnSite } from '../helpers/resumed.ts';
import { runToCompletion } from '../../src/base/steps.ts';

const { folder, disk, filesLeft } = createDiskFixture();
const { uniform, below } = createTestPrng(11);
const draw = () => Math.abs(uniform()).toFixed(3);

/** Positive rows weigh more, and a fifth of all rows nothing. */
function write(name: string, header: string, format: (y: number, w: number, x: string) => string) {
  const lines = upTo(300).map(() => {
    const x = draw();
    const y = Number(Number(x) + Number(draw()) / 2 > 0.8);
    return `${format(y, below(5) * (1 + 2 * y), x)}\n`;
  });
  writeFileSync(join(folder, name), header + lines.join(''));
  return join(folder, name);
}
// Without its weights, a row of this table is narrower. Missing cells get a weighted mean.
const [dense, dense2] = ['a.csv', 'b.csv'].map((name) =>
  write(
    name,
    'a,w,b,c,e,y\n',
    (y, w, x) => `${x},${w},${below(9) ? draw() : ''},${draw()},${1 + below(3)},${y}`,
  ),
);
const [sparse, sparse2] = ['a.libsvm', 'b.libsvm'].map((name) =>
  write(name, '', (y, w, x) => `${y} 1:${x} 2:${w} ${3 + below(9)}:1`),
);
const oneHot = write(
  'c.csv',
  'a,w,k,y\n',
  (y, w, x) => `${below(9) ? x : ''},${w},k${below(20)},${y}`,
);
const flipped = write(
  'flipped.libsvm',
  '',
  (y, w, x) => `${1 - y} 1:${x} 2:${w} ${3 + below(9)}:1`,
);
const [table, libsvm] = [
  `${dense} ${dense2} --sample-weight w`,
  `${sparse} ${sparse2} --sample-weight 2`,
];

async function trainBoth(line: string, threads: readonly number[]) {
  const train = (more: string) =>
    trainOnSite(parseTrainJob(`${line} --consistency bsp ${more}`), { threads }, () => ({}));
  const both = [await train(''), await train(`--spill ${disk}`)] as const;
  assert.equal(filesLeft(), []);
  return both;
}

const fm = '--lambda 0.1 --batch-size 20';
for (const [line, hosts = 1] of [
  [`logistic ${table} --C 1 --standardize --test ${dense}`],
  [`logistic ${table} --C 1`, 3],
  [`logistic ${libsvm} --test ${sparse}`, 2],
  [`mlr ${oneHot} --sample-weight w --C 1`, 2],
  [`svm ${libsvm} --calibration-folds 0`],
  [`svr ${table} --C 1`],
  [`lasso ${libsvm} --alpha 0.01`],
  [`elastic-net ${table} --loss poisson --exposure e --alpha 0.01 --test ${dense}`],
  [`elastic-net ${table} --loss huber --alpha 0.01`, 2],
  [`logistic ${table} --C 1 --base-margin c --test ${dense}`, 2],
  [`lasso ${table} --label a --alpha 0.01 --base-margin c --test ${dense}`],
  [`naive-bayes ${table}`],
  [`boosting ${table} --base-margin c --validation ${dense} --test ${dense}`, 3],
  [`boosting ${table} --validation ${dense}`],
  [`boosting ${table} --loss poisson --exposure e --validation ${dense} --test ${dense}`, 3],
  [`boosting ${table} --label a --validation ${dense}`, 2],
  [`boosting ${libsvm} --validation ${sparse}`, 3],
  [`random-forest ${table}`, 2],
  [`kmeans ${table} --n-clusters 3`],
  ...['pca', 'truncated-svd', 'nmf', 'sparse-coding', 'gaussian-mixture'].map(
    (model) => [`${model} ${table} --n-components 2`] as const,
  ),
  [`fm ${table} ${fm} --validation ${dense}`, 2],
  [`fm ${libsvm} ${fm} --validation ${sparse}`, 3],
  [`fm ${libsvm} ${fm} --validation ${sparse} --standardize`],
] as const) {
  test(`${line.replaceAll(`${folder}/`, '')} on ${hosts} hosts is bit-identical out of core`, async () => {
    const [resident, spilled] = await trainBoth(
      `${line} --max-iter 3 --partitions 4`,
      upTo(hosts).fill(1),
    );
    assert.is(spilled.modelHash, resident.modelHash);
    assert.equal(spilled.metrics, resident.metrics);
  });
}

test('out of core, a network weighs its rows, and is judged by the validation set alone', async () => {
  const line = `dnn ${libsvm} --hidden-layer-sizes 8 --max-iter 15 --batch-size 16 --learning-rate 0.02`;
  const validate = async (more: string) => {
    let loss = NaN;
    await trainOnSite(
      parseTrainJob(`${line} --consistency bsp --validation ${more}`),
      { threads: [1] },
      () => ({
        onEvent: (event) =>
          void (event.kind === 'progress' && (loss = event.values['validationLoss'] ?? loss)),
      }),
    );
    return loss;
  };
  for (const validation of [sparse, flipped]) {
    const [resident, spilled] = [
      await validate(validation),
      await validate(`${validation} --spill ${disk}`),
    ];
    assert.ok(Math.abs(spilled / resident - 1) < 0.2, `${spilled}, in memory ${resident}`);
  }
});

test('weights and offsets follow their rows into parts, and into segments of spilled rows', () => {
  const host = createInlineHost({ threads: 1, loaders: 1, variant: 'release' });
  const { arena } = host;
  const plain = {
    storage: 'f32',
    values: upTo(6).map((x) => [x]),
    targets: upTo(6),
    columns: 1,
    classes: 6,
    scale: 1,
  } as const;
  const at = allocateRowValues(arena, upTo(6));
  const data = { ...placeSamples(arena, plain), offsets: at, weights: { at, total: 15, sum: 15 } };
  const read = ({ weights, offsets }: Partial<typeof data>) =>
    [weights!.at, offsets!].map((from) => arena.f64[from / 8]);
  for (const [first, part] of iterateParts(host, data, 2)) assert.equal(read(part), [first, first]);
  const taken = runToCompletion(createSplitUnits(arena, data).take([3, 5]));
  assert.equal([...read(taken), taken.weights!.sum], [3, 3, 8]);
});

test.run();
