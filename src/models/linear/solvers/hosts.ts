// How several hosts divide the training of a linear model.
import type { Objective } from './choose.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { countEntries } from '../../core/run.ts';
import { countPrimalPartitions } from './primal/solve.ts';

/** For `cutBy`. */
export function chooseLinearPartitions(
  data: Samples,
  _: Objective,
  hosts: number,
): number | undefined {
  const count = countPrimalPartitions(data);
  return count !== undefined && hosts > 1 && countEntries(data) < 2 ** 24 ? 1 : undefined;
}
