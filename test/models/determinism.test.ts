// The table on determinism in docs/distributed/consistency.md, with more workers than partitions.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { noFaults } from '../../src/engine/simulator/faults.ts';
import { models } from '../helpers/registry.ts';
import { parseTrainJob } from '../helpers/resumed.ts';
import { trainSimulated } from '../helpers/simulate.ts';
import { smallData } from '../helpers/small-data.ts';

const { classes, numbers, ratings, texts, wide } = smallData('determinism');

const onAnyHosts = [
  `logistic ${classes} --no-standardize`,
  `random-forest ${numbers} --trees 3`,
  `boosting ${numbers} --trees 3`,
  `neighbours ${classes}`,
  `decision-tree ${classes} --max-leaf-nodes 9`,
  `extra-trees ${numbers} --n-estimators 3`,
  `naive-bayes ${classes}`,
  `gaussian-mixture ${numbers} --n-components 2 --passes 3`,
  `truncated-svd ${wide} --passes 2`,
  `neighbour-search ${numbers}`,
  `neighbour-search ${numbers} --algorithm approximate --ef-construction 20`,
  `dbscan ${numbers} --standardize`,
  `hdbscan ${numbers} --min-samples 2 --store-centers both`,
  `isolation-forest ${wide} --n-estimators 5 --max-samples 9 --contamination 0.1`,
  `kmeans ${wide} --clusters 3 --batch-size 20 --passes 2`,
  `umap ${numbers} --passes 3`,
  `pca ${wide} --components 2 --passes 2`,
  `nmf ${numbers} --rank 2 --passes 2`,
  `sparse-coding ${numbers} --atoms 3 --passes 2`,
  `dml ${classes} --rank 1 --pairs 200 --passes 2`,
  `mf ${ratings} --solver sgd --rank 4 --passes 2`,
  `mf ${ratings} --solver als --rank 4 --passes 2`,
  `lda ${texts} --topics 3 --passes 2`,
  `medlda ${texts} --topics 3 --passes 2`,
  `mlr ${classes} --solver sgd --passes 2 --partitions 5 --audit`,
  `fm ${classes} --passes 2 --partitions 5`,
  `dnn ${classes} --layers 4 --passes 2 --partitions 5`,
  `cnn ${classes} --layers mean --passes 2 --partitions 5`,
];
const onAnyThreads = [
  `mlr ${classes}`,
  `svm ${classes}`,
  `svr ${numbers}`,
  `lasso ${numbers} --lambda 0.01`,
  `elastic-net ${numbers} --lambda 0.01`,
];
const lines = [...onAnyHosts, ...onAnyThreads];

test('determinism: every model has a case', () => {
  const names = lines.map((line) => line.split(' ')[0]);
  for (const { name } of models) assert.ok(names.includes(name), name);
});

for (const line of lines) {
  const clusters = onAnyHosts.includes(line) ? [[19], [1, 9, 9]] : [[19]];
  test(`determinism: ${line.replace(/ \S+/, '')} is bit-identical on 1 and 19 workers`, async () => {
    const job = parseTrainJob(`${line} --consistency bsp`);
    const train = async (threads: readonly number[]) =>
      (await trainSimulated(job, threads, noFaults)).done.modelHash;
    const expected = await train([1]);
    for (const threads of clusters) assert.is(await train(threads), expected, threads.join());
  });
}

// These hosts exchange rows in two levels. Some have no tree, and with 7 partitions some have no rows.
for (const line of [
  `isolation-forest ${classes} --n-estimators 7 --max-samples 20 --bootstrap`,
  `isolation-forest ${wide} --n-estimators 30 --max-samples all`,
  `dml ${classes} --rank 2 --pairs 30 --passes 4`,
  `medlda ${texts} --topics 3 --passes 2`,
]) {
  test(`determinism: ${line.replace(/ \S+/, '')} is bit-identical on 10 hosts`, async () => {
    for (const partitions of [7, 23]) {
      const job = parseTrainJob(`${line} --consistency bsp --partitions ${partitions}`);
      const train = async (threads: readonly number[]) => {
        const { modelHash, objective } = (await trainSimulated(job, threads, noFaults)).done;
        return { modelHash, objective };
      };
      assert.equal(await train([2, 1, 1, 3, 1, 1, 1, 1, 2, 1]), await train([1]));
    }
  });
}

test.run();
