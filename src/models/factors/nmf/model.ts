// Non-negative matrix factorization: rows as sums of a few parts (Lee and Seung 1999).
//
//   objective   `formula` below
//
// With --sample-weight, a row of weight w counts like w rows, in D and in the penalty of W.
//
// initial-parts.ts has the starts other than a random one. A warm start begins with the model's parts.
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
  dataDependent,
  integer,
  improvementTolerance,
  number,
  type Metrics,
  type OptionValues,
} from '../../core/options/options.ts';
import { perRun } from '../../core/options/per-run.ts';
import { sumOverParts } from '../../../engine/dataset/rows/parts.ts';
import { resolveThenTrain, type Resolved, type Resolver } from '../../core/settings/resolver.ts';
import { getReplayed } from '../../core/settings/settings.ts';
import { countEntries, resolveLimits } from '../../core/train/run.ts';
import { checkConvergence } from '../factorize/convergence.ts';
import { lanczosBytes } from '../pca/lanczos/program.ts';
import type { FactorizeOptions } from '../factorize/layout.ts';
import { defineCoding, encodeRows, factorize, relativeError } from '../factorize/codes.ts';
import { factorizeRows } from '../factorize/program.ts';
import { withRowsInRange } from '../factorize/range.ts';
import { hasDominantColumns, initializeFromColumns, initializeNndsvd } from './initial-parts.ts';
import { summarizeParts, computePartShares, listParts } from './parts.ts';
import { lockStepUnusedOptions } from '../../core/options/unused.ts';
import { weightsOption } from '../../core/prepare/sample-weights.ts';
import { countRowPartitions } from '../../core/parallel/partition-count.ts';

const defaultLimits = { maxIter: 5000, tol: 1e-5 };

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
  init: perRun(
    dataDependent(
      choice(
        'initialization; nndsvd: non-negative double SVD; nndsvda: with the mean for zeros; columns: the largest features',
        ['nndsvd', 'nndsvda', 'random', 'columns'],
      ),
      'nndsvd; columns if a few features dominate',
    ),
  ),
  lambda: number('regularization strength λ', { default: 0, min: 0, max: 1e60 }),
  l1Ratio: number('L1 fraction α of the regularization; L1 gives sparse factors', {
    default: 0,
    min: 0,
    max: 1,
  }),
  ...weightsOption,
};

type NmfFacts = {
  readonly nComponents: number;
  readonly loss: FactorizeOptions['loss'];
  readonly lambda: number;
  readonly l1Ratio: number;
  readonly shares: readonly number[];
};

const splitPenalty = ({ lambda, l1Ratio }: Pick<NmfFacts, 'lambda' | 'l1Ratio'>) => ({
  l1: lambda * l1Ratio,
  l2: lambda * (1 - l1Ratio),
});

/** Options of nmf: w and H are not negative, and have the same penalty. */
const nmfOptions = { atoms: false, signed: false, coder: 'lasso', nonzeros: 0 } as const;

/** Computes the codes w of rows for the model's parts. */
function computeCodes(session: Session, trained: TrainedModel<NmfFacts>, data: Samples) {
  const { nComponents, loss, ...penalty } = trained.facts;
  const solverOptions = {
    nComponents,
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

type Values = OptionValues<typeof options>;
type Chosen = { readonly init: NonNullable<Values['init']> };
type Request = TrainRequest<Samples, Resolved<Values, Chosen>>;

/** Multiplicative steps are slow to leave the zeros of a start from columns. */
async function resolveInit(
  session: Session,
  { data, from, options: { init, betaLoss, solver, nComponents } }: TrainRequest<Samples, Values>,
  resolver: Resolver<Chosen>,
): Promise<void> {
  const isOpen =
    (init ?? from) === undefined && betaLoss === 'frobenius' && solver === 'coordinate';
  const usesColumns = isOpen && (await hasDominantColumns(session, data, nComponents));
  resolver.applyRule('nmf-init', { init: usesColumns ? 'columns' : 'nndsvd' });
}

/** `factor`: what the rows of the request have been multiplied by. */
async function factorizeInRange(session: Session, request: Request, factor: number) {
  const { data, options: modelOptions, randomState, from } = request;
  const { partitions: _, ...limits } = resolveLimits(session, request, defaultLimits);
  const partitions = resolvePartitions(session, request);
  const { nComponents, betaLoss: loss, solver } = modelOptions;
  if (from !== undefined) checkShape(from, 'nComponents', nComponents);
  const fresh = from === undefined;
  let first = fresh ? 0 : tensorAddress(from, 'parts');
  if (fresh && modelOptions.init !== 'random')
    first = await (modelOptions.init === 'columns' ? initializeFromColumns : initializeNndsvd)(
      session,
      data,
      { nComponents, randomState, partitions },
    );
  const leastGain = Number(getReplayed(request, 'minGain') ?? 0);
  const solverOptions = {
    nComponents,
    loss,
    solver,
    first,
    fresh,
    batchSize: 0,
    ...limits,
    leastGain,
  };
  const result = await factorize(session, data, {
    randomState,
    partitions,
    factor,
    stepNs: countEntries(data) * nComponents,
    options: {
      ...nmfOptions,
      ...solverOptions,
      ...splitPenalty(modelOptions),
      ...(fresh && modelOptions.init === 'nndsvda' && { fillsZeros: true }),
    },
  });
  return { ...result, tol: limits.tol };
}

async function trainRows(session: Session, request: Request): Promise<FitResult<NmfFacts>> {
  const { data } = request;
  const { nComponents, betaLoss: loss, lambda, l1Ratio } = request.options;
  const result = await withRowsInRange(session, data, (rows, factor) =>
    factorizeInRange(session, { ...request, data: rows }, factor),
  );
  const { done: runResult, objective, nIter, left, squares, weights } = result;
  const isDivergence = loss === 'kullback-leibler';
  const parts = runResult.buffers.parts.byteOffset;
  const shares = computePartShares(session.host.arena, { parts, weights, columns: data.columns });
  return {
    run: runResult,
    facts: { nComponents, loss, lambda, l1Ratio, shares },
    tensors: { parts },
    objective,
    nIter,
    metrics: computeErrorMetric(loss, left, squares),
    topics: summarizeParts(session.host.arena, { ...data, shares, parts }),
    ...(await checkConvergence(session, data, { ...result, isDivergence })),
  };
}

export const nmf = defineModel<'samples', typeof options, ColumnFacts & NmfFacts>({
  name: 'nmf',
  needsOrigin: 'nmf has no intercept',
  summary: 'non-negative matrix factorization',
  rebalancing: 'portable',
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
  defaultMaxIter: defaultLimits.maxIter,
  tol: improvementTolerance(defaultLimits.tol),
  unused: ({ lambda, betaLoss }) => ({
    ...lockStepUnusedOptions,
    l1Ratio: lambda === 0 && msg`without --lambda`,
    solver: betaLoss === 'kullback-leibler' && msg`with --beta-loss kullback-leibler`,
  }),
  mustNotSpill: () => undefined,
  countPartitions: countRowPartitions,
  choosePartitions: chooseFactorPartitions,
  needs(sizeEstimate, { nComponents, betaLoss: loss, solver, init }) {
    const partitions = estimatePartitions(sizeEstimate);
    const options = { ...nmfOptions, nComponents, loss, solver, first: 1 };
    const initBytes =
      init === 'random'
        ? 0
        : lanczosBytes(sizeEstimate, { nComponents: Math.floor(nComponents / 2) + 1, partitions });
    return initBytes + estimateBufferBytes(factorizeRows, sizeEstimate, { options, partitions });
  },
  state(stored) {
    const [nComponents, features] = [stored.count('nComponents', 1), stored.count('features', 1)];
    stored.choice('loss', ['frobenius', 'kullback-leibler']);
    stored.number('lambda');
    stored.number('l1Ratio');
    stored.numbers('shares');
    stored.floats('parts', [nComponents, features]);
  },
  keptOptions: () => ({ init: 'because it begins with the saved components' }),
  axes: () => ({
    refit: { readLoss: ({ error, divergence }) => divergence ?? error! ** 2 },
    tensors: { parts: { column: 1 } },
  }),
  sampleWeights: { scale: 'given' },
  linkedSettings: [['tol', 'minGain']],
  train: resolveThenTrain(resolveInit, trainRows),
  ...defineCoding({ name: 'part', count: 'nComponents', tensor: 'parts', solve: computeCodes }),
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
