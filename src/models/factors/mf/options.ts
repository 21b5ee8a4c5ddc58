// The options of mf, and how its programs' options are derived from them.
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import type { Ratings } from '../../../engine/dataset/dataset.ts';
import { byData, choice, flag, integer, number, type ValuesOf } from '../../core/options.ts';
import type { TrainRequest } from '../../core/model.ts';
import type { MfOptions } from './layout.ts';
import { factsOf } from './packed.ts';
import type { RowsOptions } from './rows/layout.ts';
import { lockStepOnly, type Unused } from '../../core/unused.ts';

export const defaultPasses = { sgd: 8, als: 10, ccd: 10 } as const;
/** With few ratings sgd takes more passes, until there are `updatesMin` updates, but at most `sgdPassesMax` passes. */
const [updatesMin, sgdPassesMax] = [200_000, 40];
export const defaultTolerance = 1e-4;
const defaultShrinkage = 5;
/**
 * Default λ, as a multiple of the ratings' standard deviation (absolute for implicit counts). λ must follow the rating
 * scale, because the penalty grows linearly with that scale, while the squared error grows quadratically.
 * als and ccd reach the minimum, so they need more regularization than SGD, which stops early.
 */
const defaultLambda = { sgd: 0.02, als: 0.05, ccd: 0.05, implicit: 0.02 } as const;

export const options = {
  rank: integer('number of factors of each user and item', {
    min: 1,
    max: 4096,
    defaultText: '32; implicit: 4 to 32, fewer for few items',
  }),
  lambda: number(
    'penalty on the factors: larger values give a simpler model; it scales with the ratings',
    {
      min: 0,
      max: 1e9,
      defaultText: "0.05 (als, ccd) or 0.02 (sgd) of the ratings' deviation; implicit 0.02",
    },
  ),
  bias: flag(
    'user and item biases; without them ratings are p·q, with sgd around their mean',
    true,
  ),
  solver: byData(
    choice(
      'sgd: many ratings, and good predictions soon; als: the minimum of the objective in few passes; ' +
        'ccd: the same, a few factors at a time (CCD++), for ranks of hundreds',
      ['sgd', 'als', 'ccd'],
    ),
    'sgd; implicit: als',
  ),
  nonNegative: flag('als, ccd: factors of at least 0', false),
  implicit: byData(
    flag(
      'ratings are counts, such as purchases; missing ones are zeros with low confidence',
      false,
    ),
    'yes for files without ratings',
  ),
  confidence: number('implicit: a count of r has the confidence 1 + confidence·r', {
    above: 0,
    max: 1e9,
    defaultText: '1 / the mean count',
  }),
  subspace: integer(
    'als, ccd: factors of a row that are solved at once, a multiple of 4; 0: 16 for als, 8 for ccd',
    { default: 0, min: 0, max: 64 },
  ),
  schedule: choice(
    'ccd: order of the blocks of factors in a pass; dynamic: first those that lowered the objective most',
    ['cyclic', 'static', 'random', 'dynamic'],
  ),
  continuation: flag(
    'als, ccd: start with a larger penalty, which suppresses noise, and lower it to --lambda',
    true,
  ),
  learningRate: number('sgd: first step size on normalized ratings, falls to 0', {
    above: 0,
    max: 1e38,
    defaultText: 'from the data, at most 0.12; halved if it diverges',
  }),
  shrinkage: number(
    'sgd: pulls users and items with few ratings towards 0, like this many ratings of 0',
    { min: 0, max: 1e9, defaultText: '5, less where ratings are explained well' },
  ),
  blocks: integer(
    'sgd: grid of blocks × blocks, also the most threads that can work; 0: from the data',
    { default: 0, min: 0, max: 256 },
  ),
};

type Given = ValuesOf<typeof options>;
export type MfRequest = TrainRequest<Ratings, Given>;

/** The options, with defaults that follow from the data. */
function settled({ options: given, data }: Pick<MfRequest, 'options' | 'data'>) {
  const implicit = given.implicit ?? data.areEvents === true;
  return { ...given, implicit, solver: given.solver ?? (implicit ? 'als' : 'sgd') } as const;
}
type Settled = ReturnType<typeof settled>;

/**
 * Default learning rate. Every rating updates its user and its item, so more ratings per row need shorter steps. The
 * rate depends on the mean number of ratings per user or per item, whichever is larger.
 * On MovieLens-100K, with 95 ratings per user, the best rate is 0.12.
 */
function learningRateFor({ users, items, count }: Ratings): number {
  const most = count / Math.min(users, items);
  return 0.12 * Math.min(1, (100 / most) ** 0.25);
}

/**
 * Default rank. For implicit feedback with few items, a high rank overfits. About 0.4 √items gave the best
 * recommendations, both on 60 to 1,682 films of MovieLens 100K and on 100 to 1,600 words of news.
 */
function rankFor({ data: { items }, from }: MfRequest, implicit: boolean): number {
  if (from !== undefined) return factsOf(from).rank;
  if (!implicit) return 32;
  return Math.min(32, Math.max(4, 4 * Math.round(0.1 * Math.sqrt(items))));
}

function passesFor(solver: Settled['solver'], { count }: Ratings): number {
  if (solver !== 'sgd') return defaultPasses[solver];
  const passes = Math.ceil(updatesMin / count);
  return Math.min(sgdPassesMax, Math.max(defaultPasses.sgd, passes));
}

/** Options that all solvers share. */
function common(request: MfRequest, given: Settled): MfOptions {
  return {
    rank: given.rank ?? rankFor(request, given.implicit),
    lambda: given.lambda ?? defaultLambda[given.implicit ? 'implicit' : given.solver],
    relative: {
      lambda: given.lambda === undefined && !given.implicit,
      shrinkage: given.shrinkage === undefined,
    },
    shrinkage: given.shrinkage ?? defaultShrinkage,
    bias: given.bias && !given.implicit,
    learningRate: given.learningRate ?? learningRateFor(request.data),
    halvings: given.learningRate === undefined ? 6 : 0,
    blocks: given.blocks,
    passes: request.passes ?? passesFor(given.solver, request.data),
    test: request.test,
    implicit: given.implicit,
  };
}

function check(given: Settled, data: Ratings): void {
  const { solver, implicit } = given;
  const wrong = (rule: string, found: string): never => {
    throw new SystemError('ERR_CONFIG', `${rule}, got ${found}`);
  };
  if (given.nonNegative && solver === 'sgd') {
    wrong('--non-negative needs --solver als or ccd', '--solver sgd');
  }
  if (implicit && solver !== 'als') wrong('--implicit needs --solver als', `--solver ${solver}`);
  if (implicit && data.minimum < 0) {
    wrong('with --implicit every rating must be a count, at least 0', `${data.minimum}`);
  }
  if (given.subspace % 4 !== 0) {
    wrong('--subspace must be 0 or a multiple of 4', `${given.subspace}`);
  }
}

/** The program of the chosen solver, and its options. @throws ERR_CONFIG for options that exclude each other */
export function programOptions(request: MfRequest) {
  const given = settled(request);
  check(given, request.data);
  const { solver } = given;
  if (solver === 'sgd') return { solver, options: common(request, given) } as const;
  const options: RowsOptions = {
    ...common(request, given),
    byRow: true,
    solver,
    // By default a pair with the mean count has twice the confidence of a missing pair.
    confidence: given.implicit ? (given.confidence ?? 1 / (request.data.mean || 1)) : 0,
    nonNegative: given.nonNegative,
    subspace: given.subspace,
    tolerance: request.tolerance ?? defaultTolerance,
    schedule: given.schedule,
    continuation: given.continuation && !given.implicit,
    nearBytes: limits.nearBytes,
  };
  return { solver, options } as const;
}

export function unusedOf(options: Given, data: Ratings): Unused<keyof Given> {
  const { implicit, solver } = settled({ options, data });
  const confidence = !implicit && 'without --implicit';
  if (solver === 'sgd') {
    const alone = 'without --solver als or ccd';
    return {
      ...lockStepOnly,
      subspace: alone,
      continuation: alone,
      tolerance: alone,
      confidence,
      schedule: 'without --solver ccd',
    };
  }
  const alone = 'without --solver sgd';
  return {
    ...lockStepOnly,
    learningRate: alone,
    shrinkage: alone,
    blocks: alone,
    confidence,
    schedule: solver === 'als' && 'without --solver ccd',
    bias: implicit && 'with --implicit',
    continuation: implicit && 'with --implicit',
  };
}
