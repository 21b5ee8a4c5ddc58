// How many clocks a round of the replicated tables covers, and how far workers run ahead of it. The slower the rounds are, the
// more clocks each covers: an adaptive communication period (Wang and Joshi 2019). Pure.
//
//   clocks   … applied │ the round under way: ≤ maxPeriod │ computed meanwhile: ≤ overlap │
//                      └────────────────────────── ≤ lag + 1 ────────────────────────────┘
import type { Range } from '../../../base/ranges.ts';

export type Pace = {
  readonly clocks: number;
  readonly passClocks: number;
  /** True if the user has bounded the staleness. */
  readonly isExplicit: boolean;
  readonly maxPeriod: number;
  readonly overlap: number;
  /** A worker may begin clock c when the rounds of c − lag clocks have been applied. */
  readonly lag: number;
  /** The lag at both ends of a training, and at the end of each pass. From there it rises by 1 in `rampClocks` clocks. */
  readonly endLag: number;
  readonly passLag: number;
  readonly rampClocks: number;
};

const [periodMax, endLagMax, rampClocksMax] = [16, 4, 4];

/**
 * Half of an explicit staleness is lag, and the other half is left for the periods of rare rows. Otherwise the lag is as long as
 * accuracy allows. All hosts correct the same error, so a late merge overshoots, and the more so the more hosts there are. They
 * tolerate a long period, but hardly any overlap: its steps correct once more what the round under way has corrected.
 */
export function choosePace(
  { clocks, passClocks, hosts }: Readonly<Record<'clocks' | 'passClocks' | 'hosts', number>>,
  { staleness, isExplicit }: { readonly staleness: number; readonly isExplicit: boolean },
): Pace {
  const fit = (count: number) => Math.max(1, Math.min(periodMax, Math.floor(count)));
  const least = Math.ceil(staleness / 2);
  const maxPeriod = fit(passClocks / (4 * hosts));
  const tolerated = isExplicit ? 1 : fit(passClocks / hosts ** 3);
  const overlap = Math.max(least, tolerated);
  const lag = isExplicit ? least : maxPeriod + overlap - 1;
  const endLag = Math.min(least, endLagMax);
  const ramp = {
    endLag,
    passLag: Math.max(endLag, tolerated),
    rampClocks: Math.min(hosts - 1, rampClocksMax),
  };
  return { clocks, passClocks, isExplicit, maxPeriod, overlap, lag, ...ramp };
}

/**
 * Copies drift apart fastest at the start, and after the end nothing corrects an overshoot. Any pass may turn out to be the last,
 * but each halving of the lag costs a round trip, so the others end with the overlap that the hosts tolerate.
 */
function computeLag(pace: Pace, clock: number): number {
  const { clocks, passClocks, lag, endLag, passLag, rampClocks } = pace;
  const rise = (distance: number) => Math.floor(Math.max(0, distance) / rampClocks);
  const inRun = endLag + rise(Math.min(clock, clocks - 1 - clock));
  return Math.min(lag, inRun, passLag + rise(passClocks - 1 - (clock % passClocks)));
}

/** True if a worker may begin `clock` while the round of `span` is not applied yet. */
export const mayBegin = (pace: Pace, span: Range, clock: number): boolean =>
  clock < span.last + pace.overlap && clock - span.first <= computeLag(pace, clock);

/** The clocks of a round: at most `period`, within one pass, and leaving room to compute the next ones meanwhile. */
export function planSpan(pace: Pace, first: number, period: number): Range {
  let last = first + 1;
  const fits = (clocks: number) =>
    clocks <= period && clocks + Math.min(clocks, pace.overlap) <= computeLag(pace, last) + 1;
  while (last % pace.passClocks !== 0 && fits(last + 1 - first)) last += 1;
  return { first, last };
}

/** The period that a host asks for, if its workers have finished `clock` clocks when the round of `span` ends. */
export function adaptPeriod(pace: Pace, period: number, span: Range, clock: number): number {
  const shorter = Math.max(1, clock - span.last, Math.floor(0.75 * period));
  return Math.min(pace.maxPeriod, mayBegin(pace, span, clock) ? shorter : 2 * period);
}
