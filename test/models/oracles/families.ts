// Every model is checked against an oracle, in the test file of its family.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { models } from '../../helpers/registry.ts';

const families = {
  linear: ['logistic', 'mlr', 'lasso', 'elastic-net', 'svm', 'svr'],
  trees: ['boosting', 'random-forest'],
  splits: ['decision-tree', 'extra-trees'],
  densities: ['naive-bayes', 'gaussian-mixture'],
  neighbourhoods: ['neighbour-search', 'dbscan'],
  hierarchies: ['hdbscan'],
  maps: ['umap'],
  isolation: ['isolation-forest'],
  distances: ['neighbours', 'kmeans', 'dml'],
  factors: ['pca', 'truncated-svd', 'nmf', 'sparse-coding', 'mf', 'fm'],
  nets: ['dnn', 'cnn'],
  topics: ['lda', 'medlda'],
};

/** Returns the `test` function of a family. A title begins with the name of its model. */
export function defineFamily(family: keyof typeof families) {
  const covered = new Set<string>();
  test(`oracles: every registered model has a family, and each of ${family} has a case`, () => {
    assert.equal(Object.values(families).flat().sort(), models.map(({ name }) => name).sort());
    assert.equal([...covered].sort(), families[family].toSorted());
  });
  return (title: string, body: () => Promise<void>): void => {
    covered.add(title.split(/[ :]/)[0]!);
    test(title, body);
  };
}
