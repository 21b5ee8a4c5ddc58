// The jobs of the cores benchmark. A seed draws their sizes; a long job takes at least 20 s on one core.
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { createPrng, shuffle } from '../../src/base/prng.ts';
import { smoke } from '../bench.ts';
import { python } from '../peers/python.ts';
import { makeData, type DataName } from '../scale-out/data.ts';
import type { Command } from './record.ts';

export type Job = {
  readonly name: string;
  readonly length: 'short' | 'long';
  readonly rows: number;
  /** `root`: the folder of a built clone. Writes the input files if they are missing. */
  createCommand(root: string): Command;
  readonly createPeerCommand?: (threads: number) => Command;
  /** The same job, with just enough rows to start threads. */
  shrink(): Job;
};

type Kind = {
  readonly name: string;
  /** The least rows of the short and of the long job. */
  readonly rows: readonly [short: number, long?: number];
  /** For the command line: the input, and the options of the short and of the long job. */
  readonly file?: DataName;
  readonly options?: readonly [short: string, long?: string];
};

const kinds: readonly Kind[] = [
  {
    name: 'boosting',
    file: 'particles.csv',
    rows: [8e5, 15e5],
    options: ['--n-estimators 100', '--n-estimators 300'],
  },
  { name: 'logistic', file: 'particles.csv', rows: [8e5] },
  { name: 'logistic', file: 'pairwise-clicks.svm', rows: [4e5, 3e6], options: ['--lambda 2e-5'] },
  {
    name: 'kmeans',
    file: 'particles.csv',
    rows: [8e5],
    options: ['--n-clusters 16 --max-iter 30'],
  },
  {
    name: 'fm',
    file: 'pairwise-clicks.svm',
    rows: [4e5, 3e6],
    options: ['--n-components 16 --max-iter 4'],
  },
  { name: 'fm', file: 'categories.csv', rows: [1e6], options: ['--max-iter 4'] },
  {
    name: 'mf',
    file: 'ratings.txt',
    rows: [3e4, 6e4],
    options: ['--n-components 32', '--n-components 64 --max-iter 60'],
  },
  {
    name: 'dnn',
    file: 'particles.csv',
    rows: [1e5, 8e5],
    options: ['--hidden-layer-sizes 512,256 --max-iter 2'],
  },
  { name: 'boosting', rows: [5e5] },
  { name: 'forest', rows: [4e4, 3e5] },
  { name: 'pca', rows: [2e5] },
  { name: 'hdbscan', rows: [5e4, 2e5] },
  { name: 'hnsw', rows: [3e4, 2e5] },
  { name: 'umap', rows: [2e4, 15e4] },
  { name: 'lda', rows: [15e3, 8e4] },
  { name: 'mlr', rows: [4e4, 3e5] },
  { name: 'crossValScore', rows: [5e4, 8e5] },
  { name: 'gridSearch', rows: [1e4, 1e5] },
  { name: 'stack', rows: [2e4, 15e4] },
];

const locate = (file: string) =>
  fileURLToPath(new URL(`../../bench/cores/${file}`, import.meta.url));

function createJob(kind: Kind, index: number, rows: number, seed: number): Job {
  const { name, file, options } = kind;
  const shrink = () => createJob(kind, 0, Math.round(kind.rows[0] / 16), seed);
  const [length, node] = [index === 0 ? ('short' as const) : ('long' as const), process.execPath];
  if (file === undefined) {
    const args = [name, `${smoke ? Math.ceil(rows / 100) : rows}`, `${seed}`];
    const createCommand = (root: string) => ({
      words: [node, locate('library.mjs'), root, ...args],
    });
    return { name: `library ${name}`, length, rows, createCommand, shrink };
  }
  const flags = (options?.[index] ?? options?.[0])?.split(' ') ?? [];
  const hasPeer = file === 'particles.csv' && ['boosting', 'logistic'].includes(name);
  const train = () => ['train', name, makeData(file, rows), ...flags, '--out', 'model', '--quiet'];
  const createPeerCommand = (threads: number) => ({
    words: [python, locate('peer.py'), `${threads}`, name, makeData(file, rows), ...flags.slice(1)],
  });
  return {
    name: `train ${[name, file, ...flags].join(' ')}`,
    length,
    rows,
    shrink,
    createCommand: (root) => ({ words: [node, join(root, 'build/perpetuum.mjs'), ...train()] }),
    ...(hasPeer && { createPeerCommand }),
  };
}

/** Each job gets up to a quarter more than its least rows. Jobs with the same input share a file. */
export function drawJobs(
  seed: number,
  counts: Readonly<Record<Job['length'], number>>,
  longScale: number,
): Job[] {
  const jobs = kinds.flatMap((kind) =>
    (kind.rows as readonly number[]).map((least, index) => {
      const factor = (1 + createPrng(seed + least).uniform() / 4) * (index === 0 ? 1 : longScale);
      return createJob(kind, index, Number((least * factor).toPrecision(3)), seed);
    }),
  );
  const order = shuffle(createPrng(seed), [...jobs.keys()]).map((i) => jobs[i]!);
  const [short, long] = [
    order.filter((job) => job.length === 'short'),
    order.filter((job) => job.length === 'long'),
  ];
  return [
    ...short.filter((job) => job.createPeerCommand),
    ...short.filter((job) => !job.createPeerCommand).slice(0, counts.short),
    ...long.slice(0, counts.long),
  ];
}
