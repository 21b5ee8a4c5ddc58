// The options of mf, and how its programs' options are derived from them.
import { SystemError } from '../../../base/errors.ts';
import { msg, type Message } from '../../../base/message.ts';
import { limits } from '../../../base/limits.ts';
import type { Ratings } from '../../../engine/dataset/dataset.ts';
import {
  dataDependent,
  choice,
  flag,
  integer,
  number,
  type OptionValues,
} from '../../core/options/options.ts';
import type { TrainRequest } from '../../core/model.ts';
import type { Resolved, Resolver } from '../../core/settings/resolver.ts';
import { maxBlocks } from '../../core/parallel/rotation.ts';
import type { MfOptions } from './layout.ts';
import { getFitSettings, getMfFacts, type MfFacts } from './packed.ts';
import type { RowsOptions } from './rows/layout.ts';
import { lockStepOnly, type Unused } from '../../core/options/unused.ts';

export const defaultMaxIter = { sgd: 8, als: 10, ccd: 10 } as const;
/** With few ratings sgd takes more passes, until there are `minUpdates` updates, but at most `maxSgdPasses` passes. */
const [minUpdates, maxSgdPasses] = [200_000, 40];
export const defaultTol = 1e-4;
const defaultShrinkage = 5;
/**
 * Default λ, as a multiple of the ratings' standard deviation (absolute for implicit counts). λ must follow the rating
 * scale, because the penalty grows linearly with that scale, while the squared error grows quadratically.
 * als and ccd reach the minimum, so they need more regularization than SGD, which stops early. Noisy ratings
 * raise their λ further: see rows/penalty.ts.
 */
const defaultLambda = { sgd: 0.02, als: 0.05, ccd: 0.05, implicit: 0.02 } as const;

export const options = {
  nComponents: integer('number of latent factors', {
    min: 1,
    max: 4096,
    defaultText: '32; implicit: 4 to 32, fewer for few items',
  }),
  lambda: number('L2 regularization strength of the factors; scales with the ratings', {
    min: 0,
    max: 1e9,
    defaultText:
      '0.02 (sgd) or at least 0.05 (als, ccd) × the standard deviation of the ratings; implicit 0.02',
  }),
  bias: flag(
    'fit user and item biases; without them the prediction is p·q, plus the mean with sgd',
    true,
  ),
  solver: dataDependent(
    choice(
      'sgd: fast on large data; als: converges in few epochs; ccd: like als, a few factors ' +
        'at a time (CCD++), for ranks in the hundreds',
      ['sgd', 'als', 'ccd'],
    ),
    'sgd; implicit: als',
  ),
  nonNegative: flag('als, ccd: constrain factors to be non-negative', false),
  implicit: dataDependent(
    flag(
      'implicit feedback: values are counts, such as purchases; unobserved pairs are ' +
        'low-confidence zeros',
      false,
    ),
    'yes for files without ratings, or with only ones',
  ),
  confidence: number('implicit: a count of r has the confidence 1 + confidence·r', {
    above: 0,
    max: 1e9,
    defaultText: '1 / the mean count; with times, a quarter of that',
  }),
  halfLife: number(
    'with times: the age at which an event counts half, in days for dates and Unix times',
    {
      above: 0,
      max: 1e38,
      defaultText: 'chosen on the latest events',
    },
  ),
  subspace: integer('als, ccd: number of factors solved jointly, a multiple of 4; 0: automatic', {
    default: 0,
    min: 0,
    max: 64,
  }),
  schedule: choice(
    'ccd: order of the factor blocks in an epoch; dynamic: largest objective decrease first',
    ['cyclic', 'static', 'random', 'dynamic'],
  ),
  continuation: flag(
    'als, ccd: start with stronger regularization, and anneal it to --lambda',
    true,
  ),
  learningRate: number('sgd: initial learning rate on normalized ratings; decays to 0', {
    above: 0,
    max: 1e38,
    defaultText: 'from the data, at most 0.12; halved if it diverges',
  }),
  shrinkage: number(
    'sgd: shrinks users and items with few ratings toward 0, like this many ratings of 0',
    { min: 0, max: 1e9, defaultText: '5; less if the ratings are fitted well' },
  ),
  blocks: integer(
    'sgd: size of the block grid, which also limits the number of threads; 0: automatic',
    { default: 0, min: 0, max: maxBlocks },
  ),
};

export type MfOptionValues = OptionValues<typeof options>;
type Solver = keyof typeof defaultMaxIter;

/** The solver adapts `relativeLambda` and `maxShrinkage` to the noise. --lambda and --shrinkage replace them. */
export type Chosen = { readonly implicit: boolean; readonly solver: Solver } & Readonly<
  Record<
    | 'nComponents'
    | 'epochs'
    | 'confidence'
    | 'learningRate'
    | 'maxHalvings'
    | 'relativeLambda'
    | 'maxShrinkage',
    number
  >
> &
  Readonly<Record<'lambda' | 'halfLife', number | undefined>> & {
    /** False in a checkpoint of an earlier release. */
    readonly sharesShrinkage?: boolean;
  };

/** `isUpdate`: see `RowsOptions`. */
export type MfRequest = TrainRequest<Ratings, Resolved<MfOptionValues, Chosen>, MfFacts> & {
  readonly isUpdate?: boolean;
};

/**
 * Every rating updates its user and its item, so more ratings per row need shorter steps. The
 * rate depends on the mean number of ratings per user or per item, whichever is larger.
 * On MovieLens-100K, with 95 ratings per user, the best rate is 0.12.
 */
function defaultLearningRate({ users, items, count }: Ratings): number {
  const ratingsPerRow = count / Math.min(users, items);
  return 0.12 * Math.min(1, (100 / ratingsPerRow) ** 0.25);
}

/**
 * For implicit feedback with few items, a high rank overfits. About 0.4 √items gave the best
 * recommendations, both on 60 to 1,682 films of MovieLens 100K and on 100 to 1,600 words of news.
 */
const defaultRank = ({ items }: Ratings, implicit: boolean): number =>
  implicit ? Math.min(32, Math.max(4, 4 * Math.round(0.1 * Math.sqrt(items)))) : 32;

/**
 * A pair with the mean count has twice the confidence of a missing pair. With times, the mean is that of single events, and
 * recent ones weigh several times as much. A quarter ranked 4 % better on the design dates of bench/recommend.
 */
const defaultConfidence = ({ mean, hasTimes }: Ratings): number =>
  (hasTimes ? 0.25 : 1) / (mean || 1);

function defaultPassCount(solver: Solver, { count }: Ratings): number {
  if (solver !== 'sgd') return defaultMaxIter[solver];
  const passes = Math.ceil(minUpdates / count);
  return Math.min(maxSgdPasses, Math.max(defaultMaxIter.sgd, passes));
}

/** Ratings that are all 1 only say which pairs occur: a model of their values would predict a constant. */
const isImplicit = ({ solver = 'als' }: MfOptionValues, data: Ratings): boolean =>
  data.areEvents === true ||
  (solver === 'als' &&
    data.count > 1 &&
    data.minimum === 1 &&
    data.maximum === 1 &&
    !data.labelOffset);

/** The options, with the values of the rules where they are open. Estimates of memory need them before the training. */
export function addDefaults(values: MfOptionValues, data: Ratings): MfRequest['options'] {
  const { implicit = isImplicit(values, data), solver = implicit ? 'als' : 'sgd' } = values;
  return {
    ...values,
    implicit,
    solver,
    nComponents: values.nComponents ?? defaultRank(data, implicit),
    epochs: defaultPassCount(solver, data),
    lambda: values.lambda ?? (implicit ? defaultLambda.implicit : undefined),
    relativeLambda: defaultLambda[solver],
    confidence: values.confidence ?? defaultConfidence(data),
    learningRate: values.learningRate ?? defaultLearningRate(data),
    maxHalvings: values.learningRate === undefined ? 6 : 0,
    maxShrinkage: defaultShrinkage,
  };
}

/** Chooses the settings that the solver reads, and returns the options of a training without a warm start. */
export function applyMfRules(
  { data, options: values, from, maxIter }: TrainRequest<Ratings, MfOptionValues, MfFacts>,
  resolver: Resolver<Chosen>,
): MfRequest['options'] {
  const saved = from && !data.areEvents ? getFitSettings(from).confidence > 0 : undefined;
  const defaults = addDefaults({ ...values, implicit: values.implicit ?? saved }, data);
  const { implicit, solver, epochs, lambda, relativeLambda, confidence } = defaults;
  resolver.applyRule('mf-feedback', { implicit, solver });
  resolver.applyRule('mf-rank', {
    nComponents: from ? getMfFacts(from).nComponents : defaults.nComponents,
  });
  if (maxIter === undefined) resolver.applyRule('mf-steps', { epochs });
  if (lambda === undefined) resolver.applyRule('mf-penalty', { relativeLambda });
  else resolver.applyRule('mf-penalty', { lambda });
  if (implicit) resolver.followUnits({ confidence: defaultConfidence(data) });
  if (implicit) resolver.applyRule('mf-feedback', { confidence });
  if (solver !== 'sgd') return defaults;
  const { learningRate, maxHalvings, maxShrinkage } = defaults;
  resolver.applyRule('mf-steps', { learningRate, maxHalvings });
  if (values.shrinkage === undefined) resolver.applyRule('mf-penalty', { maxShrinkage });
  return defaults;
}

/** Options that all solvers share. */
function createCommonOptions({ options: values, maxIter, test }: MfRequest): MfOptions {
  const { lambda, shrinkage, implicit } = values;
  return {
    nComponents: values.nComponents,
    lambda: lambda ?? values.relativeLambda,
    shrinkage: shrinkage ?? values.maxShrinkage,
    relative: { lambda: lambda === undefined, shrinkage: shrinkage === undefined },
    bias: values.bias && !implicit,
    learningRate: values.learningRate,
    maxHalvings: values.maxHalvings,
    blocks: values.blocks,
    maxIter: maxIter ?? values.epochs,
    test: implicit ? undefined : test,
    implicit,
  };
}

function checkOptions({ options: values, data }: MfRequest): void {
  const { solver, implicit } = values;
  const fail = (rule: Message, actual: Message): never => {
    throw new SystemError('ERR_CONFIG', msg`${rule}, got ${actual}`);
  };
  if (values.nonNegative && solver === 'sgd') {
    fail(msg`--non-negative needs --solver als or ccd`, msg`--solver sgd`);
  }
  if (implicit && solver !== 'als')
    fail(msg`--implicit needs --solver als`, msg`--solver ${solver}`);
  // Events with times still have their returns.
  if (implicit && data.minimum < 0 && !(data.hasTimes && data.mean > 0)) {
    fail(msg`with --implicit, every rating must be a non-negative count`, `${data.minimum}`);
  }
  if (values.subspace % 4 !== 0) {
    fail(msg`--subspace must be 0 or a multiple of 4`, `${values.subspace}`);
  }
}

/** The program of the chosen solver, and its options. @throws ERR_CONFIG for options that exclude each other */
export function resolveSolverConfig(request: MfRequest) {
  const { options: values } = request;
  checkOptions(request);
  const { solver } = values;
  if (solver === 'sgd') return { solver, options: createCommonOptions(request) } as const;
  const options: RowsOptions = {
    ...createCommonOptions(request),
    byRow: true,
    solver,
    confidence: values.implicit ? values.confidence : 0,
    ...(request.isUpdate && { isUpdate: true }),
    nonNegative: values.nonNegative,
    subspace: values.subspace,
    tol: request.tol ?? defaultTol,
    schedule: values.schedule,
    continuation: values.continuation && !values.implicit,
    rowCacheBytes: limits.remoteRowCacheBytes,
  };
  return { solver, options } as const;
}

export function listUnusedOptions(
  options: MfOptionValues,
  data: Ratings,
): Unused<keyof MfOptionValues> {
  const { implicit, solver } = addDefaults(options, data);
  const confidence = !implicit && msg`without --implicit`;
  const halfLife = !data.hasTimes && msg`without --time`;
  if (solver === 'sgd') {
    const reason = msg`without --solver als or ccd`;
    return {
      ...lockStepOnly,
      subspace: reason,
      continuation: reason,
      tol: reason,
      confidence,
      halfLife,
      schedule: msg`without --solver ccd`,
    };
  }
  const reason = msg`without --solver sgd`;
  return {
    ...lockStepOnly,
    learningRate: reason,
    shrinkage: reason,
    blocks: reason,
    confidence,
    halfLife,
    schedule: solver === 'als' && msg`without --solver ccd`,
    bias: implicit && msg`with --implicit`,
    continuation: implicit && msg`with --implicit`,
  };
}
