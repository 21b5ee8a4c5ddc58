// Topic models and programs over rows on several hosts: rank 0 trains alone if steps are too small for their exchange.
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { JobEvent } from '../../src/jobs/job.ts';
import { kmeans } from '../../src/models/clusters/kmeans.ts';
import { logistic } from '../../src/models/linear/logistic/model.ts';
import { mlr } from '../../src/models/linear/mlr/model.ts';
import { fitsConsensus } from '../../src/models/linear/solvers/choose.ts';
import { lda } from '../../src/models/topics/lda/model.ts';
import { withFolder } from '../helpers/command.ts';
import { trainWithCheckpoints } from '../helpers/large-states.ts';
import { smallData } from '../helpers/small-data.ts';

const { classes, texts } = smallData('single-host-models');

for (const line of [
  `lda ${texts} --topics 4 --passes 3 --test 20%`,
  `kmeans ${classes} --clusters 4 --batch-size 30 --passes 3`,
]) {
  test(`single host: ${line.split(' ')[0]} with small steps takes the clocks of one host, and finds its model`, () =>
    withFolder(async (folder) => {
      const notes: string[] = [];
      const hear = (event: JobEvent) => void ('text' in event && notes.push(event.text));
      const train = (threads: readonly number[]) =>
        trainWithCheckpoints(join(folder, 'state'), line, threads, hear);
      const [one, two] = [await train([1]), await train([1, 1])];
      assert.equal([two.modelHash, two.clocks, two.hosts], [one.modelHash, one.clocks, 2]);
      assert.match(notes.join('\n'), /rank 0 trains alone/);
    }));
}

test('single host: all hosts train from 300,000 tokens, 200 entries a column, and batches of a million entries on', () => {
  const forTokens = (tokens: number, hosts = 2) => lda.cutBy!({ tokens } as never, {}, hosts);
  assert.equal(
    [forTokens(299_999), forTokens(300_000), forTokens(9, 1)],
    [1, undefined, undefined],
  );
  const forRows = (rows: number, columns: number, batchSize = 0) =>
    kmeans.cutBy!(
      { kind: 'samples', storage: 'f32', rows, columns } as never,
      { 'batch-size': batchSize },
      2,
    );
  assert.equal(
    [forRows(199, 10_000), forRows(200, 10_000), forRows(199, 9999)],
    [1, undefined, undefined],
  );
  assert.equal([forRows(1e5, 100, 9999), forRows(1e5, 100, 10_000)], [1, undefined]);
});

test('logistic shards millions of weights, even if the data has few entries', () => {
  const choose = (columns: number, nonzeros: number) =>
    logistic.cutBy!({ storage: 'csr', rows: 1e5, columns, nonzeros } as never, {}, 2);
  assert.equal([choose(9e6, 1e7), choose(1e5, 1e7), choose(9e6, 5e5)], [undefined, 1, 1]);
});

test('mlr with few entries per weight prefers one host, then whole vectors, then sharded ones', () => {
  const choose = (columns: number, nonzeros: number) => {
    const classes = Array.from({ length: 20 }, (_, k) => String(k));
    const data = { storage: 'csr', rows: 3e5, columns, nonzeros, classes } as never;
    return [mlr.cutBy!(data, {}, 2), fitsConsensus(data, 'softmax', 2)];
  };
  assert.equal(choose(1e5, 24e6), [undefined, true]);
  assert.equal(choose(3e5, 24e6), [1, true]);
  assert.equal(choose(2e6, 24e7), [1, false]);
});

test('mlr on wide dense data needs eight hosts to use them', () => {
  const choose = (columns: number, hosts: number) =>
    mlr.cutBy!({ storage: 'u8', rows: 6e4, columns, classes: ['a', 'b', 'c'] } as never, {}, hosts);
  assert.equal([choose(784, 7), choose(784, 8), choose(400, 2)], [1, undefined, undefined]);
});

test('mlr uses all hosts where a single one has no dual ascent', () => {
  const classes = ['a', 'b', 'c'];
  const dense = { storage: 'u8', rows: 6e4, columns: 784, classes };
  const sparse = { storage: 'csr', rows: 3e5, columns: 1e6, nonzeros: 24e6, classes };
  for (const data of [dense, sparse]) {
    const choose = (extra: object, options = {}) =>
      mlr.cutBy!({ ...data, ...extra } as never, options, 2);
    assert.is(choose({}), 1);
    assert.is(choose({}, { 'class-weight': 'balanced' }), undefined);
    assert.is(choose({ weights: {} }), undefined);
    assert.is(choose({ spill: {} }), undefined);
  }
  assert.is(mlr.cutBy!(dense as never, {}, 2, true), undefined);
});

test.run();
