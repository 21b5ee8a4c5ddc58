// Sparse coding: rows as sums of a few atoms out of many (Olshausen and Field 1996).
//
//   objective   `formula` below
//
// The dictionary D begins with rows of the data, or in a warm start with the model's dictionary. It is updated after
// every pass, or after batches (Mairal et al. 2010). New rows get their codes by the same lasso, by orthogonal
// matching pursuit or by a threshold.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { checkShape, tensorAddress } from '../../core/warm-start/warm-start-checks.ts';
import { defineModel } from '../../core/define.ts';
import { chooseRowPartitions } from '../../core/parallel/single-host.ts';
import type { FitResult } from '../../core/train/fit-result.ts';
import type {
  Session,
  TrainedModel,
  TrainRequest,
  ColumnFacts,
  FittedFacts,
} from '../../core/model.ts';
import { estimateBufferBytes } from '../../core/train/size-estimate.ts';
import {
  withAutoDefault,
  withWords,
  choice,
  flag,
  integer,
  improvementTolerance,
  number,
  type OptionValues,
} from '../../core/options/options.ts';
import { sumOverParts } from '../../../engine/dataset/rows/parts.ts';
import { countEntries, resolveLimits } from '../../core/train/run.ts';
import { checkConvergence } from '../factorize/convergence.ts';
import type { FactorizeOptions } from '../factorize/layout.ts';
import { defineCoding, encodeRows, factorize, relativeError } from '../factorize/codes.ts';
import { factorizeRows } from '../factorize/program.ts';
import { withRowsInRange } from '../factorize/range.ts';
import { resolveThenTrain, type Resolved, type Resolver } from '../../core/settings/resolver.ts';
import { roundToDigits } from '../../../base/decimal.ts';
import { computeMeanAndStdDev, warnIfScalesDiffer } from '../../core/parallel/moments.ts';
import { lockStepUnusedOptions } from '../../core/options/unused.ts';
import { weightsOption } from '../../core/prepare/sample-weights.ts';
import { countRowPartitions, estimateRowPartitions } from '../../core/parallel/partition-count.ts';
import { msg } from '../../../base/message.ts';

const defaultLimits = { maxIter: 500, tol: 1e-3 };

const options = {
  nComponents: integer('number of dictionary atoms', {
    default: 100,
    min: 1,
    max: 1000,
  }),
  alpha: number('L1 regularization strength λ of the codes: larger values give sparser codes', {
    min: 0,
    max: 1e39,
    defaultText: "a tenth of the rows' root mean square length",
  }),
  nonNegative: flag('constrain atoms and codes to be non-negative', false),
  batchSize: withAutoDefault(
    integer('mini-batch size; 0: full batch', { default: 0, min: 0, max: 1e9 }),
  ),
  transformAlgorithm: withWords(
    choice(
      'encoding of new rows; lasso: as in training; omp: orthogonal matching pursuit; ' +
        'threshold: dot products with the atoms, thresholded at λ',
      ['lasso', 'omp', 'threshold'],
    ),
    { lasso_cd: 'lasso', lasso_lars: 'lasso' },
  ),
  transformNNonzeroCoefs: integer(
    'with --transform-algorithm omp: maximum number of nonzero coefficients per row',
    {
      min: 1,
      max: 1000,
      defaultText: 'a tenth of the atoms',
    },
  ),
  ...weightsOption,
};

type SparseCodingFacts = ColumnFacts & {
  readonly nComponents: number;
  readonly lambda: number;
  readonly nonNegative: boolean;
  readonly transform: FactorizeOptions['coder'];
  readonly nonzeros: number;
};

const toFactorizeOptions = ({
  nComponents,
  lambda,
  nonNegative,
  nonzeros,
}: Omit<FittedFacts<SparseCodingFacts>, 'transform'>) => ({
  ...({ nComponents, loss: 'frobenius', solver: 'coordinate', atoms: true } as const),
  signed: !nonNegative,
  l1: lambda,
  l2: 0,
  nonzeros,
});

function computeCodes(session: Session, trained: TrainedModel<SparseCodingFacts>, data: Samples) {
  const facts = trained.facts;
  const initialFactors = tensorAddress(trained, 'dictionary');
  return encodeRows(session, data, {
    ...toFactorizeOptions(facts),
    coder: facts.transform,
    first: initialFactors,
  });
}

type Values = OptionValues<typeof options>;
type Chosen = { readonly alpha: number };
type Request = TrainRequest<Samples, Resolved<Values, Chosen>, SparseCodingFacts>;

/** Of the rows' length. With a much larger λ rows get no code, and with a much smaller one any dictionary fits them. */
const alphaShare = 0.1;

async function resolveAlpha(
  session: Session,
  { data, from }: TrainRequest<Samples, Values, SparseCodingFacts>,
  resolver: Resolver<Chosen>,
): Promise<void> {
  const mark = session.host.arena.mark();
  const { means, deviations } = await computeMeanAndStdDev(session, data);
  session.host.arena.release(mark);
  const remedy = 'the atoms will mostly fit the largest features; rescale them in the data';
  if (data.storage === 'f32') warnIfScalesDiffer(session, data, { deviations, remedy });
  const length = Math.sqrt(
    means.reduce((sum, mean, j) => sum + mean ** 2 + deviations[j]! ** 2, 0),
  );
  const alpha = from?.facts.lambda ?? (length > 0 ? roundToDigits(alphaShare * length, 2) : 1);
  resolver.followUnits({ alpha });
  resolver.applyRule('sparse-coding-alpha', { alpha });
}

async function trainRows(
  session: Session,
  request: Request,
): Promise<FitResult<FittedFacts<SparseCodingFacts>>> {
  const { data, options: modelOptions, randomState, from } = request;
  const { partitions, ...limits } = resolveLimits(session, request, defaultLimits);
  const {
    nComponents,
    alpha: lambda,
    nonNegative,
    batchSize,
    transformAlgorithm: transform,
  } = modelOptions;
  if (from !== undefined) checkShape(from, 'nComponents', nComponents);
  const nonzeros = Math.min(
    nComponents,
    modelOptions.transformNNonzeroCoefs ?? Math.ceil(nComponents / 10),
  );
  const facts = { nComponents, lambda, nonNegative, transform, nonzeros };
  const initialFactors = from === undefined ? 0 : tensorAddress(from, 'dictionary');
  const trainOptions = {
    coder: 'lasso',
    batchSize,
    first: initialFactors,
    fresh: from === undefined,
  } as const;
  const result = await withRowsInRange(session, data, (rows, factor) =>
    factorize(session, rows, {
      randomState,
      partitions,
      factor,
      stepNs: countEntries(data) * nComponents,
      options: { ...toFactorizeOptions(facts), ...trainOptions, ...limits, leastGain: 0 },
    }),
  );
  const { done: runResult, objective, nIter, left, squares } = result;
  if (squares > 0 && lambda > 0 && relativeError(left, squares) >= 1 - 1e-6)
    session.warn(msg`all codes are 0, because --alpha ${lambda} is too large for these rows`);
  return {
    run: runResult,
    facts,
    tensors: { dictionary: runResult.buffers.parts.byteOffset },
    objective,
    nIter,
    metrics: computeMetrics([objective, left, squares], data.weights?.total ?? data.rows),
    ...(await checkConvergence(session, data, { ...result, ...limits, isDivergence: false })),
  };
}

/** Relative error ‖X − C D‖ / ‖X‖, and the mean objective of a row, which can be compared between data sets. */
const computeMetrics = (
  [objective = NaN, lossValue = NaN, sumSquares = NaN]: readonly number[],
  rows: number,
) => ({
  error: relativeError(lossValue, sumSquares),
  meanObjective: objective / rows,
});

export const sparseCoding = defineModel<'samples', typeof options, SparseCodingFacts>({
  name: 'sparse-coding',
  needsOrigin: 'sparse-coding has no intercept',
  summary: 'sparse coding (dictionary learning)',
  rebalancing: 'portable',
  formula: [
    'Σ_i w_i (½ ‖x_i − Dᵀ c_i‖² + λ Σ |c_i|)',
    '‖d_t‖ ≤ 1 for each atom; with --non-negative C, D ≥ 0; w_i: sample weight',
  ].join('\n'),
  purpose: 'patterns',
  nextSteps: [
    ['explain', '', 'dictionary atoms'],
    ['predict', 'FILE', 'predict new rows'],
  ],
  everyday: ['nComponents', 'alpha', 'nonNegative', 'sampleWeight'],
  ...({ input: 'samples', labels: 'none' } as const),
  options,
  defaultMaxIter: defaultLimits.maxIter,
  tol: improvementTolerance(defaultLimits.tol),
  unused: ({ transformAlgorithm }) => ({
    ...lockStepUnusedOptions,
    transformNNonzeroCoefs: transformAlgorithm !== 'omp' && msg`without --transform-algorithm omp`,
  }),
  mustNotSpill: () => undefined,
  // A mini-batch is a contiguous slice of each partition.
  shuffles: (flags) => Number(flags['batch-size'] ?? 0) > 0,
  countPartitions: countRowPartitions,
  choosePartitions: chooseRowPartitions,
  needs(sizeEstimate, { nComponents }) {
    const partitions = estimateRowPartitions(sizeEstimate);
    const options = { nComponents, atoms: true, coder: 'lasso', first: 0 };
    return estimateBufferBytes(factorizeRows, sizeEstimate, { options, partitions });
  },
  state(stored) {
    const [nComponents, features] = [stored.count('nComponents', 1), stored.count('features', 1)];
    stored.number('lambda');
    stored.flag('nonNegative');
    stored.choice('transform', ['lasso', 'omp', 'threshold']);
    stored.count('nonzeros', 1);
    stored.floats('dictionary', [nComponents, features]);
  },
  axes: () => ({
    refit: { readLoss: ({ meanObjective }) => meanObjective! },
    tensors: { dictionary: { column: 1 } },
  }),
  sampleWeights: { scale: 'given' },
  train: resolveThenTrain(resolveAlpha, trainRows),
  ...defineCoding({
    name: 'atom',
    count: 'nComponents',
    tensor: 'dictionary',
    solve: computeCodes,
  }),
  async evaluate(session, trained, data) {
    const sums = await sumOverParts(session, data, async (part) => {
      const { objective, left, squares } = await computeCodes(session, trained, part);
      return [objective, left, squares];
    });
    return { ...computeMetrics(sums, data.rows), objective: sums[0]! };
  },
});
