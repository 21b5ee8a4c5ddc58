// What do 16 or 64 cores give? Traces each job on one core, and replays it on more: cores/README.md has the method.
//
//   --seed N          draws the sizes; default 1
//   --count 6,3       draws only so many short and long jobs, besides the short ones with a peer
//   --scale X         multiplies the rows of the long jobs, so that they take about 20 s on this machine
//   --filter REGEX    selects jobs by `LENGTH NAME`, such as `^short library`
//   --cores 1,2,16    default 1,2,16,64. Two cores are measured, and the others are replayed
//   --baseline DIR    also runs another built clone, in the same turns
//   --no-peers, --no-warm-up
//   --where           prints the code on the critical path; its sampling inflates the times
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { digits, smoke, table } from './bench.ts';
import { nameCriticalPath } from './cores/critical-code.ts';
import { drawJobs, type Job } from './cores/jobs.ts';
import { canTrace, timeCommand, traceCommand, tracingHint, type Command } from './cores/record.ts';
import { replayTrace, summarizeReplay } from './cores/replay.ts';
import { openJournal } from './journal.ts';
import { isInstalled } from './peers/programs.ts';
import { python, pythonHint } from './peers/python.ts';

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    filter: { type: 'string', default: smoke ? '^short .*(kmeans|forest)' : '' },
    cores: { type: 'string', default: smoke ? '1,2,4' : '1,2,16,64' },
    count: { type: 'string' },
    scale: { type: 'string', default: '1' },
    baseline: { type: 'string' },
    'no-warm-up': { type: 'boolean', default: smoke },
    'no-peers': { type: 'boolean' },
    where: { type: 'boolean', default: false },
    smoke: { type: 'boolean' },
  },
});
const coreCounts = values.cores.split(',').map(Number);
const root = fileURLToPath(new URL('../../', import.meta.url));

type Run = { readonly seconds: number; work?: number; serial?: number; peakMiB?: number };

const listFigures = ({ seconds, work, serial, peakMiB }: Run) =>
  [seconds, work, serial, peakMiB].map((figure) => digits(figure ?? NaN));

const formatRatio = (a: number | undefined, b: number | undefined) =>
  a && b ? (a / b).toFixed(1) : '-';

async function measureRun(command: Command, cores: number): Promise<Run> {
  if (cores === 2) return { seconds: await timeCommand(command, cores) };
  const { events, background, peakMiB } = await traceCommand(command, cores, values.where);
  const stretches = replayTrace(events, background);
  const path = values.where ? nameCriticalPath(events, stretches, cores).slice(0, 20) : [];
  for (const [code, seconds] of path) process.stderr.write(`  ${seconds.toFixed(2)} s ${code}\n`);
  return { ...summarizeReplay(stretches, cores), peakMiB };
}

type RunRecord = Run & Pick<Job, 'name' | 'length' | 'rows'> & { program: string; cores: number };

const journal = openJournal<RunRecord>();
const warmed = new Set<string>();

function listPrograms(job: Job, hasPeers: boolean) {
  const { baseline } = values;
  const programs = new Map([['Perpetuum', (_threads: number) => job.createCommand(root)]]);
  if (baseline !== undefined) programs.set('baseline', () => job.createCommand(resolve(baseline)));
  if (hasPeers && job.createPeerCommand) programs.set('peer', job.createPeerCommand);
  return programs;
}

/** The first start of a program writes its code caches. `small`: the same job on few rows. */
async function warmUp(small: Job, program: string): Promise<void> {
  const key = `${program} ${small.name}`;
  if (!warmed.has(key)) await timeCommand(listPrograms(small, true).get(program)!(2), 2);
  warmed.add(key);
}

async function measureJob(job: Job, hasPeers: boolean): Promise<void> {
  const { name, length, rows } = job;
  for (const cores of coreCounts) {
    for (const [program, createCommand] of listPrograms(job, hasPeers)) {
      const id = [length, name, rows, program, cores].join(' | ');
      await journal.measure(id, async () => {
        if (!values['no-warm-up']) await warmUp(job.shrink(), program);
        const run = await measureRun(createCommand(cores), cores);
        process.stderr.write(`${id} | ${listFigures(run).join(' | ')}\n`);
        return { name, length, rows, program, cores, ...run };
      });
    }
  }
}

if (canTrace()) {
  const check = [python, '-c', 'import importlib.util as u; assert u.find_spec("lightgbm")'];
  const hasPeers = !values['no-peers'] && isInstalled('LightGBM', check, pythonHint);
  const [short = Infinity, long = short] = values.count?.split(',').map(Number) ?? [];
  for (const job of drawJobs(Number(values.seed), { short, long }, Number(values.scale)))
    if (new RegExp(values.filter).test(`${job.length} ${job.name}`))
      await measureJob(job, hasPeers);
} else console.log(`LEFT OUT: ${tracingHint}\n`);

const describe = (run: RunRecord) => [run.name, run.length, digits(run.rows), run.program];
const sortKey = ({ length, name, program }: RunRecord) =>
  `${length === 'short' ? 0 : 1} ${name} ${program === 'Perpetuum' ? '' : program}`;
const runs = journal.records.toSorted(
  (a, b) => sortKey(a).localeCompare(sortKey(b)) || a.cores - b.cores,
);
const moreCores = [...new Set(runs.map(({ cores }) => cores))]
  .filter((n) => n > 1)
  .sort((a, b) => a - b);
const speedups = runs
  .filter(({ cores }) => cores === 1)
  .map((first) => {
    const find = (cores: number) =>
      runs.find((run) => run.cores === cores && sortKey(run) === sortKey(first));
    const gains = moreCores.map((cores) => formatRatio(first.seconds, find(cores)?.seconds));
    return [
      ...describe(first),
      digits(first.seconds),
      ...gains,
      formatRatio(find(16)?.work, first.work),
    ];
  });

const jobColumns = ['job', 'length', 'rows', 'program'];
const gainColumns = moreCores.map((n) => `${n} cores, ${n === 2 ? 'measured' : 'predicted'}`);
table(
  `Speedups, seed ${values.seed}`,
  [...jobColumns, '1 core, s', ...gainColumns, 'work on 16 ÷ on 1'],
  speedups,
);
table(
  'Runs',
  [...jobColumns, 'cores', 'seconds', 'work, s', 'serial, s', 'peak, MiB'],
  runs.map((run) => [...describe(run), `${run.cores}`, ...listFigures(run)]),
);
