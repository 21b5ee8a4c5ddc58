// Runs actors on one thread, in random order, and lets a waiting one go on only when it has been woken. So a missing
// wake-up is a deadlock here, where a real thread would hide it by polling, and needless wake-ups can be counted.
import { mock } from 'node:test';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { runToCompletion } from '../../../src/base/steps.ts';
import { leaderSumBytes } from '../../../src/engine/collectives/reduce.ts';
import { createMemory, openArena } from '../../../src/engine/memory/arena.ts';
import { compileKernels, instantiateKernels } from '../../../src/engine/memory/kernels.ts';
import { planLayout } from '../../../src/engine/memory/layout.ts';
import { openControl } from '../../../src/engine/parameter-server/control.ts';
import { createSpinner } from '../../../src/engine/parameter-server/waits.ts';
import {
  defineProgram,
  type AnyProgram,
  type PushContext,
} from '../../../src/engine/program/program.ts';
import { planRun } from '../../../src/engine/runtime/planner.ts';
import { createSchedulerLoop } from '../../../src/engine/runtime/scheduler-loop.ts';
import { createWorkerLoop } from '../../../src/engine/runtime/worker-loop.ts';
import { createInlineContext } from '../../../src/engine/supervisor/inline.ts';
import { request } from '../../helpers/hosts.ts';

const [workers, clocks] = [8, 20];
const module = compileKernels('release');

class Parked extends Error {}

/** How often each worker was woken, and last the scheduler. */
function countWakeUps(program: AnyProgram): number[] {
  const layout = planLayout(workers + 2);
  const arena = openArena(createMemory(layout.bytes), layout, true);
  instantiateKernels(module, arena.memory);
  const run = request(
    'wake-ups',
    {},
    { partitions: workers, policy: { consistency: 'bsp', staleness: 0 } },
  );
  const plan = runToCompletion(planRun(arena, program, run, workers));
  const control = openControl(arena, workers);
  const actors = upTo(workers + Number(plan.scheduled)).map((thread) => {
    const context = createInlineContext(
      { program, module },
      { arena, control, plan, nowMs: () => 0 },
      thread,
    );
    const { steps } = (thread < workers ? createWorkerLoop : createSchedulerLoop)(context);
    return { thread, steps, isReady: (): boolean => true, wakeUps: 0 };
  });
  const [runnable, parked, prng] = [
    [...actors],
    new Map<number, (typeof actors)[0]>(),
    createPrng(1),
  ];
  let current = actors[0]!;
  mock.method(Atomics, 'wait', (_: unknown, futex: number) => {
    parked.set(futex, current);
    throw new Parked();
  });
  mock.method(Atomics, 'notify', (_: unknown, futex: number) => {
    const actor = parked.get(futex)!;
    if (!parked.delete(futex)) return;
    actor.wakeUps += 1;
    runnable.push(actor);
  });
  while (runnable.length > 0) {
    // Favors the actor that ran or was woken last, so that arrivals lie far apart.
    current = runnable.splice(-1 - Math.floor(prng.uniform() ** 8 * runnable.length), 1)[0]!;
    try {
      control.waitUntil(current.thread, current.isReady);
      const { done, value } = current.steps.next();
      current.isReady = value?.kind === 'wait' ? value.isReady : () => true;
      if (done !== true) runnable.push(current);
    } catch (thrown) {
      if (!(thrown instanceof Parked)) throw thrown;
    }
  }
  assert.is(parked.size, 0, 'threads that were never woken');
  return actors.map(({ wakeUps }) => wakeUps);
}

test.after.each(() => mock.restoreAll());

/** One more for the start or end of the run. */
const assertAtMost = (wakeUps: readonly number[], perClock: number) =>
  assert.ok(Math.max(...wakeUps) <= perClock * clocks + 1, wakeUps.join());

type Context = PushContext<object, undefined>;

const createScheduled = <Work>(
  listWork: (clock: number) => Work[],
  push: (ctx: Context, work: Work) => unknown,
  pipeline = 0,
) =>
  defineProgram<object, Work, undefined>({
    name: 'scheduled',
    start: () => undefined,
    tables: () => [],
    buffers: () => [{ name: 'sum', bytes: 2 * leaderSumBytes }],
    pipeline: () => pipeline,
    schedule: ({ clock }) => (clock < clocks ? listWork(clock) : undefined),
    push,
  });

/** Counts the workers in each of `length` elements. */
function reduceOnes(ctx: Context, length: number, expected: number): void {
  const [terms, into] = [ctx.array('i32', length).fill(1).byteOffset, ctx.buffer('sum')];
  ctx.allReduce({ type: 'i32', length, terms, into });
  ctx.afterCollectives(() => {
    assert.ok(ctx.arena.i32.subarray(into / 4, into / 4 + length).every((sum) => sum === expected));
  });
}

test('wake-ups: a clock wakes the scheduler and its workers once, and no idle worker', () => {
  const wakeUps = countWakeUps(
    createScheduled(
      () => upTo(5),
      () => 0,
    ),
  );
  assertAtMost(wakeUps, 1);
  assertAtMost(wakeUps.slice(5, workers), 0);
});

for (const [length, barriers] of [
  [leaderSumBytes / 4, 1],
  [leaderSumBytes / 4 + 1, 2],
] as const) {
  test(`wake-ups: an all-reduce wakes its members once for each barrier (${length} elements)`, () => {
    const wakeUps = countWakeUps(
      createScheduled(
        () => upTo(6),
        (ctx) => reduceOnes(ctx, length, 6),
      ),
    );
    assertAtMost(wakeUps, 1 + barriers);
    assertAtMost(wakeUps.slice(6, workers), 0);
  });
}

test('wake-ups: pipelined clocks with different numbers of workers have separate barriers', () => {
  const listWork = (clock: number) => new Array<number>(2 + (clock % 7)).fill(2 + (clock % 7));
  const meet = (ctx: Context) => ctx.afterCollectives(() => 0);
  countWakeUps(createScheduled(listWork, meet, 3));
});

test('wake-ups: messages that overflow a ring need no polling', () => {
  for (const [bytes, pipeline] of [
    [3 * limits.ringBytes, 0],
    [limits.ringBytes / 5, 8],
  ] as const) {
    const work = new Uint8Array(Math.floor(bytes));
    countWakeUps(
      createScheduled(
        () => [work, work],
        (_, echo) => echo,
        pipeline,
      ),
    );
  }
});

test('wake-ups: 64 sleepers are woken as a tree, whichever of them are awake or woken twice', () => {
  const layout = planLayout(66);
  const control = openControl(openArena(createMemory(layout.bytes), layout, true), 64);
  const [sleepers, woken] = [new Map<number, number>(), [] as number[]];
  let [current, calls] = [0, 0];
  mock.method(Atomics, 'wait', (_: unknown, futex: number) => {
    sleepers.set(futex, current);
    throw new Parked();
  });
  mock.method(Atomics, 'notify', (_: unknown, futex: number) => {
    calls += 1;
    woken.push(sleepers.get(futex)!);
    sleepers.delete(futex);
  });
  for (const seed of upTo(50)) {
    const prng = createPrng(seed);
    control.reset();
    for (current of upTo(64).filter(() => seed % 2 === 0 || prng.uniform() < 0.7))
      assert.throws(() => control.waitUntil(current, () => false));
    calls = 0;
    control.wakeWorkers();
    assert.ok(calls <= 4, `${calls} system calls`);
    while (woken.length > 0) {
      if (prng.uniform() < 0.2) control.wakeThread(prng.below(64));
      calls = 0;
      control.waitUntil(woken.splice(prng.below(woken.length), 1)[0]!, () => true);
      assert.ok(calls <= 4, `${calls} system calls`);
    }
    assert.is(sleepers.size, 0, `seed ${seed}`);
  }
});

test('wake-ups: a thread spins less after spinning in vain, until a spin succeeds', () => {
  const spin = createSpinner(new Int32Array(1));
  const { load } = Atomics;
  const countLoads = (value: number) => {
    let loads = 0;
    Atomics.load = (() => (loads++, value)) as never;
    spin(0, 0);
    Atomics.load = load;
    return loads;
  };
  const { gateSpins: most, gateSpinsMin: fewest } = limits;
  const expected = [most, most / 2, most / 4, fewest, fewest, 1, most];
  assert.equal([0, 0, 0, 0, 0, 1, 0].map(countLoads), expected);
});

test('wake-ups: a signal wakes only its receiver', () => {
  const passOn = (ctx: Context) => {
    ctx.signal((ctx.worker + 1) % 6);
    ctx.afterSignal(() => 0);
  };
  const wakeUps = countWakeUps(createScheduled(() => upTo(6), passOn));
  assertAtMost(wakeUps, 2);
  assertAtMost(wakeUps.slice(6, workers), 0);
});

test('wake-ups: a bulk-synchronous clock wakes a worker once for each stage, and once after the fold', () => {
  const program = defineProgram({
    name: 'staged',
    start: () => undefined,
    tables: () => [{ name: 'count', rows: 1, columns: 1 }],
    clocks: () => clocks,
    stages: () => 2,
    push: (ctx) => ctx.table('count').inc(0, [1]),
  });
  assertAtMost(countWakeUps(program), 3);
});

test.run();
