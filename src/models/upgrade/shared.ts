// What earlier releases did differently for all models of samples.
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import { keepCounts } from '../core/holdout/divide-counts.ts';
import type { Session, TrainRequest } from '../core/model.ts';
import { clearCorrelation, correlateMargins } from '../core/prepare/base-margin.ts';
import { measureLabelScale } from '../core/prepare/label-scaling.ts';
import type { OldCheckpoint, Upgrade } from './upgrade.ts';

/** The rows without what the training has ignored so far. The queries of a ranking are no split. */
export function upgradeRows({ data, options }: TrainRequest<Dataset>, old: OldCheckpoint): Dataset {
  if (data.kind !== 'samples') return data;
  const byRow: Samples = {
    ...(old.predates('dividedCounts') ? keepCounts(data) : data),
    ...(old.predates('storedSettings') && { ignoresCopies: true }),
    ...(old.predates('copiesOnDisk') && data.spill && { ignoresCopies: true }),
    ...(old.predates('copyBags') && { bagsIgnoreCopies: true }),
  };
  if (!old.predates('innerSplits')) return byRow;
  const { groups, times: _, weights, ...rows } = byRow;
  const scope = old.predates('weightsAtLoad') ? 'loss' : 'training';
  return {
    ...rows,
    ...(groups && options['task'] === 'ranking' && { groups }),
    ...(weights && { weights: { ...weights, scope } }),
  } satisfies Samples;
}

/** 2.0.0 took margins for the log odds of the positive class, unless they clearly rose with the other. */
export async function hadNegatedMargins(session: Session, data: Dataset, old: OldCheckpoint) {
  const wasGuessed = old.predates('fixedMargins') && !old.predates('dividedCounts');
  if (!wasGuessed || data.kind !== 'samples') return false;
  const correlation = await correlateMargins(session, data);
  return correlation !== undefined && !(correlation > clearCorrelation);
}

/** Huber's δ was the scale of the labels. */
export async function keepHuberDelta(
  session: Session,
  request: TrainRequest<Samples, { readonly loss?: unknown }>,
  old: OldCheckpoint,
): Promise<Upgrade> {
  if (request.options.loss !== 'huber' || !old.predates('boundedSteps')) return {};
  const { labelScale } = await measureLabelScale(session, {
    ...request,
    options: { loss: 'huber' },
  });
  return { delta: labelScale };
}

export function listSharedSettings(data: Dataset, old: OldCheckpoint): Upgrade {
  if (data.kind !== 'samples') return {};
  const hasNumbers = [data, ...(data.targets ?? [])].some(({ labels }) => labels === 'number');
  return { ...(hasNumbers && old.predates('labelScaling') && { labelOffset: 0 }) };
}
