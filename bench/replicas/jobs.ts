// The jobs of replicas.bench.ts. Their files stay in the benchmarks' work folder, so that a command can be repeated by hand.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { createPrng } from '../../src/base/prng.ts';
import { work } from '../peers/data.ts';
import { describeShape, drawShape } from './draw.ts';
import { listFieldNames, writeTables } from './tables.ts';

export type Job = {
  readonly description: string;
  /** The files and how to read them, for any model. */
  readonly data: readonly string[];
  /** 0 for regression. */
  readonly classes: number;
  readonly nComponents: number;
  readonly maxIter: number;
};

/** A job depends only on the seed and its number. */
export function makeDrawnJob(seed: number, number: number): Job {
  const prng = createPrng(seed, number);
  const shape = drawShape(prng, number);
  const stem = join(work, `replicas-${seed}-${number}`);
  const paths = { train: `${stem}.csv`, test: `${stem}-test.csv` };
  writeTables(prng, shape, paths);
  const { classes, nComponents, maxIter } = shape;
  const data = [
    ...[paths.train, '--test', paths.test, '--categorical', listFieldNames(shape).join()],
    ...(shape.isWeighted ? ['--sample-weight', 'weight'] : []),
  ];
  return { description: describeShape(shape), data, classes, nComponents, maxIter };
}

const movieLensUsers = 943;

/** Converts lines of `user item rating`, with ids from 0, to one-hot rows in LIBSVM's format. */
function convertRatings(source: string, name: string): string {
  const lines = gunzipSync(readFileSync(source)).toString().trim().split('\n');
  const rows = lines.map((line) => {
    const [user, item, rating] = line.split(' ').map(Number);
    return `${rating} ${user! + 1}:1 ${movieLensUsers + item! + 1}:1\n`;
  });
  writeFileSync(join(work, name), rows.join(''));
  return join(work, name);
}

/** MovieLens 100K, split 90 to 10. Undefined if PERPETUUM_BENCH_DATA does not have it. */
export function makeMovieLensJob(): Job | undefined {
  const folder = join(process.env['PERPETUUM_BENCH_DATA'] ?? '', 'movielens-100k');
  if (!existsSync(folder)) return undefined;
  const train = convertRatings(join(folder, 'peers.tr.txt.gz'), 'replicas-movielens.svm');
  const test = convertRatings(join(folder, 'peers.te.txt.gz'), 'replicas-movielens-test.svm');
  const description = 'MovieLens 100K, one-hot users and items';
  return { description, data: [train, '--test', test], classes: 0, nComponents: 16, maxIter: 10 };
}
