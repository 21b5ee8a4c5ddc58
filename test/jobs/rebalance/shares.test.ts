// A model does not depend on which host has which partitions. The hosts are simulated.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseTrainJob, trainOnSite } from '../../helpers/resumed.ts';
import { smallData } from '../../helpers/small-data.ts';

const { broad, broadClasses, classes, numbers, sparse, texts, wide } = smallData('shares');

const lines = [
  `boosting ${classes} --trees 4 --validation ${classes}`,
  `boosting ${wide} --trees 3 --loss quantile`,
  `logistic ${classes} --standardize --weights a`,
  `logistic ${broad} --lambda 1e-4 --passes 3`,
  `logistic ${sparse} --lambda 1e-4 --l1-ratio 0.01 --passes 5`,
  `mlr ${broadClasses} --lambda 2e-3 --class-weight balanced --passes 4`,
  `mlr ${classes} --solver sgd --passes 3`,
  `svm ${broad} --passes 5`,
  `svm ${classes} --calibration-folds 2 --passes 5`,
  `svr ${wide} --standardize --passes 5`,
  `kmeans ${wide} --clusters 5 --standardize`,
  `kmeans ${classes} --clusters 6 --batch-size 30 --passes 3`,
  `pca ${wide} --components 3`,
  `pca ${sparse} --components 3 --passes 4`,
  `nmf ${wide} --rank 2 --passes 3`,
  `sparse-coding ${wide} --atoms 3 --batch-size 30 --passes 3`,
  `dml ${classes} --rank 2 --passes 3`,
  `fm ${numbers} --passes 3`,
  `lda ${texts} --topics 8 --passes 3`,
  `medlda ${texts} --topics 4 --passes 3 --samples 2`,
];

for (const line of lines) {
  test(`uneven shares give the same model: ${line.replace(/\/\S*\//g, '')}`, async () => {
    const job = parseTrainJob(`${line} --consistency bsp --partitions 16`);
    const threads = [1, 2, 1];
    const even = await trainOnSite(job, { threads }, () => ({}));
    const uneven = await trainOnSite(job, { threads, shares: [2, 3, 11] }, () => ({}));
    assert.is(uneven.modelHash, even.modelHash);
  });
}

test.run();
