// Weak scaling: every host gets the same number of rows. Hosts share this machine's cores, so the measure is the processor
// time of the busiest one, for the whole command. Linux only.
//
//   --jobs A,B       of boosting, logistic and fm; default: all
//   --hosts 1,4,16   the first is the baseline
//   --rows N         of each host; or one number for each job, with commas
import { existsSync, linkSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { sumBy, upTo } from '../src/base/lists.ts';
import { digits, reportFailure, smoke, table } from './bench.ts';
import { makeData, type DataName } from './scale-out/data.ts';
import { trainPinned } from './scale-out/hosts.ts';
import { jobs } from './scale-out/jobs.ts';

const dataByModel: Readonly<Record<string, DataName>> = {
  boosting: 'particles.csv',
  logistic: 'pairwise-clicks.svm',
  fm: 'pairwise-clicks.svm',
};

const { values } = parseArgs({
  options: {
    jobs: { type: 'string', default: Object.keys(dataByModel).join() },
    hosts: { type: 'string', default: smoke ? '1,3' : '1,4,16' },
    rows: { type: 'string', default: '350000' },
    smoke: { type: 'boolean' },
  },
});
const [hostCounts, shares] = [values.hosts.split(','), values.rows.split(',')];
const preload = fileURLToPath(new URL('../../bench/scale-out/slow-timers.cjs', import.meta.url));

/** More rows are copies of one file, which the page cache can hold. */
const distinctRowsMax = 32_000_000;

function listFiles(name: DataName, rows: number): readonly string[] {
  const copies = Math.ceil(rows / distinctRowsMax);
  const path = makeData(name, Math.ceil(rows / copies));
  return upTo(copies).map((copy) => {
    const link = copy === 0 ? path : path.replace(/\.\w+$/, `-${copy}$&`);
    if (!existsSync(link)) linkSync(path, link);
    return link;
  });
}

async function train(model: string, options: string, hosts: number, share: number) {
  const args = [model, ...listFiles(dataByModel[model]!, hosts * share), ...options.split(' ')];
  // Rank 0 would train small data alone. And one host might solve `logistic` by another method than several do.
  if (smoke) args.push('--partitions', '8');
  else if (model === 'logistic' && hosts === 1) args.push('--partitions', '2');
  const slowdown = Math.ceil(hosts / availableParallelism());
  const env = { PERPETUUM_BENCH_SLOWDOWN: `${slowdown}` };
  const run = await trainPinned(hosts, args, {
    probe: { nodeOptions: ['--require', preload], env },
    timeoutMs: 120_000 * slowdown,
  });
  if (run.done.timeShares?.trainedAlone) throw new Error('rank 0 trained alone: raise --rows');
  return run;
}

const rows: string[][] = [];

async function measure(model: string, share: number): Promise<void> {
  if (!(model in dataByModel)) throw new Error(`the jobs are ${Object.keys(dataByModel).join()}`);
  const { options } = jobs.find((job) => job.model === model)!;
  // Fills V8's code cache, which would otherwise slow the baseline.
  if (!smoke) await train(model, `${options} --partitions 2`, 2, 5000);
  let baseline: number | undefined;
  for (const hosts of hostCounts) {
    const { cpu, done } = await train(model, options, Number(hosts), share);
    const busiest = Math.max(...cpu);
    baseline ??= busiest;
    const bytes = sumBy(done.links, (link) => link.bytesSent + link.bytesReceived);
    rows.push([
      `${model} ${options}`,
      share.toLocaleString('en-US'),
      hosts,
      digits(busiest),
      (baseline / busiest).toFixed(2),
      done.clocks.toLocaleString('en-US'),
      digits(bytes / 1e6),
      digits(cpu.toSorted((a, b) => a - b)[(cpu.length - 1) >> 1]!),
      done.objective.toPrecision(5),
    ]);
  }
}

if (process.platform === 'linux') {
  for (const [i, model] of values.jobs.split(',').entries())
    await reportFailure(model, () => measure(model, Number(shares[i] ?? shares[0])));
} else console.log('LEFT OUT: pinning hosts to cores needs Linux\n');

const header = ['job', 'rows per host', 'hosts', 'busiest host, s', 'efficiency', 'clocks'];
table('Processor time', [...header, "rank 0's traffic, MB", 'median host, s', 'objective'], rows);
