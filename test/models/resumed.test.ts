// A checkpoint from any pass resumes on another host, with another number of threads, to a
// bit-identical model.
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { some } from '../helpers/long.ts';
import { Host } from '../../src/engine/supervisor/host.ts';
import { resumeTraining, takeAllCheckpoints, type TrainingSite } from '../helpers/resumed.ts';
import { smallData } from '../helpers/small-data.ts';

const { classes, long, numbers, ratings, sparse, texts, uneven, wide } = smallData('resumed');

const settling = fileURLToPath(new URL('./settling-program.js', import.meta.url));

/** Least number of passes that each is to have been stopped after. */
const lines: readonly (readonly [least: number, line: string])[] = [
  [3, `kmeans ${classes} --n-clusters 5 --tol 0`],
  [4, `kmeans ${classes} --n-clusters 6 --batch-size 30 --n-init 4 --random-state 5 --max-iter 9`],
  [5, `pca ${wide} --n-components 3 --tol 0 --max-iter 9`],
  [5, `nmf ${wide} --n-components 2 --max-iter 6 --tol 0`],
  [5, `sparse-coding ${wide} --n-components 3 --batch-size 30 --max-iter 5 --tol 0`],
  [4, `dml ${classes} --n-components 2 --tol 0 --max-iter 12`],
  [6, `mf ${ratings} --n-components 5 --max-iter 7`],
  [4, `mf ${ratings} --n-components 5 --max-iter 5 --test ${ratings}`],
  [8, `mf ${uneven} --max-iter 8 --test ${uneven}`],
  [8, `mf ${ratings} --solver als --n-components 20 --max-iter 6 --tol 0`],
  [5, `mf ${ratings} --solver als --implicit --n-components 5 --max-iter 6 --tol 0`],
  [6, `mf ${ratings} --solver ccd --schedule dynamic --n-components 20 --max-iter 18 --tol 0`],
  [5, `lda ${texts} --n-components 8 --max-iter 6 --optimize-interval 2`],
  [3, `lda ${texts} --n-components 8 --max-iter 4 --sampler mh --window 0.001`],
  [5, `medlda ${texts} --n-components 4 --max-iter 6 --samples 3`],
  [2, `dnn ${classes} --hidden-layer-sizes 8 --max-iter 5 --batch-size 16`],
  [
    2,
    `dnn ${numbers} --task regression --hidden-layer-sizes 8 --max-iter 5 --n-iter-no-change 0 --optimizer adarevision`,
  ],
  [3, `mlr ${classes} --lambda 1e-4`],
  [3, `mlr ${classes} --method ascent --lambda 1e-3 --tol 1e-3 --max-iter 12`],
  [3, `logistic ${classes} --lambda 1e-4`],
  [8, `logistic ${classes} --l1-ratio 0.7 --path 4 --schedule cyclic`],
  // By way of the dual; on its columns.
  [5, `logistic ${sparse} --lambda 1e-4`],
  [4, `logistic ${sparse} --lambda 1e-4 --l1-ratio 0.01`],
  [2, `mlr ${classes} --solver sgd --max-iter 5 --consistency bsp`],
  [4, `boosting ${classes} --n-estimators 4 --early-stopping=auto`],
  [
    3,
    `boosting ${numbers} --n-estimators 9 --quantile 0.8 --validation-fraction 0.3 --subsample 0.5 --early-stopping-rounds 2`,
  ],
  // On one thread these trees grow alone, on more together.
  [2, `boosting ${long} --n-estimators 2 --early-stopping=auto`],
  [3, `random-forest ${classes} --n-estimators 40`],
  [3, `${settling} ${numbers} --drop c --consistency bsp`],
  [2, `svm ${classes} --tol 1e-9`],
  [2, `svm ${classes} --multi-class crammer-singer --max-iter 40 --partitions 3`],
  [1, `svm ${classes} --calibration-folds 2 --tol 1e-9`],
  [2, `svm ${classes} --loss squared_hinge`],
  [2, `fm ${numbers} --consistency bsp --max-iter 4 --validation-fraction 0.2`],
  [2, `svr ${numbers} --loss epsilon_insensitive --tol 1e-6 --partitions 2`],
  [5, `lasso ${numbers} --path 9`],
  [5, `elastic-net ${numbers} --cv 3 --path 9 --schedule random --partitions 3`],
];

for (const [least, line] of some(lines, Math.ceil(lines.length / 2))) {
  const [model, , ...rest] = line.split(' ');
  test(`a resumed run gives a bit-identical model: ${[basename(model!), ...rest].join(' ')}`, async () => {
    const { done, states } = await takeAllCheckpoints(line, { threads: [2] });
    assert.ok(states.length >= least, `${states.length} states`);
    const some = [0, Math.floor(states.length / 2), states.length - 1];
    for (const [turn, at] of [...new Set(some)].entries()) {
      const threads = [1, 3, 4][turn]!;
      const resumed = await resumeTraining(line, { threads: [threads] }, states[at]!);
      const where = `after state ${at + 1} of ${states.length}, on ${threads} threads`;
      assert.is(resumed.modelHash, done.modelHash, where);
      assert.is(resumed.objective, done.objective, where);
      if (line.includes(' --test ')) assert.equal(resumed.metrics, done.metrics, where);
    }
  });
}

test('out-of-core lda writes no checkpoint', async () => {
  const folder = join(dirname(texts), 'spill');
  const line = `lda ${texts} --n-components 8 --max-iter 3 --spill ${folder}`;
  const { states } = await takeAllCheckpoints(line, { threads: [2] });
  assert.is(states.length, 0);
});

test('a run resumes on real threads', async () => {
  const line = `kmeans ${classes} --n-clusters 5 --tol 0`;
  const makeHost: TrainingSite['makeHost'] = (options) => new Host(options);
  const { done, states } = await takeAllCheckpoints(line, { threads: [2], makeHost });
  const resumed = await resumeTraining(line, { threads: [3], makeHost }, states[1]!);
  assert.is(resumed.modelHash, done.modelHash);
});

test.run();
