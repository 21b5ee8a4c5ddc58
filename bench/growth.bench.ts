// Do time and memory grow linearly? Each job runs on one thread, on some data and on ten times as much; Linux only.
import { digits, smoke, table } from './bench.ts';
import { makeData, type DataName } from './scale-out/data.ts';
import { trainPinned } from './scale-out/hosts.ts';

const jobs: readonly (readonly [line: string, data: DataName, rows: number])[] = [
  ['boosting --trees 50', 'particles.csv', 220_000],
  ['kmeans --drop label --clusters 250 --passes 10', 'particles.csv', 220_000],
  ['pca --drop label --components 10', 'particles.csv', 220_000],
  ['dnn --layers 128,64 --passes 1 --batch-size 128', 'particles.csv', 220_000],
  ['logistic --lambda 2e-5', 'clicks.svm', 400_000],
  ['svm --lambda 1e-5', 'clicks.svm', 550_000],
  ['mf --rank 64 --passes 10', 'ratings.txt', 11_000],
];

async function measure(line: string, data: DataName, rows: number) {
  const [model, ...options] = line.split(' ');
  const { done, bytes } = await trainPinned(1, [model!, makeData(data, rows), ...options]);
  return { seconds: done.seconds.load + done.seconds.train, megabytes: bytes[0]! / 1e6 };
}

const results: string[][] = [];
for (const [line, data, rows] of jobs.slice(0, smoke ? 1 : undefined)) {
  if (process.platform !== 'linux') break;
  const [small, large] = [await measure(line, data, rows), await measure(line, data, 10 * rows)];
  const cells = (['seconds', 'megabytes'] as const).flatMap((name) => [
    small[name],
    large[name],
    large[name] / small[name],
  ]);
  results.push([`\`${line}\``, `${data}, ${rows.toLocaleString('en-US')}`, ...cells.map(digits)]);
}
table(
  'Seconds of loading and training, and peak memory',
  ['job', 'data', 'seconds', 'at 10×', 'ratio', 'MB', 'at 10×', 'ratio'],
  results,
);
