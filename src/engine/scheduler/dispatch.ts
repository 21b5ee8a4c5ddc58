// Picks variables that may be updated at the same time. Takes candidates, best first: a candidate joins the next
// phase unless it is correlated with a variable already picked, or with one in flight.
//
//   candidate k is kept  ⇔  |corr(k, j)| < ρ  for all j kept before it and all j in flight
//
// The choice is greedy, so only a variable in flight can cause the best candidate to be rejected.
//
// The dispatcher tracks which variables are in flight. It takes candidates from a source: local pickers (schedule.ts),
// or pickers on other threads and hosts (shards.ts).
import { SystemError } from '../../base/errors.ts';
import type { Prng } from '../../base/prng.ts';
import type { Correlations } from './correlations.ts';

export type Rejection = {
  readonly variable: number;
  /** The conflicting variable that caused the rejection; `correlation` is the correlation between the two. */
  readonly because: number;
  readonly correlation: number;
  /** Location of the conflicting variable: in the same `phase`, or in an earlier phase that is still in `flight`. */
  readonly where: 'phase' | 'flight';
};

/** Maximum number of rejections that a phase lists; `turnedDown` counts all. */
const rejectionsMax = 64;

type Filtered = {
  readonly kept: Int32Array;
  /** Candidates that are not updated: rejected, or surplus. */
  readonly left: Int32Array;
  readonly rejected: readonly Rejection[];
  readonly turnedDown: number;
};

/** Correlation of a pair if it is too strong, else undefined. @throws ERR_PROGRAM if it is unknown */
function conflict(correlations: Correlations, j: number, k: number): number | undefined {
  const correlation = correlations.between(j, k);
  if (correlation === undefined) {
    const what = `schedule: the correlation of variables ${j} and ${k} is not known`;
    const remedy = 'before next(), note() the moments of what candidates() returns';
    throw new SystemError('ERR_PROGRAM', `${what}; ${remedy}`);
  }
  return Math.abs(correlation) >= correlations.threshold ? correlation : undefined;
}

/** Without `correlations` nothing is filtered. */
function filterCandidates(
  candidates: Int32Array,
  want: number,
  against: {
    readonly correlations: Correlations | undefined;
    readonly inFlight: ReadonlySet<number>;
  },
): Filtered {
  const { correlations, inFlight } = against;
  const kept: number[] = [];
  const left: number[] = [];
  const rejected: Rejection[] = [];
  let turnedDown = 0;
  const judge = (variable: number): Rejection | undefined => {
    if (correlations === undefined) return undefined;
    const others = [
      ['flight', inFlight],
      ['phase', kept],
    ] as const;
    for (const [where, set] of others) {
      for (const because of set) {
        const correlation = conflict(correlations, because, variable);
        if (correlation !== undefined) return { variable, because, correlation, where };
      }
    }
    return undefined;
  };
  for (const variable of candidates) {
    const rejection = kept.length < want ? judge(variable) : undefined;
    if (rejection !== undefined) {
      turnedDown += 1;
      if (rejected.length < rejectionsMax) rejected.push(rejection);
    }
    if (rejection === undefined && kept.length < want) kept.push(variable);
    else left.push(variable);
  }
  return { kept: Int32Array.from(kept), left: Int32Array.from(left), rejected, turnedDown };
}

export type Phase = {
  readonly number: number;
  /** Variables to update at once; never empty. */
  readonly picked: Int32Array;
  /** Priorities of the picked variables; 0 if the schedule has none. */
  readonly priorities: Float64Array;
  /** The first rejected candidates; `turnedDown` counts all. */
  readonly rejected: readonly Rejection[];
  readonly turnedDown: number;
};

type Flight = { readonly picker: number; readonly picked: Int32Array };

/** Phases that have begun and not ended. */
function createFlights(depth: number) {
  const flights = new Map<number, Flight>();
  const inFlight = new Set<number>();
  return {
    inFlight: inFlight as ReadonlySet<number>,
    get full() {
      return flights.size > depth;
    },
    begin(number: number, flight: Flight) {
      flights.set(number, flight);
      for (const variable of flight.picked) inFlight.add(variable);
    },
    end(number: number, changes: number): Flight {
      const flight = flights.get(number);
      if (flight === undefined) {
        throw new SystemError('ERR_PROGRAM', `schedule: phase ${number} is not in flight`);
      }
      if (flight.picked.length !== changes) {
        const rule = `schedule: phase ${number} has ${flight.picked.length} variables`;
        throw new SystemError('ERR_PROGRAM', `${rule}, got ${changes} changes`);
      }
      flights.delete(number);
      for (const variable of flight.picked) inFlight.delete(variable);
      return flight;
    },
  };
}

/** Candidates of one picker, best first. */
export type Pool = { readonly picker: number; readonly candidates: Int32Array };

/** Supplies candidates, and takes unused ones back. */
export type Source = {
  /** Up to `count` candidates of the next range that has some. */
  draw(prng: Prng, count: number, inFlight: ReadonlySet<number>): Pool | undefined;
  /** Returns candidates of a pool that did not become part of the phase. */
  back(picker: number, left: Iterable<number>): void;
  learn(picker: number, picked: Int32Array, changes: Float64Array): void;
  priority(picker: number, variable: number): number;
};

export type DispatchOptions = {
  readonly want: number;
  /** Maximum variables per phase: `want`, or the size of the largest block. */
  readonly most: number;
  readonly depth: number;
  readonly correlations: Correlations | undefined;
  /** Number of candidates per phase. If undefined, it adapts to the number of recent rejections. */
  readonly pool: number | undefined;
  /** Number of ranges that the source draws from in turns. */
  readonly ranges: number;
};

/**
 * Estimates how many candidates are needed to fill a phase, capped at 2 × `want`. More would be wasteful: each
 * candidate needs its correlations with all others, and in most data few pairs are rejected.
 */
function createPoolSize({ want, correlations, pool }: DispatchOptions) {
  /** Exponential moving average of rejections per phase. */
  let usual = want;
  return {
    get size() {
      if (pool !== undefined || correlations === undefined) return pool ?? want;
      return Math.min(2 * want, want + Math.ceil(1.5 * usual) + 1);
    },
    learn: (turnedDown: number) => void (usual += 0.25 * (turnedDown - usual)),
  };
}

export function createDispatcher(source: Source, options: DispatchOptions) {
  const { most, depth, correlations, ranges } = options;
  const flights = createFlights(depth);
  const poolSize = createPoolSize(options);
  let number = 0;
  let pool: Pool | undefined;
  /** Number of consecutive ranges whose candidates were all rejected. Reset when a phase ends. */
  let blocked = 0;
  const isFull = () => flights.full || blocked >= ranges;
  const draw = (prng: Prng) => source.draw(prng, poolSize.size, flights.inFlight);
  const unknown = ({ candidates }: Pool) =>
    correlations?.unknown([...flights.inFlight, ...candidates], candidates.length) ?? [];
  /** Begins a phase with candidates of a pool; undefined if all were rejected. */
  const begin = ({ picker, candidates }: Pool): Phase | undefined => {
    const against = { correlations, inFlight: flights.inFlight };
    const { kept, left, ...turned } = filterCandidates(candidates, most, against);
    poolSize.learn(turned.turnedDown);
    const priorities = Float64Array.from(kept, (variable) => source.priority(picker, variable));
    source.back(picker, left);
    if (kept.length === 0) return undefined;
    const phase = { number, picked: kept, priorities, ...turned };
    flights.begin(number, { picker, picked: kept });
    number += 1;
    return phase;
  };
  return {
    inFlight: flights.inFlight,
    get poolSize() {
      return poolSize.size;
    },
    /** Candidates that the next phase will be made of. */
    get pending(): Iterable<number> {
      return pool?.candidates ?? [];
    },
    candidates(prng: Prng): Int32Array {
      if (correlations === undefined || isFull()) return new Int32Array(0);
      pool ??= draw(prng);
      return pool === undefined ? new Int32Array(0) : Int32Array.from(unknown(pool));
    },
    next(prng: Prng): Phase | undefined {
      while (!isFull()) {
        const own = pool ?? draw(prng);
        pool = undefined;
        if (own === undefined) return undefined;
        const phase = begin(own);
        if (phase !== undefined) return phase;
        blocked += 1;
        if (isFull()) return undefined;
        pool = draw(prng);
        if (pool === undefined || unknown(pool).length > 0) return undefined;
      }
      return undefined;
    },
    done(phase: number, changes: Float64Array): void {
      const { picker, picked } = flights.end(phase, changes.length);
      blocked = 0;
      source.learn(picker, picked, changes);
    },
    /** Gives the drawn candidates back to the source, when their priorities are out of date. */
    dropPool(): void {
      if (pool !== undefined) source.back(pool.picker, pool.candidates);
      pool = undefined;
    },
  };
}
