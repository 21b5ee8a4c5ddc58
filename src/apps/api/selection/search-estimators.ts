// `gridSearch` and `randomSearch` in scikit-learn's form: a class that holds the search, and runs it in `fit`.
import { configError, throwConfigError } from '../../../base/errors.ts';
import type { Estimator, Evaluated } from './folds.ts';
import type { LabelList } from '../inputs/labels.ts';
import { findAdvice } from '../options/option-advice.ts';
import {
  requireOptionsObject,
  rejectUnknownOptions,
  type KeyTree,
} from '../options/resolve-options.ts';
import type { AnyData } from '../inputs/rows.ts';
import {
  gridKeys,
  search,
  searchKeys,
  type Grid,
  type GridOptions,
  type SearchOptions,
  type SearchSpace,
} from './search.ts';
import { unfittedPrototype } from '../estimators/unfitted.ts';
import type { SearchResult } from '../results.ts';
import { splitSignal, addSignal, type AbortOptions } from '../options/abort-options.ts';
import type { MetadataOptions } from '../inputs/row-values.ts';
import { metadataKeys } from '../inputs/roles.ts';

const delegated = [
  'predict',
  'predictProba',
  'predictLogProba',
  'decisionFunction',
  'transform',
  'score',
  'predictOne',
  'predictProbaOne',
  'save',
] as const;

/** The result of a search, with the best model's classes, and its methods for predicting, scoring and saving. */
export type FittedSearch<Params, Fitted> = Omit<SearchResult<Params, Fitted>, 'score'> &
  Pick<Fitted, ((typeof delegated)[number] | 'classes') & keyof Fitted>;

type RefitOptions = {
  /**
   * Fits the best candidate to all rows. With `false` there is no `bestEstimator`, and the result cannot predict. With several
   * metrics, a name selects the one that decides; otherwise the first does. Default: true.
   */
  readonly refit?: boolean | string;
};

/** Options of `GridSearchCV`. */
export type GridSearchCVOptions<Fitted = never> = GridOptions<Fitted> & RefitOptions;

/** Options of `RandomizedSearchCV`. */
export type RandomizedSearchCVOptions<Fitted = never> = SearchOptions<Fitted> & RefitOptions;

/** One grid, or a list of grids that are all searched. */
type Grids<Params> = Grid<NoInfer<Params>> | readonly Grid<NoInfer<Params>>[];
type Spaces<Params> = SearchSpace<NoInfer<Params>> | readonly SearchSpace<NoInfer<Params>>[];

type GridArguments<Params, Fitted extends Evaluated> = {
  /** The estimator or pipeline to tune. */
  readonly estimator: Estimator<Params, Fitted>;
  /** A list of values for each option, or a list of such grids. */
  readonly paramGrid: Grids<Params>;
};

type RandomizedArguments<Params, Fitted extends Evaluated> = {
  /** The estimator or pipeline to tune. */
  readonly estimator: Estimator<Params, Fitted>;
  /** A list of values or a range for each option, or a list of such spaces. */
  readonly paramDistributions: Spaces<Params>;
};

type SearchFit<Params, Fitted> = (
  X: AnyData,
  y?: string | LabelList,
  options?: MetadataOptions,
) => Promise<FittedSearch<Params, Fitted>>;

type SearchArguments = readonly [
  estimator: { readonly fit: unknown },
  space: object,
  options?: RefitOptions,
];

/** Converts the keyword form, in which `spaceKey` names the grid or the distributions. */
function toPositional(args: readonly unknown[], spaceKey: string): SearchArguments {
  if (args.length > 1) return args as SearchArguments;
  const { estimator, [spaceKey]: space, ...options } = { ...(args[0] as Record<string, unknown>) };
  return [estimator, space, options] as SearchArguments;
}

/** @throws ERR_CONFIG for invalid arguments of the constructor */
function createFit<Params, Fitted>(
  { name, method: kind, keys }: { name: string; method: 'grid' | 'random'; keys: KeyTree },
  [estimator, space, given]: SearchArguments,
): SearchFit<Params, Fitted> {
  requireOptionsObject(name, given, keys);
  const { refit, ...options } = { ...given };
  if (typeof estimator?.fit !== 'function' || typeof space !== 'object') {
    throw configError(
      `the arguments must be as in new ${name}(estimator, { maxDepth: [4, 8] }, { cv: 5 })`,
      'others',
    );
  }
  rejectUnknownOptions(name, options, keys, (option) => findAdvice(option, Object.keys(keys)));
  return async (X, y, own) => {
    const [[, metadata], signal] = splitSignal([X, own] as const, (options as AbortOptions).signal);
    rejectUnknownOptions(`${name}.fit`, metadata, metadataKeys);
    const request = { model: estimator as never, space, X, y, refit, metadata };
    const result = await search(kind, request, addSignal(options, signal));
    const best = result.bestEstimator as Record<string, (() => unknown) | undefined> | undefined;
    for (const method of delegated) {
      const value = best
        ? best[method]?.bind(best)
        : () => throwConfigError(`${method} needs a search with refit: true`);
      if (value)
        Object.defineProperty(result, method, {
          value,
          enumerable: false,
        });
    }
    return Object.defineProperty(result, 'classes', { value: best?.['classes'] }) as never;
  };
}

/**
 * A grid search: cross-validates every combination of the listed values, and fits the best one to all rows. Use it to
 * tune two or three options with a few values each. For more, use `RandomizedSearchCV`. The function `gridSearch` does
 * the same in one call.
 *
 * Main options: `cv`, `scoring`, `refit`, `budget`.
 *
 * Manual: Hyperparameter tuning, in `perpetuum/docs/guide/hyperparameter-tuning.md`.
 * @example const search = await new GridSearchCV(new RandomForestClassifier(), { maxDepth: [4, 8] }, { cv: 3 }).fit(X, y);
 */
export class GridSearchCV<Params extends object, Fitted extends Evaluated> {
  /** Runs the search, and fits the best candidate to all rows. */
  readonly fit: SearchFit<Params, Fitted>;

  constructor(
    estimator: Estimator<Params, Fitted>,
    paramGrid: Grids<Params>,
    options?: GridSearchCVOptions<NoInfer<Fitted>>,
  );
  constructor(options: GridArguments<Params, Fitted> & GridSearchCVOptions<NoInfer<Fitted>>);
  constructor(...args: readonly unknown[]) {
    const kind = { name: 'GridSearchCV', method: 'grid' as const, keys: gridKeys };
    this.fit = createFit(kind, toPositional(args, 'paramGrid'));
  }
}

/**
 * A random search: cross-validates random draws from lists and ranges, and fits the best one to all rows. Use it to tune
 * many options, or continuous ones, in a fixed number of fits. The function `randomSearch` does the same in one call.
 *
 * Main options: `nIter`, `cv`, `scoring`, `refit`, `budget`.
 *
 * Manual: Hyperparameter tuning, in `perpetuum/docs/guide/hyperparameter-tuning.md`.
 * @example const search = await new RandomizedSearchCV(new Ridge(), { alpha: { min: 0.01, max: 100, log: true } }).fit(X, y);
 */
export class RandomizedSearchCV<Params extends object, Fitted extends Evaluated> {
  /** Runs the search, and fits the best candidate to all rows. */
  readonly fit: SearchFit<Params, Fitted>;

  constructor(
    estimator: Estimator<Params, Fitted>,
    paramDistributions: Spaces<Params>,
    options?: RandomizedSearchCVOptions<NoInfer<Fitted>>,
  );
  constructor(
    options: RandomizedArguments<Params, Fitted> & RandomizedSearchCVOptions<NoInfer<Fitted>>,
  );
  constructor(...args: readonly unknown[]) {
    const kind = {
      name: 'RandomizedSearchCV',
      method: 'random' as const,
      keys: searchKeys,
    };
    this.fit = createFit(kind, toPositional(args, 'paramDistributions'));
  }
}

for (const { prototype } of [GridSearchCV, RandomizedSearchCV])
  Object.setPrototypeOf(prototype, unfittedPrototype);
