// Picks variables that may be updated at the same time. Takes candidates, best first: a candidate joins the next
// phase unless it is correlated with a variable already picked, or with one in flight.
//
//   candidate k is kept  ⇔  |corr(k, j)| < ρ  for all j kept before it and all j in flight
//
// The choice is greedy, so only a variable in flight can cause the best candidate to be rejected.
//
// The dispatcher tracks which variables are in flight. It takes candidates from a source: local pickers (schedule.ts),
// or pickers on other threads and hosts (shards.ts).
import { trapTurnedDown } from '../../base/renamed-fields.ts';
import { SystemError } from '../../base/errors.ts';
import type { Prng } from '../../base/prng.ts';
import type { Correlations } from './correlations.ts';

export type Rejection = {
  readonly variable: number;
  /** The conflicting variable that caused the rejection; `correlation` is the correlation between the two. */
  readonly conflictsWith: number;
  readonly correlation: number;
  /** Location of the conflicting variable: in the same `phase`, or in an earlier phase that is still in `active`. */
  readonly where: 'phase' | 'flight';
};

/** Maximum number of rejections that a phase lists; `rejectedCount` counts all. */
const rejectionsMax = 64;

type FilterResult = {
  readonly accepted: Int32Array;
  /** Candidates that are not updated: rejected, or surplus. */
  readonly left: Int32Array;
  readonly rejected: readonly Rejection[];
  readonly rejectedCount: number;
};

/** Correlation of a pair if it is too strong, else undefined. @throws ERR_PROGRAM if it is unknown */
function findConflict(correlations: Correlations, j: number, k: number): number | undefined {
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
  phaseSize: number,
  filter: {
    readonly correlations: Correlations | undefined;
    readonly inFlight: ReadonlySet<number>;
  },
): FilterResult {
  const { correlations, inFlight } = filter;
  const accepted: number[] = [];
  const left: number[] = [];
  const rejected: Rejection[] = [];
  let rejectedCount = 0;
  const findRejection = (variable: number): Rejection | undefined => {
    if (correlations === undefined) return undefined;
    const others = [
      ['flight', inFlight],
      ['phase', accepted],
    ] as const;
    for (const [where, set] of others) {
      for (const conflictsWith of set) {
        const correlation = findConflict(correlations, conflictsWith, variable);
        if (correlation !== undefined) return { variable, conflictsWith, correlation, where };
      }
    }
    return undefined;
  };
  for (const variable of candidates) {
    const rejection = accepted.length < phaseSize ? findRejection(variable) : undefined;
    if (rejection !== undefined) {
      rejectedCount += 1;
      if (rejected.length < rejectionsMax) rejected.push(rejection);
    }
    if (rejection === undefined && accepted.length < phaseSize) accepted.push(variable);
    else left.push(variable);
  }
  return {
    accepted: Int32Array.from(accepted),
    left: Int32Array.from(left),
    rejected,
    rejectedCount,
  };
}

/** The variables that a schedule has chosen to update together. */
export type Phase = {
  readonly number: number;
  /** Variables to update at once; never empty. */
  readonly picked: Int32Array;
  /** Priorities of the picked variables; 0 if the schedule has none. */
  readonly priorities: Float64Array;
  /** The first rejected candidates; `rejectedCount` counts all. */
  readonly rejected: readonly Rejection[];
  readonly rejectedCount: number;
};

type ActivePhase = { readonly picker: number; readonly picked: Int32Array };

export type DispatcherState = {
  readonly number: number;
  readonly blocked: number;
  readonly meanRejections: number;
  readonly pool: Pool | undefined;
  readonly phases: readonly (readonly [number, ActivePhase])[];
};

/** Phases that have begun and not ended. */
function createActivePhases(depth: number) {
  const phases = new Map<number, ActivePhase>();
  const inFlight = new Set<number>();
  const begin = (number: number, active: ActivePhase) => {
    phases.set(number, active);
    for (const variable of active.picked) inFlight.add(variable);
  };
  return {
    inFlight: inFlight as ReadonlySet<number>,
    get full() {
      return phases.size > depth;
    },
    begin,
    save: () => [...phases],
    restore(saved: DispatcherState['phases']): void {
      phases.clear();
      inFlight.clear();
      for (const [number, active] of saved) begin(number, active);
    },
    end(number: number, changes: number): ActivePhase {
      const active = phases.get(number);
      if (active === undefined) {
        throw new SystemError('ERR_PROGRAM', `schedule: phase ${number} is not in flight`);
      }
      if (active.picked.length !== changes) {
        const rule = `schedule: phase ${number} has ${active.picked.length} variables`;
        throw new SystemError('ERR_PROGRAM', `${rule}, got ${changes} changes`);
      }
      phases.delete(number);
      for (const variable of active.picked) inFlight.delete(variable);
      return active;
    },
  };
}

/** Candidates of one picker, best first. */
export type Pool = { readonly picker: number; readonly candidates: Int32Array };

/** Supplies candidates, and takes unused ones back. */
export type CandidateSource = {
  /** Up to `count` candidates of the next range that has some. */
  draw(prng: Prng, count: number, inFlight: ReadonlySet<number>): Pool | undefined;
  /** Returns candidates of a pool that did not become part of the phase. */
  putBack(picker: number, left: Iterable<number>): void;
  recordChanges(picker: number, picked: Int32Array, changes: Float64Array): void;
  priority(picker: number, variable: number): number;
};

export type DispatchOptions = {
  readonly targetPhaseSize: number;
  /** `targetPhaseSize`, or the size of the largest block. */
  readonly most: number;
  readonly depth: number;
  readonly correlations: Correlations | undefined;
  /** Number of candidates per phase. If undefined, it adapts to the number of recent rejections. */
  readonly poolSize: number | undefined;
  /** Number of ranges that the source draws from in turns. */
  readonly ranges: number;
};

/**
 * Estimates how many candidates are needed to fill a phase, capped at 2 × `targetPhaseSize`. More would be wasteful: each
 * candidate needs its correlations with all others, and in most data few pairs are rejected.
 */
function createPoolSize({ targetPhaseSize, correlations, poolSize }: DispatchOptions) {
  /** Exponential moving average of rejections per phase. */
  let meanRejections = targetPhaseSize;
  return {
    get size() {
      if (poolSize !== undefined || correlations === undefined) return poolSize ?? targetPhaseSize;
      return Math.min(2 * targetPhaseSize, targetPhaseSize + Math.ceil(1.5 * meanRejections) + 1);
    },
    save: () => meanRejections,
    restore: (saved: number) => void (meanRejections = saved),
    learn: (rejectedCount: number) =>
      void (meanRejections += 0.25 * (rejectedCount - meanRejections)),
  };
}

/** The phases in flight, and the filter through which a pool becomes one of them. */
function createPhaseTracker(source: CandidateSource, options: DispatchOptions) {
  const { most, depth, correlations } = options;
  const phases = createActivePhases(depth);
  const poolSize = createPoolSize(options);
  let number = 0;
  return {
    phases,
    poolSize,
    /** Begins a phase with candidates of a pool; undefined if all were rejected. */
    begin({ picker, candidates }: Pool): Phase | undefined {
      const filter = { correlations, inFlight: phases.inFlight };
      const { accepted, left, ...rejections } = filterCandidates(candidates, most, filter);
      poolSize.learn(rejections.rejectedCount);
      const priorities = Float64Array.from(accepted, (variable) =>
        source.priority(picker, variable),
      );
      source.putBack(picker, left);
      if (accepted.length === 0) return undefined;
      const phase = trapTurnedDown({ number, picked: accepted, priorities, ...rejections });
      phases.begin(number, { picker, picked: accepted });
      number += 1;
      return phase;
    },
    save: () => ({ number, phases: phases.save(), meanRejections: poolSize.save() }),
    restore(state: DispatcherState): void {
      ({ number } = state);
      phases.restore(state.phases);
      poolSize.restore(state.meanRejections);
    },
  };
}

export function createDispatcher(source: CandidateSource, options: DispatchOptions) {
  const { correlations, ranges } = options;
  const { phases, poolSize, begin, save, restore } = createPhaseTracker(source, options);
  let pool: Pool | undefined;
  /** Number of consecutive ranges whose candidates were all rejected. Reset when a phase ends. */
  let blocked = 0;
  const isFull = () => phases.full || blocked >= ranges;
  const draw = (prng: Prng) => source.draw(prng, poolSize.size, phases.inFlight);
  const unknown = ({ candidates }: Pool) =>
    correlations?.unknown([...phases.inFlight, ...candidates], candidates.length) ?? [];
  return {
    inFlight: phases.inFlight,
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
        const drawn = pool ?? draw(prng);
        pool = undefined;
        if (drawn === undefined) return undefined;
        const phase = begin(drawn);
        if (phase !== undefined) return phase;
        blocked += 1;
        if (isFull()) return undefined;
        pool = draw(prng);
        if (pool === undefined || unknown(pool).length > 0) return undefined;
      }
      return undefined;
    },
    done(phase: number, changes: Float64Array): void {
      const { picker, picked } = phases.end(phase, changes.length);
      blocked = 0;
      source.recordChanges(picker, picked, changes);
    },
    /** Gives the drawn candidates back to the source, when their priorities are out of date. */
    dropPool(): void {
      if (pool !== undefined) source.putBack(pool.picker, pool.candidates);
      pool = undefined;
    },
    save: (): DispatcherState => structuredClone({ ...save(), blocked, pool }),
    restore(state: DispatcherState): void {
      restore(state);
      ({ blocked, pool } = state);
    },
  };
}
