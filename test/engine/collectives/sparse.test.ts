// The sparse collectives give the exact result on any threads and hosts, in the simulator and over TCP; only elements
// that two hosts use travel, once; and a program that misuses them gets an error.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { noFaults } from '../../../src/engine/simulator/faults.ts';
import { importProgram, request, withHost } from '../../helpers/hosts.ts';
import { withCluster } from '../../helpers/joined-hosts.ts';
import { createTestPrng } from '../../helpers/lab.ts';
import { createProgramSimulator } from '../../helpers/simulated-program.ts';
import { program, type SparseOptions } from '../../programs/sparse-program.ts';
import { fuzz } from '../../helpers/fuzz.ts';

const { simulate, succeed } = createProgramSimulator<SparseOptions>('sparse-program', program);

test('sparse reduce-scatter and all-gather are exact despite connection resets', () => {
  fuzz({ seeds: 60, quickSeeds: 30, seconds: 5 }, (seed) => {
    const prng = createTestPrng(seed);
    const draw = (count: number) => Math.floor(prng.uniform() * count);
    const threads = Array.from({ length: 1 + draw(6) }, () => 1 + draw(3));
    const faults = {
      ...noFaults,
      link: { latencyMs: draw(3), jitterMs: draw(4), bytesPerMs: 20_000, loss: 0 },
      resets: threads.length > 1 ? [{ a: 0, b: 1, atMs: draw(60) }] : [],
    };
    const options: SparseOptions = {
      length: [1, 33, 200, 600][draw(4)]!,
      clocks: 4,
      uses: 'some',
      width: 1 + draw(4),
      precision: draw(3) === 0 ? 'f32' : 'f64',
      ...(draw(2) === 0 ? { stride: 1 + draw(4) } : { hasNodes: draw(3) > 0 }),
    };
    succeed(options, { threads, partitions: 1 + draw(24), faults, seed });
  });
});

test('sparse collectives relay short messages, beside long ones that go directly', () => {
  for (const [hosts, partitions, options] of [
    [10, 7, { length: 200, precision: 'f32', stride: 2, uses: 'some' }],
    [9, 13, { length: 2000, width: 4, uses: 'all' }],
    [35, 40, { length: 300, uses: 'some' }],
  ] as const) {
    const threads = Array.from({ length: hosts }, (_, rank) => (rank % 5 === 1 ? 3 : 1));
    succeed({ ...options, clocks: 2 }, { threads, partitions });
  }
});

test('sparse collectives handle bitmaps that span several chunks', () => {
  const options = { length: 270_000, clocks: 2, uses: 'some', stride: 2 } as const;
  succeed(options, { threads: [1, 1], partitions: 3 });
});

/** Bytes that the busiest host sends for one reduce-scatter and one all-gather. */
function measureTransfer(
  options: Omit<SparseOptions, 'clocks'>,
  hosts: number,
  partitions: number,
) {
  const cluster = { threads: new Array<number>(hosts).fill(1), partitions };
  return succeed({ ...options, clocks: 1 }, cluster) - succeed({ ...options, clocks: 0 }, cluster);
}

test('a host sends one value per shared element, for any number of partitions', () => {
  const length = 10_240;
  for (const [hosts, partitions, precision] of [
    [2, 2, 'f64'],
    [2, 16, 'f64'],
    [8, 16, 'f64'],
    [2, 16, 'f32'],
  ] as const) {
    const sent = measureTransfer({ length, uses: 'all', precision }, hosts, partitions);
    const expected = (2 * (precision === 'f32' ? 4 : 8) * length * (hosts - 1)) / hosts;
    assert.ok(Math.abs(sent / expected - 1) < 0.03, `${hosts} hosts: ${sent} for ${expected}`);
  }
  const sent = measureTransfer({ length, uses: 'own' }, 2, 16);
  assert.ok(sent < 500, `elements of one partition take ${sent} bytes`);
});

test('a host holds the bitmaps of its own partitions, not those of the cluster', () => {
  const unused = 2 ** 21;
  const measure = (hosts: number) => {
    const cluster = { threads: new Array<number>(hosts).fill(1), partitions: 8 * hosts };
    const { allocated, isFinished } = simulate(
      { length: 100, unused, clocks: 0, uses: 'some' },
      cluster,
    );
    assert.ok(isFinished);
    return Math.max(...allocated);
  };
  // Four more hosts have 32 more bitmaps. Only the buffers of an all-reduce grow, by less than one.
  const addedBitmaps = (measure(8) - measure(4)) / (unused / 8);
  assert.ok(addedBitmaps < 1, `${addedBitmaps}`);
});

const misuses = [
  ['index', /indices are 0 to 49, got 50/],
  ['node', /"nodes" are nodes of the reduction tree that cover partitions \d to \d in order/],
  ['lists', /2 partitions need as many indices, got 1/],
  ['early', /sparseAllGather needs a pattern .* earlier push/],
  ['group', /"group" is one of the pattern's "groups"/],
  ['vector', /"vector" is less than the pattern's 2 vectors, got 2/],
  ['addresses', /2 partitions need as many addresses, got 1/],
] as const;

for (const [mistake, message] of misuses) {
  test(`misuse fails with ERR_PROGRAM: ${mistake}`, () => {
    const options = {
      length: 50,
      clocks: 1,
      uses: 'some',
      mistake,
      hasNodes: mistake === 'node',
    } as const;
    const { fault } = simulate(options, { threads: [1, 1], partitions: 4 });
    assert.is(fault?.code, 'ERR_PROGRAM');
    assert.match(fault!.message, message);
  });
}

test('sparse collectives work on real threads and sockets', async () => {
  const real = await importProgram('sparse-program');
  const options: SparseOptions = { length: 500, clocks: 30, uses: 'some', stride: 2 };
  const run = request('sparse-program', options, { partitions: 7 });
  const clocks = await withCluster([2, 1, 1], (hosts) =>
    Promise.all(hosts.map(async (host) => (await host.run(real, run)).clocks)),
  );
  clocks.push(await withHost(3, async (host) => (await host.run(real, run)).clocks));
  assert.equal(clocks, new Array(4).fill(options.clocks + 2));
});

test.run();
