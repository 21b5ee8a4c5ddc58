// HDBSCAN and UMAP against scikit-learn, umap-learn and umap-js.
// Times are processor seconds on one thread, without numba's compilation. Only `speedups` needs an idle machine.
//
//   --parts a,b   clusters, maps, umap-js, speedups; default: all
//   --data a,b    folders in PERPETUUM_BENCH_DATA; default: mnist, 20news, fashion-mnist
//   --rows N      the most rows of each data set; default: all. The commands of `speedups` always read all
//   --turns N     repetitions of the clusterings and speedups; default: 3
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { digits, smoke, table } from './bench.ts';
import { run } from './command.ts';
import { work } from './peers/data.ts';
import {
  compareOnDataSets,
  formatTimes,
  library,
  measure,
  measureSpeedup,
  project,
  timeHeader,
  timeInTurns,
} from './vectors/compare.ts';
import { drawVectors, sliceRows, toRows, type DataSet, type Matrix } from './vectors/data.ts';
import type { Peer } from './vectors/peer.ts';

/** scikit-learn's fastest method for many columns keeps all distances, and umap-js takes minutes for more. */
const sampleRows = 10_000;

type Clusters = { readonly labels: number[]; readonly seconds: number };

async function compareClusters(peer: Peer, { name, metric, X, vectors }: DataSet) {
  const sample = sliceRows(X, 0, sampleRows);
  const labels: Record<string, readonly number[]> = {};
  const fit = (algorithm: 'exact' | 'approximate') => async () => {
    const options = { metric, minClusterSize: 15, minSamples: 5, threads: 1, algorithm };
    const { result, seconds } = await measure(() => new library.HDBSCAN(options).fit(sample));
    labels[algorithm] = result.labels;
    return seconds;
  };
  const fitPeer = (order: 'given' | 'reversed') => async () => {
    const clusters = await peer.call<Clusters>('cluster', {
      ...{ vectors, rows: sample.shape[0], order, metric },
      ...{ algorithm: 'brute', min_cluster_size: 15, min_samples: 5 },
    });
    labels[order] = clusters.labels;
    return clusters.seconds;
  };
  const [times] = await timeInTurns(fit('exact'), fitPeer('given'));
  const approximateSeconds = await fit('approximate')();
  // Ties in mutual reachability make the result depend on the order of the rows.
  await fitPeer('reversed')();
  const score = (key: string) =>
    library.adjustedRandScore(labels['given']!, labels[key]!).toFixed(4);
  const counts = ['exact', 'given'].map((key) => Math.max(...labels[key]!) + 1).join(', ');
  return [
    [
      name,
      counts,
      score('exact'),
      score('reversed'),
      ...times!,
      score('approximate'),
      digits(approximateSeconds),
    ],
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
  const row = [
    `${set.name}, ${digits(X.shape[0])} rows`,
    ...[own[0]!, other[0]!, own[1]!, other[1]!].map((score) => score.toFixed(3)),
    ...formatTimes(ours.seconds, theirs.seconds),
  ];
  return [row];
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

const measureClusterSpeedup = (X: Matrix, metric: DataSet['metric']) =>
  measureSpeedup((threads) => new library.HDBSCAN({ metric, threads }).fit(X));

async function listSpeedups(peer: Peer, set: DataSet): Promise<string[][]> {
  const { name, metric, X, vectors } = set;
  // It has the shape of MNIST, and would take as long again.
  if (name === 'fashion-mnist') return [];
  const locateModel = (hosts: number, threads: number) => join(work, `umap-${hosts}-${threads}`);
  const launch = (hosts: number, threads: number) => () => {
    const words = `launch --local ${hosts} -- train umap --metric ${metric} --threads ${threads}`;
    const { wall, failed, output } = run(process.execPath, [
      join(project, 'build/perpetuum.mjs'),
      ...words.split(' '),
      ...[vectors, '--out', locateModel(hosts, threads)],
    ]);
    if (failed) throw new Error(output);
    return wall;
  };
  const score = async (hosts: number, threads: number) => {
    const { embedding } = await library.load(locateModel(hosts, threads), library.UMAP);
    return (await scoreMap(peer, set, embedding)).map((value) => value.toFixed(3)).join(', ');
  };
  const clusters = await measureClusterSpeedup(sliceRows(X, 0, sampleRows), metric);
  const [threads, hosts] = await timeInTurns(launch(1, 1), launch(1, 2), launch(2, 1));
  return [
    [`${name}: HDBSCAN, threads`, ...clusters, ''],
    [`${name}: UMAP's whole command, threads`, ...threads!, await score(1, 2)],
    [`${name}: UMAP's whole command, hosts`, ...hosts!, await score(2, 1)],
  ];
}

const mapHeader = ['data', 'trustworthiness', 'peer', '10-NN accuracy', 'peer', ...timeHeader('s')];
const speedupHeader = ['job', 'one, s', 'two, s', 'speedup'];

const umapJs = process.env['PERPETUUM_BENCH_UMAP_JS'];
if (!umapJs) console.log('LEFT OUT: umap-js (PERPETUUM_BENCH_UMAP_JS names its folder)\n');
if (smoke) {
  const times = await measureClusterSpeedup(drawVectors(500, 16), 'euclidean');
  table('Wall time with one and two threads', speedupHeader, [['HDBSCAN', ...times]]);
}
await compareOnDataSets([
  {
    part: 'clusters',
    title: `HDBSCAN against scikit-learn, on ${digits(sampleRows)} rows`,
    header: [
      ...['data', 'clusters: ours, peer', 'ARI', 'peer on reversed rows'],
      ...[...timeHeader('s'), 'approximate: ARI', 's'],
    ],
    listRows: compareClusters,
  },
  {
    part: 'maps',
    title: 'UMAP against umap-learn',
    header: mapHeader,
    listRows: compareWithUmapLearn,
  },
  ...(umapJs ? [umapJs] : []).map((folder) => ({
    part: 'umap-js',
    title: 'UMAP against umap-js',
    header: mapHeader,
    listRows: compareWithUmapJs(folder),
  })),
  {
    part: 'speedups',
    title: 'Wall time with one and two threads or hosts',
    header: [...speedupHeader, 'trustworthiness and accuracy with two'],
    listRows: listSpeedups,
  },
]);
await library.close();
