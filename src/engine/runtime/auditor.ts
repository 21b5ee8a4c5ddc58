// The auditor: measures the real staleness of reads, and detects reads beyond their bound.
//
// It counts from ground truth. In an audited run every push adds 1 to its worker's row of a ledger table, through
// the same delta log and the same fold as every other update. So a read of the ledger shows how many of each worker's
// clocks the tables really contain, independent of the gates.
import { limits } from '../../base/limits.ts';
import type { Policy } from '../parameter-server/freshness.ts';
import { requiredClock } from '../parameter-server/freshness.ts';

/** Number of clocks by which a read at `clock` lags if it sees `minSeen` clocks of the slowest worker. */
export function computeLag(clock: number, minSeen: number): number {
  return Math.min(limits.lagsMax, Math.max(0, clock - minSeen));
}

/** Counts a read in `lags`: lags[k] is the number of reads that lagged by k clocks. */
export function countLag(lags: number[], lag: number): void {
  while (lags.length <= lag) lags.push(0);
  lags[lag]! += 1;
}

export type StalenessViolation = {
  readonly worker: number;
  readonly clock: number;
  readonly required: number;
  /** Absent for rows whose owner stated only the slowest writer's clock. */
  readonly writer?: number;
  readonly seen: number;
};

/** Checks a read against its bound. Returns a violation for the first worker whose required updates are missing. */
export function findStalenessViolation(
  policy: Policy,
  read: { readonly worker: number; readonly clock: number; readonly ledger: ArrayLike<number> },
): StalenessViolation | undefined {
  const required = requiredClock(policy, read.clock);
  for (let writer = 0; writer < read.ledger.length; writer++) {
    const seen = read.ledger[writer] ?? 0;
    if (seen < required) return { worker: read.worker, clock: read.clock, required, writer, seen };
  }
  return undefined;
}

export function formatViolation(violation: StalenessViolation): string {
  const { worker, clock, required, writer, seen } = violation;
  const source = writer === undefined ? 'another host' : `worker ${writer}`;
  return (
    `worker ${worker} at clock ${clock} read a table with ${seen} clocks of ${source}, ` +
    `its bound promises ${required}: this is a bug in Perpetuum, please report it with the command`
  );
}
