// svm --kernel rbf: a linear machine on each row's RBF similarity ("likeness") to a few landmark rows (Nyström's
// method). It therefore scales to as many rows as a linear machine.
//
//   z(x) = Σ_j β_j exp(−γ ‖s (x − c) − l_j‖²) + b        l: `landmarks` rows of the training data; s, c: scales, centres
//
// γ and λ are tuned on held-out rows, unless they are given.
import { refuse } from '../../../../base/errors.ts';
import { createPrng } from '../../../../base/prng.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import { cutSamples } from '../../../../engine/dataset/rows/cut.ts';
import { holdBack } from '../../../metrics/splits.ts';
import { gemmWorkBytes, panelBytes } from '../../../core/work-sizes.ts';
import { tensorAt } from '../../../core/begin.ts';
import type { Learnt } from '../../../core/learnt.ts';
import { truthOf } from '../../../core/evaluate.ts';
import type { Session, TrainedModel, TrainRequest } from '../../../core/model.ts';
import type { ValuesOf } from '../../../core/options.ts';
import { bufferOf, runHere } from '../../../core/run.ts';
import { countEffectiveRows, weightOf } from '../../../core/weighing.ts';
import { scalesOf } from '../../../core/parallel/moments.ts';
import { neighboursPlace, type Scaling } from '../../../core/parallel/points.ts';
import { pickSampleRows } from '../../../core/row-sample.ts';
import { getResamplingWeights, resampleSamples } from '../../../resample.ts';
import { takeSamples } from '../../../core/subset.ts';
import type { svmOptions } from '../options.ts';
import { likenessRows, strideFor, turnPoints, type Points } from './program.ts';
import { call } from '../../../core/parallel/call.ts';

type Values = ValuesOf<typeof svmOptions>;
export type SvmRequest = TrainRequest<Samples, Values>;
type TrainLinear = (session: Session, request: SvmRequest) => Promise<Learnt>;

/** The facts that an RBF machine adds to a linear machine's. */
export type KernelFacts = {
  readonly kernel: 'rbf';
  readonly gamma: number;
  readonly landmarks: number;
  readonly features: number;
};

export const isKernel = ({ facts }: Pick<TrainedModel, 'facts'>): boolean =>
  facts['kernel'] === 'rbf';

/** Number of rows and of landmarks used for tuning γ and λ. */
const judges = { rows: 2000, landmarks: 200 } as const;
/** The tuning grid: γ times the rows' total variance, and λ as a fraction of its default. */
const tried = { widths: [0.3, 1, 3, 9], penalties: [1, 0.1] } as const;
/** Gap tolerances: for tuning, and the default for the final training. Tighter ones hardly change held-out scores. */
const roughly = 0.05;
export const kernelTolerance = 0.01;
/** Rows per prediction batch: their kernel values must fit in memory. */
const atOnce = 1 << 15;

/** Mean squared distance of the scaled rows from their centre. */
function varianceOf({ host }: Session, { points, count }: Omit<Points, 'gamma'>, columns: number) {
  return host.kernels.f32_sum_squares(count * columns, points) / Math.max(1, count) || 1;
}

/** Puts `count` rows first, drawn without replacement, and by their weights (Efraimidis and Spirakis 2006). */
function drawRows(
  rows: number,
  { count, seed, weights }: { count: number; seed: number; weights: Float64Array | undefined },
): Int32Array {
  const { below, uniform } = createPrng(seed);
  const order = Int32Array.from({ length: rows }, (_, row) => row);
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

async function drawPoints(
  session: Session,
  data: Samples,
  {
    scaling,
    seed,
    most,
  }: { readonly scaling: Scaling; readonly seed: number; readonly most: number },
): Promise<Omit<Points, 'gamma'>> {
  const count = Math.min(most, data.rows);
  const weights = getResamplingWeights(session.host.arena, data);
  const order = drawRows(data.rows, { count, seed, weights });
  const rows = takeSamples(session.host.arena, data, order.subarray(0, count).sort());
  const run = await runHere(session, neighboursPlace, {
    data: rows,
    options: { ...scaling, before: 0 },
  });
  return { ...scaling, points: bufferOf(run, 'points'), count };
}

type Turned = Points & Readonly<Record<'norms' | 'panels' | 'turned' | 'inverse', number>>;

async function turn(session: Session, data: Samples, points: Points): Promise<Turned> {
  const run = await runHere(session, turnPoints, { data, options: points });
  const of = (name: string) => bufferOf(run, name);
  const places = { norms: of('norms'), panels: of('panels'), inverse: of('turned') };
  return { ...points, ...places, turned: of('turnedPanels') };
}

/** Converts the rows to samples of RBF similarities, with one column per landmark. */
async function likenessOf(
  session: Session,
  data: Samples,
  points: Omit<Turned, 'inverse'>,
): Promise<Samples> {
  const run = await runHere(session, likenessRows, { data, options: points });
  const stride = strideFor(points.count);
  let at = bufferOf(run, 'features');
  const blocks = data.blocks.map((block) => {
    const x = at;
    at += block.rows * stride * 4;
    return { ...block, x, nonzeros: 0, rowStart: 0, index: 0, value: 0 };
  });
  const { schema: _, spill: __, image: ___, ...known } = data;
  const shape = { storage: 'f32', columns: points.count, stride, scale: 1, nonzeros: 0 } as const;
  return { ...known, ...shape, columnNames: [], blocks };
}

/** Accuracy of a linear machine on the kernel values in `data`. */
type Score = (session: Session, learnt: Learnt, data: Samples) => Promise<number>;

type Chosen = { readonly gamma: number; readonly lambda: number };

/** Tunes γ and λ on a sample of the rows. */
async function choose(
  session: Session,
  request: SvmRequest,
  { scaling, train, score }: { readonly scaling: Scaling; train: TrainLinear; score: Score },
): Promise<Chosen> {
  const { data: all, options, seed } = request;
  const { arena } = session.host;
  const { gamma, lambda = 1 / weightOf(all) } = options;
  if (gamma !== undefined && options.lambda !== undefined) return { gamma, lambda };
  const mark = arena.mark();
  const count = Math.min(all.rows, judges.rows);
  const some = pickSampleRows(arena, all, count);
  const data = takeSamples(arena, all, some);
  const { train: learning, held } = holdBack(
    { rows: count, labels: truthOf(arena, data) },
    { share: 0.25, seed },
  );
  const [own, others] = [learning, held].map((rows) => takeSamples(arena, data, rows)) as [
    Samples,
    Samples,
  ];
  const points = await drawPoints(session, own, { scaling, seed, most: judges.landmarks });
  // Rows that stand for the weighted ones: for the variance, and for the scores.
  const [typical, scored] = [
    resampleSamples(arena, own, judges.rows),
    resampleSamples(arena, others, judges.rows),
  ];
  const spread =
    typical === own
      ? points
      : await drawPoints(session, typical, { scaling, seed, most: judges.rows });
  const variance = varianceOf(session, spread, data.columns);
  const widths = gamma === undefined ? tried.widths.map((width) => width / variance) : [gamma];
  const shares = options.lambda === undefined ? tried.penalties : [1];
  let best = { gamma: widths[0]!, lambda, right: -1 };
  for (const width of widths) {
    const turned = await turn(session, own, { ...points, gamma: width });
    const [near, judged] = [
      await likenessOf(session, own, turned),
      await likenessOf(session, scored, turned),
    ];
    for (const share of shares) {
      // Scale λ so that n λ is the same as in the training on all rows.
      const penalty = (share * lambda * countEffectiveRows(all)) / countEffectiveRows(own);
      const plain = { ...options, lambda: penalty, calibrationFolds: 0 };
      const learnt = await train(session, {
        ...request,
        data: near,
        options: plain,
        tolerance: roughly,
      });
      const right = await score(session, learnt, judged);
      if (right > best.right) best = { gamma: width, lambda: share * lambda, right };
    }
  }
  const { right: _, ...chosen } = best;
  arena.release(mark);
  return chosen;
}

/** Converts the weights w of the whitened features φ to weights of the kernel values: β = L⁻ᵀ w. */
function turnBack(
  session: Session,
  { count, inverse }: Turned,
  weights: number,
  width: number,
): number {
  const { arena, kernels } = session.host;
  const [at, panels] = [
    arena.allocate(count * width * 4 + 64),
    arena.allocate(panelBytes(count, width)),
  ];
  kernels.gemm_pack(0, count, width, width * 4, weights, panels);
  const work = arena.allocate(gemmWorkBytes);
  call({ kernels }, 'gemm', {
    transposed: 1,
    add: 0,
    m: count,
    n: width,
    k: count,
    aBytes: strideFor(count) * 4,
    A: inverse,
    panels,
    cBytes: width * 4,
    C: at,
    work,
  });
  return at;
}

/** Trains a machine with a kernel; `train` and `score` are the functions of the linear machine. */
export async function trainKernel(
  session: Session,
  request: SvmRequest,
  how: { readonly width: number; train: TrainLinear; score: Score },
): Promise<Learnt> {
  const { data, options, seed } = request;
  if (session.world.size > 1)
    refuse('--kernel rbf compares all rows with some of them: use one host');
  const [scales, centres] = await scalesOf(session, data, options.standardize);
  const scaling = { centres, scales };
  const { gamma, lambda } = await choose(session, request, { ...how, scaling });
  const drawn = await drawPoints(session, data, { scaling, seed, most: options.landmarks });
  const turned = await turn(session, data, { ...drawn, gamma });
  const near = await likenessOf(session, data, turned);
  const learnt = await how.train(session, {
    ...request,
    data: near,
    options: { ...options, lambda },
    tolerance: request.tolerance ?? kernelTolerance,
  });
  const places = learnt.tensors as Readonly<Record<string, number>>;
  const facts: Omit<KernelFacts, 'features'> = { kernel: 'rbf', gamma, landmarks: drawn.count };
  return {
    ...learnt,
    facts: { ...learnt.facts, ...facts },
    tensors: {
      ...places,
      weights: turnBack(session, turned, places['weights']!, how.width),
      landmarks: drawn.points,
      ...scaling,
    },
  };
}

/**
 * Calls `use` for each batch of rows, with the machine's linear part and the batch's RBF kernel values.
 * The result of `use` must not point into the arena: the batch's memory is released after each call.
 */
export async function onLikeness<T>(
  session: Session,
  trained: TrainedModel,
  data: Samples,
  use: (linear: TrainedModel, near: Samples) => Promise<T>,
): Promise<readonly T[]> {
  const { arena, kernels } = session.host;
  const { landmarks: count, gamma, features } = trained.facts as KernelFacts;
  const points = tensorAt(trained, 'landmarks');
  const stride = strideFor(count);
  const [norms, panels] = [arena.allocate(stride * 4), arena.allocate(panelBytes(features, count))];
  kernels.rows_squares(count, features, points, norms);
  kernels.gemm_pack(1, features, count, features * 4, points, panels);
  const scaling = { centres: tensorAt(trained, 'centres'), scales: tensorAt(trained, 'scales') };
  const options = { ...scaling, points, count, gamma, norms, panels, turned: 0 };
  const { kernel: _, ...facts } = trained.facts;
  const linear = { ...trained, facts: { ...facts, features: count, storage: 'f32', scale: 1 } };
  const found: T[] = [];
  for (let first = 0; first < data.rows; first += atOnce) {
    const mark = arena.mark();
    const last = Math.min(first + atOnce, data.rows);
    const blocks = cutSamples(arena, { ...data, first: 0 }, { first, last });
    const some = { ...data, rows: last - first, first: 0, blocks };
    found.push(await use(linear, await likenessOf(session, some, options)));
    arena.release(mark);
  }
  return found;
}
