// The jobs of the growth test and benchmark. Each host has the same share of the data on any number of
// hosts. Models have a fixed size, so a host's counts should not grow with the cluster.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { limits } from '../../src/base/limits.ts';
import { upTo } from '../../src/base/lists.ts';
import { createPrng, type Prng } from '../../src/base/prng.ts';
import { readCardAt } from '../../src/models/store/saved.ts';
import { withFolder } from './command.ts';
import { measureHostTraffic, type MeasuredCluster } from './host-traffic.ts';
import { parseTrainJob } from './resumed.ts';

type Format = {
  readonly suffix: string;
  readonly header?: string;
  formatRow(prng: Prng, row: number): string;
};

const drawZipf = ({ uniform }: Prng, size: number) => Math.floor((size + 1) ** uniform()) - 1;
const spell = (word: number) => `w${word}x`.replace(/\d/g, (digit) => 'abcdefghij'[+digit]!);

const createDenseFormat = (toLabel: (score: number) => number): Format => ({
  suffix: 'csv',
  header: [...upTo(64).map((j) => `x${j}`), 'label'].join(),
  formatRow({ below }) {
    const cells = upTo(64).map(() => below(1000) / 100);
    return [...cells, toLabel(cells[0]! + cells[1]! - cells[2]! + below(5))].join();
  },
});

/** Every host adds new patients and days. Some patients have rows on two hosts. */
const createVisitFormat = (formatId: (patient: number) => string): Format => ({
  suffix: 'csv',
  header: 'patient,day,age,label',
  formatRow({ below }, row) {
    const age = below(100);
    return [formatId((row >> 3) + below(32)), row >> 2, age, Number(age + below(50) > 70)].join();
  },
});

const formats = {
  classes: createDenseFormat((score) => Number(score > 7)),
  numbers: createDenseFormat((score) => Math.round(100 * score) / 100),
  /** One-hot fields. Half are skewed, and half uniform, so that a few hosts already see most columns. */
  clicks: {
    suffix: 'libsvm',
    formatRow(prng) {
      const values = upTo(64).map((j) => (j % 2 ? prng.below(512) : drawZipf(prng, 512)));
      const label = (values[0]! + Number(prng.below(5) === 0)) % 2;
      return [label, ...values.map((value, j) => `${512 * j + value + 1}:1`)].join(' ');
    },
  },
  /** Like `clicks`, but with five classes, and so wide that a host sees few of the columns. */
  hashed: {
    suffix: 'libsvm',
    formatRow(prng) {
      const values = upTo(32).map((j) => (j % 2 ? prng.below(8192) : drawZipf(prng, 8192)));
      const label = (values[0]! + Number(prng.below(5) === 0)) % 5;
      return [label, ...values.map((value, j) => `${8192 * j + value + 1}:1`)].join(' ');
    },
  },
  /** A log with string categories. Every host adds new values of `device`. */
  log: {
    suffix: 'csv',
    header: 'price,site,device,label',
    formatRow(prng, row) {
      const [price, site] = [prng.below(100), drawZipf(prng, 300)];
      const device = row % 2 ? drawZipf(prng, 100) : 100 + (row >> 3);
      return [price, spell(site), spell(device), Number(price + prng.below(50) > 70)].join();
    },
  },
  /** Like `log`, but a few hosts already see all categories. */
  shop: {
    suffix: 'csv',
    header: 'price,site,device,label',
    formatRow({ below }) {
      const price = below(100);
      return [price, spell(below(100)), spell(below(20)), Number(price + below(50) > 70)].join();
    },
  },
  visits: createVisitFormat(String),
  'named-visits': createVisitFormat(spell),
  /** Every host adds new users. A row is four ratings. */
  ratings: {
    suffix: 'csv',
    header: 'user,item,rating',
    formatRow: ({ below }, row) =>
      upTo(4)
        .map((j) => `${row >> 3},${32 * (4 * (row % 8) + j) + below(32)},${1 + below(5)}`)
        .join('\n'),
  },
  texts: {
    suffix: 'tsv',
    header: 'label\ttext',
    formatRow: ({ below }, row) =>
      `${spell(row % 2)}\t${upTo(16)
        .map(() => spell(500 * (row % 2) + below(1500)))
        .join(' ')}`,
  },
} satisfies Record<string, Format>;

/** By name: the model, the format of its data, and its options. */
export const growthJobs: Readonly<Record<string, string>> = {
  loader: 'naive-bayes classes',
  'loader-categories': 'boosting shop --n-estimators 1 --max-depth 2',
  'loader-strings': 'boosting log --n-estimators 1 --max-depth 2',
  holdout: 'naive-bayes classes --cross-validate 2 --cost fn=5,fp=1',
  logistic: 'logistic classes --lambda 0.001 --max-iter 4',
  'logistic-sparse': 'logistic clicks --lambda 0.001 --max-iter 3',
  mlr: 'mlr classes --lambda 0.001 --max-iter 4',
  'mlr-sgd': 'mlr classes --solver sgd --lambda 0.001 --max-iter 2',
  'mlr-sparse': 'mlr hashed --solver sgd --lambda 0.001 --max-iter 2',
  'mlr-ssp': 'mlr classes --solver sgd --lambda 0.001 --max-iter 2 --consistency ssp',
  lasso: 'lasso numbers --alpha 0.01',
  'elastic-net': 'elastic-net numbers --alpha 0.01',
  svm: 'svm classes --lambda 0.001 --max-iter 4',
  svr: 'svr numbers --lambda 0.001 --max-iter 4',
  boosting: 'boosting classes --n-estimators 4 --max-depth 4',
  'random-forest': 'random-forest classes --n-estimators 64 --max-depth 4 --max-samples 256',
  'extra-trees': 'extra-trees classes --n-estimators 64 --max-depth 2',
  'decision-tree': 'decision-tree classes --max-depth 4',
  'isolation-forest': 'isolation-forest numbers --n-estimators 16',
  'naive-bayes': 'naive-bayes clicks',
  kmeans: 'kmeans numbers --n-clusters 100 --max-iter 8',
  'gaussian-mixture': 'gaussian-mixture numbers --n-components 4 --max-iter 4',
  pca: 'pca numbers --n-components 8 --max-iter 4',
  'truncated-svd': 'truncated-svd clicks --n-components 2 --max-iter 3',
  nmf: 'nmf classes --n-components 16 --max-iter 6',
  'sparse-coding': 'sparse-coding numbers --n-components 16 --max-iter 1',
  dml: 'dml classes --n-components 16 --pairs 4000 --max-iter 2',
  fm: 'fm clicks --n-components 8 --lambda 0.2 --max-iter 1',
  mf: 'mf ratings --solver sgd --n-components 32 --max-iter 3',
  'mf-als': 'mf ratings --solver als --n-components 16 --max-iter 3',
  lda: 'lda texts --n-components 16 --max-iter 3',
  medlda: 'medlda texts --n-components 16 --max-iter 3',
  dnn: 'dnn classes --hidden-layer-sizes 128 --max-iter 1',
  cnn: 'cnn classes --layers mean --max-iter 1',
};

/** Like `growthJobs`, but without a test file. */
export const holdoutJobs: Readonly<Record<string, string>> = {
  'holdout-groups': 'naive-bayes visits --columns age,day --group patient --cross-validate 2',
  'holdout-times': 'naive-bayes visits --columns age,day --time day',
  'holdout-both': 'naive-bayes visits --columns age,day --group patient --time day',
  'holdout-names': 'naive-bayes named-visits --columns age,day --group patient --time day',
};

/** Simulating these takes time in proportion to rows × hosts, so they get an eighth of the rows. */
const slowJobs = ['dml', 'extra-trees', 'mlr-sgd', 'mlr-sparse', 'mlr-ssp', 'dnn', 'cnn'];

const countJobRows = (name: string): number => (slowJobs.includes(name) ? 32 : 256);

export const partsPerHost = 2;

/** A part depends only on its number and the seed. */
function writeParts(
  folder: string,
  { suffix, header, formatRow }: Format,
  { parts, rows, seed, copies }: Readonly<Record<'parts' | 'rows' | 'seed' | 'copies', number>>,
): string {
  mkdirSync(folder);
  for (const part of upTo(parts)) {
    const prng = createPrng(seed, part);
    const lines = upTo(rows).map((row) => `${formatRow(prng, part * rows + row)}\n`.repeat(copies));
    const name = `part-${String(part).padStart(5, '0')}.${suffix}`;
    writeFileSync(join(folder, name), (header ? `${header}\n` : '') + lines.join(''));
  }
  return folder;
}

export type GrowthSetup = MeasuredCluster & {
  /** Training rows of each host. */
  readonly rows?: number | undefined;
  /** How often each row is repeated. Default: 1. */
  readonly copies?: number;
  /** The job holds out rows instead of reading a test file. Default: for `holdoutJobs`. */
  readonly holdsOut?: boolean;
  /** Further options of `train`. They override those of the job. */
  readonly options?: string;
};

/** Trains, tests and saves a model, with a partition for each worker. */
export const measureGrowthJob = (name: string, setup: GrowthSetup) =>
  withFolder(async (folder) => {
    const { hosts, workers = 1, rows = countJobRows(name), copies = 1, options = '' } = setup;
    const [model, kind, ...words] = (growthJobs[name] ?? holdoutJobs[name]!).split(' ');
    const format = formats[kind as keyof typeof formats];
    const isLoader = name.startsWith('loader');
    const write = (set: string, parts: number, share: number, seed: number) =>
      writeParts(join(folder, set), format, { parts, rows: (share * hosts) / parts, seed, copies });
    // Probing many parts would take most of the time of the other jobs.
    const data = write('rows', isLoader ? partsPerHost * hosts : 1, rows, 1);
    const { holdsOut = name in holdoutJobs } = setup;
    const test = holdsOut ? '' : `--test ${write('held', isLoader ? hosts : 1, rows / 4, 2)} `;
    const files = `${data} ${test}--out ${join(folder, 'model')}`;
    const kept = words.filter((_, i) => !options.split(' ').includes(words[i - (i % 2)]!));
    const job = parseTrainJob(
      `${model} ${files} ${kept.join(' ')} --partitions ${hosts * workers} ${options}`,
      { holdsOut: holdsOut || name === 'holdout' },
    );
    const { chunkBytes } = limits;
    // Small chunks give each host several parse tasks, as large files do.
    Object.assign(limits, { chunkBytes: isLoader ? Math.min(chunkBytes, 8 * rows) : 16_384 });
    try {
      const measured = await measureHostTraffic(job, setup);
      return { ...measured, card: setup.onlyLoads ? undefined : (await readCardAt(job.out!)).card };
    } finally {
      Object.assign(limits, { chunkBytes });
    }
  });

/**
 * The bytes that a host's training allocates for each row of the other hosts. Every row is doubled, on two hosts and on
 * four. That changes neither the model nor the columns in use, and the host's own rows cancel out.
 */
export async function measureBytesPerRemoteRow(name: string): Promise<number> {
  const measure = async (setup: GrowthSetup) =>
    Math.max(...(await measureGrowthJob(name, setup)).counts.allocatedBytes);
  const measureDoubling = async (hosts: number) =>
    (await measure({ hosts, copies: 2 })) - (await measure({ hosts }));
  return ((await measureDoubling(4)) - (await measureDoubling(2))) / (2 * countJobRows(name));
}
