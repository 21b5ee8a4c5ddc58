// The replay of the cores benchmark, on traces whose critical path is known.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { replayTrace, summarizeReplay } from '../bench/cores/replay.ts';
import type { TraceEvent } from '../bench/cores/trace.ts';
import { sumBy, upTo } from '../src/base/lists.ts';
import { createPrng } from '../src/base/prng.ts';

const [threads, rounds] = [16, 30];

/** Threads take turns on one core. The last one to finish a round wakes the others, each at most `fanOut` of them. */
function traceBarriers(times: readonly (readonly number[])[], fanOut: number): TraceEvent[] {
  const events: TraceEvent[] = [];
  let [at, waker] = [0, 0];
  const add = (kind: TraceEvent['kind'], tid: number, wakee = 0) =>
    events.push({ kind, pid: 1, tid: tid + 1, at: (at += 0.01), wakee: wakee + 1 });
  add('in', waker);
  for (const round of times) {
    const order = [waker, ...upTo(threads).filter((thread) => thread !== waker)];
    order.forEach((thread, i) => {
      if (i > 0) add('in', thread);
      for (const child of order.slice(1 + i * fanOut).slice(0, fanOut)) add('wake', thread, child);
      at += round[thread]!;
      if (i < threads - 1) add('sleep', thread);
    });
    waker = order.at(-1)!;
  }
  add('exit', waker);
  return events;
}

for (const fanOut of [threads, 4, 2]) {
  test(`replay: a barrier takes as long as its slowest thread (fan-out ${fanOut})`, () => {
    const { uniform } = createPrng(fanOut);
    const times = upTo(rounds).map(() => upTo(threads).map(() => 200 + 4000 * uniform() ** 8));
    const stretches = replayTrace(traceBarriers(times, fanOut));
    const path = sumBy(times, (round) => Math.max(...round));
    // Waking takes at most four levels, each of 25 µs and two calls of 3 µs.
    const extra = 1e6 * summarizeReplay(stretches, threads).seconds - path;
    assert.ok(extra >= 0 && extra <= rounds * 4 * 31, `${extra} µs beyond ${path}`);
    assert.ok(1e6 * summarizeReplay(stretches, 1).seconds >= sumBy(times.flat()));
  });
}

test('replay: no thread waits for the backlog of a background thread', () => {
  const steps = [
    // Thread 1 hands thread 2 a long task, and later a part of a garbage collection.
    ['in', 1, 0],
    ['wake', 1, 10, 2],
    ['out', 1, 20],
    ['in', 2, 20],
    ['sleep', 2, 4020],
    ['in', 1, 4020],
    ['wake', 1, 4100, 2],
    ['sleep', 1, 4120],
    ['in', 2, 4120],
    ['wake', 2, 4130, 1],
    ['sleep', 2, 4140],
    ['in', 1, 4140],
    ['exit', 1, 9140],
  ] as const;
  const events = steps.map(([kind, tid, at, wakee = 0]) => ({ kind, pid: 1, tid, at, wakee }));
  const predict = (background: number[]) =>
    summarizeReplay(replayTrace(events, new Set(background)), 2).seconds;
  assert.ok(predict([]) > 0.009);
  assert.ok(Math.abs(predict([2]) - 0.00512) < 1e-4);
});

test.run();
