// Do more threads and hosts train faster? Times whole commands, pinned to cores; Linux only. The machine's speed drifts, so
// a turn runs all setups of a job in a row, and only the times of one turn are compared.
//
//   --turns N        default 3; 0 only writes the input files
//   --filter REGEX   selects runs by `MODEL SETUP`, such as `boosting (1 thread|2 hosts)$`
import { parseArgs } from 'node:util';
import { digits, reportFailure, smoke, table } from './bench.ts';
import { openJournal } from './journal.ts';
import { skipsPeers } from './peers/programs.ts';
import { canShapeLink } from './scale-out/hosts.ts';
import { jobs } from './scale-out/jobs.ts';
import { listSetups, type Run, type Setups } from './scale-out/setups.ts';

const { values } = parseArgs({
  options: { turns: { type: 'string' }, filter: { type: 'string' }, smoke: { type: 'boolean' } },
});
const turns = smoke ? 1 : Number(values.turns ?? 3);
const filter = new RegExp(values.filter ?? '');

/** By setup; null if the run failed. */
type Runs = Record<string, Run | null>;
const journal = openJournal<{ readonly runs: Runs }>();

async function measureTurn(model: string, setups: Setups): Promise<Runs> {
  const runs: Runs = {};
  for (const [name, run] of Object.entries(setups)) {
    if (!filter.test(`${model} ${name}`)) continue;
    runs[name] = null;
    await reportFailure(`${model} ${name}`, async () => void (runs[name] = await run()));
  }
  return runs;
}

async function measure(): Promise<void> {
  const hasLink = canShapeLink();
  const prepared = (skipsPeers ? jobs.slice(0, 2) : jobs).flatMap(({ prepare, ...job }) => {
    const input = prepare();
    if (input === undefined) {
      console.log(`LEFT OUT: ${job.model} (${job.data} is not in PERPETUUM_BENCH_DATA)\n`);
      return [];
    }
    const args = [job.model, ...input.files, ...job.options.split(' ')];
    // Rank 0 would train such small data alone.
    if (smoke) args.push('--partitions', '8');
    return [{ job, setups: { ...input.peers, ...listSetups(args, hasLink) } }];
  });
  for (let turn = 1; turn <= turns; turn++) {
    for (const { job, setups } of prepared) {
      const run = async () => ({ ...job, runs: await measureTurn(job.model, setups) });
      await journal.measure(`${job.model} ${turn}`, run);
    }
  }
}

if (process.platform === 'linux') await measure();
else console.log('LEFT OUT: pinning hosts to cores needs Linux\n');

const rows = journal.records.flatMap(({ id, runs }) =>
  Object.entries(runs).map(([setup, run]) => [
    id,
    setup,
    ...(run ? [digits(run.seconds), run.loss.toPrecision(6)] : ['failed', '-']),
  ]),
);
table('Whole commands', ['job and turn', 'setup', 'seconds', 'loss'], rows);
