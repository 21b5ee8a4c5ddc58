// Scaling predictions: calibration on simulated hosts, extrapolation, and the time breakdown of a real run.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseCoreList, sharesCores } from '../../../src/base/core-sharing.ts';
import { splitClock, splitWaits } from '../../../src/engine/runtime/idle-time.ts';
import { PhaseTimer } from '../../../src/engine/simulator/phase-timer.ts';
import { describeProtocol } from '../../../src/engine/simulator/protocol-costs.ts';
import type { SimulateJob, TimeShares } from '../../../src/jobs/job.ts';
import {
  extrapolate,
  type FixedCosts,
  type Measurement,
} from '../../../src/jobs/scaling/extrapolate.ts';
import { predictScaling } from '../../../src/jobs/scaling/predict.ts';
import { lastEvent, perpetuum, withFolder } from '../../helpers/command.ts';
import { longTest } from '../../helpers/long.ts';
import { a9aJob, fewRows } from '../../helpers/simulate.ts';

const network = { packetMs: 0, latencyMs: 0, bytesPerMs: 100_000 };

function predict(
  measure: (hosts: number) => Partial<Measurement>,
  costs: Partial<FixedCosts> = {},
) {
  const idle = { trainsAlone: false, loadMs: 0, computeMs: 0, bytes: 0, counts: {} };
  const measurements = [1, 2, 8].map((hosts) => ({ ...idle, hosts, ...measure(hosts) }));
  const times = extrapolate(measurements, { network, startMs: 0, warmUpMs: 0, ...costs });
  return {
    seconds: times.map(({ seconds }) => Number(seconds.toFixed(3))),
    lastSeconds: times.at(-1)!.seconds,
    limits: times.map(({ limitedBy }) => limitedBy).join(' '),
  };
}

test("serial work limits the gain, by Amdahl's law", () => {
  const { seconds, limits } = predict((hosts) => ({ computeMs: 4000 + 64_000 / hosts }));
  assert.equal(seconds, [68, 36, 20, 12, 8, 6, 5]);
  assert.is(limits, 'computing computing computing computing computing serial serial');
});

test('the traffic of an all-reduce levels off, that of a gather keeps growing', () => {
  const allReduce = predict((hosts) => ({ loadMs: 8000 / hosts, bytes: 2e8 * (1 - 1 / hosts) }));
  assert.equal(allReduce.seconds, [8, 5, 3.5, 2.75, 2.375, 2.188, 2.094]);
  assert.match(allReduce.limits, /^loading loading loading bandwidth/);
  const gather = predict((hosts) => ({ computeMs: 6400 / hosts, bytes: 1e8 * (hosts - 1) }));
  assert.is(gather.seconds.at(-1), 63.1);
});

test('latency counts once for each step, not for each packet', () => {
  const measure = (hosts: number) => ({
    computeMs: 64 / hosts,
    counts: { shards: { packets: 100 * (hosts - 1), clocks: 50 } },
  });
  const { seconds, limits } = predict(measure, { network: { ...network, latencyMs: 10 } });
  assert.equal([seconds[1], seconds[6]], [1.532, 1.501]);
  assert.match(limits, /^computing latency/);
});

test('hops cost only as far as the workers have waited for them, and that time counts once', () => {
  const measure = (hosts: number) => ({
    computeMs: 8000 / hosts + (hosts > 1 ? 300 : 0),
    counts: { shards: { packets: 100 * (hosts - 1), clocks: 50, waitedMs: 300 } },
  });
  const { seconds } = predict(measure, { network: { ...network, latencyMs: 10 } });
  assert.equal(seconds.slice(0, 5), [8, 4.3, 2.3, 1.3, 0.8]);
});

/** The predicted packets and hops on 64 hosts of a fast network. */
const countOn64Hosts = (measure: (hosts: number) => Measurement['counts']) =>
  [{ packetMs: 0.1 }, { latencyMs: 0.1 }].map((cost) => {
    const costs = { network: { ...network, ...cost } };
    return Math.round(10_000 * predict((hosts) => ({ counts: measure(hosts) }), costs).lastSeconds);
  });

test('collectives, rounds and gathers trade packets for hops on many hosts, but requested rows go to every peer', () => {
  const count = (hosts: number) => ({ packets: hosts - 1, clocks: 0 });
  assert.equal(
    countOn64Hosts((hosts) => ({ shards: count(hosts) })),
    [63, 1],
  );
  assert.equal(
    countOn64Hosts((hosts) => ({ gathers: count(hosts) })),
    [14, 2],
  );
  assert.equal(
    countOn64Hosts((hosts) => ({ collectives: count(hosts) })),
    [9, 3],
  );
  assert.equal(
    countOn64Hosts((hosts) => ({ rounds: { packets: 2 * (hosts - 1), clocks: 1 } })),
    [18, 7],
  );
  const order = (hosts: number) => ({
    collectives: { packets: Math.min(3, hosts - 1), clocks: 1 },
  });
  assert.equal(countOn64Hosts(order), [3, 10]);
});

test('rounds replace the requests and repeated values of ssp', () => {
  const count = (hosts: number) => ({ packets: 20 * (hosts - 1), clocks: 1 });
  assert.equal(
    countOn64Hosts((hosts) => ({ rounds: count(hosts) })),
    [18, 7],
  );
});

test('the clocks of replicated tables keep growing if they grew in the calibration', () => {
  const count = (hosts: number, clocks: number) => ({
    replicas: { packets: 2 * (1 - 1 / hosts) * clocks, clocks },
  });
  assert.equal(
    countOn64Hosts((hosts) => count(hosts, 32)),
    [63, 128],
  );
  assert.equal(
    countOn64Hosts((hosts) => count(hosts, Math.max(128, 32 * hosts))),
    [64 * 63, 64 * 128],
  );
});

test('if rank 0 trains alone, more hosts only add loading time', () => {
  const { seconds, limits } = predict((hosts) =>
    hosts === 1 ? { loadMs: 800, computeMs: 1000 } : { trainsAlone: true, loadMs: 800 / hosts },
  );
  assert.equal(seconds.slice(0, 4), [1.8, 2.2, 2, 1.9]);
  assert.match(limits, /^computing( size){6}$/);
});

test('every host pays for its start and its warm-up, so a small job gains nothing', () => {
  const { seconds, limits } = predict((hosts) => ({ computeMs: 400 / hosts }), {
    startMs: 100,
    warmUpMs: 300,
  });
  assert.equal(seconds.slice(0, 3), [0.8, 0.9, 0.8]);
  assert.match(limits, /^computing( serial){6}$/);
});

test('a superlinear gain in the calibration is not predicted', () => {
  const { seconds } = predict((hosts) => ({
    loadMs: 8000 / hosts ** 2,
    computeMs: 8000 / hosts ** 2,
  }));
  assert.equal(seconds.slice(0, 4), [16, 8, 4, 2]);
});

test('hosts take turns, and a phase lasts as long as its slowest host', async () => {
  let nowMs = 0;
  const timer = new PhaseTimer(2, () => nowMs);
  const arrived: (() => void)[] = [];
  const meet = () =>
    new Promise<void>((resolve) => {
      if (arrived.push(resolve) === 2) arrived.forEach((resume) => resume());
    });
  const work = async (ms: number) => {
    nowMs += ms / 2;
    await new Promise((resolve) => setImmediate(resolve));
    nowMs += ms / 2;
  };
  const run = async (rank: number, before: number, after: number) => {
    await timer.acquire(rank);
    await work(before);
    await timer.synchronize(rank, meet);
    await work(after);
    await timer.substitute(rank, () => work(1000).then(() => 2));
    timer.release(rank);
  };
  await Promise.all([run(0, 30, 4), run(1, 10, 8)]);
  assert.is(timer.elapsedMs, 30 + 8 + 2);
});

const createJob = (passes: number): SimulateJob => ({
  command: 'simulate',
  train: a9aJob({ maxIter: passes, partitions: 8, options: { solver: 'sgd', 'batch-size': 2048 } }),
  hosts: 2,
  threads: 1,
  network: { bandwidth: '8kbit' },
  push: '5ms',
  seed: 1,
  policies: [],
  objective: undefined,
});

test('a long training is cut short, and its traffic is scaled up to the planned passes', async () => {
  const hooks = { onEvent: () => undefined, signal: new AbortController().signal };
  const options = { startMs: 0, memories: [] };
  const job = createJob(8);
  const whole = await predictScaling(job, hooks, options);
  const cut = await predictScaling(job, hooks, { ...options, budgetMs: 0 });
  assert.equal([whole.measuredPasses, whole.bytesPerSecond], [undefined, 1000]);
  assert.ok(cut.measuredPasses! < 6, `${cut.measuredPasses} passes`);
  assert.is(cut.predictedPasses, 8);
  // At this bandwidth the time is that of the bytes, whatever the machine.
  const ratio = cut.times[1]!.communicationSeconds / whole.times[1]!.communicationSeconds;
  assert.ok(ratio > 0.75 && ratio < 1.35, `ratio ${ratio}`);
  assert.is(whole.times[1]!.limitedBy, 'bandwidth');
  assert.ok(whole.times[0]!.computingSeconds > 0 && whole.times[0]!.loadingSeconds > 0);
});

test('hosts that await several gathers at once, as those of mf do, are timed too', async () => {
  const hooks = { onEvent: () => undefined, signal: new AbortController().signal };
  const { times } = await withFolder((folder) => {
    const path = join(folder, 'ratings.txt');
    const lines = Array.from({ length: 4000 }, (_, i) => `${i % 401} ${i % 17} ${1 + (i % 5)}\n`);
    writeFileSync(path, lines.join(''));
    const train = a9aJob({
      model: 'mf',
      data: [path],
      options: { 'n-components': 4 },
      partitions: 8,
    });
    return predictScaling({ ...createJob(2), train }, hooks, { startMs: 0, memories: [] });
  });
  assert.is(times[1]!.limitedBy, 'bandwidth');
});

test('a clock is split into waiting and communication', () => {
  const split = splitClock([10, 6], { workers: 2, clockMs: 14, schedulerMs: 1 });
  assert.equal(split, { communicationMs: 3, waitingMs: 3 });
  assert.equal(splitWaits(5, 2), { communicationMs: 2, waitingMs: 3 });
  assert.equal(splitWaits(1, 2), { communicationMs: 1, waitingMs: 0 });
});

test('hosts count as oversubscribed if they have more threads than cores', () => {
  const host = (cores: string, threads = 1, machine = 'a') => ({
    machine,
    cores: parseCoreList(cores),
    threads,
  });
  assert.equal(parseCoreList('0-2,8'), [0, 1, 2, 8]);
  assert.not.ok(sharesCores([host('0'), host('1')]));
  assert.not.ok(sharesCores([host('0-3', 2), host('0-3', 2)]));
  assert.not.ok(sharesCores([host('0', 4), host('0', 4, 'b')]));
  assert.ok(sharesCores([host('0'), host('0'), host('1-7')]));
  assert.ok(sharesCores([host('0-3', 4), host('0-1', 1)]));
});

longTest('the CLI prints the scaling prediction and the time breakdown of a real run', async () => {
  const train = ['train', 'kmeans', fewRows, '--n-clusters', '4', '--partitions', '64'];
  const [simulated, launched] = await Promise.all([
    perpetuum(['simulate', '--predict', '--', ...train]),
    perpetuum(['launch', '--local', '2', '--', ...train, '--threads', '1', '--json']),
  ]);
  assert.is(simulated.code, 0, simulated.err);
  assert.equal(simulated.out.match(/^ {2}\d+\*?/gm)?.join(''), '  1  2  4*  8  16*  32*  64*');
  const { loading, computing, communication, waiting } = lastEvent(launched)[
    'timeShares'
  ] as TimeShares;
  assert.ok(Math.min(loading, computing, communication, waiting) > 0);
  assert.ok(Math.abs(loading + computing + communication + waiting - 1) < 1e-9);
});

test('describeProtocol: replicas merge along flat trees on a slow link, unless the staleness is explicit', () => {
  const countHops = (protocol, roundTripMs: number) =>
    describeProtocol(protocol, 16, { roundTripMs }).clock.hops;
  assert.equal(
    [countHops('replicas', 50), countHops('replicas', 0.1), countHops('bounded-replicas', 50)],
    [2, 4, 4],
  );
});

test.run();
