// Rows are counted fairly: equal predictions have no order, and each class of a sample has its share of the rows.
import * as assert from 'uvu/assert';
import { labelColumn } from '../../../../bench/quality/table.ts';
import { upTo } from '../../../../src/base/lists.ts';
import { show } from './compare.ts';
import { toFeatures, toLabels, type Law } from './job.ts';

const ties: Law = {
  name: 'a score ignores the order of rows with equal predictions',
  // Only rankers and classifiers sort their predictions, and all classifiers share their metrics.
  applies: ({ role, name }) =>
    role === 'ranker' || ['LogisticRegression', 'DecisionTreeClassifier'].includes(name),
  async check(job) {
    const { model, random, table } = job;
    const rows = table.test.map((row) => ({
      ...table.test[random.below(3)]!,
      [labelColumn]: row[labelColumn]!,
    }));
    const [X, y] = [toFeatures(job, rows), toLabels(job, rows)!];
    const score = (order: readonly number[]): Promise<Record<string, number>> =>
      model.score(...[X, y].map((list) => order.map((i) => list[i])));
    const expected = await score(upTo(rows.length));
    const actual = await score(random.shuffle(upTo(rows.length)));
    for (const [name, value] of Object.entries(expected)) {
      assert.ok(
        Math.abs(actual[name]! - value) <= 1e-5 * Math.abs(value) + 1e-9,
        `${name}, shuffled: ${show(actual[name]!)} for ${show(value)}`,
      );
    }
  },
};

const shares: Law = {
  name: 'each class of a random data set has its share of the rows',
  // The law needs no model, and this is the cheapest.
  applies: ({ name }) => name === 'GaussianNB',
  check({ library, random }) {
    const sizes = upTo(2 + random.below(4)).map(() => random.size(1, 40));
    const nSamples = sizes.reduce((sum, size) => sum + size);
    const samples = {
      makeBlobs: library.makeBlobs({ nSamples: sizes }),
      makeClassification: library.makeClassification({
        nSamples,
        nClasses: sizes.length,
        nClustersPerClass: 1 + random.below(3),
        nInformative: 4,
        weights: sizes.slice(0, sizes.length - random.below(2)).map((size) => size / nSamples),
        flipY: 0,
      }),
    };
    for (const [name, { y }] of Object.entries(samples)) {
      const counts = sizes.map((_, k) => y.filter((label) => label === k).length);
      assert.equal(counts, sizes, `${name}: ${counts.join()} rows for ${sizes.join()}`);
    }
    return Promise.resolve();
  },
};

export const countLaws = [ties, shares];
