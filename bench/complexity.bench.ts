// How the time and memory of each public call grow, from a usual size to ten times that, along each of its axes. A linear
// cost has a factor of up to 10, and a quadratic one of up to 100. Factors above 15 fail, unless complexity/required.ts
// has their reason. So does a call for one row that takes 3 times as long with ten times the vocabulary.
//
//   --jobs REGEX     only the jobs whose `subject, by axis` matches
//   --project DIR    measures another built project, such as a release
//   --top N          rows of the table; default: 30
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { digits, reportFailure, smoke, table } from './bench.ts';
import { estimatorJobs } from './complexity/estimators.ts';
import { inputJobs } from './complexity/inputs.ts';
import type { Cost, Job } from './complexity/job.ts';
import { measureJob, type Costs } from './complexity/measure.ts';
import { required } from './complexity/required.ts';
import { toolJobs } from './complexity/tools.ts';
import { importLibrary } from './quality/library.ts';

const { values: options } = parseArgs({
  options: {
    jobs: { type: 'string', default: smoke ? '^(KMeans|files|metrics), by rows' : '' },
    project: { type: 'string', default: fileURLToPath(new URL('../..', import.meta.url)) },
    top: { type: 'string', default: '30' },
    smoke: { type: 'boolean' },
  },
});
const [maxFactor, maxRowFactor] = [15, 3];
/** Less memory than this comes and goes with the garbage collector. */
const noiseMiB = 16;

type Growth = {
  name: string;
  title: string;
  size: number;
  usual: Cost;
  large: Cost;
  bound: number;
};

const findTimeFactor = ({ usual, large }: Growth) => large.ms / usual.ms;
const findMemoryFactor = ({ usual, large }: Growth) => large.MiB / Math.max(noiseMiB, usual.MiB);
const findExcess = (growth: Growth) =>
  Math.max(findTimeFactor(growth) / growth.bound, findMemoryFactor(growth) / maxFactor);
const findReason = ({ title }: Growth) => required.find(([pattern]) => pattern.test(title))?.[1];
const isExcessive = (growth: Growth) => findExcess(growth) > 1 && !findReason(growth);

const library = await importLibrary(options.project);
const refusals: string[] = [];

function compare({ subject, axis, size }: Job, usual: Costs, large: Costs): Growth[] {
  return Object.entries(usual).flatMap(([name, cost]) => {
    const [title, other] = [`${subject}: ${name}, by ${axis}`, large[name]];
    if (typeof cost === 'string' && name.startsWith('fit')) console.error(`${title}: ${cost}`);
    if (typeof cost === 'string' || other === undefined) return [];
    if (typeof other === 'string') return (refusals.push(`- ${title}: ${other}`), []);
    const isVocabulary = cost.isRowCall && /categories|words|users|items/.test(axis);
    return {
      name,
      title,
      size,
      usual: cost,
      large: other,
      bound: isVocabulary ? maxRowFactor : maxFactor,
    };
  });
}

/** The cheaper of two measurements of each call. A collection or a compilation may fall into one. */
const takeCheaper = (first: Costs, second: Costs): Costs =>
  Object.fromEntries(
    Object.entries(first).map(([name, a]) => {
      const b = second[name];
      if (typeof a !== 'object' || typeof b !== 'object') return [name, a];
      return [name, { ...a, ms: Math.min(a.ms, b.ms), MiB: Math.max(a.MiB, b.MiB) }];
    }),
  );

async function measureGrowth(job: Job): Promise<Growth[]> {
  const measure = (factor: number, suspects?: ReadonlySet<string>) =>
    measureJob(library, job, factor * job.size, suspects);
  const listSuspects = (growths: readonly Growth[], maxMs: number) =>
    new Set(growths.flatMap((one) => (isExcessive(one) && one.large.ms < maxMs ? one.name : [])));
  let usual = takeCheaper(await measure(1), await measure(1));
  let large = await measure(10);
  const suspects = listSuspects(compare(job, usual, large), 1000);
  if (suspects.size > 0) {
    large = takeCheaper(large, await measure(10, suspects));
    usual = takeCheaper(usual, await measure(1, suspects));
  }
  const growths = compare(job, usual, large);
  // A quick call may only have outgrown a cache. The next factor of ten tells.
  const quick = listSuspects(growths, 100);
  const larger = { ...job, size: 10 * job.size };
  const again = quick.size > 0 ? compare(larger, large, await measure(100, quick)) : [];
  // WebAssembly memory does not shrink, and would hide the next job's.
  if (quick.size > 0 || growths.some((one) => one.large.MiB > 4 * noiseMiB)) await library.close();
  return growths.map((one) => again.find(({ name }) => name === one.name) ?? one);
}

const formatRow = (growth: Growth) => [
  growth.title,
  ...[growth.size, growth.usual.ms, growth.large.ms, findTimeFactor(growth)].map(digits),
  `${growth.bound}`,
  ...[growth.large.MiB, findMemoryFactor(growth)].map(digits),
  findReason(growth) ?? '',
];

process.removeAllListeners('warning');
const all: Growth[] = [];
for (const job of [...estimatorJobs, ...inputJobs, ...toolJobs]) {
  const title = `${job.subject}, by ${job.axis}`;
  if (!new RegExp(options.jobs).test(title)) continue;
  await reportFailure(title, async () => {
    const growths = await measureGrowth(job);
    console.error(`${title}: ${growths.length} calls`);
    all.push(...growths);
    for (const growth of growths.filter(isExcessive)) console.error(formatRow(growth).join(' | '));
  });
}
await library.close();
const worst = all.sort((a, b) => findExcess(b) - findExcess(a)).slice(0, Number(options.top));
table(
  `The fastest growth of ${all.length} calls and axes`,
  ['call', 'size', 'ms', 'ms at 10×', 'factor', 'bound', 'MiB at 10×', 'factor', 'needed for'],
  worst.map(formatRow),
);
if (refusals.length > 0) console.log(['Refused at 10×:', '', ...new Set(refusals), ''].join('\n'));
const excessive = all.filter(isExcessive).map(({ title }) => title);
console.log(`Above their bound without a reason: ${excessive.join('; ') || 'none'}.`);
if (excessive.length > 0 && !smoke) process.exitCode = 1;
