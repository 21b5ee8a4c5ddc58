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
  `random-forest ${numbers} --n-estimators 3`,
  `boosting ${numbers} --n-estimators 3 --early-stopping=auto`,
  `decision-tree ${classes} --max-leaf-nodes 9`,
  `extra-trees ${numbers} --n-estimators 3`,
  `gaussian-mixture ${numbers} --n-components 2 --max-iter 3`,
  `truncated-svd ${wide} --max-iter 2`,
  `neighbour-search ${numbers}`,
  `neighbour-search ${numbers} --algorithm approximate --ef-construction 20`,
  `dbscan ${numbers} --standardize`,
  `hdbscan ${numbers} --min-samples 2 --store-centers both`,
  `isolation-forest ${wide} --n-estimators 5 --max-samples 9 --contamination 0.1`,
  `kmeans ${wide} --n-clusters 3 --batch-size 20 --max-iter 2`,
  `umap ${numbers} --max-iter 3`,
  `pca ${wide} --n-components 2 --max-iter 2`,
  `nmf ${numbers} --n-components 2 --max-iter 2`,
  `sparse-coding ${numbers} --n-components 3 --max-iter 2`,
  `dml ${classes} --n-components 1 --pairs 200 --max-iter 2`,
  `mf ${ratings} --solver sgd --n-components 4 --max-iter 2`,
  `mf ${ratings} --solver als --n-components 4 --max-iter 2`,
  `lda ${texts} --n-components 3 --max-iter 2`,
  `medlda ${texts} --n-components 3 --max-iter 2`,
  `mlr ${classes} --solver sgd --max-iter 2 --partitions 5 --audit`,
  `fm ${classes} --max-iter 2 --partitions 5`,
  `dnn ${classes} --hidden-layer-sizes 4 --max-iter 2 --partitions 5`,
  `cnn ${classes} --layers mean --max-iter 2 --partitions 5`,
];
const onAnyThreads = [
  `mlr ${classes}`,
  `svm ${classes}`,
  `svr ${numbers}`,
  `lasso ${numbers} --alpha 0.01`,
  `elastic-net ${numbers} --alpha 0.01`,
];
const listed = [...onAnyHosts, ...onAnyThreads];
const files = { samples: classes, ratings, corpus: texts };
/** A model without a line has its defaults, and must give the same bits on any hosts. */
const others = models
  .filter(({ name }) => !listed.some((line) => line.startsWith(`${name} `)))
  .map(({ name, input, labels }) => `${name} ${labels === 'number' ? numbers : files[input]}`);

for (const line of [...listed, ...others]) {
  const clusters = onAnyThreads.includes(line) ? [[19]] : [[19], [1, 9, 9]];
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
  `dml ${classes} --n-components 2 --pairs 30 --max-iter 4`,
  `medlda ${texts} --n-components 3 --max-iter 2`,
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
