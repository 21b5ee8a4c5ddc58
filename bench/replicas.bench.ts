// Does `fm` keep its accuracy on many workers? Test losses on threads and hosts, relative to one thread's, on randomly drawn
// jobs and on MovieLens. The loss is the log loss, or the mean squared error. Hosts are processes on this machine.
//
//   --seed N       seed of the drawn jobs; default 1
//   --jobs A,B     only these jobs, with their command lines: 1 to 20 are drawn, and 21 is MovieLens
//
// MovieLens is read from movielens-100k in PERPETUUM_BENCH_DATA.
import { parseArgs } from 'node:util';
import { upTo } from '../src/base/lists.ts';
import { reportFailure, smoke, table } from './bench.ts';
import { makeDrawnJob, makeMovieLensJob, type Job } from './replicas/jobs.ts';
import { trainFm, trainLinear, type Setup } from './replicas/train.ts';

const [drawnJobs, maxRatio] = [20, 1.03];
const setups: Readonly<Record<string, Setup>> = smoke
  ? { '2 hosts of 2 threads': { hosts: 2, threads: 2 } }
  : {
      '2 threads': { hosts: 1, threads: 2 },
      '16 threads': { hosts: 1, threads: 16 },
      '8 hosts': { hosts: 8, threads: 1 },
      '4 hosts of 4 threads': { hosts: 4, threads: 4 },
    };

const { values: options } = parseArgs({
  options: { seed: { type: 'string' }, jobs: { type: 'string' }, smoke: { type: 'boolean' } },
});
const seed = Number(options.seed ?? 1);
const allNumbers = upTo(drawnJobs + 1).map((i) => i + 1);
const numbers = options.jobs?.split(',').map(Number) ?? (smoke ? [1] : allNumbers);
if (!Number.isInteger(seed)) throw new Error(`--seed must be an integer, got ${options.seed}`);
if (!numbers.every((number) => allNumbers.includes(number)))
  throw new Error(`--jobs must be numbers from 1 to ${allNumbers.length}, got ${options.jobs}`);

function measure(number: number, job: Job) {
  const isVerbose = options.jobs !== undefined;
  const linear = trainLinear(job, isVerbose);
  const serial = trainFm(job, { hosts: 1, threads: 1 }, isVerbose);
  const ratios = Object.values(setups).map((setup) => trainFm(job, setup, isVerbose) / serial);
  const cells = [
    ...[`${number}. ${job.description}`, `${job.nComponents}`, `${job.maxIter}`],
    ...[linear, serial].map((loss) => loss.toFixed(4)),
    ...ratios.map((ratio) => ratio.toFixed(3) + (ratio > maxRatio ? ' MISSED' : '')),
  ];
  return { cells, ratios };
}

const header = ['job', 'components', 'epochs', 'linear model', '1 thread', ...Object.keys(setups)];
const results: ReturnType<typeof measure>[] = [];
process.stderr.write(`${header.join(' | ')}\n`);
for (const number of numbers) {
  const job = number > drawnJobs ? makeMovieLensJob() : makeDrawnJob(seed, number);
  if (job === undefined) {
    console.log('LEFT OUT: MovieLens (movielens-100k is not in PERPETUUM_BENCH_DATA)\n');
    continue;
  }
  await reportFailure(`${number}. ${job.description}`, () => {
    const result = measure(number, job);
    results.push(result);
    process.stderr.write(`${result.cells.join(' | ')}\n`);
  });
}

const title = `Seed ${seed}: test losses, and those of many workers relative to one thread's`;
table(
  title,
  header,
  results.map(({ cells }) => cells),
);
const ratios = results.flatMap((result) => result.ratios);
const misses = ratios.filter((ratio) => ratio > maxRatio).length;
console.log(`${misses} of ${ratios.length} ratios are above ${maxRatio}.`);
