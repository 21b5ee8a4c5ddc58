// The collectives give the exact result on any threads and hosts, in the simulator and over TCP; a host's traffic does
// not grow with the number of partitions or hosts; and a program that misuses them gets an error, not a deadlock.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { noFaults } from '../../../src/engine/simulator/faults.ts';
import { fuzz } from '../../helpers/fuzz.ts';
import { importProgram, request, withHost } from '../../helpers/hosts.ts';
import { withCluster } from '../../helpers/joined-hosts.ts';
import { createTestPrng } from '../../helpers/lab.ts';
import { createProgramSimulator } from '../../helpers/simulated-program.ts';
import { program, type CollectivesOptions } from '../../programs/collectives-program.ts';

const { simulate, succeed } = createProgramSimulator<CollectivesOptions>(
  'collectives-program',
  program,
);

test('every host gets the sum in tree order, on random clusters with broken connections', () => {
  fuzz({ seeds: 40, quickSeeds: 20, seconds: 5 }, (seed) => {
    const prng = createTestPrng(seed);
    const draw = (count: number) => Math.floor(prng.uniform() * count);
    const threads = Array.from({ length: 1 + draw(6) }, () => 1 + draw(3));
    const faults = {
      ...noFaults,
      link: { latencyMs: draw(3), jitterMs: draw(4), bytesPerMs: 20_000, loss: 0 },
      resets: threads.length > 1 ? [{ a: 0, b: 1, atMs: draw(60) }] : [],
    };
    const options = { length: [1, 3, 100, 20_001][draw(4)]!, clocks: 2, sparse: draw(2) === 1 };
    succeed(options, { threads, partitions: 1 + draw(24), faults, seed });
  });
});

test('collectives in several levels give the same sums, also in unequal groups', () => {
  for (const [hosts, partitions, length, sparse] of [
    [9, 5, 3, false],
    [11, 23, 5001, true],
    [14, 16, 5001, false],
    [37, 64, 1801, false],
  ] as const) {
    const threads = Array.from({ length: hosts }, (_, rank) => (rank % 5 === 1 ? 3 : 1));
    succeed({ length, clocks: 1, sparse }, { threads, partitions });
  }
});

test('on a slow link, collectives take fewer hops and give the same sums', () => {
  const faults = { ...noFaults, link: { ...noFaults.link, latencyMs: 25 } };
  for (const [hosts, partitions, length, sparse] of [
    [2, 5, 50_001, false],
    [11, 23, 5001, true],
    [19, 32, 30_001, false],
  ] as const) {
    const threads = Array.from({ length: hosts }, (_, rank) => (rank % 5 === 1 ? 3 : 1));
    succeed({ length, clocks: 1, sparse }, { threads, partitions, faults });
  }
});

test('collectives complete with messages that span several segments', () => {
  succeed({ length: 700_001, clocks: 1 }, { threads: [1, 1, 1], partitions: 3 });
});

test('on one host, only the workers that have work take part', () => {
  succeed({ length: 100, clocks: 2, active: 2 }, { threads: [3] });
});

test('afterCollectives sees results in the same clock and supplies the push result', () => {
  for (const threads of [[1], [3], [2, 1, 3]]) {
    succeed({ length: 100, clocks: 3, finishes: true }, { threads, partitions: 7 });
  }
});

test('afterCollectives may call further collectives in the same clock', () => {
  for (const threads of [[1], [3], [2, 1, 3]]) {
    succeed({ length: 10, clocks: 2, finishes: true, relays: 5 }, { threads });
  }
});

test('an all-reduce sends less than two vectors per host, for any cluster size', () => {
  const options = { length: 40_000, clocks: 1, only: 'allReduce' } as const;
  for (const [hosts, partitions] of [
    [2, 2],
    [2, 22],
    [8, 24],
  ] as const) {
    const sent = succeed(options, { threads: new Array<number>(hosts).fill(1), partitions });
    const expected = (2 * 8 * options.length * (hosts - 1)) / hosts;
    assert.ok(Math.abs(sent / expected - 1) < 0.02, `${hosts} hosts: ${sent} for ${expected}`);
  }
  const sparse = succeed({ ...options, sparse: true }, { threads: [1, 1] });
  assert.ok(sparse < 0.15 * 8 * options.length, `a tenth of the elements takes ${sparse} bytes`);
});

const misuses = [
  ['skips', [2], /same collectives.*clock 1/],
  ['skips', [1, 1], /same collectives.*rank 0 differs at clock 1/],
  ['shorter', [2], /same collectives.*clock 1/],
  ['shorter', [1, 1, 1], /same collectives.*clock 1/],
  ['idle', [1, 2], /work for all 3 workers.*2/],
  ['overflows', [1, 1], /20 bytes from rank 1, got 21/],
  ['overflows', [1, 1, 1, 1, 1, 1, 1, 1, 1], /can receive 20 bytes from rank \d, got 21/],
  ['stopsShort', [2], /same collectives.*clock 0/],
  ['stopsShort', [1, 1], /same collectives.*clock 0/],
  ['finishesTwice', [1], /one function for each push/],
] as const;

for (const [mistake, threads, message] of misuses) {
  test(`misuse fails with ERR_PROGRAM: ${mistake}, threads ${threads.join('+')}`, () => {
    const finishes = mistake === 'stopsShort' || mistake === 'finishesTwice';
    const options = { length: 10, clocks: 2, mistake, finishes, relays: 2 };
    const { fault } = simulate(options, { threads });
    assert.is(fault?.code, 'ERR_PROGRAM');
    assert.match(fault!.message, message);
  });
}

test('collectives work on real threads and sockets', async () => {
  const real = await importProgram('collectives-program');
  for (const options of [
    { length: 50, clocks: 40 },
    { length: 50, clocks: 5, finishes: true, relays: 8 },
    { length: 400_000, clocks: 1, sparse: true },
  ]) {
    const run = request('collectives-program', options, { partitions: 7 });
    const clocks = await withCluster([2, 1, 1], (hosts) =>
      Promise.all(hosts.map(async (host) => (await host.run(real, run)).clocks)),
    );
    clocks.push(await withHost(3, async (host) => (await host.run(real, run)).clocks));
    assert.equal(clocks, new Array(4).fill(options.clocks + 1));
  }
});

test.run();
