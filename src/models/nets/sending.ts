// Decides whether hosts exchange gradients as factors (factors.ts), and counts the bytes that this saves.
import { bytesText } from '../../base/format.ts';
import { together } from '../../base/together.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Session, TrainRequest } from '../core/model.ts';
import { rowsHere } from '../core/parallel/rows.ts';
import { chooseFactors, savedBytes, type Factors } from './factors.ts';
import { countBatchRows, type NetOptions } from './state.ts';

/** Returns the options with `factors` set, if some layers' factors take fewer bytes than their weights. */
export async function withFactors(
  { world, say }: Session,
  { data, policy }: Pick<TrainRequest<Samples>, 'data' | 'policy'>,
  options: NetOptions,
): Promise<NetOptions> {
  const { together: isCrew, optimizer, net } = options;
  if (world.size === 1) return options;
  const all = await together(world, 'batches', (talk) => talk.exchange(rowsHere(data)));
  const most = countBatchRows({ data, options }, Math.max(...all));
  const factors = chooseFactors(net, { hosts: world.size, most, staleness: policy.staleness });
  if (factors === undefined) return options;
  // Factors do not work with AdaRevision, whose steps depend on all earlier gradients that a row's owner has seen.
  // Nor with unbounded staleness: slots would be overwritten too early.
  const other = [
    ...(isCrew ? [] : ['--partitions']),
    ...(optimizer === 'adarevision' ? ['--optimizer adarevision'] : []),
    ...(policy.consistency === 'async' ? ['--consistency async'] : []),
  ];
  if (other.length === 0) return { ...options, factors };
  const less = `factors would be fewer bytes, but not with ${other.join(' and ')}`;
  say?.(`${layersOf(factors)}: hosts send weights; ${less}`);
  return options;
}

const layersOf = ({ layers }: Factors) => `layer ${layers.map((l) => l + 1).join(', ')}`;

export function tellSaved({ world, say }: Session, options: NetOptions, steps: number): void {
  const { net, factors, batchSize } = options;
  if (factors === undefined) return;
  const saved = savedBytes(net, factors, world.size, batchSize / world.size);
  const [sent, instead] = [saved.factors, saved.weights].map((bytes) => bytesText(steps * bytes));
  say?.(
    `${layersOf(factors)}: a host has sent about ${sent} of factors instead of ${instead} of weights`,
  );
}
