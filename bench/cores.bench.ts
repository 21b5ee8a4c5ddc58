// What do 16 or 64 cores give? Traces each job on one core, and replays it on more: cores/README.md has the method.
//
//   --seed N          draws the sizes; default 1
//   --filter REGEX    selects jobs by `LENGTH NAME`, such as `^short library`
//   --cores 1,2,16    default 1,2,16,64. Two cores are measured, and the others are replayed
//   --baseline DIR    also runs another built clone, in the same turns
//   --no-peers
//   --where           prints the code on the critical path; its sampling inflates the times
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { digits, reportFailure, smoke, table } from './bench.ts';
import { nameCriticalPath } from './cores/critical-code.ts';
import { drawJobs, type Job } from './cores/jobs.ts';
import { canTrace, timeCommand, traceCommand, tracingHint, type Command } from './cores/record.ts';
import { replayTrace, summarizeReplay } from './cores/replay.ts';
import { isInstalled } from './peers/programs.ts';
import { python, pythonHint } from './peers/python.ts';

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    filter: { type: 'string', default: smoke ? '^short .*(kmeans|forest)' : '' },
    cores: { type: 'string', default: smoke ? '1,2,4' : '1,2,16,64' },
    baseline: { type: 'string' },
    'no-peers': { type: 'boolean' },
    where: { type: 'boolean', default: false },
    smoke: { type: 'boolean' },
  },
});
const coreCounts = values.cores.split(',').map(Number);
const root = fileURLToPath(new URL('../../', import.meta.url));
const [speedups, details]: [string[][], string[][]] = [[], []];

type Run = { readonly seconds: number; work?: number; serial?: number; peakMiB?: number };

async function measureRun(command: Command, cores: number): Promise<Run> {
  if (cores === 2) return { seconds: await timeCommand(command, cores) };
  const { events, peakMiB } = await traceCommand(command, cores, values.where);
  const stretches = replayTrace(events);
  const path = values.where ? nameCriticalPath(events, stretches, cores).slice(0, 20) : [];
  for (const [code, seconds] of path) process.stderr.write(`  ${seconds.toFixed(2)} s ${code}\n`);
  return { ...summarizeReplay(stretches, cores), peakMiB };
}

async function measureJob(job: Job, hasPeers: boolean): Promise<void> {
  const { baseline } = values;
  const programs = new Map([['Perpetuum', (_threads: number) => job.createCommand(root)]]);
  if (baseline !== undefined) programs.set('baseline', () => job.createCommand(resolve(baseline)));
  if (hasPeers && job.createPeerCommand) programs.set('peer', job.createPeerCommand);
  const times = new Map([...programs.keys()].map((program) => [program, [] as number[]]));
  const describe = (program: string) => [job.name, job.length, digits(job.rows), program];
  for (const cores of coreCounts) {
    for (const [program, createCommand] of programs) {
      const run = await measureRun(createCommand(cores), cores);
      const figures = [cores, run.seconds, run.work, run.serial, run.peakMiB];
      details.push([...describe(program), ...figures.map((figure) => digits(figure ?? NaN))]);
      process.stderr.write(`${details.at(-1)!.join(' | ')}\n`);
      times.get(program)!.push(run.seconds);
    }
  }
  for (const [program, [first, ...others]] of times) {
    const gains = others.map((seconds) => (first! / seconds).toFixed(1));
    speedups.push([...describe(program), digits(first!), ...gains]);
  }
}

if (canTrace()) {
  const check = [python, '-c', 'import importlib.util as u; assert u.find_spec("lightgbm")'];
  const hasPeers = !values['no-peers'] && isInstalled('LightGBM', check, pythonHint);
  for (const job of drawJobs(Number(values.seed))) {
    const id = `${job.length} ${job.name}`;
    if (new RegExp(values.filter).test(id))
      await reportFailure(id, () => measureJob(job, hasPeers));
  }
} else console.log(`LEFT OUT: ${tracingHint}\n`);

const jobColumns = ['job', 'length', 'rows', 'program'];
const [firstCount, ...otherCounts] = coreCounts;
const gainColumns = otherCounts.map((n) => `${n} cores, ${n === 2 ? 'measured' : 'predicted'}`);
table(
  `Speedups, seed ${values.seed}`,
  [...jobColumns, `${firstCount} core, s`, ...gainColumns],
  speedups,
);
table('Runs', [...jobColumns, 'cores', 'seconds', 'work, s', 'serial, s', 'peak, MiB'], details);
