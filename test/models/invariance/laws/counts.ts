// Rows are counted fairly: equal predictions have no order, each class of a sample has its share of the rows, and a row is in one bin.
import * as assert from 'uvu/assert';
import { labelColumn } from '../../../../bench/quality/table.ts';
import { sumBy, upTo } from '../../../../src/base/lists.ts';
import { show } from './compare.ts';
import { respond, toFeatures, toLabels, type Law } from './job.ts';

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

const calibrationBins: Law = {
  name: 'a bin of a calibration curve has the weighted means of its rows',
  // The probabilities of a tree and of neighbours have ties, also on the edges of bins.
  applies: ({ name }) =>
    ['LogisticRegression', 'DecisionTreeClassifier', 'KNeighborsClassifier'].includes(name),
  favours: ['three classes', 'integer classes'],
  async check(job) {
    const { library, model, random, table } = job;
    const classes = Array.from(model.classes as unknown as string[]);
    const [k, nBins] = [random.below(classes.length), 2 ** random.below(5)];
    const [y, probabilities] = [toLabels(job, table.test)!, await respond(job, model)];
    const weights = y.map(() => random.below(4));
    const rows = upTo(y.length).filter((i) => weights[i]! > 0);
    const unit = random.pick([2 ** -30, 1, 2 ** 30]);
    const options = { classes, posLabel: classes[k]!, sampleWeight: weights.map((w) => unit * w) };
    const drawCurve = (strategy: 'uniform' | 'quantile') =>
      library.calibrationCurve(y, probabilities, { ...options, nBins, strategy });
    const average = (bin: readonly number[], read: (row: number) => number) =>
      sumBy(bin, (i) => weights[i]! * read(i)) / sumBy(bin, (i) => weights[i]!);
    const findBin = (i: number) => Math.max(0, Math.ceil(probabilities[i]![k]! * nBins) - 1);
    const bins = upTo(nBins)
      .map((bin) => rows.filter((i) => findBin(i) === bin))
      .filter((bin) => bin.length > 0);
    const expected = [
      bins.map((bin) => average(bin, (i) => Number(y[i] === classes[k]))),
      bins.map((bin) => average(bin, (i) => probabilities[i]![k]!)),
    ];
    const round = (lists: readonly number[][]) => lists.map((list) => list.map(Math.fround));
    assert.equal(round([...drawCurve('uniform')]), round(expected));
    const { probPred } = drawCurve('quantile');
    const isRising = probPred.every((mean, bin) => mean > (probPred[bin - 1] ?? -1));
    assert.ok(isRising && probPred.length <= nBins, `by quantiles: ${probPred.map(show).join()}`);
  },
};

export const countLaws = [ties, shares, calibrationBins];
