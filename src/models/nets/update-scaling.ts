// The scaling of a network's columns and target in a warm start.
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Session, TrainedModel } from '../core/model.ts';
import { constantTolerance, listMeasuredColumns } from '../core/parallel/moments.ts';
import type { WarmBatch } from '../core/warm-start/axes.ts';
import { copyFloats, replaceFloats } from '../core/warm-start/open-scales.ts';
import {
  narrowRatio,
  planPooling,
  pool,
  poolColumns,
  type Pooling,
} from '../core/warm-start/pooled-scales.ts';
import { computeTargetStats } from './scaling.ts';
import type { NetFacts } from './stored.ts';

async function updateTarget(session: Session, facts: NetFacts, data: Samples, pooling: Pooling) {
  // The deviation of constant labels is a placeholder.
  const isOpen = facts.deviation === 1;
  if (facts.task !== 'regression' || data.targets || (!isOpen && pooling.share === 0)) return {};
  // The training has not normalized the weights yet.
  const rows = data.weights?.total ?? data.rows;
  const { mean, deviation } = await computeTargetStats(session, { ...data, rows }, false, 0);
  const shift = mean - facts.mean;
  if (isOpen && deviation > 0)
    return { mean: Math.fround(mean), deviation: Math.fround(deviation) };
  if (isOpen)
    return Math.abs(shift) > constantTolerance * Math.abs(mean)
      ? { deviation: Math.fround(Math.abs(shift)) }
      : {};
  // With Huber's loss, an outlier must not set the scale.
  const reach = facts.loss === 'huber' ? 2 * narrowRatio * facts.deviation : Infinity;
  const clip = (x: number) => Math.max(-reach, Math.min(reach, x));
  return pool(facts, { mean: facts.mean + clip(shift), deviation: clip(deviation) }, pooling);
}

/**
 * The weights of a column that had no scale are still random, so they are set to 0 like those of a new column. Returns
 * undefined if the network would then have no input weights in use: its units would be alike, and learn nothing.
 */
function clearWeights(weights: Float32Array, scales: Float32Array, opened: readonly number[]) {
  const units = weights.length / scales.length;
  for (const j of opened) weights.fill(0, j * units, (j + 1) * units);
  const isInUse = (weight: number, i: number) =>
    weight !== 0 && scales[Math.floor(i / units)] !== 0;
  return weights.some(isInUse) ? weights : undefined;
}

/** `isDense`: the first layer has a row of weights for each column. */
export async function updateScaling(
  session: Session,
  from: TrainedModel<NetFacts>,
  batch: WarmBatch,
  isDense: boolean,
): Promise<TrainedModel<NetFacts>> {
  const { arena } = session.host;
  const { data, fitted } = batch;
  const { facts } = from;
  const pooling = planPooling(from, batch);
  const [means, scales] = [copyFloats(arena, from, 'means'), copyFloats(arena, from, 'scales')];
  // Pixels have one scaling for all columns, as do the columns of a network that does not standardize.
  const isShared =
    !batch.mayStandardize ||
    (data.columns > 1 && scales.every((scale, j) => scale === scales[0] && means[j] === means[0]));
  if (pooling.share > 0 && !isShared) await poolColumns(session, { means, scales }, batch, pooling);
  const measured = new Set(listMeasuredColumns(data));
  const counts = [...scales.keys()].filter((j) => scales[j] === 0 && !measured.has(j));
  for (const j of counts) [means[j], scales[j]] = [0, 1];
  const opened = isDense ? [...fitted, ...counts] : [];
  const weights1 =
    opened.length > 0 && clearWeights(copyFloats(arena, from, 'weights1'), scales, opened);
  return {
    ...replaceFloats(arena, from, { means, scales, ...(weights1 && { weights1 }) }),
    facts: { ...facts, ...(await updateTarget(session, facts, data, pooling)) },
  };
}
