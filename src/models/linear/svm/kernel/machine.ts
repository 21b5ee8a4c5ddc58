// svm --kernel rbf: a linear machine on each row's RBF similarity to a few landmark rows (Nyström's
// method). It therefore scales to as many rows as a linear machine.
//
//   z(x) = Σ_j β_j exp(−γ ‖s (x − c) − l_j‖²) + b        l: `landmarks` rows of the training data; s, c: scales, centres
//
// γ and C are tuned on held-out rows, unless they are given (tuning.ts).
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import { sliceSamples } from '../../../../engine/dataset/rows/slice.ts';
import { GEMM_WORK_BYTES, panelBytes } from '../../../../engine/memory/bindings/linalg/gemm.ts';
import type { FitResult } from '../../../core/train/fit-result.ts';
import type { Session, TrainedModel, TrainRequest, ColumnFacts } from '../../../core/model.ts';
import type { OptionValues } from '../../../core/options/options.ts';
import { runPass } from '../../../core/train/pass.ts';
import { runLocal } from '../../../core/train/run.ts';
import { computeMeanAndStdDev } from '../../../core/parallel/moments.ts';
import type { Scaling } from '../../../core/parallel/points.ts';
import type { svmOptions } from '../options.ts';
import {
  drawLandmarks,
  locateLandmarks,
  prepareLandmarks,
  storeLandmarks,
  type Drawn,
} from './landmarks.ts';
import { rbfRows, rbfStride, whitenPoints, type Prepared } from './program.ts';
import { callKernel, toAddresses } from '../../../core/solver/buffers.ts';
import type { SvmFacts, KernelFacts } from '../../shared/facts.ts';

type Values = OptionValues<typeof svmOptions>;
export type SvmRequest = TrainRequest<Samples, Values & { readonly lambda: number }>;
type TrainLinear = (session: Session, request: SvmRequest) => Promise<FitResult<SvmFacts>>;

/** With a larger γ, all distinct rows have the similarity 0 as well. */
const maxPointGamma = 1e30;

/** γ for the scaled rows, which the model stores, from that of the option. */
export const toPointGamma = (gamma: number, { rangeFactor = 1 }: Scaling): number =>
  Math.min(maxPointGamma, gamma / rangeFactor ** 2);

export const isKernelModel = (trained: TrainedModel): trained is TrainedModel<KernelFacts> =>
  trained.facts.kernel === 'rbf';

/** The default gap. A tighter one hardly changes held-out scores. */
export const kernelTolerance = 0.01;
/** Rows per prediction batch: their kernel values must fit in memory. */
const batchRows = 1 << 15;

type WhitenedPoints = Prepared & Readonly<Record<'turned' | 'inverse', number>>;

export async function whiten(
  session: Session,
  { rows: data, landmarks }: Drawn,
  gamma: number,
): Promise<WhitenedPoints> {
  const prepared = prepareLandmarks(session, landmarks, { columns: data.columns, gamma });
  const compared = await runLocal(session, rbfRows, { data, options: { ...prepared, turned: 0 } });
  const options = { count: data.rows, kernelValues: compared.buffers.features.byteOffset };
  const run = await runLocal(session, whitenPoints, { data, options });
  const { turned, turnedPanels } = toAddresses(run.buffers);
  return { ...prepared, inverse: turned, turned: turnedPanels };
}

/** Converts the rows to samples of RBF similarities, with one column per landmark. */
export async function computeRbfFeatures(
  session: Session,
  data: Samples,
  points: Omit<WhitenedPoints, 'inverse'>,
): Promise<Samples> {
  const run = await runPass(session, rbfRows, { data, options: points });
  const stride = rbfStride(points.count);
  let at = run.buffers.features.byteOffset;
  const blocks = data.blocks.map((block) => {
    const x = at;
    at += block.rows * stride * 4;
    return { ...block, x, nonzeros: 0, rowStart: 0, index: 0, value: 0 };
  });
  const { schema: _, spill: __, image: ___, ...base } = data;
  const shape = { storage: 'f32', columns: points.count, stride, scale: 1, nonzeros: 0 } as const;
  return { ...base, ...shape, columnNames: [], blocks };
}

/** As in scikit-learn: `auto` is 1 / columns, and `scale` also divides by the variance of all cells. */
export async function resolveGamma(
  session: Session,
  { data, options }: TrainRequest<Samples, Values>,
  { scales, rangeFactor = 1 }: Scaling,
) {
  const { gamma, standardize } = options;
  if (gamma !== 'scale') return gamma === 'auto' ? 1 / data.columns : gamma;
  const { means, deviations } = await computeMeanAndStdDev(session, data);
  for (const { column, offset } of data.columnOffsets ?? []) means[column]! += offset;
  if (standardize) means.fill(0);
  const factors = session.host.arena.f32.subarray(scales / 4);
  const center = means.reduce((sum, mean) => sum + mean, 0) / data.columns;
  const squares = means.reduce(
    (sum, mean, j) =>
      sum + ((factors[j]! / rangeFactor) * deviations[j]!) ** 2 + (mean - center) ** 2,
    0,
  );
  return 1 / (squares || 1);
}

/** Converts the weights w of the whitened features φ to weights of the kernel values: β = L⁻ᵀ w. */
function unwhitenWeights(
  session: Session,
  { count, inverse }: WhitenedPoints,
  weights: number,
  width: number,
): number {
  const { arena, kernels } = session.host;
  const [at, panels] = [
    arena.allocate(count * width * 4 + 64),
    arena.allocate(panelBytes(count, width)),
  ];
  kernels.gemm_pack(0, count, width, width * 4, weights, panels);
  const work = arena.allocate(GEMM_WORK_BYTES);
  callKernel({ kernels }, 'gemm', {
    transposed: 1,
    add: 0,
    m: count,
    n: width,
    k: count,
    aBytes: rbfStride(count) * 4,
    A: inverse,
    panels,
    cBytes: width * 4,
    C: at,
    work,
  });
  return at;
}

/** Trains a machine with a kernel; `train` is that of the linear machine. */
export async function trainKernel(
  session: Session,
  request: SvmRequest,
  linear: { readonly width: number; readonly scaling: Scaling; train: TrainLinear },
): Promise<FitResult<SvmFacts>> {
  const { data, options, randomState } = request;
  const { scaling } = linear;
  const gamma = toPointGamma((await resolveGamma(session, request, scaling))!, scaling);
  const drawn = await drawLandmarks(session, data, {
    scaling,
    randomState,
    maxCount: options.landmarks,
  });
  const whitened = await whiten(session, drawn, gamma);
  const rbfFeatures = await computeRbfFeatures(session, data, whitened);
  const fitResult = await linear.train(session, {
    ...request,
    data: rbfFeatures,
    tol: request.tol ?? kernelTolerance,
  });
  const tensors = fitResult.tensors as Readonly<Record<string, number>>;
  const stored = storeLandmarks(drawn.landmarks);
  const facts: KernelFacts = { kernel: 'rbf', gamma, ...stored.facts };
  return {
    ...fitResult,
    facts: { ...fitResult.facts, ...facts },
    tensors: {
      ...tensors,
      weights: unwhitenWeights(session, whitened, tensors['weights']!, linear.width),
      ...stored.tensors,
    },
  };
}

/**
 * Calls `use` for each batch of rows, with the machine's linear part and the batch's RBF kernel values.
 * The result of `use` must not point into the arena: the batch's memory is released after each call.
 */
export async function mapRbfBatches<T>(
  session: Session,
  trained: TrainedModel<ColumnFacts & SvmFacts & KernelFacts>,
  data: Samples,
  use: (linear: TrainedModel<ColumnFacts & SvmFacts>, rbfFeatures: Samples) => Promise<T>,
): Promise<readonly T[]> {
  const { arena } = session.host;
  const { landmarks: count, gamma, features: columns } = trained.facts;
  const prepared = prepareLandmarks(session, locateLandmarks(trained), { columns, gamma });
  const options = { ...prepared, turned: 0 };
  const { kernel: _, ...facts } = trained.facts;
  const linear = {
    ...trained,
    facts: { ...facts, features: count, storage: 'f32' as const, scale: 1 },
  };
  const results: T[] = [];
  for (let first = 0; first < data.rows; first += batchRows) {
    const mark = arena.mark();
    const last = Math.min(first + batchRows, data.rows);
    const blocks = sliceSamples(arena, { ...data, first: 0 }, { first, last });
    const batch = { ...data, rows: last - first, first: 0, blocks };
    results.push(await use(linear, await computeRbfFeatures(session, batch, options)));
    arena.release(mark);
  }
  return results;
}
