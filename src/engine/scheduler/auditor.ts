// Audits a schedule: detects two conflicting items that are in flight at the same time.
//
// The auditor does not trust the scheduler. It is told when each item begins and ends, and checks every pair in flight
// with the program's own rule. That rule uses correlations from the data or parts of a grid, never a cache or a filter.
import { SystemError } from '../../base/errors.ts';

/** The reason why `a` and `b` may not be in flight at once; undefined when they may. */
export type ConflictRule = (a: number, b: number) => string | undefined;

export type ScheduleAuditor = {
  /** @throws ERR_SCHEDULE when one of `items` conflicts with another, or with one in flight. */
  began(phase: number, items: ArrayLike<number>): void;
  ended(phase: number): void;
  /** Number of pairs that were checked. */
  readonly pairs: number;
};

const remedy =
  'filter such pairs out of what your schedule dispatches, or lower its threshold or depth; ' +
  'with a built-in schedule, this is a bug in Perpetuum: please report it with the command';

export function createScheduleAuditor(rule: ConflictRule): ScheduleAuditor {
  const inFlight = new Map<number, readonly number[]>();
  let pairs = 0;
  const check = (one: { phase: number; item: number }, other: { phase: number; item: number }) => {
    pairs += 1;
    const reason = one.item === other.item ? 'they are the same' : rule(other.item, one.item);
    if (reason === undefined) return;
    const where =
      one.phase === other.phase
        ? `phase ${one.phase} has`
        : `phases ${other.phase} and ${one.phase} have`;
    const what = `${other.item} and ${one.item} in flight at once`;
    throw new SystemError('ERR_SCHEDULE', `${where} ${what}: ${reason}; ${remedy}`);
  };
  return {
    get pairs() {
      return pairs;
    },
    began(phase, items) {
      const started = Array.from(items);
      started.forEach((item, i) => {
        for (const [number, others] of inFlight) {
          for (const other of others) check({ phase, item }, { phase: number, item: other });
        }
        for (let k = 0; k < i; k++) check({ phase, item }, { phase, item: started[k]! });
      });
      inFlight.set(phase, started);
    },
    ended(phase) {
      inFlight.delete(phase);
    },
  };
}
