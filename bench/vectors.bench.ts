// Approximate search against hnswlib. Times are processor seconds on one thread. Only `speedups` needs an idle machine.
//
//   --parts a,b   search, speedups, million; default: all
//   --data a,b    folders in PERPETUUM_BENCH_DATA; default: mnist, 20news, fashion-mnist
//   --rows N      the most rows of each data set; default: all
//   --turns N     repetitions of each speedup; default: 3
import { sumBy, upTo } from '../src/base/lists.ts';
import { digits, parameter, table } from './bench.ts';
import {
  compareOnDataSets,
  formatTimes,
  isRequested,
  library,
  measure,
  measureSpeedup,
  timeHeader,
} from './vectors/compare.ts';
import { drawVectors, sliceRows, toRows, type DataSet, type Matrix } from './vectors/data.ts';
import type { Peer } from './vectors/peer.ts';

const queries = parameter('queries', 20, 2000);
const targetRecall = 0.95;
const efs = [10, 12, 15, 20, 25, 30, 40, 50, 65, 80, 100, 130, 160, 200];

const computeRecall = (found: readonly number[][], truth: readonly number[][]) =>
  sumBy(truth, (list) => list.length) ** -1 *
  sumBy(upTo(truth.length), (row) => found[row]!.filter((i) => truth[row]!.includes(i)).length);

const buildIndex = (X: Matrix, options: object) =>
  new library.NearestNeighbors({ algorithm: 'approximate', nNeighbors: 10, ...options }).fit(X);

type Search = { readonly indices: number[][]; readonly seconds: number };

/** Each side builds with its defaults, and queries with the smallest `ef` that reaches the target recall. */
async function compareSearch(peer: Peer, { name, metric, X, vectors }: DataSet) {
  const rows = X.shape[0] - queries;
  const [job, Q] = [{ vectors, rows, queries, metric }, sliceRows(X, rows)];
  const truth = await peer.call<number[][]>('search_exactly', job);
  const isEnough = ({ indices }: Search) => computeRecall(indices, truth) >= targetRecall;
  const built = await measure(() => buildIndex(sliceRows(X, 0, rows), { metric, threads: 1 }));
  const search = async (efSearch: number) => {
    const { result, seconds } = await measure(() => built.result.kneighbors(Q, { efSearch }));
    return { indices: result.indices, seconds, efSearch };
  };
  await search(efs[0]!);
  let ours = await search(efs[0]!);
  for (const ef of efs.slice(1)) if (!isEnough(ours)) ours = await search(ef);
  const { efSearch } = ours;
  const queryEach = () => toRows(Q).map((row) => built.result.kneighborsOne(row, { efSearch }));
  queryEach();
  const single = await measure(queryEach);
  const byDefault = computeRecall((await built.result.kneighbors(Q)).indices, truth);
  const options = { ...job, efs, m: 16, efConstruction: 200 };
  const theirs = await peer.call<{ seconds: number; searches: Search[] }>('search', options);
  const best = theirs.searches.find(isEnough) ?? theirs.searches.at(-1)!;
  const perQuery = 1e6 / queries;
  const row = [
    `${name}, ${digits(rows)} rows`,
    ...formatTimes(built.seconds, theirs.seconds),
    ...[ours, best].map(({ indices }) => computeRecall(indices, truth).toFixed(3)),
    ...formatTimes(perQuery * ours.seconds, perQuery * best.seconds),
    digits(perQuery * single.seconds),
    byDefault.toFixed(3),
  ];
  return [row];
}

/** Needs no peer: the exact search of the library gives the true neighbours. */
async function measureMillion(): Promise<void> {
  const [rows, count] = [parameter('rows', 500, 1_000_000), queries / 10];
  const all = drawVectors(rows + count, 128);
  const [X, Q] = [sliceRows(all, 0, rows), sliceRows(all, rows)];
  const { result, seconds } = await measure(() => buildIndex(X, {}));
  const found = (await result.kneighbors(Q)).indices;
  const peakGiB = process.resourceUsage().maxRSS / 2 ** 20;
  const exact = await new library.NearestNeighbors({ nNeighbors: 10 }).fit(X);
  const recall = computeRecall(found, (await exact.kneighbors(Q)).indices);
  table(
    'An index of random vectors of 128 columns, near a subspace of 16',
    ['rows', 'build, s', 'peak memory with the input, GiB', 'recall@10'],
    [[digits(rows), digits(seconds), digits(peakGiB), recall.toFixed(3)]],
  );
}

// First, because the peak memory is that of the process so far.
if (isRequested('million')) await measureMillion();
await compareOnDataSets([
  {
    part: 'search',
    title: `Approximate search against hnswlib, at a recall@10 of ${targetRecall}`,
    header: [
      ...['data', ...timeHeader('build, s'), 'recall', 'peer', ...timeHeader('query, µs')],
      ...['kneighborsOne, µs', 'recall by default'],
    ],
    listRows: compareSearch,
  },
  {
    part: 'speedups',
    title: 'Wall time of building the index with one and two threads',
    header: ['data', 'one, s', 'two, s', 'speedup'],
    listRows: async (_, { name, metric, X }) => [
      [name, ...(await measureSpeedup((threads) => buildIndex(X, { metric, threads })))],
    ],
  },
]);
await library.close();
