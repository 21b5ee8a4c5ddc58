// A model does not depend on which host has which partitions. The hosts are simulated.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseTrainJob, trainOnSite } from '../../helpers/resumed.ts';
import { smallData } from '../../helpers/small-data.ts';

const { broad, broadClasses, classes, numbers, sparse, texts, wide } = smallData('shares');

const lines = [
  `boosting ${classes} --n-estimators 4 --early-stopping=auto --validation ${classes}`,
  `boosting ${wide} --n-estimators 3 --early-stopping=auto --loss quantile`,
  `logistic ${classes} --standardize --sample-weight a`,
  `logistic ${broad} --lambda 1e-4 --max-iter 3`,
  `logistic ${sparse} --lambda 1e-4 --l1-ratio 0.01 --max-iter 5`,
  `mlr ${broadClasses} --lambda 2e-3 --class-weight balanced --max-iter 4`,
  `mlr ${classes} --solver sgd --max-iter 3`,
  `svm ${broad} --max-iter 5`,
  `svm ${classes} --calibration-folds 2 --max-iter 5`,
  `svr ${wide} --standardize --max-iter 5`,
  `kmeans ${wide} --n-clusters 5 --standardize`,
  `kmeans ${classes} --n-clusters 6 --batch-size 30 --max-iter 3`,
  `pca ${wide} --n-components 3`,
  `pca ${sparse} --n-components 3 --max-iter 4`,
  `nmf ${wide} --n-components 2 --max-iter 3`,
  `sparse-coding ${wide} --n-components 3 --batch-size 30 --max-iter 3`,
  `dml ${classes} --n-components 2 --max-iter 3`,
  `fm ${numbers} --max-iter 3`,
  `lda ${texts} --n-components 8 --max-iter 3`,
  `medlda ${texts} --n-components 4 --max-iter 3 --samples 2`,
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
