// A run on several hosts resumes after any pass, on other numbers of hosts and threads, to the same model. Hosts are
// simulated: no thread and no socket takes part.
import { basename } from 'node:path';
import { fileURLToPath } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { some } from '../helpers/long.ts';
import { resumeTraining, takeAllCheckpoints } from '../helpers/resumed.ts';
import { smallData } from '../helpers/small-data.ts';

const { broad, broadClasses, classes, numbers, ratings, sparse, texts, wide } =
  smallData('resumed-hosts');

/** Its table may be larger than a host. */
const far = fileURLToPath(new URL('./far-rows-program.js', import.meta.url));

/** On one host these have a faster method, which finds another model. */
const others = / --l1-ratio /;

/** Least number of passes that each is to have been stopped after. */
const lines: readonly (readonly [least: number, line: string])[] = [
  [4, `svm ${broad} --tol 1e-6`],
  [5, `logistic ${broad} --lambda 1e-4 --tol 1e-7`],
  [2, `mlr ${broadClasses} --lambda 2e-3 --class-weight balanced`],
  [5, `svm ${broadClasses} --tol 1e-6 --calibration-folds 2`],
  [3, `kmeans ${classes} --n-clusters 5 --tol 0`],
  [4, `kmeans ${classes} --n-clusters 6 --batch-size 30 --n-init 4 --random-state 5 --max-iter 9`],
  [4, `mlr ${broadClasses} --lambda 2e-3 --partitions 4`],
  [5, `pca ${wide} --n-components 3 --tol 0 --max-iter 9`],
  [5, `nmf ${wide} --n-components 2 --max-iter 6 --tol 0`],
  [5, `sparse-coding ${wide} --n-components 3 --batch-size 30 --max-iter 5 --tol 0`],
  [4, `dml ${classes} --n-components 2 --tol 0 --max-iter 12`],
  [6, `mf ${ratings} --n-components 5 --max-iter 7`],
  [8, `mf ${ratings} --solver als --n-components 20 --max-iter 6 --tol 0`],
  [5, `mf ${ratings} --solver als --implicit --n-components 5 --max-iter 6 --tol 0`],
  [6, `mf ${ratings} --solver ccd --schedule dynamic --n-components 20 --max-iter 18 --tol 0`],
  [5, `lda ${texts} --n-components 8 --max-iter 6 --optimize-interval 2`],
  [3, `lda ${texts} --n-components 8 --max-iter 4 --sampler mh --window 0.001`],
  [5, `medlda ${texts} --n-components 4 --max-iter 6 --samples 3`],
  [3, `mlr ${classes} --lambda 1e-4`],
  [2, `mlr ${classes} --solver sgd --max-iter 5`],
  [3, `logistic ${classes} --lambda 1e-4`],
  [4, `logistic ${sparse} --lambda 1e-4 --l1-ratio 0.01`],
  [4, `boosting ${classes} --n-estimators 4 --early-stopping=auto`],
  [3, `random-forest ${classes} --n-estimators 40`],
  [2, `svm ${classes} --tol 1e-9`],
  [1, `svm ${classes} --calibration-folds 2 --tol 1e-9`],
  [2, `fm ${numbers} --consistency bsp --max-iter 4`],
  [2, `svr ${numbers} --loss epsilon_insensitive --tol 1e-6`],
  [5, `lasso ${numbers} --path 9`],
  [5, `elastic-net ${numbers} --cv 3 --path 9 --schedule random`],
  [2, `${far} ${numbers} --drop c`],
];

for (const [least, asked] of some(lines, 6)) {
  const [model, , ...rest] = asked.split(' ');
  const line = `${asked} --consistency bsp`;
  test(`a multi-host run resumes to the same model: ${[basename(model!), ...rest].join(' ')}`, async () => {
    const { done, states } = await takeAllCheckpoints(line, { threads: [2, 1] });
    assert.ok(states.length >= least, `${states.length} states`);
    const casts = [[1, 1, 2], others.test(line) ? [3, 1] : [2], [1, 2]];
    for (const [turn, threads] of casts.entries()) {
      const at = Math.floor((turn * (states.length - 1)) / 2);
      const resumed = await resumeTraining(line, { threads }, states[at]!);
      const where = `after state ${at + 1} of ${states.length}, on hosts of ${threads.join('+')} threads`;
      assert.is(resumed.modelHash, done.modelHash, where);
    }
  });
}

/** The least loss of a network that has learnt nothing: ½ for scaled numbers, ln 2 for two classes. */
const untrained = 0.5;

/** Each host has a part of the state of these, and they rest after every pass; on other hosts they find nearly the same. */
const resting = [
  `dnn ${classes} --hidden-layer-sizes 8 --max-iter 9 --batch-size 16`,
  `dnn ${wide} --task regression --hidden-layer-sizes 64,64 --max-iter 9 --batch-size 8`,
  `dnn ${numbers} --task regression --hidden-layer-sizes 8 --max-iter 9 --n-iter-no-change 0 --optimizer adarevision`,
];

for (const asked of resting) {
  const [model, , ...rest] = asked.split(' ');
  const line = `${asked} --consistency bsp`;
  test(`a multi-host run resumes from per-host checkpoint files: ${[model, ...rest].join(' ')}`, async () => {
    const { done, states } = await takeAllCheckpoints(line, { threads: [2, 1] });
    assert.ok(states.length >= 3, `${states.length} states`);
    const same = await resumeTraining(line, { threads: [2, 1] }, states[1]!);
    assert.is(same.modelHash, done.modelHash);
    for (const threads of [[1, 1, 2], [2]]) {
      const { objective } = await resumeTraining(line, { threads }, states[5]!);
      const where = `on hosts of ${threads.join('+')} threads: ${objective}, not ${done.objective}`;
      assert.ok(Math.abs(objective - done.objective) < untrained / 50, where);
    }
  });
}

test('a multi-host run with staleness resumes to nearly the same model', async () => {
  const line = `mlr ${classes} --solver sgd --max-iter 60 --consistency essp --staleness 2`;
  const { done, states } = await takeAllCheckpoints(line, { threads: [2, 1] });
  assert.ok(states.length >= 3, `${states.length} states`);
  for (const threads of [[2, 1], [1, 1, 1], [3]]) {
    const { objective } = await resumeTraining(line, { threads }, states[2]!);

    assert.ok(
      Math.abs(objective / done.objective - 1) < 0.05,
      `${objective}, not ${done.objective}`,
    );
  }
});

test.run();
