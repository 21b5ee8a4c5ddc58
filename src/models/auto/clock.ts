// The time budget of auto. Its decisions must be the same on all hosts, so the clock is read only after each trial, when
// the hosts agree on it.
import { maxBy, minBy } from '../../base/lists.ts';
import { collective } from '../../base/collective.ts';
import type { Session } from '../core/model.ts';

export type BudgetClock = {
  /** 0 once the job is asked to end. */
  readonly secondsLeft: number;
  /** Updates `secondsLeft`, and returns the longest of the hosts' times for a trial. All hosts must call this. */
  agree(trialSeconds: number): Promise<number>;
};

export async function startBudgetClock(
  { host, world }: Session,
  budgetSeconds: number,
): Promise<BudgetClock> {
  const endMs = performance.now() + 1000 * budgetSeconds;
  const clock = {
    secondsLeft: budgetSeconds,
    async agree(trialSeconds: number) {
      const left = host.endedBy === undefined ? (endMs - performance.now()) / 1000 : 0;
      const all = await collective(world, 'budget', (comm) =>
        comm.allGather({ left, trialSeconds }),
      );
      clock.secondsLeft = minBy(all, (each) => each.left);
      return maxBy(all, (each) => each.trialSeconds);
    },
  };
  await clock.agree(0);
  return clock;
}
