// Faults as data. A plan lists beforehand all faults of a run with their times; a network carries it out. Plans are
// written by hand, come from options (options.ts), or are drawn from a seed (test/helpers/random-faults.ts).
import type { Prng } from '../../base/prng.ts';
import type { ClockSkew } from './virtual-time.ts';

/** Properties of every link, at all times. */
export type LinkModel = {
  /** Latency in one direction. */
  readonly latencyMs: number;
  /** Added to the latency of each frame: uniform in [0, jitterMs). */
  readonly jitterMs: number;
  /** Rate at which a host can send, and receive, over all links together. */
  readonly bytesPerMs: number;
  /** Share of segments that are lost and sent again by TCP, which delays those behind them. */
  readonly loss: number;
};

/** A one-way outage: host `to` receives nothing from host `from`. An outage in both directions needs two entries. */
export type Outage = {
  readonly from: number;
  readonly to: number;
  readonly fromMs: number;
  readonly untilMs: number;
};

/** A connection between two hosts breaks. Each notices at a different time. */
export type Reset = { readonly a: number; readonly b: number; readonly atMs: number };

/**
 * Rates of frame-level faults within a connection. TCP has no such faults, so a plan with them needs sessions that
 * retransmit (SessionConfig.resendMs).
 */
export type Channel = {
  readonly lost: number;
  readonly twice: number;
  /** Share of frames that overtake the frame sent before them. */
  readonly overtaking: number;
  /** Frames of a replaced connection arrive after frames of the new one. */
  readonly stale: boolean;
};

export type Crash = {
  readonly rank: number;
  readonly atMs: number;
  /** True for a power cut: the host's connections are not closed, they become silent. */
  readonly leavesConnectionsOpen: boolean;
  /** Time of its restart, with empty memory. */
  readonly restartMs?: number;
};

/** A host takes `factor` times as long for everything; Infinity means a frozen process. */
export type Slowdown = {
  readonly rank: number;
  readonly fromMs: number;
  readonly untilMs: number;
  readonly factor: number;
};

export type FaultPlan = {
  readonly link: LinkModel;
  readonly cuts: readonly Outage[];
  readonly resets: readonly Reset[];
  readonly channel: Channel;
  readonly crashes: readonly Crash[];
  /** In order of time; slowdowns of one host do not overlap. */
  readonly slowdowns: readonly Slowdown[];
  readonly skews: ReadonlyMap<number, ClockSkew>;
};

/** A network without delays and faults. */
export const perfectLink: LinkModel = {
  latencyMs: 0,
  jitterMs: 0,
  bytesPerMs: Infinity,
  loss: 0,
};

export const noFaults: FaultPlan = {
  link: perfectLink,
  cuts: [],
  resets: [],
  channel: { lost: 0, twice: 0, overtaking: 0, stale: false },
  crashes: [],
  slowdowns: [],
  skews: new Map(),
};

export type TransientStragglers = {
  readonly size: number;
  /** Duration of one stall. */
  readonly stallMs: number;
  /** Share of the time in which some host stalls. */
  readonly share: number;
  readonly horizonMs: number;
};

/** Freezes one random host at a time, for a total of `share` of the time. */
export function drawTransientStragglers(prng: Prng, options: TransientStragglers): Slowdown[] {
  const { size, stallMs, share, horizonMs } = options;
  const slowdowns: Slowdown[] = [];
  // Stalls and gaps vary by ±50%, so that stalls do not synchronise with clocks.
  const gapMs = (stallMs * (1 - share)) / share;
  for (let fromMs = gapMs * prng.uniform(); fromMs < horizonMs;) {
    const untilMs = fromMs + stallMs * (0.5 + prng.uniform());
    slowdowns.push({ rank: prng.below(size), fromMs, untilMs, factor: Infinity });
    fromMs = untilMs + gapMs * (0.5 + prng.uniform());
  }
  return slowdowns;
}
