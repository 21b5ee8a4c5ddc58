// Finds the time or clock from which a training stays near the optimum.
import type { SimulatedPolicy } from '../../../jobs/job.ts';

type Moment = SimulatedPolicy['objectives'][number];

/**
 * The x value at which the objective falls to `near` for the last time, by linear interpolation; Infinity if it ends
 * above `near`. The first crossing would be unreliable, since the objective is noisy while steps are large.
 */
export function findConvergencePoint(
  { objectives }: SimulatedPolicy,
  near: number,
  readX: (moment: Moment) => number,
): number {
  const at = objectives.findLastIndex(({ objective }) => objective > near);
  const [before, after] = [objectives[at], objectives[at + 1]];
  if (after === undefined) return Infinity;
  if (before === undefined) return readX(after);
  const share = (before.objective - near) / (before.objective - after.objective);
  return readX(before) + share * (readX(after) - readX(before));
}
