// Hosts that may lose each other, derived from the fault plan alone: hosts that could not hear each other for about as
// long as it takes to give a peer up. No other hosts may.
import type { FaultPlan } from '../../../src/engine/simulator/faults.ts';

export type Timeouts = {
  /** Without a sign of life for so long a peer is given up. */
  readonly peerTimeoutMs: number;
  /** Most that it takes to hear from a peer again, once nothing stands in the way. */
  readonly recoveryMs: number;
};

type Interval = { readonly fromMs: number; readonly untilMs: number };

export type AllowedLoss = { readonly a: number; readonly b: number; readonly reason: string };

/** Intervals whose gaps are too short to recover in count as one. */
function longest(intervals: readonly Interval[], recoveryMs: number): number {
  const sorted = [...intervals].sort((a, b) => a.fromMs - b.fromMs || a.untilMs - b.untilMs);
  let most = 0;
  let fromMs = -Infinity;
  let untilMs = -Infinity;
  for (const next of sorted) {
    if (next.fromMs > untilMs + recoveryMs) fromMs = next.fromMs;
    untilMs = Math.max(untilMs, next.untilMs);
    most = Math.max(most, untilMs - fromMs);
  }
  return most;
}

/** Pairs of hosts that may lose each other under the plan. Crashes are reported to checkers when they happen. */
export function listAllowedLosses(
  plan: FaultPlan,
  size: number,
  patience: Timeouts,
): readonly AllowedLoss[] {
  const { peerTimeoutMs, recoveryMs } = patience;
  const found: AllowedLoss[] = [];
  for (let a = 0; a < size; a++) {
    for (let b = a + 1; b < size; b++) {
      const between = plan.cuts.filter(
        ({ from, to }) => (from === a && to === b) || (from === b && to === a),
      );
      const slow = plan.slowdowns.filter(({ rank }) => rank === a || rank === b);
      const deafMs = longest([...between, ...slow], recoveryMs);
      if (deafMs + recoveryMs < peerTimeoutMs) continue;
      found.push({ a, b, reason: `cut off or too slow for ${deafMs.toFixed(0)} ms` });
    }
  }
  return found;
}
