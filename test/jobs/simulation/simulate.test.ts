// perpetuum simulate: the job's real code on simulated hosts. Nothing here depends on real time.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { JobEvent } from '../../../src/jobs/job.ts';
import { lastEvent, perpetuum } from '../../helpers/command.ts';
import { exampleData, trainOn } from '../../helpers/models.ts';
import { a9aJob, fewRows, policies, shortSgd, simulate } from '../../helpers/simulate.ts';
import { all, longTest, some } from '../../helpers/long.ts';
import { formatMessage } from '../../../src/base/message.ts';

/** An eighth of the rows, for the tests that count clocks but need no convergence. */
const fewerRows = `${fewRows}-1024`;
writeFileSync(fewerRows, readFileSync(fewRows, 'utf8').split('\n', 1024).join('\n'));
const inClocks = (clocks: number) => ({
  data: [fewerRows],
  maxIter: 1,
  options: { ...shortSgd, 'batch-size': 1024 / clocks },
});

const rowNamed = (done: Awaited<ReturnType<typeof simulate>>, name: string, staleness: number) => {
  const row = done.policies.find(
    (each) => each.consistency === name && each.staleness === staleness,
  );
  assert.ok(row, `${name} ${staleness}`);
  return row;
};

test('simulate: the seed determines the trace', async () => {
  const network = { latency: '1ms', jitter: '1ms', loss: '1%', bandwidth: '1gbit' };
  const job = {
    network,
    hosts: 3,
    train: a9aJob({ ...inClocks(16), partitions: 3 }),
    policies: policies(all ? 'essp:2 auto' : 'essp:2'),
  };
  const [first, again, other] = [
    await simulate(job),
    await simulate(job),
    await simulate({ ...job, seed: 2 }),
  ];
  assert.equal({ ...again, measuredPushMs: 0 }, { ...first, measuredPushMs: 0 });
  assert.is.not(other.traceHash, first.traceHash);
});

longTest('simulate: bsp matches a real single-host model on any number of hosts', async () => {
  const real = await trainOn('mlr', {
    data: fewRows,
    options: shortSgd,
    maxIter: 2,
    threads: 2,
    audit: false,
  });
  for (const hosts of [2, 5]) {
    const network = { latency: '2ms', jitter: '5ms', straggler: '3x' };
    const done = await simulate({ hosts, network, policies: policies('bsp') });
    assert.is(rowNamed(done, 'bsp', 0).modelHash, real.modelHash, `${hosts} hosts`);
    // Summed in another order.
    const share = rowNamed(done, 'bsp', 0).objective / real.objective;
    assert.ok(Math.abs(share - 1) < 1e-12, `${share}`);
    assert.is(rowNamed(done, 'bsp', 0).clocks, real.clocks);
  }
});

test('simulate: with transient stragglers essp s=4 needs at most 0.7 of the time of bsp', async () => {
  const network = { straggler: 'transient:4clocks:50%', latency: '100us', bandwidth: '1gbit' };
  for (const seed of some([1, 2], 1)) {
    const done = await simulate({ network, seed, train: a9aJob({ maxIter: 3 }) });
    const bsp = rowNamed(done, 'bsp', 0).secondsToObjective;
    const essp = rowNamed(done, 'essp', 4).secondsToObjective;
    assert.ok(bsp !== null && essp !== null, 'both reach the objective');
    assert.ok(essp <= 0.7 * bsp, `seed ${seed}: ${essp} of ${bsp}`);
  }
});

test('simulate: without stragglers essp is not slower than bsp by more than 5%', async () => {
  for (const network of some([{ latency: '1ms', jitter: '200us', bandwidth: '1gbit' }, {}], 1)) {
    const done = await simulate({ network, policies: policies('bsp essp:1 essp:4') });
    const bsp = rowNamed(done, 'bsp', 0).secondsToObjective ?? 0;
    for (const staleness of [1, 4]) {
      const essp = rowNamed(done, 'essp', staleness).secondsToObjective;
      assert.ok(essp !== null && essp <= 1.05 * bsp, `s ${staleness}: ${essp} of ${bsp}`);
    }
  }
});

test('simulate: elapsed time follows push durations and stragglers', async () => {
  const job = { hosts: 2, train: a9aJob(inClocks(64)), policies: policies('bsp') };
  const plain = rowNamed(await simulate(job), 'bsp', 0);
  // 64 clocks of 8 pushes a worker.
  assert.ok(Math.abs(plain.seconds - 64 * 8 * 0.005) < 0.05, `${plain.seconds} s`);
  assert.is(plain.clocks, 64);
  const slow = rowNamed(await simulate({ ...job, network: { straggler: '3x' } }), 'bsp', 0);
  assert.ok(Math.abs(slow.seconds / plain.seconds - 3) < 0.02, `${slow.seconds} s`);
  assert.ok(Math.abs(slow.waitFraction - 1 / 3) < 0.02, `waited ${slow.waitFraction}`);
  const frozen = { straggler: 'frozen:4clocks:50%' };
  const stalled = rowNamed(await simulate({ ...job, network: frozen }), 'bsp', 0);
  assert.ok(stalled.seconds > 1.5 * plain.seconds, `${stalled.seconds} s`);
});

test('simulate: staleness bounds hold under every policy, with audited reads', async () => {
  const said: JobEvent[] = [];
  const asked = policies(
    all ? 'bsp ssp:1 ssp:4 essp:1 essp:4 async auto' : 'bsp ssp:1 essp:4 async',
  );
  const done = await simulate(
    {
      hosts: 3,
      threads: 2,
      train: a9aJob({ ...inClocks(32), partitions: 6, audit: true }),
      network: { straggler: 'transient:4clocks:50%', latency: '1ms', loss: '1%' },
      policies: asked,
    },
    (event) => said.push(event),
  );
  assert.is(done.policies.length, asked.length);
  for (const { meanStaleness, consistency, staleness, epochs } of done.policies) {
    assert.ok(meanStaleness <= staleness || consistency === 'async', consistency);
    assert.is(epochs.length, 1, consistency);
  }
  assert.ok(
    said.some(
      (event) => event.kind === 'facts' && formatMessage(event.text).startsWith('essp:4: '),
    ),
  );
});

longTest(
  'simulate: a scheduled program is bit-identical despite delay and packet loss',
  async () => {
    const data = exampleData('digits.csv.gz');
    const options = { solver: 'batch', lambda: 0.01, method: 'descent' };
    // With a given method, one host and several have different default partitions.
    const common = { options, maxIter: 10, partitions: 16 };
    const train = a9aJob({ data: [data], ...common });
    const real = await trainOn('mlr', { data, ...common, threads: 2, audit: false });
    const times: number[] = [];
    for (const network of [
      {},
      { latency: '2ms', jitter: '5ms', loss: '2%' },
      { latency: '2ms', straggler: '3x' },
    ]) {
      for (const hosts of [2, 4]) {
        const done = await simulate({ train, hosts, network });
        assert.is(done.policies.length, 1, 'it is simulated once');
        const [row] = done.policies;
        assert.is(row?.modelHash, real.modelHash, `${hosts} hosts`);
        assert.is(row?.clocks, real.clocks);
        times.push(row?.seconds ?? 0);
        if (hosts === 4) continue;
        const again = await simulate({ train, hosts, network });
        assert.is(again.traceHash, done.traceHash);
      }
    }
    const [quick = 0, , late = 0, , slow = 0] = times;
    assert.ok(late > quick && slow > 2 * quick, times.join(' '));
  },
);

test('simulate: matrix factorization is bit-identical on 2 and 3 hosts', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-simulate-'));
  try {
    const path = join(folder, 'ratings');
    const line = (i: number) => `${(i * 37) % 61} ${(i * i) % 23} ${1 + ((i * 7) % 5)}\n`;
    writeFileSync(path, Array.from({ length: 900 }, (_, i) => line(i)).join(''));
    const train = a9aJob({ model: 'mf', data: [path], options: { 'n-components': 4 }, maxIter: 2 });
    const hashes = new Set<string>();
    for (const hosts of [2, 3]) {
      const { policies: rows } = await simulate({ train, hosts, network: { latency: '1ms' } });
      rows.forEach(({ modelHash }) => hashes.add(modelHash));
    }
    assert.is(hashes.size, 1);
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test('simulate: a failing host stops all hosts with its error', async () => {
  const options = { ...shortSgd, 'learning-rate': 1e30 };
  await simulate({ train: a9aJob({ options }) }).then(
    () => assert.unreachable(),
    (error: Error) => assert.match(error.message, /not finite/),
  );
});

longTest('simulate: the command prints a table, or a line of JSON for each policy', async () => {
  const options = ['--hosts', '2', '--only', 'essp:2', '--push', '1ms'];
  const job = ['train', 'mlr', fewRows, '--solver', 'sgd', '--max-iter', '1'];
  const batch = ['--batch-size', '512'];
  const line = ['simulate', ...options, '--', ...job, ...batch];
  const [text, json] = await Promise.all([
    perpetuum(line),
    perpetuum(['simulate', '--json', ...options, '--', ...job, ...batch]),
  ]);
  assert.is(text.code, 0, text.err);
  assert.match(text.out, /^mlr on 2 simulated hosts × 1 thread, seed 1/);
  assert.match(text.out, /\n {2}bsp .*\n {2}essp s=2 /);
  assert.match(text.out, /a push takes 1 ms, measured here: [\d.e-]+ ms/);
  assert.is(json.code, 0, json.err);
  assert.is(json.out.match(/^{"event":"policy",/gm)?.length, 2);
  assert.is(lastEvent(json)['event'], 'done');
  assert.match(text.out, new RegExp(`trace ${String(lastEvent(json)['traceHash'])}`));
});

test('simulate: wrong options are refused before anything is read', async () => {
  const job = ['--', 'train', 'mlr', 'none.csv', '--solver', 'sgd'];
  const wrong: readonly (readonly [readonly string[], RegExp])[] = [
    [['--latency', '1parsec', ...job], /--latency must be a time/],
    [['--straggler', 'transient:4clocks', ...job], /--straggler transient needs a length/],
    [['--push', '0ms', ...job], /--push must be a time from 1us on/],
    [['--only', 'ezsp', ...job], /--only must list policies from bsp/],
    [['--hosts', '1', ...job], /--hosts must be an integer from 2 to 64/],
    [[...job, '--out', 'model'], /saves no model/],
    [[...job, '--log', 'runs/a'], /--log is for real runs/],
    [['--hosts', '2'], /needs a train command after --/],
  ];
  for (const [args, rule] of wrong) {
    const { code, err } = await perpetuum(['simulate', ...args]);
    assert.is(code, 2, err);
    assert.match(err, rule);
  }
});

test.run();
