// A small training with a test file for every model of the registry.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import { models } from './registry.ts';

const options: Readonly<Record<string, string>> = {
  boosting: '--n-estimators 2 --early-stopping=auto',
  'random-forest': '--n-estimators 2',
  neighbours: '',
  'decision-tree': '',
  'extra-trees': '--n-estimators 2',
  'naive-bayes': '',
  'neighbour-search': '',
  dbscan: '--eps 38',
  hdbscan: '--min-cluster-size 3',
  'isolation-forest': '--n-estimators 2',
  lasso: '--alpha 0.01 --max-iter 1',
  'elastic-net': '--alpha 0.01 --max-iter 1',
  dnn: '--hidden-layer-sizes 8 --max-iter 1',
  kmeans: '--n-clusters 3 --max-iter 1',
  pca: '--n-components 2 --max-iter 1',
  nmf: '--n-components 2 --max-iter 1',
  'sparse-coding': '--n-components 4 --max-iter 1',
  dml: '--n-components 2 --pairs 500 --max-iter 1',
  lda: '--n-components 3 --max-iter 1',
  medlda: '--n-components 3 --max-iter 1',
};

/** Writes the data into `folder`, and returns the arguments of `train` by model. */
export function writeSmallJobs(folder: string): ReadonlyMap<string, string> {
  const prng = createPrng(1);
  const write = (name: string, createLine: (row: number) => string) => {
    writeFileSync(join(folder, name), `${upTo(200).map(createLine).join('\n')}\n`);
    return join(folder, name);
  };
  const files = {
    samples: write('table.csv', (row) =>
      [...upTo(64).map(() => prng.below(99) / 8 + (row % 2)), row % 2].join(),
    ),
    ratings: write('ratings.txt', (row) => `${row % 20} ${row % 23} ${1 + prng.below(5)}`),
    corpus: write('corpus.svm', (row) =>
      [row % 2, ...upTo(8).map((j) => `${1 + 5 * j + prng.below(5)}:2`)].join(' '),
    ),
  };
  return new Map(
    models.map(({ name, input }) => [
      name,
      `${name} ${files[input]} --test ${files[input]} ${options[name] ?? '--max-iter 1'}`,
    ]),
  );
}
