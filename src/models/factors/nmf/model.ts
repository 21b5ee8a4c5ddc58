// Non-negative matrix factorization: rows as sums of a few parts (Lee and Seung 1999).
//
//   objective   `formula` below
//
// With --sample-weight, a row of weight w counts like w rows, in D and in the penalty of W.
//
// The initial parts are random, or come from NNDSVD: the positive and negative sections of singular vectors (Boutsidis
// and Gallopoulos 2008). Both sections of each vector are used, so half as many vectors suffice (Atif et al. 2019). A
// warm start begins with the model's parts.
import { createPrng } from '../../../base/prng.ts';
import { msg } from '../../../base/message.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { checkShape, tensorAddress } from '../../core/warm-start/warm-start-checks.ts';
import { defineModel } from '../../core/define.ts';
import { chooseFactorPartitions, estimatePartitions, resolvePartitions } from '../partitions.ts';
import type { FitResult } from '../../core/train/fit-result.ts';
import type { Session, TrainedModel, TrainRequest, ColumnFacts } from '../../core/model.ts';
import { estimateBufferBytes } from '../../core/train/size-estimate.ts';
import {
  withWords,
  choice,
  integer,
  improvementTolerance,
  number,
  type Metrics,
  type OptionValues,
} from '../../core/options/options.ts';
import { sumOverParts } from '../../../engine/dataset/rows/parts.ts';
import { getReplayed } from '../../core/settings/settings.ts';
import { countEntries, resolveLimits, run } from '../../core/train/run.ts';
import { checkConvergence } from '../factorize/convergence.ts';
import { lanczosBytes, lanczosProgram } from '../pca/lanczos/program.ts';
import type { FactorizeOptions } from '../factorize/layout.ts';
import { defineCoding, encodeRows, factorize, relativeError } from '../factorize/codes.ts';
import { factorizeRows } from '../factorize/program.ts';
import { summarizeParts, computePartShares, listParts } from './parts.ts';
import { lockStepUnusedOptions } from '../../core/options/unused.ts';
import { weightsOption } from '../../core/prepare/sample-weights.ts';
import { countRowPartitions } from '../../core/parallel/partition-count.ts';

const defaultLimits = { passes: 500, tolerance: 1e-5 };

const options = {
  nComponents: integer('number of components', { default: 10, min: 1, max: 1000 }),
  betaLoss: choice(
    'frobenius: half the squared error between X and W H; kullback-leibler: for counts',
    ['frobenius', 'kullback-leibler'],
  ),
  solver: withWords(
    choice(
      'coordinate: coordinate descent; multiplicative: slower, always used with --beta-loss ' +
        'kullback-leibler',
      ['coordinate', 'multiplicative'],
    ),
    { cd: 'coordinate', mu: 'multiplicative' },
  ),
  init: choice(
    'initialization; nndsvd: non-negative double SVD; nndsvda: with the mean for zeros',
    ['nndsvd', 'nndsvda', 'random'],
  ),
  lambda: number('regularization strength λ', { default: 0, min: 0, max: 1e9 }),
  l1Ratio: number('L1 fraction α of the regularization; L1 gives sparse factors', {
    default: 0,
    min: 0,
    max: 1,
  }),
  ...weightsOption,
};

type NmfFacts = {
  readonly rank: number;
  readonly loss: FactorizeOptions['loss'];
  readonly lambda: number;
  readonly l1Ratio: number;
  readonly shares: readonly number[];
};

const splitPenalty = ({ lambda, l1Ratio }: Pick<NmfFacts, 'lambda' | 'l1Ratio'>) => ({
  l1: lambda * l1Ratio,
  l2: lambda * (1 - l1Ratio),
});

/** Initial parts, rank × d: the positive and negative sections of the singular vectors, by descending value. */
async function initializeNndsvd(
  session: Session,
  data: Samples,
  { rank, seed, partitions }: Readonly<Record<'rank' | 'seed' | 'partitions', number>>,
): Promise<number> {
  const prng = createPrng(seed);
  const { arena } = session.host;
  const { columns: d } = data;
  const components = Math.min(d, Math.floor(rank / 2) + 1);
  const allocateFilled = (value: number) => {
    const at = arena.allocate((d + 4) * 4);
    arena.f32.fill(value, at / 4, at / 4 + d + 4);
    return at;
  };
  const zeros = allocateFilled(0);
  const runResult = await run(session, lanczosProgram, {
    data,
    partitions,
    options: {
      components,
      scales: allocateFilled(1),
      means: zeros,
      origin: zeros,
      initialVectors: 0,
      passes: 6,
      tolerance: 0.1,
      gaps: data.storage === 'f32',
    },
  });
  const [, , ...values] = runResult.buffers.values;
  const { vectors } = runResult.buffers;
  const parts = arena.allocate(rank * d * 4);
  const { f32 } = arena;
  f32.fill(0, parts / 4, parts / 4 + rank * d);
  for (let t = 0; t < rank; t++) {
    const from = Math.ceil(t / 2);
    const sign = t % 2 === 1 || t === 0 ? 1 : -1;
    const size = Math.sqrt(Math.max(0, values[Math.min(from, components - 1)]!));
    const part = f32.subarray(parts / 4 + t * d, parts / 4 + (t + 1) * d);
    let squares = 0;
    for (let j = 0; j < d && from < components; j++) {
      const value = Math.max(0, sign * vectors[from * d + j]!);
      part[j] = size * value;
      squares += value ** 2;
    }
    // Random numbers, if a vector lacks such a section, or if there are more parts than sections.
    if (!(squares > 1e-4))
      for (let j = 0; j < d; j++) part[j] = (size * prng.uniform()) / Math.sqrt(d);
  }
  return parts;
}

/** Options of nmf: w and H are not negative, and have the same penalty. */
const nmfOptions = { atoms: false, signed: false, coder: 'lasso', nonzeros: 0 } as const;

/** Computes the codes w of rows for the model's parts. */
function computeCodes(session: Session, trained: TrainedModel<NmfFacts>, data: Samples) {
  const { rank, loss, ...penalty } = trained.facts;
  const solverOptions = {
    rank,
    loss,
    solver: 'coordinate',
    first: tensorAddress(trained, 'parts'),
  } as const;
  return encodeRows(session, data, { ...nmfOptions, ...solverOptions, ...splitPenalty(penalty) });
}

/** The error metric: the total KL divergence of X from W H for that loss, else the relative error ‖X − W H‖ / ‖X‖. */
const computeErrorMetric = (loss: NmfFacts['loss'], lossValue: number, squares: number): Metrics =>
  loss === 'kullback-leibler'
    ? { divergence: lossValue }
    : { error: relativeError(lossValue, squares) };

type Request = TrainRequest<Samples, OptionValues<typeof options>>;

async function trainRows(session: Session, request: Request): Promise<FitResult<NmfFacts>> {
  const { data, options: modelOptions, seed, from } = request;
  const { partitions: _, ...limits } = resolveLimits(session, request, defaultLimits);
  const partitions = resolvePartitions(session, request);
  const { nComponents: rank, betaLoss: loss, lambda, l1Ratio, solver } = modelOptions;
  if (from !== undefined) checkShape(from, 'rank', rank, 'n-components');
  const fresh = from === undefined;
  let first = fresh ? 0 : tensorAddress(from, 'parts');
  if (fresh && modelOptions.init !== 'random')
    first = await initializeNndsvd(session, data, { rank, seed, partitions });
  const leastGain = Number(getReplayed(request, 'minGain') ?? 0);
  const solverOptions = { rank, loss, solver, first, fresh, batchSize: 0, ...limits, leastGain };
  const result = await factorize(session, data, {
    seed,
    partitions,
    stepNs: countEntries(data) * rank,
    options: {
      ...nmfOptions,
      ...solverOptions,
      ...splitPenalty(modelOptions),
      ...(fresh && modelOptions.init === 'nndsvda' && { fillsZeros: true }),
    },
  });
  const { done: runResult, objective, passes, left, squares, weights } = result;
  const isDivergence = loss === 'kullback-leibler';
  const parts = runResult.buffers.parts.byteOffset;
  const shares = computePartShares(session.host.arena, { parts, weights, columns: data.columns });
  return {
    run: runResult,
    facts: { rank, loss, lambda, l1Ratio, shares },
    tensors: { parts },
    objective,
    passes,
    metrics: computeErrorMetric(loss, left, squares),
    topics: summarizeParts(session.host.arena, { ...data, shares, parts }),
    ...(await checkConvergence(session, data, { ...result, ...limits, isDivergence })),
  };
}

export const nmf = defineModel<'samples', typeof options, ColumnFacts & NmfFacts>({
  name: 'nmf',
  needsOrigin: 'nmf has no intercept',
  summary: 'non-negative matrix factorization',
  rebalancing: 'exact',
  formula: [
    'D(X, Y) + λ (α (Σ w + Σ h) + (1 − α)/2 (‖W‖² + ‖H‖²))',
    'Y = W H; W, H ≥ 0; D = ½ ‖X − Y‖², or with --beta-loss kullback-leibler Σ x log(x / y) − x + y',
  ].join('\n'),
  purpose: 'patterns',
  nextSteps: [
    ['explain', '', 'component loadings'],
    ['predict', 'FILE', 'predict new rows'],
  ],
  everyday: ['nComponents', 'lambda', 'sampleWeight'],
  ...({ input: 'samples', labels: 'none', coded: 'numbers' } as const),
  options,
  defaultPasses: defaultLimits.passes,
  tolerance: improvementTolerance(defaultLimits.tolerance),
  unused: ({ lambda, betaLoss }) => ({
    ...lockStepUnusedOptions,
    l1Ratio: lambda === 0 && msg`without --lambda`,
    solver: betaLoss === 'kullback-leibler' && msg`with --beta-loss kullback-leibler`,
  }),
  mustNotSpill: () => undefined,
  countPartitions: countRowPartitions,
  choosePartitions: chooseFactorPartitions,
  needs(sizeEstimate, { nComponents: rank, betaLoss: loss, solver, init }) {
    const partitions = estimatePartitions(sizeEstimate);
    const options = { ...nmfOptions, rank, loss, solver, first: 1 };
    const initBytes =
      init === 'random'
        ? 0
        : lanczosBytes(sizeEstimate, { components: Math.floor(rank / 2) + 1, partitions });
    return initBytes + estimateBufferBytes(factorizeRows, sizeEstimate, { options, partitions });
  },
  state(stored) {
    const [rank, features] = [stored.count('rank', 1), stored.count('features', 1)];
    stored.choice('loss', ['frobenius', 'kullback-leibler']);
    stored.number('lambda');
    stored.number('l1Ratio');
    stored.numbers('shares');
    stored.floats('parts', [rank, features]);
  },
  keptOptions: () => ({ init: 'because it begins with the saved components' }),
  axes: () => ({ tensors: { parts: { column: 1 } } }),
  sampleWeights: { scale: 'given' },
  linkedSettings: [['tol', 'minGain']],
  train: trainRows,
  ...defineCoding({ name: 'part', count: 'rank', tensor: 'parts', solve: computeCodes }),
  async evaluate(session, trained, data) {
    const sums = await sumOverParts(session, data, async (part) => {
      const { left, squares } = await computeCodes(session, trained, part);
      return [left, squares];
    });
    return computeErrorMetric(trained.facts.loss, sums[0]!, sums[1]!);
  },
  topics: (session, trained, request) => {
    const { by = 'weight' } = request.ask;
    if (by !== 'weight')
      session.warn(msg`nmf ignores --by because its features are ranked by weight`);
    return Promise.resolve(listParts(session.host.arena, trained, request));
  },
});
