// The jobs of speed.bench.ts. A job writes the data that it needs once, and then returns its programs.
import { existsSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { makeData } from '../../scale-out/data.ts';
import { python, torchPython } from '../python.ts';
import {
  command,
  coreUses,
  type Cores,
  findScript,
  folder,
  library,
  peer,
  perpetuum,
  runCommand,
  train,
  type Program,
} from './programs.ts';

export type Job = {
  readonly name: string;
  /** What the programs' quality figure is. */
  readonly quality?: string;
  /** A file or folder of PERPETUUM_BENCH_DATA that the job needs. */
  readonly needs?: string;
  /** Perpetuum comes first. */
  prepare(): readonly Program[];
};

const findOriginal = (name: string) => resolve(process.env['PERPETUUM_BENCH_DATA'] ?? '', name);
const [debian, fashion, flights] = ['debian', 'fashion-mnist', 'flights-3m.parquet'].map(
  findOriginal,
) as [string, string, string];
const words = (line: string) => line.split(' ');

function once(name: string, action: () => unknown): void {
  const marker = join(folder, `${name}.done`);
  if (existsSync(marker)) return;
  action();
  writeFileSync(marker, '');
}

const generate = (name: string, ...sources: string[]) =>
  once(name, () => runCommand([python, findScript('data.py'), name, ...sources]));

const listImages = (part: string) =>
  ['images-idx3', 'labels-idx1'].map((kind) => join(fashion, `${part}-${kind}-ubyte`));

const boost = (data: string, trees: number, cores: Cores = '2 threads') =>
  train(
    words(`boosting ${data} --test ${data.replace('.', '.test.')} --trees ${trees} --depth 6`),
    { quality: 'logLoss', cores },
  );

const treeJobs: readonly Job[] = [
  {
    name: 'boosting, dense 1,000,000 × 28, 100 trees',
    quality: 'test log loss',
    prepare() {
      generate('dense');
      return [
        ...coreUses.map((cores) => boost('dense.csv', 100, cores)),
        peer('LightGBM, quantized', words('lightgbm dense 100 use_quantized_grad=true')),
      ];
    },
  },
  {
    name: 'boosting, 600,000 rows with up to 20,000 categories, 100 trees',
    quality: 'test log loss',
    prepare() {
      generate('categories');
      return [
        boost('categories.csv', 100),
        peer('LightGBM', words('lightgbm categories 100')),
        peer('CatBoost, 50 trees', words('catboost categories')),
      ];
    },
  },
  {
    name: 'boosting, sparse 50,932 × 30,973, 20 trees',
    quality: 'test log loss',
    needs: debian,
    prepare() {
      generate('sections', debian);
      const settings = 'enable_bundle=false force_row_wise=true';
      return [
        boost('sections.svm', 20),
        peer('LightGBM', words(`lightgbm sections 20 ${settings}`)),
      ];
    },
  },
  {
    name: '500 trees predict 1,000,000 rows',
    quality: 'share of positives',
    prepare() {
      generate('dense');
      once('trees', () => {
        perpetuum(
          words(
            'train boosting dense.test.csv --test dense.test.csv --trees 500 --depth 6 --out trees',
          ),
        );
        perpetuum(words('convert trees trees.json'));
      });
      return [library(words('predict trees')), peer('XGBoost', words('predict trees.json'))];
    },
  },
];

const kmeansOptions = words('--no-standardize --passes 20 --tolerance 0');

function compareKmeans(
  data: readonly [ours: string, theirs: string],
  clusters: number,
  init: 'random' | 'k-means++',
) {
  const seeding = init === 'random' ? [] : words('--seeding kmeans++');
  return [
    train(['kmeans', data[0], '--clusters', `${clusters}`, ...kmeansOptions, ...seeding], {
      quality: 'objective',
    }),
    peer(`scikit-learn, ${init} seeding`, ['kmeans', data[1], `${clusters}`, init]),
  ];
}

const comparePca = (ours: string, theirs: string) => [
  train(['pca', ours, ...words('--components 50 --no-standardize')], { quality: 'explained' }),
  peer('scikit-learn', ['pca', theirs]),
];

const vectorJobs: readonly Job[] = [
  ...(['random', 'k-means++'] as const).map((init): Job => ({
    name: `k-means, 300,000 × 64, 256 clusters, ${init === 'random' ? 'default' : init} seeding`,
    quality: 'inertia',
    prepare() {
      generate('embeddings');
      return compareKmeans(['embeddings.csv', 'embeddings.csv'], 256, init);
    },
  })),
  {
    name: 'k-means, Fashion-MNIST, 100 clusters',
    quality: 'inertia',
    needs: fashion,
    prepare: () => compareKmeans([listImages('train')[0]!, fashion], 100, 'random'),
  },
  {
    name: 'PCA, 100,000 × 500, 50 components',
    quality: 'explained variance',
    prepare() {
      generate('tall');
      return comparePca('tall.npy', 'tall.npy');
    },
  },
  {
    name: 'PCA, Fashion-MNIST, 50 components',
    quality: 'explained variance',
    needs: fashion,
    prepare: () => comparePca(listImages('train')[0]!, fashion),
  },
  {
    name: '10 nearest neighbours of 20,000 rows in 100,000 × 64',
    quality: 'test accuracy',
    prepare() {
      generate('embeddings');
      const line =
        'neighbours neighbours.csv --test neighbours.test.csv --neighbours 10 --votes equal --no-standardize';
      return [
        train(words(line), { quality: 'accuracy', countsTest: true }),
        peer('faiss', ['neighbours']),
      ];
    },
  },
  {
    name: 'top 10 of 20,000 items for 100,000 users',
    prepare() {
      generate('plays');
      once('factors', () =>
        perpetuum(words('train mf plays.csv --implicit --rank 64 --passes 6 --out factors')),
      );
      return [
        command(
          words('recommend factors --all-users --top 10 --exclude-known plays.csv --out top.csv'),
        ),
        peer('faiss', words('recommend factors')),
      ];
    },
  },
];

function trainNetwork(
  kind: string,
  epochs: number,
  layers: readonly string[],
  cores: Cores = '2 threads',
) {
  const files = [...listImages('train'), ...listImages('t10k').flatMap((file) => ['--test', file])];
  const options = '--held-out 0 --batch-size 128 --learning-rate 0.002 --lambda 0 --no-standardize';
  return train([kind, ...files, '--passes', `${epochs}`, ...words(options), ...layers], {
    quality: 'accuracy',
    cores,
  });
}

const gradientJobs: readonly Job[] = [
  {
    name: 'dnn 784-512-256-10, Fashion-MNIST, 3 epochs',
    quality: 'test accuracy',
    needs: fashion,
    prepare: () => [
      ...coreUses.map((cores) => trainNetwork('dnn', 3, words('--layers 512,256'), cores)),
      peer('PyTorch', ['network', 'dnn', fashion, '3'], torchPython),
    ],
  },
  {
    name: 'cnn with three convolutions, Fashion-MNIST, 1 epoch',
    quality: 'test accuracy',
    needs: fashion,
    prepare: () => [
      trainNetwork('cnn', 1, [
        '--layers',
        'conv 16, pool, conv 32, pool, conv 64, pool, 128',
        '--shift',
        '0',
      ]),
      peer('PyTorch', ['network', 'cnn', fashion, '1'], torchPython),
    ],
  },
  {
    name: 'logistic with defaults, 500,000 clicks',
    quality: 'objective',
    prepare() {
      generate('clicks', makeData('clicks.svm', 520_000));
      return [
        train(words('logistic clicks.svm --test clicks.test.svm'), { quality: 'objective' }),
        peer('liblinear in scikit-learn, dual', words('logistic liblinear-dual 1')),
        peer('scikit-learn, 100 iterations of L-BFGS', words('logistic lbfgs 1e-6')),
      ];
    },
  },
  {
    name: 'svm, λ = 5e-5, 4,000,000 clicks',
    quality: 'objective',
    prepare() {
      const args = ['svm', makeData('clicks.svm', 4_000_000), '--lambda', '5e-5'];
      return coreUses.map((cores) => train(args, { quality: 'objective', cores }));
    },
  },
];

/** Perpetuum has no command that only reads, so it also bins the columns and grows one stump. */
const compareReading = (path: string, label: string) => [
  command(['train', 'boosting', path, '--label', label, ...words('--trees 1 --depth 1')]),
  peer('polars', ['read', path]),
];

const loadingJobs: readonly Job[] = [
  ...['csv', 'parquet'].map((format): Job => ({
    name: `reading 2,700,000 orders from ${format === 'csv' ? 'CSV' : 'Parquet'}`,
    prepare() {
      generate('orders');
      return compareReading(`orders.${format}`, 'y');
    },
  })),
  {
    name: 'reading 3,000,000 flights from Parquet',
    needs: flights,
    prepare: () => compareReading(flights, 'delay'),
  },
  ...['logistic', 'boosting'].flatMap((model) =>
    ['fit', 'predict'].map((call): Job => ({
      name: `${model}, ${call} on 1,000,000 objects`,
      prepare: () => [
        library(['rows', model, call, 'objects']),
        library(['rows', model, call, 'matrix'], 'copied to a typed array'),
      ],
    })),
  ),
];

export const jobs: readonly Job[] = [...treeJobs, ...vectorJobs, ...gradientJobs, ...loadingJobs];
