// Standardizes the features and labels of a factorization machine. The model keeps the transform: folded into the
// parameters, it would cancel their leading digits.
import { collective } from '../../../base/collective.ts';
import { sumBy } from '../../../base/lists.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { allocateCleared } from '../../../engine/memory/arena.ts';
import { findTensor, viewFloats, type WarmBatch } from '../../core/warm-start/axes.ts';
import { computeClassLogits } from '../../core/prepare/class-logits.ts';
import type { Session, Tensor, TrainedModel } from '../../core/model.ts';
import {
  computeMoments,
  hasUniformScale,
  listMeasuredColumns,
} from '../../core/parallel/moments.ts';
import { readLabels } from '../../core/prepare/read-labels.ts';
import { storeFloats } from '../../core/prepare/row-columns.ts';
import { countWeights, weightOf } from '../../core/prepare/sample-weights.ts';
import { countEntries } from '../../core/train/run.ts';
import { withScaledRows } from '../../linear/shared/scaled-rows.ts';
import { countFeatures, type FeatureCounts } from '../../core/parallel/feature-counts.ts';
import type { FmRequest } from './options.ts';
import type { FmSettings } from './program.ts';
import { countOutputs } from './stored.ts';
import { copyFloats, replaceFloats } from '../../core/warm-start/open-scales.ts';
import { planPooling, poolColumns } from '../../core/warm-start/pooled-scales.ts';

/** The tensors `centres` and `scales`, or none. */
type Scaling = readonly Tensor[];

/** Sparse columns with zeros are not centred. Their nonzero values get a root mean square of 1. */
async function fitScaling(session: Session, data: Samples): Promise<Scaling> {
  const { arena } = session.host;
  const [centres, scales] = [
    new Float32Array(data.columns),
    new Float32Array(data.columns).fill(1),
  ];
  const rows = data.weights?.total ?? data.rows;
  const mark = arena.mark();
  const { count, sum, squares } = await computeMoments(session, data);
  for (const j of listMeasuredColumns(data)) {
    const isCentred = data.storage !== 'csr' || count(j) > rows * (1 - 1e-9);
    const mean = isCentred ? sum(j) / rows : 0;
    const variance = squares(j) / (isCentred ? rows : count(j)) - mean ** 2;
    centres[j] = mean;
    if (variance > (1e-6 * mean) ** 2) scales[j] = Math.min(1e38, 1 / Math.sqrt(variance));
  }
  arena.release(mark);
  return Object.entries({ centres, scales }).map(([name, values]) => {
    return { name, shape: [data.columns], at: storeFloats(arena, values) };
  });
}

/** Calls `use` with the standardized rows. */
export function withScaling<T>(
  session: Session,
  data: Samples,
  scaling: Scaling,
  use: (scaled: Samples) => Promise<T>,
): Promise<T> {
  if (scaling.length === 0) return use(data);
  const { arena } = session.host;
  const [centres, scales] = scaling.map((tensor) => Float64Array.from(viewFloats(arena, tensor)));
  const store = (values: Float64Array) => {
    const at = allocateCleared(arena, values.byteLength + 32);
    arena.f64.set(values, at / 8);
    return at;
  };
  const inverses = store(scales!.map((scale) => 1 / scale));
  return withScaledRows(
    session,
    data,
    { shifts: store(centres!), factors: store(scales!), inverses },
    use,
  );
}

/** Widens the scales that are far too narrow for the batch of a warm start. The others stay, also in a series of batches. */
export async function widenScales(session: Session, from: TrainedModel, batch: WarmBatch) {
  const { arena } = session.host;
  const [means, scales] = [copyFloats(arena, from, 'centres'), copyFloats(arena, from, 'scales')];
  const { share } = planPooling(from, batch);
  if (share === 0 || scales.length === 0) return from;
  await poolColumns(session, { means, scales }, batch, { share });
  return replaceFloats(arena, from, { centres: means, scales });
}

/** Chooses the scaling, and counts the features of the scaled rows. A warm start keeps the scaling of its model. */
export async function prepareFeatures(session: Session, { data, from, options }: FmRequest) {
  const { arena } = session.host;
  const counts = arena.allocate(4 * data.columns);
  const count = async (scaling: Scaling) => {
    const peaks = allocateCleared(arena, 4 * data.columns);
    const mark = arena.mark();
    const counted = await withScaling(session, data, scaling, (rows) =>
      countFeatures(session, rows, { counts, peaks }),
    );
    arena.release(mark);
    return { ...counted, scaling };
  };
  if (from) return count(['centres', 'scales'].flatMap((name) => findTensor(from, name) ?? []));
  if (options.standardize === false) return count([]);
  if (options.standardize === undefined && data.schema === undefined && hasUniformScale(data)) {
    const raw = await count([]);
    if (raw.squaredNorm <= Math.fround(data.nonzeros / data.rows)) return raw;
  }
  return count(await fitScaling(session, data));
}

/**
 * The tensor `peaks`, or none: the magnitudes at which predictions clip the features whose values exceed 1. Each is the largest in
 * all trainings so far, but at least ⁴√n for n occurrences, where a long tail begins (`fm_penalties`).
 */
export function collectPeaks(
  { host: { arena } }: Session,
  { data, from }: FmRequest,
  { counts, peaks: at }: FeatureCounts,
): readonly Tensor[] {
  const saved = from && findTensor(from, 'peaks');
  // Without saved peaks, the range of a warm start's earlier rows is unknown.
  if (at === 0 || (from && !saved)) return saved ? [saved] : [];
  const tensor = { name: 'peaks', shape: [data.columns], at };
  const [peaks, before] = [viewFloats(arena, tensor), saved && viewFloats(arena, saved)];
  peaks.forEach((peak, j) => {
    const floor = peak && Math.sqrt(Math.sqrt(arena.i32[counts / 4 + j]!));
    peaks[j] = Math.max(peak, floor, before?.[j] ?? 0);
  });
  return [tensor];
}

/**
 * The x² from which a row's weight is reduced, or 0 if no row exceeds it. One step on such an outlier would undo what thousands
 * of rows have taught. As for the penalties, a long tail begins at
 * √n times the mean x². `earlierShare`: the rows of a warm start's model, relative to these.
 */
export function chooseOutlierSquare(
  { host: { arena } }: Session,
  data: Samples,
  { peaks, squaredNorm }: FeatureCounts,
  earlierShare: number,
): number {
  if (peaks === 0) return 0;
  const meanSquare = Math.max(1, (squaredNorm * data.rows) / countEntries(data));
  const limit = Math.max(squaredNorm, Math.sqrt((1 + earlierShare) * data.rows) * meanSquare);
  const magnitudes = arena.f32.subarray(peaks / 4, peaks / 4 + data.columns);
  return magnitudes.some((peak) => peak ** 2 > limit) ? limit : 0;
}

/** The mean and standard deviation of numeric labels, and the intercept of the best constant prediction. */
export async function measureLabels(
  session: Session,
  { data, from, keepsScales }: FmRequest,
): Promise<Pick<FmSettings, 'mean' | 'deviation' | 'initialIntercept'>> {
  const {
    host: { arena },
    world,
  } = session;
  // The deviation of constant labels is a placeholder.
  if (
    from !== undefined &&
    (keepsScales || data.classes.length > 0 || from.facts.deviation !== 1)
  ) {
    const { mean, deviation } = from.facts;
    return {
      mean,
      deviation,
      initialIntercept: [...viewFloats(arena, findTensor(from, 'intercept')!)],
    };
  }
  if (data.classes.length > 0) {
    const initialIntercept = await computeClassLogits(session, data, countOutputs(data));
    return { mean: 0, deviation: 1, initialIntercept };
  }
  const weights = countWeights(arena, data);
  const labels = readLabels(arena, data);
  const average = async (term: (label: number) => number) => {
    let sum = 0;
    for (let row = 0; row < labels.length; row++) sum += (weights?.[row] ?? 1) * term(labels[row]!);
    return (
      sumBy(await collective(world, 'labels', (comm) => comm.allGather(sum)), Number) /
      weightOf(data)
    );
  };
  // Rounding removes the bits that depend on the number of hosts.
  const mean = Math.fround(await average((label) => label));
  const deviation = Math.fround(Math.sqrt(await average((label) => (label - mean) ** 2)));
  return { mean, deviation: deviation || 1, initialIntercept: [0] };
}
