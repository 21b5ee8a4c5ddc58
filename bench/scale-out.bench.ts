// Do more hosts train faster? Whole commands on hosts of one thread, each pinned to a core; Linux only.
//
//   two hosts     wall time, over loopback and over a 1 Gbit/s link with TLS between network namespaces (needs root)
//   control       the gain in throughput from two independent runs at once: what a second core of this machine is worth
//   eight hosts   share the cores, so their figure is the processor time of the busiest: a bound for separate machines
//   predicted     what `perpetuum simulate` says, on one core
//
// PERPETUUM_BENCH_REPEATS: runs of each command, default 3. PERPETUUM_BENCH_ROWS selects what is measured
// (peers/result-cache.ts): `hosts JOB`, `predicted JOB`, `peers`, `small JOB` or `stalls`.
import type { SimulateDone, TrainDone } from '../src/jobs/job.ts';
import { digits, reportFailure, smoke, table } from './bench.ts';
import { built } from './large/hosts.ts';
import { loadOrMeasure } from './peers/result-cache.ts';
import {
  canShapeLink,
  parseDone,
  runPinned,
  trainOverLink,
  trainPinned,
  warmFiles,
  type HostsRun,
} from './scale-out/hosts.ts';
import {
  boostingTrees,
  largeJobs,
  listArguments,
  smallJobs,
  type ScaleOutJob,
} from './scale-out/jobs.ts';
import { listBoostingPeers, trainPeer } from './scale-out/peers.ts';
import { measureStalls } from './scale-out/stalls.ts';

const repeats = smoke ? 1 : Number(process.env['PERPETUUM_BENCH_REPEATS'] ?? 3);

/** Runs the variants in turns, and returns the fastest run of each. */
async function runInTurns<Run extends { readonly wall: number }>(
  variants: readonly (() => Promise<Run>)[],
): Promise<readonly Run[]> {
  const best: Run[] = [];
  for (let turn = 0; turn < repeats; turn++) {
    for (const [i, variant] of variants.entries()) {
      const run = await variant();
      if (run.wall < (best[i]?.wall ?? Infinity)) best[i] = run;
    }
  }
  return best;
}

/** Two independent runs on one host each, at the same time. Returns the slower one. */
async function trainSideBySide(args: readonly string[]): Promise<HostsRun> {
  const [a, b] = await Promise.all([0, 1].map((firstCore) => trainPinned(1, args, { firstCore })));
  return a!.wall > b!.wall ? a! : b!;
}

type Measured = {
  readonly job: ScaleOutJob;
  readonly args: readonly string[];
  readonly one: HostsRun;
  readonly two: HostsRun;
  readonly sideBySide: HostsRun;
  readonly linked: HostsRun | undefined;
  readonly eight: HostsRun;
};

async function measureLargeJobs(): Promise<readonly Measured[]> {
  const hasLink = canShapeLink();
  const results: Measured[] = [];
  for (const job of largeJobs.filter(({ name }) => !smoke || name === 'boosting')) {
    const args = listArguments(job);
    if (args === undefined) {
      console.log(`LEFT OUT: ${job.name} (${job.data} is not in PERPETUUM_BENCH_DATA)\n`);
      continue;
    }
    await reportFailure(job.name, async () => {
      const runs = await loadOrMeasure(`hosts ${job.name}`, async () => {
        const [sideBySide, one, two, linked] = await runInTurns([
          () => trainSideBySide(args),
          () => trainPinned(1, args),
          () => trainPinned(2, args),
          ...(hasLink ? [() => trainOverLink(args)] : []),
        ]);
        return {
          one: one!,
          two: two!,
          sideBySide: sideBySide!,
          linked,
          eight: await trainPinned(8, args),
        };
      });
      if (runs !== undefined) results.push({ job, args, ...runs });
    });
  }
  return results;
}

const ratio = (a: number, b: number | undefined) => (b === undefined ? '-' : (a / b).toFixed(2));
const formatQuality = ({ objective, metrics }: TrainDone) =>
  metrics['accuracy']?.toFixed(4) ?? objective.toPrecision(6);

function printSpeedUps(results: readonly Measured[]): void {
  table(
    'Jobs, and their objective or test accuracy',
    ['job', 'data, rows', 'options', '1 host', '2 hosts', '8 hosts'],
    results.map(({ job, one, two, eight }) => [
      job.name,
      job.data,
      job.options && `\`${job.options}\``,
      ...[one, two, eight].map(({ done }) => formatQuality(done)),
    ]),
  );
  table(
    'Two hosts: seconds of the whole command',
    [
      'job',
      '1 host',
      '2 hosts',
      'speed-up',
      'at 1 Gbit/s',
      'speed-up',
      'MB sent by rank 0',
      'control',
    ],
    results.map(({ job, one, two, linked, sideBySide }) => [
      job.name,
      digits(one.wall),
      digits(two.wall),
      ratio(one.wall, two.wall),
      digits(linked?.wall ?? NaN),
      ratio(one.wall, linked?.wall),
      digits(two.done.bytesSent / 1e6),
      ratio(2 * one.wall, sideBySide.wall),
    ]),
  );
  table(
    'Peak memory of the largest host, MB',
    ['job', '1 host', '2 hosts', '8 hosts'],
    results.map(({ job, one, two, eight }) => [
      job.name,
      ...[one, two, eight].map(({ bytes }) => digits(Math.max(...bytes) / 1e6)),
    ]),
  );
  table(
    'Eight hosts: processor seconds',
    ['job', 'busiest host', '1 host ÷ busiest', 'busiest ÷ mean', 'MB sent by rank 0'],
    results.map(({ job, one, eight: { cpu, done } }) => {
      const [busiest, mean] = [Math.max(...cpu), cpu.reduce((a, b) => a + b) / cpu.length];
      return [
        job.name,
        digits(busiest),
        ratio(one.wall, busiest),
        ratio(busiest, mean),
        digits(done.bytesSent / 1e6),
      ];
    }),
  );
}

async function printPeers({ args }: Measured): Promise<void> {
  const train = async (name: string, workers: 1 | 2) => {
    if (name === 'Perpetuum') {
      const { wall, done } = await trainPinned(workers, args);
      return { name, wall, loss: done.objective };
    }
    const run = await trainPeer(name, args[1]!, { trees: boostingTrees, workers });
    return { ...run, name: `${name} ${run.version}` };
  };
  const names = ['Perpetuum', ...listBoostingPeers()];
  const variants = names.flatMap((name) => [() => train(name, 1), () => train(name, 2)]);
  const runs = await loadOrMeasure('peers', () => runInTurns(variants));
  if (runs === undefined) return;
  const rows = names.map((_, i) => {
    const [one, two] = [runs[2 * i]!, runs[2 * i + 1]!];
    return [
      one.name,
      digits(one.wall),
      digits(two.wall),
      ratio(one.wall, two.wall),
      one.loss.toFixed(4),
    ];
  });
  table(
    'Boosting beside its peers',
    ['program', '1 host', '2 hosts', 'speed-up', 'training log loss'],
    rows,
  );
}

async function predictTimes(core: number, args: readonly string[]) {
  warmFiles(args);
  const command = ['simulate', '--predict', '--json', '--', 'train', ...args];
  const output = await runPinned(core, [process.execPath, built('cli.js'), ...command]);
  return parseDone<SimulateDone>(output).prediction!.times;
}

/**
 * Two simulations run at once, one on each of two cores, as two hosts do. The machine's speed drifts, so they are compared
 * with the mean of a real run before them and one after them.
 */
async function predictPair(pair: readonly Measured[]) {
  const trainEach = async () => {
    const walls: number[] = [];
    for (const { args } of pair) walls.push((await trainPinned(2, args)).wall);
    return walls;
  };
  const before = await trainEach();
  const predictions = await Promise.all(pair.map(({ args }, core) => predictTimes(core, args)));
  const after = await trainEach();
  return predictions.map((times, i) => ({ times, wall: (before[i]! + after[i]!) / 2 }));
}

async function printPredictions(results: readonly Measured[]): Promise<void> {
  const rows: string[][] = [];
  for (let first = 0; first < results.length; first += 2) {
    const pair = results.slice(first, first + 2);
    const name = pair.map(({ job }) => `predicted ${job.name}`).join(' and ');
    await reportFailure(name, async () => {
      (await loadOrMeasure(name, () => predictPair(pair)))?.forEach(({ times, wall }, i) => {
        const { seconds } = times[1]!;
        const speedUps = times.slice(1).map(({ speedUp }) => speedUp.toFixed(1));
        const limit = times.at(-1)!.limitedBy;
        rows.push([pair[i]!.job.name, digits(seconds), ratio(seconds, wall), ...speedUps, limit]);
      });
    });
  }
  const hosts = ['2', '4', '8', '16', '32', '64'];
  table(
    'Predicted by `simulate`: seconds on two hosts, and speed-up by hosts',
    ['job', 'seconds', '÷ measured', ...hosts, 'limit at 64'],
    rows,
  );
}

async function printSmallJobs(): Promise<void> {
  const rows: string[][] = [];
  for (const job of smoke ? smallJobs.slice(0, 1) : smallJobs) {
    const args = listArguments(job)!;
    await reportFailure(job.name, async () => {
      const variants = [1, 2].map((hosts) => () => trainPinned(hosts, args));
      const runs = await loadOrMeasure(`small ${job.name}`, () => runInTurns(variants));
      if (runs === undefined) return;
      const [one, two] = runs;
      rows.push([job.name, job.data, ...[one!.wall, two!.wall, 1.1 * one!.wall + 1].map(digits)]);
    });
  }
  table('Small jobs: seconds', ['job', 'data', '1 host', '2 hosts', 'allowed: + 10 % + 1 s'], rows);
}

async function printStalls(): Promise<void> {
  const measured = await loadOrMeasure('stalls', measureStalls);
  if (measured === undefined) return;
  const { bsp, essp } = measured;
  const rows = Object.entries({ bsp, essp }).map(([policy, runs]) => {
    const times = runs.map(({ seconds }) => seconds).sort((a, b) => a - b);
    const spread = [times[0]!, times[times.length >> 1]!, Math.max(...times)];
    return [policy, String(times.length), ...spread.map(digits)];
  });
  const header = ['policy', 'runs', 'least', 'median', 'most'];
  table('One of four hosts stalls in turn: seconds of training to the objective', header, rows);
}

if (process.platform === 'linux') {
  console.log(`Runs of each command: ${repeats}; on eight hosts and in the simulator, 1.\n`);
  const results = await measureLargeJobs();
  printSpeedUps(results);
  const boosting = results.find(({ job }) => job.name === 'boosting');
  if (boosting !== undefined) await reportFailure('peers', () => printPeers(boosting));
  await printSmallJobs();
  await printPredictions(results);
  await printStalls();
} else {
  table('Scale-out', ['LEFT OUT'], [['pinning hosts to cores needs Linux']]);
}
