// Approximate search, HDBSCAN and UMAP against hnswlib, scikit-learn, umap-learn and umap-js.
// Times are processor seconds on one thread, without numba's compilation. Only `speedups` needs an idle machine.
//
//   --parts a,b   search, clusters, maps, umap-js, speedups, million; default: all
//   --data a,b    folders in PERPETUUM_BENCH_DATA; default: mnist, 20news, fashion-mnist
//   --rows N      the most rows of each data set; default: all. The launched hosts always read all
//   --turns N     repetitions of each speedup; default: 3
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { sumBy, upTo } from '../src/base/lists.ts';
import { digits, parameter, smoke, table } from './bench.ts';
import { run } from './command.ts';
import { work } from './peers/data.ts';
import { importLibrary } from './quality/library.ts';
import { drawVectors, loadDataSet, sliceRows, type DataSet, type Matrix } from './vectors/data.ts';
import { startPeer, type Peer } from './vectors/peer.ts';

const { values } = parseArgs({
  options: {
    parts: { type: 'string', default: 'search,clusters,maps,umap-js,speedups,million' },
    data: { type: 'string', default: 'mnist,20news,fashion-mnist' },
    rows: { type: 'string', default: '70000' },
    turns: { type: 'string', default: '3' },
    smoke: { type: 'boolean' },
  },
});
const project = fileURLToPath(new URL('../..', import.meta.url));
const library = await importLibrary(project);

const queries = parameter('queries', 20, 2000);
/** scikit-learn's fastest method for many columns keeps all distances, and umap-js takes minutes for more. */
const sampleRows = 10_000;
const targetRecall = 0.95;
const efs = [10, 12, 15, 20, 25, 30, 40, 50, 65, 80, 100, 130, 160, 200];

async function measure<Result>(call: () => Result | Promise<Result>) {
  const [startMs, start] = [performance.now(), process.cpuUsage()];
  const result = await call();
  const { user, system } = process.cpuUsage(start);
  return { result, seconds: (user + system) / 1e6, wall: (performance.now() - startMs) / 1000 };
}

const formatTimes = (ours: number, theirs: number) => [ours, theirs, ours / theirs].map(digits);
const timeHeader = (title: string) => [title, 'peer', 'ratio'];
const toRows = ({ data, shape: [rows, columns] }: Matrix) =>
  upTo(rows).map((row) => data.subarray(row * columns, (row + 1) * columns));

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
  return [
    `${name}, ${digits(rows)} rows`,
    ...formatTimes(built.seconds, theirs.seconds),
    ...[ours, best].map(({ indices }) => computeRecall(indices, truth).toFixed(3)),
    ...formatTimes(perQuery * ours.seconds, perQuery * best.seconds),
    digits(perQuery * single.seconds),
    byDefault.toFixed(3),
  ];
}

type Clusters = Readonly<Record<'labels' | 'reversed', number[]>> & { readonly seconds: number };

async function compareClusters(peer: Peer, { name, metric, X, vectors }: DataSet) {
  const options = { metric, minClusterSize: 15, minSamples: 5, threads: 1 };
  const fit = (algorithm: 'exact' | 'approximate') =>
    measure(() => new library.HDBSCAN({ ...options, algorithm }).fit(sliceRows(X, 0, sampleRows)));
  const [exact, approximate] = [await fit('exact'), await fit('approximate')];
  const { labels, reversed, seconds } = await peer.call<Clusters>('cluster', {
    ...{ vectors, rows: sampleRows, metric },
    ...{ algorithm: 'brute', min_cluster_size: 15, min_samples: 5 },
  });
  const score = ({ result }: typeof exact) =>
    library.adjustedRandScore(labels, result.labels).toFixed(4);
  return [
    name,
    `${exact.result.nClusters}, ${Math.max(...labels) + 1}`,
    score(exact),
    library.adjustedRandScore(labels, reversed).toFixed(4),
    ...formatTimes(exact.seconds, seconds),
    score(approximate),
    digits(approximate.seconds),
  ];
}

type Points = readonly ArrayLike<number>[];

const scoreMap = (peer: Peer, { vectors, labels, metric }: DataSet, map: Points) =>
  peer.call<number[]>('score_map', {
    ...{ vectors, labels, metric },
    points: map.map((point) => Array.from(point)),
  });

type Layout = { readonly points: Points; readonly seconds: number };

async function compareMaps(peer: Peer, set: DataSet, rows: number, embed: () => Promise<Layout>) {
  const X = sliceRows(set.X, 0, rows);
  const ours = await measure(() => new library.UMAP({ metric: set.metric, threads: 1 }).fit(X));
  const theirs = await embed();
  const [own, other] = [
    await scoreMap(peer, set, ours.result.embedding),
    await scoreMap(peer, set, theirs.points),
  ];
  return [
    `${set.name}, ${digits(X.shape[0])} rows`,
    ...[own[0]!, other[0]!, own[1]!, other[1]!].map((score) => score.toFixed(3)),
    ...formatTimes(ours.seconds, theirs.seconds),
  ];
}

function compareWithUmapLearn(peer: Peer, set: DataSet) {
  const [{ vectors, metric }, rows] = [set, set.X.shape[0]];
  return compareMaps(peer, set, rows, () => peer.call('embed', { vectors, rows, metric }));
}

/** Its default distance is Euclidean, which orders unit vectors as the cosine does. */
const compareWithUmapJs = (folder: string) => (peer: Peer, set: DataSet) =>
  compareMaps(peer, set, sampleRows, async () => {
    const { UMAP } = createRequire(import.meta.url)(folder) as {
      UMAP: new () => { fit(rows: number[][]): number[][] };
    };
    const rows = toRows(sliceRows(set.X, 0, sampleRows)).map((row) => Array.from(row));
    const { result, seconds } = await measure(() => new UMAP().fit(rows));
    return { points: result, seconds };
  });

/** The medians of the wall times with one and two threads or hosts, and of their ratio within turns. */
async function measureSpeedup(time: (count: number) => number | Promise<number>) {
  const turns: number[][] = [];
  for (const _ of upTo(Number(values.turns))) {
    const [one, two] = [await time(1), await time(2)];
    turns.push([one, two, one / two]);
  }
  const findMedian = (i: number) =>
    turns.map((turn) => turn[i]!).sort((a, b) => a - b)[turns.length >> 1]!;
  return upTo(3).map((i) => digits(findMedian(i)));
}

async function listSpeedups(peer: Peer, set: DataSet): Promise<string[][]> {
  const { name, metric, X, vectors } = set;
  const onThreads = (fit: (threads: number) => Promise<unknown>) =>
    measureSpeedup(async (threads) => (await measure(() => fit(threads))).wall);
  const sample = sliceRows(X, 0, sampleRows);
  let points: Points = [];
  const scorePoints = async () =>
    (await scoreMap(peer, set, points)).map((score) => score.toFixed(3)).join(', ');
  const embed = async (threads: number) =>
    (points = await new library.UMAP({ metric, threads }).fitTransform(X));
  const cluster = (threads: number) => new library.HDBSCAN({ metric, threads }).fit(sample);
  const out = join(work, 'umap');
  const launch = (hosts: number) => {
    const words = `launch --local ${hosts} -- train umap --metric ${metric} --threads 1`.split(' ');
    const command = join(project, 'build/perpetuum.mjs');
    const { wall, failed, output } = run(process.execPath, [
      command,
      ...words,
      vectors,
      '--out',
      out,
    ]);
    if (failed) throw new Error(output);
    return wall;
  };
  const lines = [
    ['index, threads', ...(await onThreads((threads) => buildIndex(X, { metric, threads }))), ''],
    ['HDBSCAN, threads', ...(await onThreads(cluster)), ''],
    ['UMAP, threads', ...(await onThreads(embed)), await scorePoints()],
  ];
  const onHosts = await measureSpeedup(launch);
  points = (await library.load(out, library.UMAP)).embedding;
  lines.push(['UMAP, hosts, whole command', ...onHosts, await scorePoints()]);
  return lines.map(([title, ...cells]) => [`${name}: ${title}`, ...cells]);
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

const mapHeader = ['data', 'trustworthiness', 'peer', '10-NN accuracy', 'peer', ...timeHeader('s')];

async function compareAll(peer: Peer, parts: readonly string[]): Promise<void> {
  const sets: DataSet[] = [];
  for (const name of values.data.split(',')) {
    const set = await loadDataSet(peer, name);
    if (set) sets.push({ ...set, X: sliceRows(set.X, 0, Number(values.rows)) });
  }
  const print = async (
    [part, title]: readonly [string, string],
    header: readonly string[],
    compare: (peer: Peer, set: DataSet) => Promise<string[] | string[][]>,
  ) => {
    if (!parts.includes(part)) return;
    const lines: string[][] = [];
    for (const set of sets) {
      const cells = await compare(peer, set);
      lines.push(...((Array.isArray(cells[0]) ? cells : [cells]) as string[][]));
      console.error(`${part}, ${set.name}: done`);
    }
    table(title, header, lines);
  };
  await print(
    ['search', `Approximate search against hnswlib, at a recall@10 of ${targetRecall}`],
    [
      ...['data', ...timeHeader('build, s'), 'recall', 'peer', ...timeHeader('query, µs')],
      ...['kneighborsOne, µs', 'recall by default'],
    ],
    compareSearch,
  );
  await print(
    ['clusters', `HDBSCAN against scikit-learn, on ${digits(sampleRows)} rows`],
    [
      'data',
      'clusters: ours, peer',
      'ARI',
      'peer on reversed rows',
      ...timeHeader('s'),
      'approximate: ARI',
      's',
    ],
    compareClusters,
  );
  await print(['maps', 'UMAP against umap-learn'], mapHeader, compareWithUmapLearn);
  const umapJs = process.env['PERPETUUM_BENCH_UMAP_JS'];
  if (umapJs)
    await print(['umap-js', 'UMAP against umap-js'], mapHeader, compareWithUmapJs(umapJs));
  else console.log('LEFT OUT: umap-js (PERPETUUM_BENCH_UMAP_JS names its folder)\n');
  await print(
    ['speedups', 'Wall time with one and two threads or hosts'],
    ['job', 'one, s', 'two, s', 'speedup', 'trustworthiness and accuracy with two'],
    listSpeedups,
  );
}

const parts = values.parts.split(',');
// First, because the peak memory is that of the process so far.
if (parts.includes('million')) await measureMillion();
const peer = smoke ? undefined : startPeer();
if (peer) await compareAll(peer, parts).finally(() => peer.close());
await library.close();
