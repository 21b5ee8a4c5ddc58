// A Gaussian mixture: soft clusters, and a density for the rows.
//
//   objective   `formula` below, as it was before the last update
//   update      expectation–maximization (Dempster, Laird and Rubin 1977), from the clusters of k-means
//
// A warm start begins with the model's components.
import { roundToDigits } from '../../base/decimal.ts';
import { SystemError, throwConfigError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { mix } from '../../base/mix.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { sumOverParts } from '../../engine/dataset/rows/parts.ts';
import { describeClusters } from '../clusters/describe.ts';
import { kmeansProgram } from '../clusters/lloyd.ts';
import {
  changesInitialization,
  explainUnusedInit,
  minRestartGain,
  replacedClustersWarning,
} from '../core/warm-start/restarts.ts';
import { defineModel } from '../core/define.ts';
import type {
  ColumnFacts,
  FittedFacts,
  Session,
  TrainedModel,
  TrainRequest,
} from '../core/model.ts';
import {
  choice,
  integer,
  number,
  standardizeFlag,
  type OptionValues,
} from '../core/options/options.ts';
import { perRun } from '../core/options/per-run.ts';
import { lockStepUnusedOptions } from '../core/options/unused.ts';
import { sumOverHosts } from '../core/parallel/host-sums.ts';
import { computeScales, momentBytes } from '../core/parallel/moments.ts';
import { countRowPartitions, estimateRowPartitions } from '../core/parallel/partition-count.ts';
import {
  floorToFactor,
  multiplyFloats,
  requireResolvedRows,
  sampleExtent,
} from '../core/prepare/range-factor.ts';
import { weightsOption } from '../core/prepare/sample-weights.ts';
import { resolveThenTrain, type Resolved, type Resolver } from '../core/settings/resolver.ts';
import { allocateArray, f64 } from '../core/solver/buffers.ts';
import type { FitResult } from '../core/train/fit-result.ts';
import { runPass } from '../core/train/pass.ts';
import { convergenceFields, hasEndedEarly, resolveLimits, run } from '../core/train/run.ts';
import { estimateBufferBytes } from '../core/train/size-estimate.ts';
import { findTensor, viewFloats } from '../core/warm-start/axes.ts';
import { checkShape, tensorAddress } from '../core/warm-start/warm-start-checks.ts';
import {
  countFactorCells,
  countParameters,
  covarianceTypes,
  isFull,
  listConstants,
  type CovarianceType,
  type MixtureFacts,
} from './components.ts';
import { mixtureScores } from './expectation.ts';
import { listIndicators, type Indicators } from './indicators.ts';
import { mixtureProgram } from './program.ts';

export {
  drawDeviation,
  invertFactor,
  isFull,
  squareFactor,
  type MixtureFacts,
} from './components.ts';
export { createMixtureScorer } from './one-row.ts';

const defaultLimits = { maxIter: 100, tol: 1e-3 };

const options = {
  nComponents: integer('number of components', { default: 1, min: 1, max: 10_000 }),
  covarianceType: choice(
    'covariance of a component; diag: only variances; tied: the same for all; spherical: one variance',
    covarianceTypes,
  ),
  regCovar: number('added to the variances', {
    min: 0,
    max: 1e78,
    defaultText: '1e-6; for tiny or huge features, 1e-6 of the largest variance',
  }),
  nInit: perRun(
    integer('number of runs with different initial means; the best is kept', {
      default: 1,
      min: 1,
      max: 999,
    }),
  ),
  initParams: perRun(
    choice('initial means: the centers of k-means, its seeds, or random rows', [
      'kmeans',
      'k-means++',
      'random_from_data',
    ]),
  ),
  standardize: standardizeFlag('measure k-means and --reg-covar in standard deviations'),
  ...weightsOption,
};
type Facts = ColumnFacts & MixtureFacts;
type Values = OptionValues<typeof options>;
/** `dequantizes` is false in a checkpoint of an earlier release. */
type Chosen = { readonly regCovar: number; readonly dequantizes?: boolean };
type Request = TrainRequest<Samples, Resolved<Values, Chosen>, Facts>;
/** That of k-means, and the mixture's `own` scales with the factor that they include. */
type Scaling = Awaited<ReturnType<typeof computeScales>> & {
  readonly own: Readonly<Record<'factor' | 'scales', number>>;
};

const usualRegCovar = 1e-6;
/** Below this variance, `usualRegCovar` would blur the components. */
const minUsualVariance = 1e-3;

/** The unit of `usualRegCovar`: the variance of tiny data. It rises to 1 between `minUsualVariance` and ten times that. */
const chooseRegCovarUnit = (variance: number): number =>
  Math.min(1, variance * Math.max(1, variance / minUsualVariance) ** 2);

/** Returns the scaling of the columns, with their range factor applied. */
async function resolveRegCovar(
  session: Session,
  { data, options: { standardize }, from }: TrainRequest<Samples, Values, Facts>,
  resolver: Resolver<Chosen>,
): Promise<Scaling> {
  const scaling = await computeScales(session, data, standardize);
  const { scales, deviations, rangeFactor } = scaling;
  await requireResolvedRows(session, data, rangeFactor);
  // An outlier may have made a huge variance.
  const bound = (rangeFactor < 1 && (await sampleExtent(session, data)).spread) || Infinity;
  const variance =
    Math.min(
      bound,
      deviations.reduce((max, x) => Math.max(max, x), 0),
    ) ** 2;
  const isUsual =
    standardize || variance === 0 || (variance >= minUsualVariance && rangeFactor === 1);
  const unit = rangeFactor === 1 ? chooseRegCovarUnit(variance) : variance;
  const own =
    standardize || variance === 0 ? usualRegCovar : roundToDigits(usualRegCovar * unit, 2);
  resolver.followUnits({ regCovar: own });
  resolver.applyRule('mixture-reg-covar', {
    regCovar: from ? (from.facts.regCovar ?? usualRegCovar) : own,
  });
  const multiply = (by: number) => multiplyFloats(session.host.arena, scales, data.columns, by);
  // The first assignment compares exp(−distance² / 2), which is 1 for all small distances.
  const factor = isUsual ? 1 : floorToFactor(2 / Math.sqrt(variance));
  return { ...scaling, scales: multiply(rangeFactor), own: { factor, scales: multiply(factor) } };
}

/** The options of k-means for each of --init-params. */
const initializations = {
  kmeans: { init: 'parallel', maxIter: 300 },
  'k-means++': { init: 'k-means++', maxIter: 0 },
  random_from_data: { init: 'random', maxIter: 0 },
} as const;

function toLloydOptions(
  { nComponents: nClusters, initParams }: Values,
  { scales, means, density }: Pick<Scaling, 'scales' | 'means' | 'density'>,
) {
  const run = { nInit: 1, tol: 1e-4, batchSize: 0, keepsEmpty: false };
  const addresses = { scales, means, centres: 0 };
  return { ...initializations[initParams], ...run, nClusters, density, addresses };
}

const estimateStepNs = ({ rows, columns }: Samples, K: number, type: CovarianceType) =>
  rows * K * (16 + countFactorCells(columns, type) / (isFull(type) ? 4 : 1));

/** The columns that get noise. A warm start must be comparable with its model. */
const listNoisyColumns = ({ data, options: { dequantizes = true }, from }: Request) =>
  (from ? from.facts.isDequantized : dequantizes) ? listIndicators(data.schema) : [];

/** One run of EM, with its initialization. @throws ERR_DATA if a covariance is singular */
async function runOnce(
  session: Session,
  request: Request,
  {
    randomState,
    scaling,
    indicators,
  }: { readonly randomState: number; readonly scaling: Scaling; readonly indicators: Indicators[] },
) {
  const { data, options: values, from } = request;
  const { nComponents: K, covarianceType } = values;
  const regCovar = values.regCovar * scaling.own.factor ** 2;
  const { partitions, ...limits } = resolveLimits(session, request, defaultLimits);
  const common = { data, randomState, partitions };
  const cluster = () => {
    const stepNs = estimateStepNs(data, K, 'diag') / 8;
    const lloyd = { ...common, options: toLloydOptions(values, scaling), stepNs, onEvent() {} };
    return run(session, kmeansProgram, lloyd);
  };
  const start = from
    ? {
        means: tensorAddress(from, 'means'),
        saved: { factors: tensorAddress(from, 'factors'), weights: from.facts.mixingWeights },
      }
    : { means: (await cluster()).buffers.best.byteOffset };
  const { scales } = scaling.own;
  const result = await run(session, mixtureProgram, {
    ...common,
    options: { K, covarianceType, regCovar, indicators, ...limits, scales, ...start },
    stepNs: estimateStepNs(data, K, covarianceType),
  });
  const [logLikelihood = NaN, change = NaN, nIter = 0, singular = 0] = result.buffers.results;
  if (singular === 0)
    return { run: result, objective: -logLikelihood, nIter, ...convergenceFields(change, limits) };
  const column = data.columnNames[singular - 1] ?? singular - 1 + data.base;
  const what = `a component has no variance left in column ${column}`;
  throw new SystemError('ERR_DATA', msg`${what}: raise --reg-covar, or lower --n-components`);
}

async function train(
  session: Session,
  request: Request,
  scaling: Scaling,
): Promise<FitResult<FittedFacts<Facts>>> {
  const { data, options: values, randomState, from } = request;
  const { nComponents, covarianceType, nInit } = values;
  if (from !== undefined) {
    const saved = { ...from.facts, nComponents: from.facts.mixingWeights.length };
    checkShape({ facts: saved }, 'nComponents', nComponents);
    checkShape(from, 'covarianceType', covarianceType);
  } else if (nComponents > data.rows) {
    const rule = msg`--n-components must be at most the number of rows, ${data.rows}`;
    throwConfigError(msg`${rule}, got ${nComponents}`);
  }
  const indicators = listNoisyColumns(request);
  let best = await runOnce(session, request, { randomState, scaling, indicators });
  const [first, { from: _, ...fresh }] = [best, request];
  const initial = { 'n-init': nInit, 'init-params': values.initParams };
  const triesAfresh = !from || (nComponents <= data.rows && changesInitialization(from, initial));
  for (let i = 1; i < nInit && triesAfresh && !(await hasEndedEarly(session)); i++) {
    const mark = session.host.arena.mark();
    const other = await runOnce(session, fresh, {
      randomState: mix(randomState, i),
      scaling,
      indicators,
    }).catch((thrown: unknown) => {
      // A batch may be too small for new components, but not for the saved ones.
      if (from && thrown instanceof SystemError && thrown.code === 'ERR_DATA') return undefined;
      throw thrown;
    });
    // The objective is a logarithm, so a difference is a share of the likelihood.
    const margin = from && best === first ? minRestartGain : 0;
    if (other && other.objective < best.objective - margin) best = other;
    else session.host.arena.release(mark);
  }
  if (from && best !== first) session.warn(replacedClustersWarning);
  const { means, factors, weights } = best.run.buffers;
  return {
    ...best,
    facts: {
      covarianceType,
      mixingWeights: Array.from(weights),
      rows: data.rows,
      ...(values.regCovar !== usualRegCovar && { regCovar: values.regCovar }),
      ...(indicators.length > 0 && { isDequantized: true }),
    },
    tensors: { means: means.byteOffset, factors: factors.byteOffset },
  };
}

async function scoreRows(
  session: Session,
  trained: TrainedModel<Facts>,
  {
    data,
    hasProbabilities = false,
  }: { readonly data: Samples; readonly hasProbabilities?: boolean },
) {
  const { mixingWeights, covarianceType } = trained.facts;
  const [K, factors] = [mixingWeights.length, findTensor(trained, 'factors')!];
  const constants = allocateArray(session.host, f64(K));
  constants.set(listConstants(trained.facts, viewFloats(session.host.arena, factors)));
  const addresses = {
    means: tensorAddress(trained, 'means'),
    factors: factors.at,
    constants: constants.byteOffset,
  };
  const { buffers } = await runPass(session, mixtureScores, {
    data,
    options: { K, isFull: Number(isFull(covarianceType)), hasProbabilities, ...addresses },
    stepNs: estimateStepNs(data, K, covarianceType),
  });
  return buffers;
}

export const gaussianMixture = defineModel<'samples', typeof options, Facts>({
  name: 'gaussian-mixture',
  summary: 'Gaussian mixture: soft clusters and a density',
  otherNames: ['gmm'],
  nextSteps: [
    ['explain', '', 'component means'],
    ['predict', 'FILE', 'component and log density of each row'],
  ],
  rebalancing: 'portable',
  formula: [
    '−(1/n) Σ_i w_i ln Σ_k π_k N(x_i | μ_k, Σ_k)',
    'π_k: weight of component k; w_i: sample weight, with mean 1',
  ].join('\n'),
  purpose: 'patterns',
  everyday: ['nComponents', 'covarianceType', 'nInit', 'sampleWeight'],
  input: 'samples',
  labels: 'none',
  options,
  defaultMaxIter: defaultLimits.maxIter,
  tol: number('stop when an iteration changes the mean log-likelihood by at most this', {
    default: defaultLimits.tol,
    min: 0,
  }),
  unused: () => lockStepUnusedOptions,
  mustNotSpill: () => undefined,
  countPartitions: countRowPartitions,
  needs(estimate, values) {
    const partitions = estimateRowPartitions(estimate);
    const lloyd = {
      options: toLloydOptions(values, { scales: 0, means: 0, density: 1 }),
      partitions,
    };
    const mixture = { options: { ...values, K: values.nComponents }, partitions };
    const runBytes =
      estimateBufferBytes(kmeansProgram, estimate, lloyd) +
      estimateBufferBytes(mixtureProgram, estimate, mixture);
    return momentBytes(estimate) + Math.min(values.nInit, 2) * runBytes;
  },
  state(stored) {
    stored.choice('covarianceType', covarianceTypes);
    const [weights, d] = [stored.numbers('mixingWeights'), stored.count('features', 1)];
    const arePositive = weights.length > 0 && weights.every((weight) => weight > 0);
    stored.check(arePositive, '"mixingWeights" must be positive');
    const cells = countFactorCells(d, stored.fact('covarianceType') as CovarianceType);
    stored.floats('means', [weights.length, d]);
    stored.floats('factors', [weights.length, cells]);
  },
  keptOptions: (values) => ({ 'init-params': explainUnusedInit(values) }),
  hasFixedColumns: true,
  axes: () => ({
    refit: { readLoss: ({ logLikelihood }) => -logLikelihood!, isLogLoss: true },
    fixedColumns: true,
  }),
  savesFeatureStats: true,
  train: resolveThenTrain(resolveRegCovar, train),
  async clusters(session, trained, { data, most: maxClusters }) {
    const { facts } = trained;
    const sizes = facts.mixingWeights.map((weight) => (data ? 0 : Math.round(weight * facts.rows)));
    if (data) for (const k of (await scoreRows(session, trained, { data })).best) sizes[k]! += 1;
    const means = viewFloats(session.host.arena, findTensor(trained, 'means')!);
    return describeClusters(facts, means, { sizes, areRows: true, maxClusters });
  },
  async predict(session, trained, data, { probabilities: hasProbabilities }) {
    const scored = await scoreRows(session, trained, { data, hasProbabilities });
    return {
      kind: 'classes',
      classes: trained.facts.mixingWeights.map((_, k) => `${k}`),
      best: scored.best,
      ...(hasProbabilities && { probabilities: scored.probabilities }),
      beside: [{ name: 'log_density', of: (row) => roundToDigits(scored.densities[row]!, 8) }],
    };
  },
  async evaluate(session, trained, data) {
    const [local = 0] = await sumOverParts(session, data, async (part) => {
      const { densities } = await scoreRows(session, trained, { data: part });
      return [densities.reduce((sum, density) => sum + density, 0)];
    });
    const sums = allocateArray(session.host, f64(1)).fill(local);
    await sumOverHosts(session, data, sums);
    const [deviance, parameters] = [-2 * sums[0]!, countParameters(trained.facts)];
    return {
      logLikelihood: sums[0]! / data.rows,
      aic: deviance + 2 * parameters,
      bic: deviance + Math.log(data.rows) * parameters,
    };
  },
});
