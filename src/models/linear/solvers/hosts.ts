// How several hosts divide the training of a linear model.
import type { LinkedHosts } from '../../../base/link.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { preferSingleHost } from '../../core/parallel/single-host.ts';
import { countSmallPartitions } from '../../core/parallel/small-data.ts';
import { countEntries } from '../../core/train/run.ts';
import { chooseMethod, type Objective } from './choose.ts';
import { countReplicas } from './dual/solve.ts';
import { maxWorkingSet } from './primal/layout.ts';
import { canShardVectors, countPrimalPartitions, shardedColumns } from './primal/solve.ts';
import { countOutputs, isPiecewiseLinear } from './problem.ts';

/** True if the hosts are used for their memory, even at a loss of speed. Other objectives would lose too much. */
function isMemoryBound(data: Samples, { loss, l1Ratio }: Objective): boolean {
  const isHuge =
    canShardVectors(data) && Math.min(data.columns, data.nonzeros) >= shardedColumns.always;
  return isHuge && l1Ratio === 0 && !isPiecewiseLinear(loss) && loss.kind !== 'softmax';
}

/** For `choosePartitions`. A step is a Hessian product or a pass of the dual ascent: both sum a vector of all weights. */
export function chooseLinearPartitions(
  data: Samples,
  objective: Objective,
  hosts: LinkedHosts,
): number | undefined {
  if (isMemoryBound(data, objective)) return undefined;
  const { loss } = objective;
  const { outputs } = countOutputs(data, loss);
  const isDual = chooseMethod(data, objective, 1) === 'dual';
  // The logistic ascent has no distributed form, and logistic promises the bits of one host.
  if (isDual && loss.kind === 'logistic') return 1;
  const isSerial = isDual
    ? countReplicas(data, loss) === 1
    : objective.l1Ratio > 0 && data.columns > maxWorkingSet;
  const alone = preferSingleHost(data, hosts, {
    steps: isPiecewiseLinear(loss) ? 500 : 50,
    computeNs: (countEntries(data) * (3 + outputs)) / (data.storage === 'csr' ? 2 : 8),
    roundTrips: 1,
    bytes: 8 * data.columns * outputs,
    // The serial ascent and coordinate descent on columns need the fewest passes, but all rows on one host.
    workFactor: isSerial ? 3 : 1,
  });
  // With the partitions of a single host, Newton's method gives bit-identical results. On small data it often takes
  // over from the ascent, which loses nothing by fewer partitions.
  const isSmall = countSmallPartitions(countEntries(data)) !== undefined;
  return alone ?? (isDual && !isSmall ? undefined : countPrimalPartitions(data));
}
