// The jobs of the scale-out benchmark. The large ones are sized for at least 20 s on one host.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parameter } from '../bench.ts';
import { makeData, type DataName } from './data.ts';

export type ScaleOutJob = {
  readonly name: string;
  readonly data: string;
  readonly model: string;
  readonly options: string;
  /** Undefined if the data is not on this machine. */
  findFiles(): readonly string[] | undefined;
};

const synthetic = (name: DataName, rows: number) => ({
  data: `${name.split('.')[0]}, ${rows.toLocaleString('en-US')}`,
  findFiles: () => [makeData(name, rows)],
});

const particles = synthetic('particles.csv', 2_200_000);
const ratings = synthetic('ratings.txt', 110_000);

/** The folder mnist of PERPETUUM_BENCH_DATA, with the four original files. */
const mnist = {
  data: 'MNIST',
  findFiles() {
    const folder = join(process.env['PERPETUUM_BENCH_DATA'] ?? '', 'mnist');
    const listFiles = (set: string) =>
      ['images-idx3', 'labels-idx1'].map((kind) => join(folder, `${set}-${kind}-ubyte.gz`));
    const test = listFiles('t10k').flatMap((file) => ['--test', file]);
    return existsSync(folder) ? [...listFiles('train'), ...test] : undefined;
  },
};

export const boostingTrees = parameter('trees', 3, 100);

const job = (
  name: string,
  data: Pick<ScaleOutJob, 'data' | 'findFiles'>,
  options: string,
  model = name,
) => ({ name, model, options, ...data }) satisfies ScaleOutJob;

export const largeJobs: readonly ScaleOutJob[] = [
  job('kmeans', particles, '--drop label --clusters 250 --passes 30'),
  job('boosting', particles, `--trees ${boostingTrees}`),
  // Hosts grow whole trees, so their number is a multiple of eight.
  job('forest', synthetic('particles.csv', 1_500_000), '--trees 16 --depth 16', 'random-forest'),
  job('mf', ratings, '--rank 64 --passes 40'),
  job('als', ratings, '--solver als --rank 32 --passes 5', 'mf'),
  job('lda', synthetic('corpus.svm', 50_000), '--topics 100 --passes 25'),
  job('logistic', synthetic('clicks.svm', 4_000_000), '--lambda 2e-5'),
  job('svm', synthetic('clicks.svm', 6_500_000), '--lambda 1e-5'),
  job('mlr', synthetic('news.svm', 1_400_000), '--lambda 1e-5'),
  // Shorter than the others: with more rows a single host would train out of core, which inflates the speedup.
  job('lasso', synthetic('prices.svm', 1_500_000), ''),
  job('dnn', mnist, '--layers 512,256 --passes 9'),
];

const example = (name: string) => ({
  data: name,
  findFiles: () => [fileURLToPath(new URL(`../../examples/data/${name}`, import.meta.url))],
});

/** Jobs of a few seconds at most, with default options. */
export const smallJobs: readonly ScaleOutJob[] = [
  ...['logistic', 'svm', 'mlr', 'lasso', 'boosting', 'random-forest', 'dnn'].map((model) =>
    job(model, example('a9a.gz'), ''),
  ),
  job('kmeans', example('a9a.gz'), '--clusters 10'),
  job('mf', synthetic('ratings.txt', 1000), ''),
  job('als', synthetic('ratings.txt', 1000), '--solver als', 'mf'),
  job('lda', synthetic('corpus.svm', 1000), '--topics 20'),
];

/** The words after `train`; undefined if the data is missing. */
export function listArguments({ model, options, findFiles }: ScaleOutJob): string[] | undefined {
  const files = findFiles();
  return files && [model, ...files, ...options.split(' ').filter(Boolean)];
}
