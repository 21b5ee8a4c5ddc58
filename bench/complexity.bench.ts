// How the time and memory of each public call grow, from a usual size to ten times that, along each of its axes. Factors
// above 15 fail, unless complexity/required.ts has their reason. So does a call for one row that takes 3 times as long with
// ten times the vocabulary. A quick first pass only names suspects: fresh processes measure them again, and decide.
//
//   --jobs REGEX     only the jobs whose `subject, by axis` matches
//   --project DIR    measures another built project, such as a release
//   --top N          rows of the table; default: 30
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { digits, reportFailure, smoke, table } from './bench.ts';
import { estimatorJobs } from './complexity/estimators.ts';
import { inputJobs } from './complexity/inputs.ts';
import type { Costs, Job } from './complexity/job.ts';
import { measureJob } from './complexity/measure.ts';
import { toolJobs } from './complexity/tools.ts';
import {
  compareCosts,
  findExcess,
  findMemoryFactor,
  findTimeFactor,
  formatTitle,
  isExcessive,
  noiseMiB,
  takeCheaper,
  type Growth,
} from './complexity/verdict.ts';
import { importLibrary } from './quality/library.ts';

const { values: options } = parseArgs({
  options: {
    jobs: { type: 'string', default: smoke ? '^(KMeans|files|metrics), by rows' : '' },
    project: { type: 'string', default: fileURLToPath(new URL('../..', import.meta.url)) },
    top: { type: 'string', default: '30' },
    smoke: { type: 'boolean' },
    /** Makes this one of the fresh processes. */
    repeat: { type: 'string' },
  },
});
/** Fresh processes that must all find a call too slow. */
const repeatsMax = 3;
/** A call that takes at most this long at ten times its size is also affordable at a hundred times. */
const quickMs = 150;

type Repeat = { readonly job: number; readonly size: number; readonly names: readonly string[] };

const jobs = [...estimatorJobs, ...inputJobs, ...toolJobs];
const library = await importLibrary(options.project);

/**
 * The costs at a size and at ten times that. The usual size runs again when the code is compiled, which would otherwise
 * hide the growth. It then reuses memory, so the larger rise counts.
 */
async function measureSizes(job: Job, size: number, suspects?: ReadonlySet<string>) {
  const measure = (factor: number) => measureJob(library, job, factor * size, suspects);
  const [usual, large] = [await measure(1), await measure(10)];
  return [takeCheaper(usual, await measure(1), Math.max), large];
}

function measureAfresh(repeat: Repeat): Costs[] {
  const own = ['--project', options.project, '--repeat', JSON.stringify(repeat)];
  const words = [...process.execArgv, process.argv[1]!, ...own];
  return JSON.parse(execFileSync(process.execPath, words, { encoding: 'utf8' })) as Costs[];
}

/** Measures the suspects among `growths` again, at `size`. Each size counts with the least costs of all processes. */
function repeatSuspects(job: Job, size: number, growths: readonly Growth[]): Growth[] {
  let least: readonly Costs[] = [];
  let found = [...growths];
  for (let i = 0; i < repeatsMax && found.some(isExcessive); i++) {
    const names = found.filter(isExcessive).map(({ name }) => name);
    const costs = measureAfresh({ job: jobs.indexOf(job), size, names });
    least = costs.map((now, at) => takeCheaper(least[at] ?? now, now, Math.min));
    const again = compareCosts(job, size, least).filter(({ name }) => names.includes(name));
    found = found.map((one) => again.find(({ name }) => name === one.name) ?? one);
  }
  return found;
}

async function measureGrowth(job: Job, refusals: string[]): Promise<Growth[]> {
  const [usual, large] = await measureSizes(job, job.size);
  for (const [name, cost] of Object.entries(usual!)) {
    const [title, other] = [formatTitle(job, name), large![name]];
    if (typeof cost === 'string' && name.startsWith('fit')) console.error(`${title}: ${cost}`);
    if (typeof cost === 'object' && typeof other === 'string')
      refusals.push(`- ${title}: ${other}`);
  }
  const first = compareCosts(job, job.size, [usual!, large!]);
  // WebAssembly memory does not shrink, and would hide the next job's.
  if (first.some((one) => one.large.MiB > 4 * noiseMiB)) await library.close();
  const growths = repeatSuspects(job, job.size, first);
  // A quick call may only have outgrown a cache. The next factor of ten tells.
  const quick = growths.filter((one) => isExcessive(one) && one.large.ms < quickMs);
  const others = growths.filter((one) => !quick.includes(one));
  return [...others, ...repeatSuspects(job, 10 * job.size, quick)];
}

const formatRow = (growth: Growth) => [
  growth.title,
  ...[growth.size, growth.usual.ms, growth.large.ms, findTimeFactor(growth)].map(digits),
  `${growth.timeBound}`,
  ...[growth.large.MiB, findMemoryFactor(growth)].map(digits),
  growth.reason ?? '',
];

async function reportGrowth(): Promise<void> {
  const [all, refusals]: [Growth[], string[]] = [[], []];
  for (const job of jobs) {
    const title = `${job.subject}, by ${job.axis}`;
    if (!new RegExp(options.jobs).test(title)) continue;
    await reportFailure(title, async () => {
      const growths = await measureGrowth(job, refusals);
      console.error(`${title}: ${growths.length} calls`);
      all.push(...growths);
      for (const one of growths.filter(isExcessive)) console.error(formatRow(one).join(' | '));
    });
  }
  const worst = all.sort((a, b) => findExcess(b) - findExcess(a)).slice(0, Number(options.top));
  table(
    `The fastest growth of ${all.length} calls and axes`,
    ['call', 'size', 'ms', 'ms at 10×', 'factor', 'bound', 'MiB at 10×', 'factor', 'needed for'],
    worst.map(formatRow),
  );
  if (refusals.length > 0) console.log(['Refused at 10×:', '', ...refusals, ''].join('\n'));
  const excessive = all.filter(isExcessive).map(({ title }) => title);
  console.log(`Above their bound: ${excessive.join('; ') || 'none'}.`);
  if (excessive.length > 0 && !smoke) process.exitCode = 1;
}

process.removeAllListeners('warning');
if (options.repeat === undefined) await reportGrowth();
else {
  const { job, size, names } = JSON.parse(options.repeat) as Repeat;
  console.log(JSON.stringify(await measureSizes(jobs[job]!, size, new Set(names))));
}
await library.close();
