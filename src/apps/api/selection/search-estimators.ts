// `gridSearch` and `randomSearch` in scikit-learn's form: a class that holds the search, and runs it in `fit`.
import { configError, throwConfigError } from '../../../base/errors.ts';
import type { Estimator, Evaluated } from './folds.ts';
import type { LabelList } from '../inputs/labels.ts';
import { findAdvice } from '../options/option-advice.ts';
import { rejectUnknownOptions, type KeyTree } from '../options/resolve-options.ts';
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
  /** `false` skips the final fit, so there is no `bestEstimator`. With several metrics: the name of the one that decides, by default the first. */
  readonly refit?: boolean | string;
};

type SearchFit<Params, Fitted> = (
  X: AnyData,
  y?: string | LabelList,
  options?: Pick<GridOptions, 'groups' | 'sampleWeight' | 'baseMargin' | 'time' | 'signal'>,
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
  [estimator, space, { refit, ...options } = {}]: SearchArguments,
): SearchFit<Params, Fitted> {
  if (typeof estimator?.fit !== 'function' || typeof space !== 'object') {
    throw configError(
      `the arguments must be as in new ${name}(estimator, { maxDepth: [4, 8] }, { cv: 5 })`,
      'others',
    );
  }
  rejectUnknownOptions(name, options, keys, (option) => findAdvice(option, Object.keys(keys)));
  return async (X, y, given) => {
    const [[, call], signal] = splitSignal([X, given] as const, (options as AbortOptions).signal);
    rejectUnknownOptions(`${name}.fit`, call, {
      groups: true,
      sampleWeight: true,
      baseMargin: true,
      time: true,
    });
    const result = await search(
      kind,
      { model: estimator as never, space, X, y, refit, isStrict: true },
      addSignal({ ...options, ...call }, signal),
    );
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
 * Cross-validates every combination of the listed values, like `gridSearch`.
 * @example const search = await new GridSearchCV(new RandomForestClassifier(), { maxDepth: [4, 8] }, { cv: 3 }).fit(X, y);
 */
export class GridSearchCV<Params extends object, Fitted extends Evaluated> {
  /** Runs the search, and fits the best candidate to all rows. */
  readonly fit: SearchFit<Params, Fitted>;

  constructor(
    ...args:
      | [
          estimator: Estimator<Params, Fitted>,
          paramGrid: Grid<NoInfer<Params>> | readonly Grid<NoInfer<Params>>[],
          options?: GridOptions<NoInfer<Fitted>> & RefitOptions,
        ]
      | [
          options: {
            readonly estimator: Estimator<Params, Fitted>;
            readonly paramGrid: Grid<NoInfer<Params>> | readonly Grid<NoInfer<Params>>[];
          } & GridOptions<NoInfer<Fitted>> &
            RefitOptions,
        ]
  ) {
    const kind = { name: 'GridSearchCV', method: 'grid' as const, keys: gridKeys };
    this.fit = createFit(kind, toPositional(args, 'paramGrid'));
  }
}

/**
 * Cross-validates random draws from lists and ranges, like `randomSearch`.
 * @example const search = await new RandomizedSearchCV(new Ridge(), { alpha: { min: 0.01, max: 100, log: true } }).fit(X, y);
 */
export class RandomizedSearchCV<Params extends object, Fitted extends Evaluated> {
  /** Runs the search, and fits the best candidate to all rows. */
  readonly fit: SearchFit<Params, Fitted>;

  constructor(
    ...args:
      | [
          estimator: Estimator<Params, Fitted>,
          paramDistributions:
            | SearchSpace<NoInfer<Params>>
            | readonly SearchSpace<NoInfer<Params>>[],
          options?: SearchOptions<NoInfer<Fitted>> & RefitOptions,
        ]
      | [
          options: {
            readonly estimator: Estimator<Params, Fitted>;
            readonly paramDistributions:
              | SearchSpace<NoInfer<Params>>
              | readonly SearchSpace<NoInfer<Params>>[];
          } & SearchOptions<NoInfer<Fitted>> &
            RefitOptions,
        ]
  ) {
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
