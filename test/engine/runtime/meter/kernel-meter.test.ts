// The meter of kernels with a simulated clock: a kernel takes as long as its argument says.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { KernelMeter, type WatchOptions } from '../../../../src/engine/memory/kernel-meter.ts';

/** Reading the clock takes so long, too. */
const readMs = 0.0001;

function createLab() {
  let now = 0;
  const meter = new KernelMeter(new Float64Array(8), () => (now += readMs));
  const work = (ms: number) => {
    now += ms;
    return ms;
  };
  const how: WatchOptions = {
    isCustom: false,
    findSlot: (_, i) => i,
    findCostFunction: (name) =>
      name === 'known' ? () => ({ bytes: 1000, operations: 7 }) : undefined,
  };
  const kernels = meter.watch({ known: work, short: work, mixed: work }, how);
  const row = (name: string) => meter.rows().find((each) => each.name === name)!;
  return { meter, kernels, row };
}

function near(found: number, wanted: number, share: number, what: string): void {
  assert.ok(Math.abs(found - wanted) <= share * wanted, `${what}: ${found}, wanted ${wanted}`);
}

test('kernel meter: times every long call and passes its result through', () => {
  const { kernels, row } = createLab();
  for (const ms of [1, 2, 40]) assert.is(kernels.known(ms), ms);
  assert.is(row('known').calls, 3);
  near(row('known').ms, 43, 1e-6, 'without the time that reading the clock takes');
});

test('kernel meter: counts all short calls and estimates their time within 1%', () => {
  const { kernels, row, meter } = createLab();
  for (let i = 0; i < 200_000; i++) kernels.short(0.0005);
  assert.is(row('short').calls, 200_000);
  near(row('short').ms, 100, 0.01, 'milliseconds');
  near(meter.totalMs(), 100, 0.01, 'milliseconds of all');
});

test('kernel meter: alternating calls are sampled equally', () => {
  const { kernels, row } = createLab();
  // A fixed stride would meet the long ones each time, or never.
  for (let i = 0; i < 400_000; i++) kernels.mixed(i % 4 === 0 ? 0.008 : 0.0004);
  near(row('mixed').ms, (400_000 * (0.008 + 3 * 0.0004)) / 4, 0.05, 'milliseconds');
});

test('kernel meter: the calls that a listener asks for are sampled, however short they are', () => {
  let now = 0;
  const meter = new KernelMeter(new Float64Array(8), () => (now += readMs));
  const [wanted, sampled] = [[1, 6, 31, 156, 781], []];
  function onSample(_name, _args, number) {
    sampled.push(number);
    return wanted.find((due) => due > number) ?? Infinity;
  }
  const how = { isCustom: true, findSlot: () => 0, onSample };
  const { short } = meter.watch({ short: () => (now += 0.00001) }, how);
  for (let i = 0; i < 1000; i++) short();
  assert.equal(
    sampled.filter((number) => wanted.includes(number)),
    wanted,
  );
  assert.ok(sampled.length < 500, 'most calls stay untimed');
  assert.is(meter.rows()[0].calls, 1000);
});

test('kernel meter: a preempted call is not extrapolated to other calls', () => {
  let [now, reads, timed] = [0, 0, 0];
  const meter = new KernelMeter(new Float64Array(8), () => {
    reads += 1;
    return (now += readMs);
  });
  const short = (ms: number) => {
    // Between two readings of the clock.
    const isTimed = reads % 2 === 1;
    timed += Number(isTimed);
    now += isTimed && timed === 100 ? 20 : ms;
    return 0;
  };
  const kernels = meter.watch({ short }, { isCustom: false, findSlot: () => 0 });
  for (let i = 0; i < 100_000; i++) kernels.short(0.001);
  assert.ok(timed > 100, `${timed} calls were timed`);
  near(meter.totalMs(), 100 + 20, 0.02, 'milliseconds');
});

test('kernel meter: the compile time of the first call is not extrapolated', () => {
  const { kernels, row } = createLab();
  kernels.short(50);
  for (let i = 0; i < 100_000; i++) kernels.short(0.001);
  near(row('short').ms, 150, 0.02, 'milliseconds');
});

test('kernel meter: extrapolates cost from samples, and omits an unknown cost', () => {
  const { kernels, row } = createLab();
  // The first call takes long, as it is compiled then, and costs no more.
  kernels.known(500);
  for (let i = 0; i < 1000; i++) kernels.known(0.5);
  const { cost } = row('known');
  near(cost!.bytes, 1000 * 1000, 0.01, 'bytes');
  near(cost!.operations, 7 * 1001, 1e-6, 'operations');
  kernels.short(1);
  assert.is(row('short').cost, undefined);
});

test('kernel meter: instruments a few calls of a custom kernel, with the same results', () => {
  let [now, counted] = [0, 0];
  const meter = new KernelMeter(new Float64Array(8), () => (now += readMs));
  const work = (ms: number) => {
    now += ms;
    return ms;
  };
  const findCounting = (name: string) => {
    if (name === 'unknown') return undefined;
    const call = (ms: number) => {
      counted += 1;
      return work(10 * ms) / 10;
    };
    return { call, work: () => ({ bytes: 64, operations: 3, loads: 0 }) };
  };
  const how = { isCustom: true, findSlot: (_: string, i: number) => i, instrument: findCounting };
  const kernels = meter.watch({ known: work, unknown: work }, how);
  for (let i = 0; i < 1000; i++) {
    assert.is(kernels.known(1), 1);
    kernels.unknown(1);
  }
  const [known, unknown] = meter.rows();
  assert.ok(counted > 0 && counted < 5, `${counted} calls took ten times as long`);
  assert.equal(known!.cost, { bytes: 64_000, operations: 3000, loads: 0 });
  near(known!.ms, 1000, 1e-3, 'without the time of counting');
  assert.is(unknown!.cost, undefined);
});

test('kernel meter: instruments a kernel again for each run', () => {
  let now = 0;
  const meter = new KernelMeter(new Float64Array(8), () => (now += readMs));
  const runs: number[] = [];
  const call = (ms: number) => {
    now += ms;
    return 0;
  };
  for (const run of [1, 2]) {
    const findCounting = () => ({
      call(ms: number) {
        runs.push(run);
        return call(ms);
      },
      work: () => ({ bytes: run, operations: 0, loads: 0 }),
    });
    const { own } = meter.watch(
      { own: call },
      { isCustom: true, findSlot: () => 0, instrument: findCounting },
    );
    for (let i = 0; i < 500; i++) own(1);
  }
  assert.is(runs.at(-1), 2);
  assert.ok(runs.lastIndexOf(1) < runs.indexOf(2), `runs ${runs.join()}`);
});

test.run();
