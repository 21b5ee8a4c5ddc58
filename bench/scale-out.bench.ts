// Do more hosts and threads train faster? Whole commands, pinned to cores; Linux only. Times are medians.
//
//   hosts-1       one host of one thread, on an idle machine: the baseline of the hosts' speed-ups
//   hosts-2       wall time on two hosts
//   link          the same over a 1 Gbit/s link with TLS between network namespaces (needs root)
//   control       the same beside a job on the other core: shows what that core is worth, and is the baseline of the threads
//   eight         eight hosts share the cores; the processor time of the busiest is a bound for separate machines
//   threads-16    and threads-64: a bound from the critical path (scale-out/critical-path.ts); JOB may be LightGBM
//   simulated     bytes of each of 64 simulated hosts, which are the same in every run
//   predicted     what `perpetuum simulate` says, on one core
//
// PERPETUUM_BENCH_ROWS selects by parts of `MEASUREMENT JOB`, `peers`, `small JOB` or `stalls`; the rest is printed from the
// cache (peers/result-cache.ts). PERPETUUM_BENCH_REPEATS: runs of each command, default 3. With PERPETUUM_BENCH_RESUME=1
// cached runs count towards that number.
import { sumBy } from '../src/base/lists.ts';
import type { SimulateDone, TrainDone } from '../src/jobs/job.ts';
import { digits, parameter, reportFailure, smoke, table } from './bench.ts';
import { built } from './large/hosts.ts';
import { loadOrMeasure } from './peers/result-cache.ts';
import { measurePath, type PathTimes } from './scale-out/critical-path.ts';
import {
  canShapeLink,
  parseDone,
  runPinned,
  trainOverLink,
  trainPinned,
  warmFiles,
} from './scale-out/hosts.ts';
import {
  boostingTrees,
  largeJobs,
  listArguments,
  smallJobs,
  type ScaleOutJob,
} from './scale-out/jobs.ts';
import { listBoostingPeers, trainPeer } from './scale-out/peers.ts';
import { createSeries, formatRunCounts, measureInTurns, type Series } from './scale-out/series.ts';
import { measureStalls } from './scale-out/stalls.ts';

const threadCounts = smoke ? [4] : [16, 64];
const simulatedHosts = parameter('hosts', 4, 64);

async function countSimulatedBytes(core: number, args: readonly string[]) {
  process.stderr.write(`${args.join(' ')} on ${simulatedHosts} simulated hosts …\n`);
  const program = [built('count-traffic.js'), `${simulatedHosts}`, ...args];
  return JSON.parse(
    await runPinned(core, [process.execPath, '--max-semi-space-size=64', ...program]),
  ) as number[];
}

function defineMeasurements(job: ScaleOutJob, args: readonly string[]) {
  const { name } = job;
  const onThreads = (threads: number) => (firstCore: number) =>
    measurePath(threads, (probe) => trainPinned(1, args, { firstCore, threads, probe }));
  return {
    job,
    args,
    one: createSeries(`hosts-1 ${name}`, () => trainPinned(1, args)),
    two: createSeries(`hosts-2 ${name}`, () => trainPinned(2, args)),
    linked: createSeries(`link ${name}`, () => trainOverLink(args)),
    control: createSeries(`control ${name}`, onThreads(1)),
    eight: createSeries(`eight ${name}`, () => trainPinned(8, args)),
    threaded: threadCounts.map((count) =>
      createSeries(`threads-${count} ${name}`, onThreads(count)),
    ),
    simulated: createSeries(`simulated ${name}`, (core) => countSimulatedBytes(core, args), 1),
  };
}

type Measured = ReturnType<typeof defineMeasurements>;

function listLargeJobs(): readonly Measured[] {
  return largeJobs
    .filter(({ name }) => !smoke || name === 'boosting')
    .flatMap((job) => {
      const args = listArguments(job);
      if (args !== undefined) return [defineMeasurements(job, args)];
      console.log(`LEFT OUT: ${job.name} (${job.data} is not in PERPETUUM_BENCH_DATA)\n`);
      return [];
    });
}

type Threaded = {
  readonly job: Pick<ScaleOutJob, 'name'>;
  readonly control: Series<PathTimes>;
  readonly threaded: readonly Series<PathTimes>[];
};

function definePeerThreads(name: string, { args }: Measured): Threaded {
  const define = (threads: number) =>
    createSeries(`threads-${threads} ${name}`, (firstCore) =>
      measurePath(threads, ({ onSpawn }) =>
        trainPeer(name, args[1]!, {
          trees: boostingTrees,
          workers: 1,
          firstCore,
          threads,
          onSpawn,
        }),
      ),
    );
  return { job: { name }, control: define(1), threaded: threadCounts.map(define) };
}

const ratio = (a: number, b: number) => (Number.isFinite(a / b) ? (a / b).toFixed(2) : '-');
const mean = (values: readonly number[]) => sumBy(values) / values.length;
const medianWall = (series: Series<{ readonly wall: number }>) => series.median(({ wall }) => wall);
const formatQuality = (done?: TrainDone) =>
  done?.metrics['accuracy']?.toFixed(4) ?? done?.objective.toPrecision(6) ?? '-';

function printSpeedUps(results: readonly Measured[]): void {
  table(
    'Jobs, and their objective or test accuracy',
    ['job', 'data, rows', 'options', '1 host', '2 hosts', '8 hosts'],
    results.map(({ job, one, two, eight }) => [
      job.name,
      job.data,
      job.options && `\`${job.options}\``,
      ...[one, two, eight].map(({ runs }) => formatQuality(runs[0]?.done)),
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
      'runs',
    ],
    results.map(({ job, one, two, linked, control }) => [
      job.name,
      digits(medianWall(one)),
      ...[two, linked]
        .map(medianWall)
        .flatMap((wall) => [digits(wall), ratio(medianWall(one), wall)]),
      digits(two.median(({ done }) => done.bytesSent / 1e6)),
      ratio(2 * medianWall(one), medianWall(control)),
      formatRunCounts([one, two, linked, control]),
    ]),
  );
  table(
    'Peak memory of the largest host, MB',
    ['job', '1 host', '2 hosts', '8 hosts', ...threadCounts.map((count) => `${count} threads`)],
    results.map(({ job, one, two, eight, threaded }) => [
      job.name,
      ...[one, two, eight, ...threaded].map(({ median }) =>
        digits(median(({ bytes }) => Math.max(...bytes) / 1e6)),
      ),
    ]),
  );
  table(
    'Eight hosts: processor seconds',
    [
      'job',
      'busiest host',
      'bound: 1 host ÷ busiest',
      'busiest ÷ mean',
      'MB sent by rank 0',
      'runs',
    ],
    results.map(({ job, one, eight }) => {
      const busiest = eight.median(({ cpu }) => Math.max(...cpu));
      return [
        job.name,
        digits(busiest),
        ratio(medianWall(one), busiest),
        ratio(
          busiest,
          eight.median(({ cpu }) => mean(cpu)),
        ),
        digits(eight.median(({ done }) => done.bytesSent / 1e6)),
        formatRunCounts([one, eight]),
      ];
    }),
  );
}

function printThreadBounds(results: readonly Threaded[]): void {
  table(
    'Threads: bounds on the speed-up of the whole command, from processor time on one core',
    [
      'job',
      '1 thread, s',
      ...threadCounts.flatMap((count) => [`bound, ${count} threads`, 'work ×']),
      'runs',
    ],
    results.map(({ job, control: one, threaded }) => {
      const [path, work] = [one.median((run) => run.path), one.median((run) => run.work)];
      const bounds = threaded.flatMap(({ median }) => [
        ratio(
          path,
          median((run) => run.path),
        ),
        ratio(
          median((run) => run.work),
          work,
        ),
      ]);
      return [job.name, digits(path), ...bounds, formatRunCounts([one, ...threaded])];
    }),
  );
}

function printSimulatedBytes(results: readonly Measured[]): void {
  table(
    `${simulatedHosts} simulated hosts: MB sent plus received in the whole job`,
    ['job', 'busiest host', 'mean', 'busiest ÷ mean'],
    results.map(({ job, simulated }) => {
      const [busiest, average] = [
        simulated.median((bytes) => Math.max(...bytes)),
        simulated.median(mean),
      ];
      return [job.name, digits(busiest / 1e6), digits(average / 1e6), ratio(busiest, average)];
    }),
  );
}

async function printPeers(peers: readonly string[], { args }: Measured): Promise<void> {
  const train = async (name: string, workers: 1 | 2, firstCore: number) => {
    if (name === 'Perpetuum') {
      const { wall, done } = await trainPinned(workers, args, { firstCore });
      return { name, wall, loss: done.objective };
    }
    const run = await trainPeer(name, args[1]!, { trees: boostingTrees, workers, firstCore });
    return { ...run, name: `${name} ${run.version}` };
  };
  const define = (workers: 1 | 2) =>
    ['Perpetuum', ...peers].map((name) =>
      createSeries(`peers ${name} ${workers}`, (core) => train(name, workers, core)),
    );
  const [ones, twos] = [define(1), define(2)];
  await measureInTurns({ exclusive: [...ones, ...twos] });
  const rows = ones.flatMap((one, i) => {
    const [two, run] = [twos[i]!, one.runs[0]];
    if (run === undefined) return [];
    const walls = [medianWall(one), medianWall(two)] as const;
    return [
      [
        run.name,
        ...walls.map(digits),
        ratio(...walls),
        run.loss.toFixed(4),
        formatRunCounts([one, two]),
      ],
    ];
  });
  table(
    'Boosting beside its peers',
    ['program', '1 host', '2 hosts', 'speed-up', 'training log loss', 'runs'],
    rows,
  );
}

async function predictTimes(core: number, args: readonly string[]) {
  await warmFiles(args);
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
    const exclusive = [1, 2].map((hosts) =>
      createSeries(`small ${job.name} ${hosts}`, () => trainPinned(hosts, args)),
    );
    await measureInTurns({ exclusive });
    const [one = NaN, two = NaN] = exclusive.map(medianWall);
    rows.push([
      job.name,
      job.data,
      ...[one, two, 1.1 * one + 1].map(digits),
      formatRunCounts(exclusive),
    ]);
  }
  table(
    'Small jobs: seconds',
    ['job', 'data', '1 host', '2 hosts', 'allowed: + 10 % + 1 s', 'runs'],
    rows,
  );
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
  console.log(
    'Times are medians. The control and the threads run two jobs at a time, on a core each.\n',
  );
  const [results, peers, hasLink] = [listLargeJobs(), listBoostingPeers(), canShapeLink()];
  const boosting = results.find(({ job }) => job.name === 'boosting')!;
  const withPeer: Threaded[] = [...results];
  if (peers.includes('LightGBM'))
    withPeer.splice(results.indexOf(boosting) + 1, 0, definePeerThreads('LightGBM', boosting));
  await measureInTurns({
    paired: [
      ...withPeer.flatMap(({ threaded }) => threaded),
      ...withPeer.map(({ control }) => control),
    ],
    exclusive: results.flatMap(({ one, two, linked, eight }) => [
      one,
      two,
      ...(hasLink ? [linked] : []),
      eight,
    ]),
  });
  await measureInTurns({ paired: results.map(({ simulated }) => simulated) });
  printSpeedUps(results);
  printThreadBounds(withPeer);
  printSimulatedBytes(results);
  await printPeers(peers, boosting);
  await printSmallJobs();
  await printPredictions(results);
  await printStalls();
} else {
  table('Scale-out', ['LEFT OUT'], [['pinning hosts to cores needs Linux']]);
}
