// Scheduled programs over simulated hosts: partials that come late, are lost and sent again, or end
// with their host; planted bugs that have to be found. More seeds are in scheduled-seeds.test.ts.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import { defaultSendOptions } from '../../../src/engine/runtime/plan.ts';
import { noFaults, perfectLink, type FaultPlan } from '../../../src/engine/simulator/faults.ts';
import type { FaultInjection } from '../../helpers/fuzz-hosts.ts';
import { deliversTwice, skipsOne } from '../../helpers/planted.ts';
import { timeouts } from '../../helpers/ps-plan.ts';
import { fuzzScheduled, runScheduledPlan } from '../../helpers/scheduled-fuzz.ts';
import { drawScheduled, type ScheduledPlan } from '../../helpers/scheduled-plan.ts';
import * as planted from '../../helpers/scheduled-planted.ts';

test('simulated scheduled runs: the seed determines the trace', () => {
  const hashes = new Set<string>();
  for (let seed = 1; seed <= 6; seed++) {
    const { hash, events } = fuzzScheduled(seed);
    const again = fuzzScheduled(seed);
    assert.is(again.hash, hash, `SEED=${seed}`);
    assert.is(again.events, events, `SEED=${seed}`);
    hashes.add(hash);
  }
  assert.is(hashes.size, 6);
});

/** Each with the words that the checkers find for it. */
const canaries: readonly (readonly [string, FaultInjection, RegExp])[] = [
  ['a report is dropped', { meddle: planted.drops('reports') }, /no event is left/],
  ['work is dropped', { meddle: planted.drops('order') }, /no event is left/],
  ['shared bytes are dropped', { meddle: planted.drops('shared') }, /does not see|has .* not/],
  ['a piece gets no buffer', { meddle: planted.drops('piece') }, /piece \d of "loads" is not on/],
  ['work before its shared bytes', { meddle: planted.worksEarly }, /does not see the board/],
  ['a report before its deltas', { meddle: planted.reportsEarly }, /partials: the scheduler at/],
  ['a flush is answered early', { meddle: planted.flushesEarly }, /does not see the token/],
  ['deltas are folded twice', { meddle: planted.foldsTwice }, /partials: the scheduler at/],
  ['workers are swapped', { meddle: planted.swapsWorkers }, /partials: pull gets/],
  [
    'frames are not sent again',
    { createSession: planted.resendsNothing },
    /no event is left|at most \d+ events/,
  ],
  [
    'a packet is delivered twice',
    { createSession: deliversTwice },
    /assigned|pushes clock \d+ again/,
  ],
  ['a packet is lost with its connection', { createSession: skipsOne }, /does not see|reads/],
];

/** Seeds that expose the rarer bugs. The search starts there, and continues if a change moves the bug to other seeds. */
const firstSeeds: Readonly<Record<string, number>> = {
  'frames are not sent again': 138,
  'a packet is delivered twice': 45,
  'a packet is lost with its connection': 45,
};

for (const [name, options, words] of canaries) {
  test(`simulated scheduled runs: checkers detect an injected bug (${name})`, () => {
    const others = new Set<string>();
    const first = firstSeeds[name] ?? 1;
    for (let seed = first; seed < first + 150; seed++) {
      const { findings } = fuzzScheduled(seed, options);
      if (findings.some((finding) => words.test(finding))) return;
      findings.forEach((finding) => others.add(finding));
    }
    assert.unreachable(
      `150 seeds, and nothing was found but ${[...others].slice(0, 5).join('\n')}`,
    );
  });
}

/** A plan of the fuzz in which nothing goes wrong. */
function quietPlan(seed: number): ScheduledPlan {
  const drawn = drawScheduled(seed);
  const sending = { ...defaultSendOptions, bytesPerSecond: undefined };
  return { ...drawn, sending, clocks: 12, faults: noFaults, failure: undefined };
}

/** Duration of a plan's run with `faults`, which it survives. */
function measureDuration(plan: ScheduledPlan, faults: Partial<FaultPlan>): number {
  const { findings, finished, endMs, last } = runScheduledPlan({
    ...plan,
    faults: { ...noFaults, ...faults },
  });
  assert.equal(findings, [], last().join('\n'));
  assert.is(finished, plan.threads.length);
  return endMs;
}

test('simulated scheduled runs: in a deep control tree, bytes arrive before work and reports', () => {
  const { relayWindowBytes, batchWorkersMax } = limits;
  const threads = [1, 2, 1, 2, 1, 1, 1, 1, 1, 1, 1, 1];
  const link = { ...perfectLink, latencyMs: 1, jitterMs: 20 };
  try {
    for (let seed = 1; seed <= 8; seed++) {
      const plan = { ...quietPlan(seed), clocks: 5, threads, pushMs: threads };
      Object.assign(limits, { relayWindowBytes, batchWorkersMax });
      const unhindered = measureDuration(plan, { link });
      Object.assign(limits, { relayWindowBytes: 1, batchWorkersMax: seed });
      assert.ok(measureDuration(plan, { link }) > unhindered, `SEED=${seed}`);
    }
  } finally {
    Object.assign(limits, { relayWindowBytes, batchWorkersMax });
  }
});

const seeds = [1, 2, 3, 4];

test('simulated scheduled runs: late partials delay the run and change nothing', () => {
  for (const seed of seeds) {
    const plan = quietPlan(seed);
    const slow = { rank: 1, fromMs: 0, untilMs: Infinity, factor: 10 };
    const alone = measureDuration(plan, {});
    assert.ok(measureDuration(plan, { slowdowns: [slow] }) > alone, `SEED=${seed}`);
    const link = { ...perfectLink, latencyMs: 5, jitterMs: 20 };
    // A clock takes two ways at least, when anyone elsewhere has work.
    assert.ok(measureDuration(plan, { link }) > alone + 20, `SEED=${seed}`);
  }
});

test('simulated scheduled runs tolerate lost, duplicated and reordered packets', () => {
  for (const seed of seeds) {
    const plan = quietPlan(seed);
    const channel = { lost: 0.2, twice: 0.2, overtaking: 0.2, stale: true };
    const link = { ...perfectLink, latencyMs: 1 };
    assert.ok(
      measureDuration(plan, { channel, link }) > measureDuration(plan, { link }),
      `SEED=${seed}`,
    );
    const cut = { from: 1, to: 0, fromMs: 2, untilMs: 900 };
    const cuts = [cut, { ...cut, from: 0, to: 1, fromMs: 1500, untilMs: 2500 }];
    assert.ok(measureDuration(plan, { cuts, link }) > 900, `SEED=${seed}`);
  }
});

test('simulated scheduled runs: losing a host fails all others within the timeout', () => {
  for (const seed of seeds) {
    for (const leavesConnectionsOpen of [false, true]) {
      for (const rank of [0, 1]) {
        const plan = { ...quietPlan(seed), clocks: 100 };
        const crashes = [{ rank, atMs: 30, leavesConnectionsOpen }];
        const faults = { ...noFaults, link: { ...perfectLink, latencyMs: 1 }, crashes };
        // Every seed checks that faults name the lost host and the awaited event.
        const ran = runScheduledPlan({ ...plan, faults });
        assert.equal(ran.findings, [], ran.last().join('\n'));
        assert.is(ran.faults, plan.threads.length - 1, `SEED=${seed}`);
        assert.ok(ran.endMs < 30 + timeouts.peerTimeoutMs + timeouts.recoveryMs, `${ran.endMs} ms`);
      }
    }
  }
});

test.run();
