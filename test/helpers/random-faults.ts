// Faults drawn from a seed, for tests of many runs.
//
// They follow swarm testing (Groce et al. 2012): each kind of fault is off in half of the runs, and where it
// is on its weight is wildly uneven. A mix of everything at once would hide errors that only a few kinds together,
// or one kind alone, can show.
import { assert } from '../../src/base/assert.ts';
import type { Prng } from '../../src/base/prng.ts';
import type {
  Channel,
  Crash,
  Outage,
  FaultPlan,
  LinkModel,
  Slowdown,
} from '../../src/engine/simulator/faults.ts';
import type { ClockSkew } from '../../src/engine/simulator/virtual-time.ts';

export type Swarm = {
  readonly size: number;
  /** Faults begin before this. */
  readonly horizonMs: number;
  /** Silence after which a peer counts as lost: some cuts are longer, most are not. */
  readonly peerTimeoutMs: number;
};

/** Half of the time 0; else between `lowest` and `highest`, with equal probability for each order of magnitude. */
function swarmWeight(prng: Prng, lowest: number, highest: number): number {
  const on = prng.below(2) === 0;
  const weight = lowest * (highest / lowest) ** prng.uniform();
  return on ? weight : 0;
}

function pair(prng: Prng, size: number): readonly [number, number] {
  const a = prng.below(size);
  return [a, (a + 1 + prng.below(size - 1)) % size];
}

/** Makes `weight` items on average, each by `make`. */
function several<T>(prng: Prng, weight: number, make: () => T): T[] {
  const whole = Math.floor(weight);
  const count = whole + (prng.uniform() < weight - whole ? 1 : 0);
  return Array.from({ length: count }, make);
}

function drawCuts(prng: Prng, { size, horizonMs, peerTimeoutMs }: Swarm): readonly Outage[] {
  const longest = prng.below(4) === 0 ? 3 * peerTimeoutMs : 0.4 * peerTimeoutMs;
  const bothWays = prng.uniform();
  return several(prng, swarmWeight(prng, 0.3, 6), () => {
    const [from, to] = pair(prng, size);
    const fromMs = prng.uniform() * horizonMs;
    const untilMs = fromMs + longest * prng.uniform() ** 2;
    const cut = { from, to, fromMs, untilMs };
    return prng.uniform() < bothWays ? [cut, { ...cut, from: to, to: from }] : [cut];
  }).flat();
}

function drawSlowdowns(prng: Prng, { size, horizonMs, peerTimeoutMs }: Swarm): readonly Slowdown[] {
  const weight = swarmWeight(prng, 0.3, 4);
  const longest = prng.below(8) === 0 ? 2 * peerTimeoutMs : 0.3 * peerTimeoutMs;
  const freezes = prng.uniform();
  const slowdowns: Slowdown[] = [];
  for (let rank = 0; rank < size; rank++) {
    let fromMs = 0;
    for (let n = weight / size; n > 0 && prng.uniform() < n; n -= 1) {
      fromMs += prng.uniform() * horizonMs;
      const untilMs = fromMs + longest * prng.uniform();
      const factor = prng.uniform() < freezes ? Infinity : 1 + 200 * prng.uniform() ** 3;
      slowdowns.push({ rank, fromMs, untilMs, factor });
      fromMs = untilMs;
    }
  }
  return slowdowns.sort((a, b) => a.fromMs - b.fromMs || a.rank - b.rank);
}

function drawLink(prng: Prng): LinkModel {
  const megabytesPerSecond = swarmWeight(prng, 1, 1000);
  return {
    latencyMs: swarmWeight(prng, 0.01, 20),
    jitterMs: swarmWeight(prng, 0.01, 20),
    bytesPerMs: megabytesPerSecond === 0 ? Infinity : megabytesPerSecond * 1000,
    loss: swarmWeight(prng, 0.0001, 0.05),
  };
}

function drawChannel(prng: Prng): Channel {
  // Half of the runs have TCP's properties, and their sessions rely on them.
  const on = prng.below(2);
  return {
    lost: on * swarmWeight(prng, 0.001, 0.3),
    twice: on * swarmWeight(prng, 0.001, 0.5),
    overtaking: on * swarmWeight(prng, 0.001, 0.5),
    stale: prng.below(2) === 0,
  };
}

/** Draws the faults of a run from a seed. */
export function drawFaults(prng: Prng, swarm: Swarm): FaultPlan {
  const { size, horizonMs } = swarm;
  assert(size >= 2, 'faults are between hosts');
  const link = drawLink(prng);
  const cuts = drawCuts(prng, swarm);
  const resets = several(prng, swarmWeight(prng, 0.3, 20), () => {
    const [a, b] = pair(prng, size);
    return { a, b, atMs: prng.uniform() * horizonMs };
  });
  const channel = drawChannel(prng);
  // Crashes hide the effects of other faults, so they are rarer.
  const crashes = several(prng, swarmWeight(prng, 0.05, 1), () => {
    const crash = { rank: prng.below(size), atMs: prng.uniform() * horizonMs };
    const leavesConnectionsOpen = prng.below(2) === 0;
    const restartMs = crash.atMs + prng.uniform() * horizonMs;
    return prng.below(2) === 0
      ? { ...crash, leavesConnectionsOpen }
      : { ...crash, leavesConnectionsOpen, restartMs };
  });
  const slowdowns = drawSlowdowns(prng, swarm);
  const skews = new Map<number, ClockSkew>();
  const driftMost = swarmWeight(prng, 0.0001, 0.02);
  for (let rank = 0; rank < size && driftMost > 0; rank++) {
    const drift = driftMost * (2 * prng.uniform() - 1);
    skews.set(rank, { offsetMs: 1e6 * prng.uniform(), drift });
  }
  return { link, cuts, resets, channel, crashes: once(crashes), slowdowns, skews };
}

/** At most one crash of each host: after its restart, another run begins. */
function once(crashes: readonly Crash[]): readonly Crash[] {
  return crashes.filter(({ rank }, i) => crashes.findIndex((other) => other.rank === rank) === i);
}
