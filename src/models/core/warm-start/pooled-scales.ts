// Updates the column scales of a model that takes gradient steps, which diverge on values far outside them. A series of
// batches keeps the moments of all rows so far. Any other warm start keeps the saved ones, unless they come from fewer rows
// and are far too narrow.
import type { Session, TrainedModel } from '../model.ts';
import { listMeasuredColumns, rareShare } from '../parallel/moments.ts';
import type { WarmBatch } from './axes.ts';
import { measureColumns } from './open-scales.ts';

/** A saved deviation is too narrow if that of all rows is this many times as large. */
export const narrowRatio = 4;

type Spread = { readonly mean: number; readonly deviation: number };
/** `share`: the weight of the batch among all rows so far. */
export type Pooling = { readonly share: number; readonly isIncremental?: boolean | undefined };

/** The spread of the earlier rows and the batch together; undefined if the saved one stays. */
export function pool(
  saved: Spread,
  batch: Spread,
  { share, isIncremental }: Pooling,
): Spread | undefined {
  const shift = batch.mean - saved.mean;
  const deviation = Math.sqrt(
    (1 - share) * (saved.deviation ** 2 + share * shift ** 2) + share * batch.deviation ** 2,
  );
  if (!isIncremental && deviation <= narrowRatio * saved.deviation) return undefined;
  // Rounding removes the bits that depend on the number of hosts.
  return { mean: Math.fround(saved.mean + share * shift), deviation: Math.fround(deviation) };
}

export function planPooling({ facts }: TrainedModel, { data, isIncremental }: WarmBatch): Pooling {
  const share = data.rows / (data.rows + (facts.seenWeight ?? Infinity));
  return { isIncremental, share: isIncremental || share > 0.5 ? share : 0 };
}

/** Moves the scaling of the columns that had one. Columns of mostly zeros stay uncentred. */
export async function poolColumns(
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
