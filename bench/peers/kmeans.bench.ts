// K-means against scikit-learn and ml-kmeans: the same number of passes, interleaved. perpetuum's time has its
// seeding in it; scikit-learn begins with rows drawn by chance, which costs nothing. The inertia is beside
// the time. ml-kmeans has a tenth of the rows.
//
// PERPETUUM_BENCH_IMAGES and PERPETUUM_BENCH_LABELS name idx files, compressed by gzip; PYTHON a Python
// with scikit-learn; PERPETUUM_BENCH_ML_KMEANS a folder with ml-kmeans among its node_modules.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { digits, parameter, smoke, table } from '../bench.ts';
import { work } from './data.ts';
import { cli, imageFiles, run, scripts } from './images.ts';

const { PYTHON } = process.env;
const folder = process.env['PERPETUUM_BENCH_ML_KMEANS'];
const [clusters, passes, rounds] = [
  parameter('clusters', 5, 100),
  parameter('passes', 3, 20),
  parameter('turns', 1, 3),
];

type Result = { readonly train: number; readonly inertia: number };

/** The first images of the files. */
function truncateFiles(files: readonly string[], rows: number): readonly string[] {
  return files.map((file, i) => {
    const bytes = gunzipSync(readFileSync(file));
    const head = 4 + 4 * bytes[3]!;
    const size = (bytes.length - head) / bytes.readUInt32BE(4);
    bytes.writeUInt32BE(rows, 4);
    const to = join(work, `cut-${i}.gz`);
    writeFileSync(to, gzipSync(bytes.subarray(0, head + rows * size)));
    return to;
  });
}

type Run = { readonly threads: number; readonly passes: number; readonly seed: number };

function ours(files: readonly string[], { threads, passes, seed }: Run): Result {
  const sizes = ['--clusters', clusters, '--passes', passes, '--threads', threads, '--seed', seed];
  const how = ['--tolerance', '0', '--json', '--quiet'];
  const output = run(
    process.execPath,
    [cli, 'train', 'kmeans', ...files, ...sizes.map(String), ...how],
    threads,
  );
  const line = output.split('\n').find((text) => text.includes('"event":"done"')) ?? '{}';
  const { seconds, objective } = JSON.parse(line) as {
    seconds: { train: number };
    objective: number;
  };
  return { train: seconds.train, inertia: objective };
}

const rows: string[][] = [];

function printResults(
  name: string,
  { threads, passes }: Omit<Run, 'seed'>,
  results: readonly Result[],
) {
  if (results.length === 0) return;
  const least = Math.min(...results.map(({ train }) => train));
  const mean = results.reduce((sum, { inertia }) => sum + inertia, 0) / results.length;
  const inertia = Math.round(mean).toLocaleString('en-US');
  rows.push([name, String(threads), String(passes), digits(least), inertia]);
}

const files = imageFiles();
if (files !== undefined) {
  for (const threads of smoke ? [2] : [1, 2]) {
    const [own, peer]: [Result[], Result[]] = [[], []];
    for (let seed = 1; seed <= rounds; seed++) {
      own.push(ours(files, { threads, passes, seed }));
      if (PYTHON === undefined || smoke) continue;
      const args = [`${scripts}kmeans.py`, files[0], clusters, passes, seed].map(String);
      peer.push(JSON.parse(run(PYTHON, args, threads)) as Result);
    }
    printResults('perpetuum', { threads, passes }, own);
    printResults('scikit-learn', { threads, passes }, peer);
  }
  if (folder !== undefined && !smoke) {
    const few = truncateFiles(files, 6000);
    const [own, peer]: [Result[], Result[]] = [[], []];
    for (let seed = 1; seed <= rounds; seed++) {
      own.push(ours(few, { threads: 2, passes, seed }));
      const args = [`${scripts}kmeans.mjs`, folder, few[0]!, clusters, passes, seed].map(String);
      peer.push(JSON.parse(run(process.execPath, args, 1)) as Result);
    }
    printResults('perpetuum, 6,000 rows', { threads: 2, passes }, own);
    printResults('ml-kmeans, 6,000 rows', { threads: 1, passes }, peer);
  }
  const head = ['', 'threads', 'passes', 'training, s', 'inertia'];
  table(`k-means: ${clusters} clusters`, head, rows);
}
