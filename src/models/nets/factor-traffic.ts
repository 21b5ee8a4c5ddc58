// Decides whether hosts exchange gradients as factors (factors.ts), and counts the bytes that this saves.
import { formatBytes } from '../../base/format.ts';
import { collective } from '../../base/collective.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Session, TrainRequest } from '../core/model.ts';
import { countLocalRows } from '../core/parallel/rows.ts';
import { chooseFactors, sumTraffic, type FactorExchange } from './factors.ts';
import { countBatchRows, type NetOptions } from './state.ts';

/** Returns the options with `factors` set, if some layers' factors take fewer bytes than their weights. */
export async function planFactorExchange(
  { world, say }: Session,
  { data, policy }: Pick<TrainRequest<Samples>, 'data' | 'policy'>,
  options: NetOptions,
): Promise<NetOptions> {
  const { together: isHostWide, optimizer, net } = options;
  if (world.size === 1) return options;
  const hostRows = await collective(world, 'batches', (comm) =>
    comm.allGather(countLocalRows(data)),
  );
  const maxRows = countBatchRows({ data, options }, Math.max(...hostRows));
  const factors = chooseFactors(net, {
    hosts: world.size,
    most: maxRows,
    staleness: policy.staleness,
  });
  if (factors === undefined) return options;
  // Factors do not work with AdaRevision, whose steps depend on all earlier gradients that a row's owner has seen.
  // Nor with unbounded staleness: slots would be overwritten too early.
  const blockers = [
    ...(isHostWide ? [] : ['--partitions']),
    ...(optimizer === 'adarevision' ? ['--optimizer adarevision'] : []),
    ...(policy.consistency === 'async' ? ['--consistency async'] : []),
  ];
  if (blockers.length === 0) return { ...options, factors };
  const hint = `factors would be fewer bytes, but not with ${blockers.join(' and ')}`;
  say?.(`${formatLayers(factors)}: hosts send weights; ${hint}`);
  return options;
}

const formatLayers = ({ layers }: FactorExchange) => `layer ${layers.map((l) => l + 1).join(', ')}`;

export function reportTraffic({ world, say }: Session, options: NetOptions, steps: number): void {
  const { net, factors, batchSize } = options;
  if (factors === undefined) return;
  const saved = sumTraffic(net, factors, world.size, batchSize / world.size);
  const [sent, instead] = [saved.factors, saved.weights].map((bytes) => formatBytes(steps * bytes));
  say?.(
    `${formatLayers(factors)}: a host has sent about ${sent} of factors instead of ${instead} of weights`,
  );
}
