// When a host announces its clocks.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { areShardsDue, createClockPacer } from '../../../src/engine/mailbox/pacer.ts';
import type { ActorContext } from '../../../src/engine/runtime/context.ts';

/** A host with one worker, and the time since its start. */
function open(staleness: number, lockStep = false) {
  const at = { clock: 0, ms: 0, isWaiting: false, due: 0 };
  const ground = {
    plan: { policy: { consistency: 'essp', staleness }, tables: [], lockStep, workers: 1 },
    control: {
      minClock: () => at.clock,
      setDue: (_told: number, due: number) => void (at.due = due),
      activityOf: () => ({ now: at.isWaiting ? 'waitingForClocks' : 'pushing', steps: 0 }),
    },
    nowMs: () => at.ms,
  } as unknown as ActorContext;
  return { at, pace: createClockPacer(ground) };
}

test('pacer: batches short clocks, up to half the staleness bound', () => {
  const { at, pace } = open(8);
  const told: number[] = [];
  for (at.clock = 1; at.clock <= 12; at.clock++) {
    at.ms += 0.1;
    if (pace.isDue()) told.push(at.clock);
  }
  assert.equal(told, [4, 8, 12]);
});

test('pacer: announces at once if clocks are long or staleness is at most 1', () => {
  for (const [staleness, ms] of [
    [8, 5],
    [1, 0.1],
    [0, 0.1],
  ] as const) {
    const { at, pace } = open(staleness);
    for (at.clock = 1; at.clock <= 5; at.clock++) {
      at.ms += ms;
      assert.ok(pace.isDue(), `staleness ${staleness}, clock ${at.clock}`);
    }
  }
  assert.ok(open(8, true).pace.isDue());
});

test('pacer: announces pending clocks when workers are waiting', () => {
  const { at, pace } = open(8);
  at.clock = 1;
  assert.not(pace.isDue());
  at.isWaiting = true;
  assert.ok(pace.isDue());
});

test('pacer: sets the next due clock, and a timer for earlier ones', () => {
  const { at, pace } = open(8);
  at.clock = 1;
  assert.not(pace.isDue());
  assert.is(at.due, 4);
  assert.is(pace.waitMs, 2);
  at.ms = 2;
  assert.ok(pace.isDue());
  assert.is(at.due, 5);
  at.ms = 10;
  pace.isDue();
  assert.is(at.due, 2, 'a long clock is told as soon as it ends');
  assert.is(pace.waitMs, undefined);
  assert.is(open(1).at.due, 0, 'every clock');
});

test('areShardsDue: a run on replicas reports only awaited clocks, also once they have passed', () => {
  const cluster = { clocks: 30, replication: { firstClock: 10 } };
  const control = { barrierClock: () => 20, lastClock: () => 0 };
  const listDue = (access: string, reported: number, clocks: readonly number[]) => {
    const actor = { plan: { cluster, tables: [{ access }] }, control } as unknown as ActorContext;
    return clocks.filter((finished) => areShardsDue(actor, reported, finished));
  };
  assert.equal(listDue('replicated', 0, [0, 10, 11]), [10, 11]);
  assert.equal(listDue('replicated', 11, [12, 19, 20, 21]), [20, 21]);
  assert.equal(listDue('replicated', 20, [21, 29, 30]), [30]);
  assert.equal(listDue('snapshot', 20, [21, 29]), [21, 29]);
});

test.run();
