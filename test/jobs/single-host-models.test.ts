// Rank 0 trains alone if steps are too small to pay for their communication.
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { JobEvent } from '../../src/jobs/job.ts';
import { kmeans } from '../../src/models/clusters/kmeans.ts';
import { logistic } from '../../src/models/linear/logistic/model.ts';
import { mlr } from '../../src/models/linear/mlr/model.ts';
import { lasso } from '../../src/models/linear/lasso/model.ts';
import { svm } from '../../src/models/linear/svm/model.ts';
import { mf } from '../../src/models/factors/mf/model.ts';
import { boosting } from '../../src/models/trees/boosting/model.ts';
import { preferSingleHost } from '../../src/models/core/parallel/single-host.ts';
import { lda } from '../../src/models/topics/lda/model.ts';
import { fm } from '../../src/models/factors/fm/model.ts';
import { umap } from '../../src/models/umap/model.ts';
import { withFolder } from '../helpers/command.ts';
import { trainWithCheckpoints } from '../helpers/large-states.ts';
import { smallData } from '../helpers/small-data.ts';
import { formatMessage } from '../../src/base/message.ts';

const { classes, texts } = smallData('single-host-models');

for (const line of [
  `lda ${texts} --n-components 4 --max-iter 3 --test 20%`,
  `kmeans ${classes} --n-clusters 4 --batch-size 30 --max-iter 3`,
  `umap ${classes} --max-iter 12`,
]) {
  test(`single host: ${line.split(' ')[0]} with small steps trains on rank 0 and matches one host`, () =>
    withFolder(async (folder) => {
      const notes: string[] = [];
      const hear = (event: JobEvent) =>
        void ('text' in event && notes.push(formatMessage(event.text)));
      const train = (threads: readonly number[]) =>
        trainWithCheckpoints(join(folder, 'state'), line, threads, hear);
      const [one, two] = [await train([1]), await train([1, 1])];
      assert.equal([two.modelHash, two.clocks, two.hosts], [one.modelHash, one.clocks, 2]);
      assert.match(notes.join('\n'), /rank 0 trains alone/);
    }));
}

const dense = (rows: number, columns: number, length = 2) => ({
  kind: 'samples',
  storage: 'f32',
  labels: 'class',
  rows,
  columns,
  classes: Array.from({ length }, (_, k) => String(k)),
});
const sparse = (nonzeros: number, columns: number, classCount = 2) => ({
  ...dense(nonzeros / 50, columns, classCount),
  storage: 'csr',
  nonzeros,
});
const corpus = (tokens: number) => ({ kind: 'corpus', tokens });
const ratings = (count: number, items: number) => ({ kind: 'ratings', count, items, users: 1e5 });

test('single host: each term of the cost model can change the decision', () => {
  const cost = { steps: 100, computeNs: 1e7, roundTrips: 1, bytes: 0 };
  const choose = (change: object, hosts = 2, rows = 1) =>
    preferSingleHost(dense(rows, 1) as never, { size: hosts }, { ...cost, ...change });
  assert.is(choose({}), undefined);
  for (const change of [{ roundTrips: 20 }, { bytes: 1e6 }, { workFactor: 3 }]) {
    assert.is(choose(change), 1);
    assert.is(choose(change, 1), undefined);
    assert.is(choose(change, 2, 1e9), undefined);
    assert.is(choose({ ...change, steps: 1 }), undefined);
  }
  assert.is(choose({ workFactor: 3 }, 8), undefined);
});

test('single host: a slow link is worth using only for larger data, and noise on a fast one changes nothing', () => {
  const choose = (model: typeof boosting, data: object, roundTripMs: number) =>
    model.choosePartitions!(data as never, {}, { size: 2, roundTripMs });
  for (const [model, medium, large] of [
    [boosting, dense(2.2e6, 28), dense(1e8, 28)],
    [lda, corpus(2e6), corpus(1e8)],
    [logistic, sparse(1e7, 1e4), sparse(2e8, 1e4)],
    [fm, sparse(1e7, 1e4), sparse(2e8, 1e4)],
    [umap, dense(1e5, 30), dense(1e7, 30)],
  ] as const) {
    const alone = [0.05, 0.9, 50].map((ms) => choose(model as never, medium, ms) === 1);
    assert.equal(alone, [false, false, true], model.name);
    assert.is.not(choose(model as never, large, 50), 1, model.name);
  }
});

for (const [name, model, data, options, expected] of [
  ['HIGGS', kmeans, dense(2.2e6, 28), {}, undefined],
  ['a tiny table', kmeans, dense(90, 3), {}, undefined],
  ['short columns', kmeans, sparse(1e6, 1e5), {}, 1],
  ['small batches', kmeans, dense(1e5, 100), { 'batch-size': 1000 }, 1],
  ['large batches', kmeans, dense(1e5, 100), { 'batch-size': 10_000 }, undefined],
  ['HIGGS', boosting, dense(2.2e6, 28), {}, undefined],
  ['a9a', boosting, sparse(450_000, 123), {}, 1],
  ['a large corpus', lda, corpus(1e7), {}, undefined],
  ['a small corpus', lda, corpus(1e5), {}, 1],
  ['Netflix', mf, ratings(2e7, 17_770), { 'n-components': 64 }, undefined],
  ['many items', mf, ratings(1e7, 1e5), { 'n-components': 256 }, undefined],
  ['clicks', logistic, sparse(156e6, 1.9e6), {}, undefined],
  ['millions of features', logistic, sparse(1e7, 9e6), {}, undefined],
  ['mostly empty columns', logistic, sparse(5e5, 9e6), {}, 1],
  ['millions of features', svm, sparse(18e6, 2e6, 5), {}, undefined],
  ['news', mlr, sparse(1e8, 47_236, 20), {}, undefined],
  ['short columns', mlr, sparse(1e6, 2e5, 20), {}, 1],
  ['a tiny table', mlr, dense(90, 3, 3), {}, 2],
  ['prices', lasso, sparse(1e8, 5e5), {}, undefined],
] as const) {
  test(`single host: ${model.name} on ${name} ${expected === 1 ? 'trains alone' : 'is distributed'}`, () => {
    for (const hosts of [2, 4, 8])
      assert.is(
        model.choosePartitions!(data as never, options, { size: hosts }),
        expected,
        `${hosts} hosts`,
      );
  });
}

test.run();
