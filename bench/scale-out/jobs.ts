// The jobs of the scale-out benchmark: one for each way in which hosts share their work.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { parameter, smoke } from '../bench.ts';
import { makeData } from './data.ts';
import { prepareCLoop, prepareLightGbm } from './peers.ts';
import type { Setups } from './setups.ts';

type ScaleOutJob = {
  readonly model: string;
  readonly data: string;
  readonly options: string;
  /** Writes the input files, and returns them as arguments. Undefined if the data is not on this machine. */
  prepare(): { readonly files: readonly string[]; readonly peers?: Setups } | undefined;
};

const trees = parameter('trees', 3, 100);

export const jobs: readonly ScaleOutJob[] = [
  // Many short all-reduces.
  {
    model: 'boosting',
    data: '2,200,000 synthetic rows of 28 features',
    options: `--n-estimators ${trees}`,
    prepare() {
      const file = makeData('particles.csv', 2_200_000);
      return { files: [file], peers: prepareLightGbm(file, trees) };
    },
  },
  // Replicated tables.
  {
    model: 'fm',
    data: '4,000,000 synthetic clicks with pairwise effects',
    options: '--n-components 16 --max-iter 1 --lambda 0.2',
    prepare() {
      const train = makeData('pairwise-clicks.svm', 4_000_000);
      const test = makeData('pairwise-clicks-test.svm', 200_000);
      return { files: [train, '--test', test], peers: prepareCLoop(train, test) };
    },
  },
  // Collectives of long vectors.
  {
    model: 'logistic',
    data: '4,000,000 synthetic clicks',
    options: '--lambda 2e-5',
    prepare: () => ({ files: [makeData('clicks.svm', 4_000_000)] }),
  },
  // Rotation.
  {
    model: 'mf',
    data: 'synthetic ratings of 110,000 users',
    options: '--n-components 64 --max-iter 40',
    prepare: () => ({ files: [makeData('ratings.txt', 110_000)] }),
  },
  // Owned rows, with bounded staleness.
  {
    model: 'dnn',
    data: 'MNIST',
    options: `--hidden-layer-sizes ${smoke ? '8 --max-iter 1' : '512,256 --max-iter 9'}`,
    prepare() {
      const folder = join(process.env['PERPETUUM_BENCH_DATA'] ?? '', 'mnist');
      const listFiles = (set: string) =>
        ['images-idx3', 'labels-idx1'].map((kind) => join(folder, `${set}-${kind}-ubyte.gz`));
      const test = listFiles('t10k').flatMap((file) => ['--test', file]);
      return existsSync(folder) ? { files: [...listFiles('train'), ...test] } : undefined;
    },
  },
];
