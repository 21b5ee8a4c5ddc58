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
import { estimatorInfos, findNamedPositive } from '../estimators/estimator-info.ts';
import { pickMetadata } from '../inputs/row-metadata.ts';
import { listScores, type Scoring } from './scoring.ts';
import { clonePart } from '../pipelines/pipeline-parts.ts';
import { runMethod } from '../calls/life-cycle.ts';
import { captureOptions } from '../calls/capture-options.ts';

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
  Pick<Fitted, ((typeof delegated)[number] | 'classes' | 'positive') & keyof Fitted>;

type RefitOptions = {
  /**
   * Fits the best candidate to all rows. With `false` there is no `bestEstimator`, and the result cannot predict. With several
   * metrics, a name selects the one that decides; otherwise the first does. Default: true.
   */
  readonly refit?: boolean | string;
};

/** Options of `GridSearchCV`. */
export type GridSearchCVOptions<Fitted = never, Name extends string = string> = GridOptions<
  Fitted,
  never,
  Name
> &
  RefitOptions;

/** Options of `RandomizedSearchCV`. */
export type RandomizedSearchCVOptions<Fitted = never, Name extends string = string> = SearchOptions<
  Fitted,
  never,
  Name
> &
  RefitOptions;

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

/** The options of a search by name. In `clone`, `estimator__maxDepth` changes an option of its estimator. */
type SearchParams = Readonly<Record<string, unknown>>;

type SearchKind = { name: string; method: 'grid' | 'random'; keys: KeyTree; spaceKey: string };

const nestedPrefix = 'estimator__';

/** Gives the result of a search the methods of its best model. */
function delegate(result: { readonly bestEstimator: unknown }): object {
  const best = result.bestEstimator as Record<string, (() => unknown) | undefined> | undefined;
  for (const method of delegated) {
    const value = best
      ? best[method]?.bind(best)
      : () => throwConfigError(`${method} needs a search with refit: true`);
    if (value) Object.defineProperty(result, method, { value });
  }
  return Object.defineProperties(result, {
    classes: { value: best?.['classes'] },
    positive: { value: best?.['positive'] },
  });
}

/** Gives a search its members. `args`: the estimator, the space and the options, or all by name. @throws ERR_CONFIG */
function configureSearch(own: object, kind: SearchKind, args: readonly unknown[]): void {
  const { name, keys, spaceKey } = kind;
  requireOptionsObject(name, args[2], keys);
  const [first, second, third] = args as SearchParams[];
  const params = captureOptions(
    args.length > 1 ? { estimator: first, [spaceKey]: second, ...third } : { ...first },
  );
  const { estimator, [spaceKey]: space, refit, onWarning, ...rest } = params as SearchParams;
  const [model, options] = [estimator as Estimator<object, Evaluated>, rest as GridOptions];
  if (typeof model?.fit !== 'function' || typeof space !== 'object') {
    const rule = `the arguments must be as in new ${name}(estimator, { maxDepth: [4, 8] }, { cv: 5 })`;
    throw configError(rule, 'others');
  }
  rejectUnknownOptions(name, options, keys, (option) => findAdvice(option, Object.keys(keys)));
  function clone(changes: SearchParams = {}): object {
    requireOptionsObject('clone', changes, keys);
    const entries = Object.entries(changes ?? {});
    const nested = entries.flatMap(([key, value]) =>
      key.startsWith(nestedPrefix) ? [[key.slice(nestedPrefix.length), value] as const] : [],
    );
    const direct = Object.fromEntries(entries.filter(([key]) => !key.startsWith(nestedPrefix)));
    const changed: SearchParams = {
      ...params,
      ...('threads' in direct && { nJobs: undefined }),
      ...direct,
    };
    const Type = own.constructor as new (params: object) => object;
    return new Type({
      ...changed,
      estimator: clonePart('estimator', changed['estimator'] as never, nested),
    });
  }
  async function fit(X: unknown, y: string | LabelList | undefined, call?: MetadataOptions) {
    const [[, metadata], signal] = splitSignal([X, call] as const, options.signal);
    rejectUnknownOptions(`${name}.fit`, metadata, metadataKeys);
    const request = { model, space: space!, X, y, refit: refit as string, metadata };
    return delegate(await search(kind.method, request, addSignal(options, signal)));
  }
  const fitInCall = (...data: Parameters<typeof fit>) =>
    runMethod(data, (captured) => fit(...captured), { onWarning } as AbortOptions);
  Object.assign(own, { params, clone, fit: fitInCall });
  const inner = estimatorInfos.get(model);
  const isKnown = listScores(options.scoring as Scoring).every(
    ({ metric }) => typeof metric === 'string',
  );
  estimatorInfos.set(own, {
    // A user's own estimator or scorer may not be safe to run several times at once.
    prefixes: isKnown && inner?.prefixes[0] === '' ? [''] : [],
    metadata: { ...inner?.metadata, ...pickMetadata(options) },
    positiveOption: inner?.positiveOption && nestedPrefix + inner.positiveOption,
    positive: findNamedPositive(model),
    findOption: (key) =>
      key.startsWith(nestedPrefix) ? inner?.findOption(key.slice(nestedPrefix.length)) : undefined,
    snapshot: () => (own.constructor.name === name ? clone() : own),
  });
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
export class GridSearchCV<
  Params extends object,
  Fitted extends Evaluated,
  const Name extends string = string,
> {
  /** Runs the search, and fits the best candidate to all rows. */
  declare readonly fit: SearchFit<Params, Fitted>;
  /** The arguments of the constructor, by name. */
  declare readonly params: SearchParams;
  /** Returns a new search with the same options, except for `changes`. */
  declare readonly clone: (changes?: SearchParams) => this;

  constructor(
    estimator: Estimator<Params, Fitted>,
    paramGrid: Grids<Params>,
    options?: GridSearchCVOptions<NoInfer<Fitted>, Name>,
  );
  constructor(options: GridArguments<Params, Fitted> & GridSearchCVOptions<NoInfer<Fitted>, Name>);
  constructor(...args: readonly unknown[]) {
    const kind = { name: 'GridSearchCV', keys: gridKeys, spaceKey: 'paramGrid' };
    configureSearch(this, { ...kind, method: 'grid' }, args);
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
export class RandomizedSearchCV<
  Params extends object,
  Fitted extends Evaluated,
  const Name extends string = string,
> {
  /** Runs the search, and fits the best candidate to all rows. */
  declare readonly fit: SearchFit<Params, Fitted>;
  /** The arguments of the constructor, by name. */
  declare readonly params: SearchParams;
  /** Returns a new search with the same options, except for `changes`. */
  declare readonly clone: (changes?: SearchParams) => this;

  constructor(
    estimator: Estimator<Params, Fitted>,
    paramDistributions: Spaces<Params>,
    options?: RandomizedSearchCVOptions<NoInfer<Fitted>, Name>,
  );
  constructor(
    options: RandomizedArguments<Params, Fitted> & RandomizedSearchCVOptions<NoInfer<Fitted>, Name>,
  );
  constructor(...args: readonly unknown[]) {
    const kind = { name: 'RandomizedSearchCV', keys: searchKeys, spaceKey: 'paramDistributions' };
    configureSearch(this, { ...kind, method: 'random' }, args);
  }
}

for (const { prototype } of [GridSearchCV, RandomizedSearchCV])
  Object.setPrototypeOf(prototype, unfittedPrototype);
