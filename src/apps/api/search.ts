// Hyperparameter search with estimators. A trial is an ordinary `fit` and `score` on the rows of a fold, so pipelines
// and users' estimators can be searched, too. src/models/search decides which trials run.
import { configError, SystemError } from '../../base/errors.ts';
import { parseBudget } from '../../base/seconds.ts';
import { checkThreads, defaultThreads } from '../../base/threads.ts';
import { singleHostWorld } from '../../base/world.ts';
import type { Metrics } from '../../models/core/options.ts';
import {
  listSearchCandidates,
  resolveSpace,
  type SearchMethod,
  type SearchRange,
  type Space,
} from '../../models/search/space.ts';
import {
  planLanes,
  reportDivergence,
  tune,
  type CandidateResult,
  type SearchSummary,
} from '../../models/search/tune.ts';
import { estimatorInfos } from './estimator-info.ts';
import { createInputCache } from './input-cache.ts';
import type { AnyLabel, LabelList } from './labels.ts';
import type { Numbers } from './matrix.ts';
import type { AnyRow, ColumnOf, Table } from './rows.ts';
import { withRowList } from './row-list.ts';
import {
  countRows,
  createFolds,
  readValues,
  scorePart,
  type Data,
  type Estimator,
  type Evaluated,
  type FoldOptions,
  type Part,
  type Target,
} from './selection.ts';

/** The values to try for each option. */
export type Grid<Params> = { readonly [Name in keyof Params]?: readonly Params[Name][] };

/** The values to draw from for each option: a list, or for numbers a range. */
export type SearchSpace<Params> = {
  readonly [Name in keyof Params]?:
    | readonly Params[Name][]
    | (number extends Params[Name] ? SearchRange : never);
};

/** Options of `gridSearch`. */
export type GridOptions<Fitted = never, Row = never> = FoldOptions & {
  /**
   * The metric that compares the candidates, such as `'auc'` or `'rmse'`. Losses and errors are minimized. Default:
   * accuracy for classifiers; R² for regressors, or their loss if it is not the squared error.
   */
  readonly by?: string;
  /**
   * A custom score, in place of `by`; higher is better. It gets the fitted model and the test rows of a fold with
   * their labels. Results list it as the metric `score`.
   * @example scoring: async (model, X, y) => f1Score(y, await model.predict(X))
   */
  scoring?(model: Fitted, X: Row[], y: AnyLabel[]): number | Promise<number>;
  /** Time after which no further trial starts: seconds, or a string such as `'10m'`. The final refit is not included. */
  readonly budget?: number | string;
  /** Number of threads that the trials share. Default: the estimator's `threads`, or one per core. */
  readonly threads?: number;
  /** Called when a candidate has been evaluated on one more fold. */
  onResult?(result: CandidateResult<Readonly<Record<string, unknown>>>): void;
};

/** Options of `randomSearch` and `halvingSearch`. */
export type SearchOptions<Fitted = never, Row = never> = GridOptions<Fitted, Row> & {
  /**
   * Number of candidates to draw. Default: 20. With a `budget`, `randomSearch` draws up to 1000. If the space has only
   * lists, `halvingSearch` takes all combinations.
   */
  readonly trials?: number;
};

/** The outcome of a hyperparameter search, with the best model. */
export type SearchResult<Params, Fitted> = SearchSummary<Params> & {
  /** The best candidate, fitted to all rows. */
  readonly model: Fitted;
};

type AnyEstimator = Estimator<object, Evaluated>;
type AnyOptions = SearchOptions<Evaluated, unknown>;

/** A rough size of the rows in a host's memory. */
function estimateBytes(X: Data): number {
  if ('rowStart' in X) return 8 * X.index.length;
  if ('shape' in X) return 4 * X.data.length;
  const [first = []] = X as readonly (object | string)[];
  return 4 * countRows(X) * (typeof first === 'string' ? first : Object.keys(first)).length;
}

/** How many trials run at once, and the options that give a trial its threads. A user's estimator runs alone. */
function planTrials(model: AnyEstimator, X: Data, trials: number, options: AnyOptions) {
  const { prefixes = [] } = estimatorInfos.get(model) ?? {};
  const params = model.params as Readonly<Record<string, number | undefined>>;
  const [own] = prefixes.flatMap((prefix) => params[`${prefix}threads`] ?? []);
  const threads = checkThreads(options.threads ?? own ?? defaultThreads());
  const { lanes, threadsPerLane } = planLanes(threads, trials, estimateBytes(X));
  const { signal } = options;
  const setInAllSteps = (values: object): Record<string, unknown> =>
    Object.fromEntries(
      Object.entries(values).flatMap(([name, value]: [string, unknown]) =>
        value === undefined ? [] : prefixes.map((prefix) => [prefix + name, value] as const),
      ),
    );
  return {
    lanes: prefixes.length === 0 ? 1 : lanes,
    settings: setInAllSteps({ threads: threadsPerLane, signal }),
    refitSettings: setInAllSteps({ signal }),
  };
}

async function scoreTrial(
  fitted: Evaluated,
  test: Part,
  { scoring }: AnyOptions,
): Promise<Metrics> {
  const metrics = await scorePart(fitted, test);
  if (scoring === undefined) return metrics;
  const y = test.y === undefined ? [] : readValues(test.X, test.y, 'y');
  const score = await scoring(fitted, test.X as unknown[], y as AnyLabel[]);
  if (typeof score !== 'number') throw configError('scoring must return a number', score);
  return { ...metrics, score };
}

type SearchCall = {
  readonly model: AnyEstimator;
  readonly space: object;
  readonly X: unknown;
  readonly y: Target | undefined;
};

/** A stream or columns become a list of rows first. */
const search = <Params, Fitted>(
  method: SearchMethod,
  call: SearchCall,
  options: SearchOptions<Fitted, never>,
) =>
  withRowList(call.X, options.signal, (X) =>
    searchRows<Params, Fitted>(method, { ...call, X }, options),
  );

async function searchRows<Params, Fitted>(
  method: SearchMethod,
  { model, y, ...call }: SearchCall,
  given: SearchOptions<Fitted, never>,
): Promise<SearchResult<Params, Fitted>> {
  const [X, options] = [call.X as Data, given as AnyOptions];
  const { trials, seed = 1, scoring, by = scoring && 'score' } = options;
  if (scoring !== undefined && by !== 'score') {
    throw configError('by and scoring are mutually exclusive: remove one of them', by);
  }
  const info = estimatorInfos.get(model);
  const space = resolveSpace(call.space as Space, (name) => info?.findOption(name));
  const sampling = { method, trials, seed, budgetSeconds: parseBudget('budget', options.budget) };
  const candidates = listSearchCandidates(space, sampling);
  const folds = createFolds(model.params, { X, y }, options);
  const trialCount = candidates.length * folds.count;
  const { lanes, settings, refitSettings } = planTrials(model, X, trialCount, options);
  const register = createInputCache();
  const selected: ReturnType<typeof folds.select>[] = [];
  const summary = await tune(candidates, {
    ...sampling,
    space,
    by,
    byOption: 'by',
    folds: folds.count,
    world: singleHostWorld(lanes),
    lanes,
    async runTrial(params, fold) {
      if (options.signal?.aborted) throw new SystemError('ERR_ABORTED', 'the search was aborted');
      if (selected[fold] === undefined) {
        selected[fold] = folds.select(fold);
        Object.values(selected[fold]).forEach(register);
      }
      const { train, test } = selected[fold];
      const estimator = model.clone({ ...settings, ...params });
      const fitted = await folds.fit(estimator, fold, train).catch(reportDivergence);
      return typeof fitted === 'string' ? fitted : scoreTrial(fitted, test, options);
    },
    onResult: (result) => options.onResult?.(result),
  });
  // Frees the copies of the folds for the final fit.
  selected.length = 0;
  const winner = model.clone({ ...refitSettings, ...summary.params });
  const best = await winner.fit(folds.features as never, y as never);
  return { model: best, ...summary } as SearchResult<Params, Fitted>;
}

/**
 * Cross-validates every combination of the listed values, and fits the best one to all rows.
 * @example const { model, params } = await gridSearch(new Boosting(), { depth: [4, 6, 8] }, customers, 'churned');
 * @throws ERR_CONFIG for a grid without values, or a metric that cannot compare all candidates
 */
export function gridSearch<
  Params extends object,
  Fitted extends Evaluated,
  R extends AnyRow,
  const T extends string,
>(
  model: Estimator<Params, Fitted>,
  grid: Grid<NoInfer<Params>>,
  X: Numbers | Table<R> | readonly string[],
  y?: ColumnOf<R, T> | LabelList,
  options: GridOptions<NoInfer<Fitted>, R> = {},
): Promise<SearchResult<Params, Fitted>> {
  return search('grid', { model, space: grid, X, y }, options);
}

/**
 * Cross-validates random draws from lists and ranges, and fits the best one to all rows. The same seed gives the same
 * candidates.
 * @example await randomSearch(new Logistic(), { lambda: { min: 1e-5, max: 1, log: true } }, customers, 'churned');
 * @throws ERR_CONFIG for an invalid range, or a metric that cannot compare all candidates
 */
export function randomSearch<
  Params extends object,
  Fitted extends Evaluated,
  R extends AnyRow,
  const T extends string,
>(
  model: Estimator<Params, Fitted>,
  space: SearchSpace<NoInfer<Params>>,
  X: Numbers | Table<R> | readonly string[],
  y?: ColumnOf<R, T> | LabelList,
  options: SearchOptions<NoInfer<Fitted>, R> = {},
): Promise<SearchResult<Params, Fitted>> {
  return search('random', { model, space, X, y }, options);
}

/**
 * Successive halving: evaluates all candidates on the first fold, the better half on the second, and so on. Fits the
 * best one to all rows. It needs about two fits per candidate.
 * @example await halvingSearch(new Boosting(), { depth: { min: 2, max: 10 } }, customers, 'churned', { trials: 8 });
 * @throws ERR_CONFIG for an invalid range, or a metric that cannot compare all candidates
 */
export function halvingSearch<
  Params extends object,
  Fitted extends Evaluated,
  R extends AnyRow,
  const T extends string,
>(
  model: Estimator<Params, Fitted>,
  space: SearchSpace<NoInfer<Params>>,
  X: Numbers | Table<R> | readonly string[],
  y?: ColumnOf<R, T> | LabelList,
  options: SearchOptions<NoInfer<Fitted>, R> = {},
): Promise<SearchResult<Params, Fitted>> {
  return search('halving', { model, space, X, y }, options);
}
