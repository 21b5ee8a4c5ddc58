// The scaling of a network's columns and target in a warm start. A series of batches keeps the moments of all rows so far.
// Any other warm start keeps the saved ones, unless they come from fewer rows and are far too narrow.
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Session, TrainedModel } from '../core/model.ts';
import { constantTolerance, listMeasuredColumns } from '../core/parallel/moments.ts';
import type { WarmBatch } from '../core/warm-start/axes.ts';
import { copyFloats, measureColumns, replaceFloats } from '../core/warm-start/open-scales.ts';
import { computeTargetStats, rareShare } from './scaling.ts';
import type { NetFacts } from './stored.ts';

/** A saved deviation is too narrow if that of all rows is this many times as large. */
const narrowRatio = 4;

type Spread = { readonly mean: number; readonly deviation: number };
/** `share`: the weight of the batch among all rows so far. */
type Pooling = Pick<WarmBatch, 'isIncremental'> & { readonly share: number };

/** The spread of the earlier rows and the batch together; undefined if the saved one stays. */
function pool(saved: Spread, batch: Spread, { share, isIncremental }: Pooling): Spread | undefined {
  const shift = batch.mean - saved.mean;
  const deviation = Math.sqrt(
    (1 - share) * (saved.deviation ** 2 + share * shift ** 2) + share * batch.deviation ** 2,
  );
  if (!isIncremental && deviation <= narrowRatio * saved.deviation) return undefined;
  // Rounding removes the bits that depend on the number of hosts.
  return { mean: Math.fround(saved.mean + share * shift), deviation: Math.fround(deviation) };
}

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

/** Moves the scaling of the columns that had one. Columns of mostly zeros stay uncentred. */
async function poolColumns(
  session: Session,
  { means, scales }: Readonly<Record<'means' | 'scales', Float32Array>>,
  { data, fitted }: WarmBatch,
  pooling: Pooling,
): Promise<void> {
  const columns = await measureColumns(session, data);
  for (const j of listMeasuredColumns(data)) {
    const { mean, variance, density, nonzeroSquare } = columns[j]!;
    const isCentred = means[j] !== 0;
    if (scales[j] === 0 || fitted.has(j) || (!isCentred && density === 0)) continue;
    const size = Math.sqrt(nonzeroSquare * Math.max(density, rareShare ** 2));
    const batch = isCentred
      ? { mean, deviation: Math.sqrt(variance) }
      : { mean: 0, deviation: size };
    const pooled = pool({ mean: means[j]!, deviation: 1 / scales[j]! }, batch, pooling);
    if (pooled) [means[j], scales[j]] = [pooled.mean, 1 / pooled.deviation];
  }
}

/** `isDense`: the first layer has a row of weights for each column. */
export async function updateScaling(
  session: Session,
  from: TrainedModel<NetFacts>,
  batch: WarmBatch,
  isDense: boolean,
): Promise<TrainedModel<NetFacts>> {
  const { arena } = session.host;
  const { data, fitted, isIncremental } = batch;
  const { facts } = from;
  const batchShare = data.rows / (data.rows + (facts.seenWeight ?? Infinity));
  const pooling = { ...batch, share: isIncremental || batchShare > 0.5 ? batchShare : 0 };
  const [means, scales] = [copyFloats(arena, from, 'means'), copyFloats(arena, from, 'scales')];
  // Pixels have one scaling for all columns, as do the columns of a network that does not standardize.
  const isShared =
    !batch.mayStandardize ||
    (data.columns > 1 && scales.every((scale, j) => scale === scales[0] && means[j] === means[0]));
  if (pooling.share > 0 && !isShared) await poolColumns(session, { means, scales }, batch, pooling);
  // The weights of a column without a scale are still random. They are needed only if the network has no others.
  const isBlind = scales.every((scale, j) => scale === 0 || fitted.has(j));
  const measured = new Set(listMeasuredColumns(data));
  const counts = [...scales.keys()].filter((j) => scales[j] === 0 && !measured.has(j));
  for (const j of counts) [means[j], scales[j]] = [0, 1];
  const opened = isBlind || !isDense ? [] : [...fitted, ...counts];
  const weights1 = opened.length > 0 ? copyFloats(arena, from, 'weights1') : undefined;
  const units = (weights1?.length ?? 0) / data.columns;
  for (const j of opened) weights1?.fill(0, j * units, (j + 1) * units);
  return {
    ...replaceFloats(arena, from, { means, scales, ...(weights1 && { weights1 }) }),
    facts: { ...facts, ...(await updateTarget(session, facts, data, pooling)) },
  };
}
