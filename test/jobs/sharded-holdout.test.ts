// Held-out evaluation on several hosts gives the model and the scores of one host, to the last bit.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { withLimits } from '../helpers/filled-model.ts';
import { longTest } from '../helpers/long.ts';
import type { TrainingSite } from '../helpers/resumed.ts';
import { listDifferentMetrics, trainInFolder, writeSplitData } from '../helpers/split-data.ts';

const folder = writeSplitData('sharded-holdout');

const train = (line: string, site: TrainingSite) =>
  trainInFolder(folder, `${line} --consistency bsp`.split(' '), site);

const one = { threads: [1] };
const three = { threads: [1, 1, 1] };

function check(run: typeof longTest, line: string, site: TrainingSite = three) {
  run(`holdout on ${site.threads.length} hosts: ${line}`, async () => {
    const [expected, found] = [await train(line, one), await train(line, site)];
    assert.ok(found.scores.metrics, found.warnings.join('\n'));
    assert.equal([found.scores, found.hash], [expected.scores, expected.hash]);
  });
}

/** A model's own metrics are summed by host, which changes their last bits. Some linear solvers end within 1e-6. */
function checkRounded(run: typeof longTest, line: string, tolerance = 1e-12) {
  run(`holdout on 3 hosts, within ${tolerance}: ${line}`, async () => {
    const [expected, found] = [await train(line, one), await train(line, three)];
    assert.ok(found.scores.metrics, found.warnings.join('\n'));
    assert.equal(
      listDifferentMetrics(expected.scores.metrics, found.scores.metrics, tolerance),
      [],
    );
  });
}

const boosting = (rest: string) => `boosting ${rest} --n-estimators 2 --max-depth 2`;
const bayes = (rest: string) => `naive-bayes ${rest}`;
const sick = '--columns a,b,day';
const weighted = '--columns a,b,weight --sample-weight weight';

check(test, boosting(`@rows.csv ${sick} --test 20%`));
check(test, boosting(`@parts ${weighted} --cross-validate 3 --cost fn=5,fp=1`));
check(test, boosting(`@rows.csv ${sick} --cross-validate 2 --group patient`));
check(test, bayes(`@rows.csv ${sick} --time day`));
check(test, bayes(`@rows.csv ${sick} --time day --time-gap 9 --group patient --cross-validate 2`));
check(test, bayes(`@rows.csv ${sick} --cost fn=3,fp=1 --test @later.csv`));
check(test, bayes('@rows.csv --columns a,b --label kind --cross-validate 4'));
check(test, boosting('@rows.csv --columns a,b --label count --test 30%'), {
  ...three,
  shares: [1, 4, 11],
});
check(test, boosting('@rows.csv --columns a,b --label size,kind --test 20%'));
// Two rows are held out, so two hosts have none.
check(test, bayes(`@few.csv ${sick} --test 5% --cost fn=2,fp=1`), { threads: [1, 2, 1, 1] });
check(test, bayes('@clicks.svm --test 25% --threshold 0.3'));
check(test, `neighbours @rows.csv ${sick} --n-neighbors 5 --test 20% --cost fn=2,fp=1`);
checkRounded(longTest, `gaussian-mixture @rows.csv ${weighted} --n-components 2 --test 20%`);
checkRounded(test, 'mf @ratings.csv --n-components 2 --max-iter 2 --cross-validate 2');
checkRounded(test, 'medlda @texts.tsv --n-components 2 --max-iter 2 --test 20%');
// The rows are shuffled across the hosts, and then held out by their groups.
check(
  test,
  `fm @rows.csv ${sick} --group patient --validation-fraction 0.3 --max-iter 2 --partitions 6 --test 20%`,
);
check(longTest, `logistic @rows.csv ${sick} --cost fn=10,fp=1`);
check(longTest, 'mlr @rows.csv --columns a,b --label kind --test 20%');
check(longTest, `svm @rows.csv ${sick} --test 20%`);
check(longTest, 'svr @rows.csv --columns a,b --label size --test 20%');
check(longTest, `random-forest @rows.csv ${sick} --n-estimators 4 --group patient --test 20%`);
check(
  longTest,
  boosting('@rows.csv --columns a,b --label count --task ranking --group patient --test 20%'),
);
checkRounded(longTest, 'lasso @rows.csv --columns a,b --label size --test 20%', 1e-6);
checkRounded(longTest, 'lda @texts.tsv --n-components 2 --max-iter 2 --test 20%');
checkRounded(longTest, 'mf @ratings.csv --solver sgd --n-components 2 --max-iter 2 --test 20%');
checkRounded(test, `kmeans @rows.csv ${weighted} --n-clusters 3 --test 20% --partitions 5`);
checkRounded(longTest, 'lda @texts.tsv --n-components 2 --max-iter 2 --test 20% --partitions 5');
checkRounded(longTest, `pca @rows.csv ${weighted} --n-components 1 --test 20%`);
checkRounded(longTest, 'nmf @clicks.svm --n-components 2 --max-iter 3 --test 20%');
checkRounded(longTest, 'isolation-forest @rows.csv --columns a,b --test 20%');
checkRounded(longTest, `dml @rows.csv ${sick} --max-iter 2 --test 20%`);
checkRounded(longTest, `dbscan @rows.csv ${weighted} --test 20%`);
checkRounded(
  longTest,
  `sparse-coding @rows.csv ${weighted} --n-components 2 --max-iter 1 --test 20%`,
);

for (const line of [
  `kmeans @rows.csv ${weighted} --n-clusters 3 --test @later.csv`,
  'lda @texts.tsv --n-components 2 --max-iter 2 --test @texts.tsv',
]) {
  test(`a model's own metrics on 3 hosts with 5 partitions: ${line}`, async () => {
    const run = async (site: TrainingSite) =>
      (await train(`${line} --partitions 5`, site)).done.metrics;
    assert.equal(listDifferentMetrics(await run(one), await run(three)), []);
  });
}

for (const model of ['fm', 'dnn']) {
  longTest(
    `holdout on 3 hosts: ${model}, whose models differ, is tested on the same rows`,
    async () => {
      const line = `${model} @clicks.svm --max-iter 2 --test 20%`;
      const [expected, found] = [await train(line, one), await train(line, three)];
      assert.equal(found.scores.report!.baseline, expected.scores.report!.baseline);
    },
  );
}

test('holdout of rows on disk: hosts that cut a block hold out the rows of one host', () =>
  withLimits({ chunkBytes: 2 ** 16 }, async () => {
    const line = bayes(`@many.csv ${weighted} --spill @spill --test 20%`);
    assert.equal((await train(line, three)).scores, (await train(line, one)).scores);
  }));

test('holdout on 3 hosts: an impossible split is a warning, and the model is kept', async () => {
  const line = bayes(`@few.csv ${sick} --time day --cross-validate 9`);
  const [expected, found] = [await train(line, one), await train(line, three)];
  assert.equal([found.hash, found.scores], [expected.hash, {}]);
  assert.match(found.warnings.join(), /could not evaluate.*at least 10 distinct times/);
});

longTest('auto on 3 hosts: every trial is sharded, and has the scores of one host', async () => {
  const line = `auto @rows.csv ${sick} --cv 2 --test 20% --budget 1h`;
  const [expected, found] = [await train(line, one), await train(line, three)];
  assert.equal(
    [found.best, found.scores, found.hash],
    [expected.best, expected.scores, expected.hash],
  );
  assert.equal(found.done.metrics, expected.done.metrics);
});

test('auto on 3 hosts: without time, it tries the sample of one host, and trains on a part of the rows', async () => {
  const line = `auto @many.csv ${sick} --budget 0.001s --json`;
  const [expected, found] = [await train(line, one), await train(line, three)];
  assert.equal([found.best, found.done.training!.rows], [expected.best, 500]);
  assert.is(found.done.metrics['validationLogLoss'], expected.done.metrics['validationLogLoss']);
});

test.run();
