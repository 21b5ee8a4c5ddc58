// The landmarks of a kernel machine: a few of the training rows, scaled. Rows of words or categories are mostly zeros, so
// their nonzero entries are listed by column (assembly/models/rbf.ts), and no cost grows with landmarks × vocabulary.
import { listIndices } from '../../../../base/lists.ts';
import { createPrng } from '../../../../base/prng.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import { panelBytes } from '../../../../engine/memory/bindings/linalg/gemm.ts';
import { takeSamples } from '../../../core/holdout/subset.ts';
import type { ColumnFacts, Session, TrainedModel } from '../../../core/model.ts';
import { appendPointsProgram, type Scaling } from '../../../core/parallel/points.ts';
import { isMostlyZeros } from '../../../core/parallel/rows.ts';
import { toAddresses } from '../../../core/solver/buffers.ts';
import { runLocal } from '../../../core/train/run.ts';
import { tensorAddress } from '../../../core/warm-start/warm-start-checks.ts';
import { getResamplingWeights } from '../../../resample.ts';
import type { KernelFacts } from '../../shared/facts.ts';
import { listLandmarkEntries, rbfStride, type Landmarks, type Prepared } from './program.ts';

/** Puts `count` rows first, drawn without replacement, and by their weights (Efraimidis and Spirakis 2006). */
function drawRows(
  rows: number,
  {
    count,
    randomState,
    weights,
  }: { count: number; randomState: number; weights: Float64Array | undefined },
): Int32Array {
  const { below, uniform } = createPrng(randomState);
  const order = listIndices(rows);
  if (weights !== undefined) {
    const keys = weights.map((weight) => -Math.log(1 - uniform()) / weight);
    return order.sort((a, b) => keys[a]! - keys[b]!);
  }
  for (let i = 0; i < count; i++) {
    const other = i + below(rows - i);
    [order[i], order[other]] = [order[other]!, order[i]!];
  }
  return order;
}

/** `rows`: the landmarks before their scaling. */
export type Drawn = { readonly rows: Samples; readonly landmarks: Landmarks };

export async function drawLandmarks(
  session: Session,
  data: Samples,
  {
    scaling,
    randomState,
    maxCount,
  }: { readonly scaling: Scaling; readonly randomState: number; readonly maxCount: number },
): Promise<Drawn> {
  const count = Math.min(maxCount, data.rows);
  const weights = getResamplingWeights(session.host.arena, data);
  const order = drawRows(data.rows, { count, randomState, weights });
  const rows = takeSamples(session.host.arena, data, order.subarray(0, count).sort());
  const request = { data: rows, options: { ...scaling, before: 0 } };
  if (!isMostlyZeros(data)) {
    const { points } = toAddresses((await runLocal(session, appendPointsProgram, request)).buffers);
    return { rows, landmarks: { ...scaling, count, points } };
  }
  const { buffers } = await runLocal(session, listLandmarkEntries, request);
  const { points, starts, owners } = toAddresses(buffers);
  const lists = { starts, owners, entries: buffers.starts[data.columns]! };
  return { rows, landmarks: { ...scaling, count, points, lists } };
}

/** The sum of the landmarks' squared distances from the centre. */
export function sumCentredSquares({ host }: Session, { rows, landmarks }: Drawn): number {
  const { count, points, lists, centres, scales } = landmarks;
  const d = rows.columns;
  return lists
    ? host.kernels.landmarks_spread(count, d, centres, scales, lists.starts, points)
    : host.kernels.f32_sum_squares(count * d, points);
}

/** Computes what every comparison with the landmarks needs. */
export function prepareLandmarks(
  { host: { arena, kernels } }: Session,
  landmarks: Landmarks,
  { columns, gamma }: { readonly columns: number; readonly gamma: number },
): Prepared {
  const { count, points, lists } = landmarks;
  const norms = arena.allocate(rbfStride(count) * 8);
  arena.wipe(norms, rbfStride(count) * 8);
  if (lists) {
    kernels.landmarks_norms(lists.entries, lists.owners, points, norms);
    return { ...landmarks, gamma, norms, panels: 0 };
  }
  const panels = arena.allocate(panelBytes(columns, count));
  kernels.rows_squares(count, columns, points, norms);
  kernels.gemm_pack(1, columns, count, columns * 4, points, panels);
  return { ...landmarks, gamma, norms, panels };
}

/** The tensors and facts with which a model stores its landmarks. */
export function storeLandmarks({ count, points, centres, scales, lists }: Landmarks) {
  const own = lists ? { starts: lists.starts, owners: lists.owners } : { centres };
  return {
    facts: { landmarks: count, ...(lists && { entries: lists.entries }) },
    tensors: { landmarks: points, scales, ...own },
  };
}

export function locateLandmarks(trained: TrainedModel<ColumnFacts & KernelFacts>): Landmarks {
  const { landmarks: count, entries } = trained.facts;
  const at = (name: string) => tensorAddress(trained, name);
  const common = { count, points: at('landmarks'), scales: at('scales') };
  return entries === undefined
    ? { ...common, centres: at('centres') }
    : { ...common, centres: 0, lists: { starts: at('starts'), owners: at('owners'), entries } };
}
