// Hyperparameter search with estimators. A trial is an ordinary `fit` and `score` on the rows of a fold, so pipelines
// and users' estimators can be searched, too. src/models/search decides which trials run.
import { isSet } from '../../../base/built-ins.ts';
import { parseBudget } from '../../../base/seconds.ts';
import { callOption } from '../hosts/callbacks.ts';
import {
  listUnionCandidates,
  resolveSpace,
  type SearchMethod,
  type SearchRange,
  type Space,
} from '../../../models/search/space.ts';
import { reportDivergence, tune, type CandidateResult } from '../../../models/search/tune.ts';
import { estimatorInfos, setInAllParts, snapshotEstimator } from '../estimators/estimator-info.ts';
import { areFoldsPrivate, areRowsPrivate } from './private-rows.ts';
import { createInputCache } from '../inputs/input-cache.ts';
import type { LabelList } from '../inputs/labels.ts';
import type { Numbers } from '../inputs/matrix.ts';
import type { AnyRow, ColumnOf, Table } from '../inputs/rows.ts';
import { withCapturedRows } from '../inputs/row-list.ts';
import type { Data, Target } from '../inputs/selection.ts';
import {
  createFolds,
  foldKeys,
  type Estimator,
  type Evaluated,
  type FoldOptions,
  fitOnPart,
  type FoldPart,
} from './folds.ts';
import { drawFolds } from './draw-folds.ts';
import { configError } from '../../../base/errors.ts';
import { countKeptFolds, planFits } from './plan-lanes.ts';
import { tabulateCandidates } from './scoring-columns.ts';
import {
  describeNaNScore,
  listScores,
  scoreFold,
  type FoldResult,
  type NamedScore,
  type Scorings,
} from './scoring.ts';
import {
  rejectConflicts,
  requireOptionsObject,
  resolveOptions,
  type OptionKeys,
} from '../options/resolve-options.ts';
import { captureRowOptions } from '../inputs/capture-input.ts';
import { synonyms, toThreadCount } from '../options/option-values.ts';
import type { SearchResult } from '../results.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import type { MetadataOptions } from '../inputs/row-values.ts';
import { runCall } from '../calls/life-cycle.ts';

/** The values to try for each option. */
export type Grid<Params> = { readonly [Name in keyof Params]?: readonly Params[Name][] };

/** The values to draw from for each option: a list, or for numbers a range. */
export type SearchSpace<Params> = {
  readonly [Name in keyof Params]?:
    | readonly Params[Name][]
    | (number extends Params[Name] ? SearchRange : never);
};

/** Options of `gridSearch`. */
export type GridOptions<Fitted = never, Row = never, Name extends string = string> = FoldOptions & {
  /**
   * The metric that compares the candidates: a name such as `'roc_auc'`, `'f1'` or `'rmse'`, or a function whose result is
   * listed as the metric `score`. Losses and errors are minimized. Default: accuracy for classifiers; R² for regressors,
   * or their loss if it is not the squared error.
   * @example scoring: async (model, X, y) => f1Score(y, await model.predict(X))
   */
  readonly scoring?: Scorings<Fitted, Row, Name>;
  /** Also scores the training rows, for `cvResults.meanTrainScore`. Default: false. */
  readonly returnTrainScore?: boolean;
  /** Time after which no further trial starts: seconds, or a string such as `'10m'`. The final refit is not included. Default: no limit. */
  readonly budget?: number | string;
  /** Number of threads that the trials share. Default: the estimator's `threads`, or one per core. */
  readonly threads?: number;
  /** Called when a candidate has been evaluated on one more fold. */
  onResult?(result: CandidateResult<Readonly<Record<string, unknown>>>): void;
};

/** Options of `randomSearch` and `halvingSearch`. */
export type SearchOptions<Fitted = never, Row = never, Name extends string = string> = GridOptions<
  Fitted,
  Row,
  Name
> & {
  /**
   * Number of candidates to draw. Default: 20. With a `budget`, `randomSearch` draws up to 1000. If the space has only
   * lists, `halvingSearch` takes all combinations.
   */
  readonly nIter?: number;
};

type Tunable = Estimator<object, Evaluated>;
type AnyOptions = SearchOptions<Evaluated, unknown>;

/** How many trials run at once, and the options that give a trial its threads. */
function planTrials(model: Tunable, X: Data, trials: number, options: AnyOptions) {
  const { signal, threads = toThreadCount(options.nJobs) } = options;
  const { lanes, threadsPerLane } = planFits([model], X, trials, { threads, signal });
  return {
    lanes,
    settings: setInAllParts(model, { threads: threadsPerLane, signal }),
    refitSettings: setInAllParts(model, { signal }),
  };
}

export const gridKeys: OptionKeys<GridOptions> = {
  ...foldKeys,
  scoring: true,
  returnTrainScore: 'boolean',
  budget: true,
  threads: true,
  onResult: 'function',
};

export const searchKeys: OptionKeys<SearchOptions> = { ...gridKeys, nIter: true };

type SearchCall = {
  readonly model: Tunable;
  readonly space: object;
  /** Only the classes set it: the functions always return a model. */
  readonly refit?: boolean | string | undefined;
  readonly X: unknown;
  readonly y: Target | undefined;
  /** The third argument of `fit`, for a class. */
  readonly metadata?: MetadataOptions | undefined;
  /** True if nobody reads the candidates' other metrics. */
  readonly isAlone?: boolean;
};

/** A stream or columns become a list of rows first. */
export async function search<Params, Fitted>(
  method: SearchMethod,
  call: SearchCall,
  options: SearchOptions<Fitted, never>,
) {
  const model = snapshotEstimator(call.model);
  requireOptionsObject(`${method}Search`, options, gridKeys);
  rejectConflicts(`${method}Search`, options, synonyms);
  const [rules, metadata] = [captureRowOptions(options), captureRowOptions(call.metadata ?? {})];
  return withCapturedRows(
    model,
    {
      ...call,
      signal: options.signal,
      isPrivate: areRowsPrivate(model, { ...options, space: call.space }),
    },
    (X, y) => searchRows<Params, Fitted>(method, { ...call, model, X, y, metadata }, rules),
  );
}

/** A space, or a list of them. @throws ERR_CONFIG */
function readSpaces(model: Tunable, spaces: object): Space[] {
  return [spaces].flat().map((space: unknown) => {
    if (typeof space !== 'object' || space === null)
      throw configError('a grid must be an object, as in { maxDepth: [4, 8] }', space);
    const lists = Object.entries(space).map(([name, values]: [string, unknown]) => [
      name,
      isSet(values) ? [...values] : values,
    ]);
    return resolveSpace(Object.fromEntries(lists) as Space, (name) =>
      estimatorInfos.get(model)?.findOption(name),
    );
  });
}

/** The metric that compares the candidates, if the options name one. @throws ERR_CONFIG */
function chooseDecisiveScore<Score extends NamedScore>(
  scores: readonly Score[],
  refit: boolean | string = true,
) {
  if (typeof refit === 'boolean') return scores[0];
  const named = scores.find(({ name }) => name === refit);
  if (named) return named;
  throw configError('refit must be true, false, or the name of a metric in scoring', refit);
}

async function searchRows<Params, Fitted>(
  method: SearchMethod,
  { model, y, metadata, ...call }: SearchCall,
  given: SearchOptions<Fitted, never>,
): Promise<SearchResult<Params, Fitted>> {
  const X = call.X as Data;
  const keys = (method === 'grid' ? gridKeys : searchKeys) as typeof searchKeys;
  const options = resolveOptions(`${method}Search`, given as AnyOptions, keys);
  const { nIter: trials } = options;
  const scores = listScores(options.scoring);
  const decisive = chooseDecisiveScore(scores, call.refit);
  const randomState = options.randomState ?? 1;
  const sampling = {
    method,
    trials,
    randomState,
    budgetSeconds: parseBudget('budget', options.budget),
  };
  const { candidates, space } = listUnionCandidates(readSpaces(model, call.space), sampling);
  const trialsByCandidate = new Map(candidates.map((params) => [params, [] as FoldResult[]]));
  const folds = await drawFolds([model, X], options, (order) =>
    createFolds(model, { X, y, metadata, order, isQuiet: call.refit !== false }, options),
  );
  const trialCount = candidates.length * folds.splits.length;
  const { lanes, settings, refitSettings } = planTrials(model, X, trialCount, options);
  const register = createInputCache();
  const selected: Promise<Record<'train' | 'test', FoldPart>>[] = [];
  const keptFolds = countKeptFolds(X);
  const isPrivate = areFoldsPrivate(model, { ...options, space: call.space });
  const select = (fold: number) => runCooperatively(folds.select(fold, isPrivate), options.signal);
  const summary = await tune(candidates, {
    ...sampling,
    space,
    by: decisive?.key,
    byOption: 'scoring',
    folds: folds.splits.length,
    lanes,
    async runTrial(params, fold) {
      const parts = await (fold < keptFolds
        ? (selected[fold] ??= select(fold).then(
            (both) => (Object.values(both).forEach(register), both),
          ))
        : select(fold));
      const estimator = model.clone({ ...settings, ...folds.settings, ...params });
      const fitted = await folds.fit(estimator, fold, parts).catch(reportDivergence);
      if (typeof fitted === 'string') return fitted;
      const trial = await scoreFold(fitted, { ...options, isAlone: call.isAlone === true });
      trialsByCandidate.get(params)![fold] = trial;
      return describeNaNScore(trial.test, decisive) ?? trial.test;
    },
    onResult: (result) => callOption(options, 'onResult', result),
  });
  // Frees the copies of the folds for the final fit.
  selected.length = 0;
  const winner = model.clone({ ...refitSettings, ...summary.bestParams });
  const best = call.refit === false ? undefined : await fitOnPart(winner, folds.rows);
  const { cvResults, bestParams } = summary;
  const main = { name: 'score', key: summary.scoring, sign: decisive?.sign ?? 1 };
  const result = { bestEstimator: best, ...summary, bestScore: main.sign * summary.bestScore };
  tabulateCandidates(
    cvResults,
    cvResults.map(({ params }) => trialsByCandidate.get(params)!),
    [...scores, main],
  );
  Object.defineProperty(result, 'bestIndex', {
    value: cvResults.findIndex(({ params }) => params === bestParams),
  });
  return result as SearchResult<Params, Fitted>;
}

/**
 * Cross-validates every combination of the listed values, and fits the best one to all rows.
 * @example const { bestEstimator, bestParams } = await gridSearch(new RandomForestClassifier(), { maxDepth: [4, 6, 8] }, customers, 'churned');
 * @throws ERR_CONFIG for a grid without values, or a metric that cannot compare all candidates
 */
export function gridSearch<
  Params extends object,
  Fitted extends Evaluated,
  R extends AnyRow,
  const T extends string,
  const Name extends string = string,
>(
  model: Estimator<Params, Fitted>,
  grid: Grid<NoInfer<Params>> | readonly Grid<NoInfer<Params>>[],
  X: Numbers | Table<R> | readonly string[],
  y?: ColumnOf<R, T> | LabelList,
  options: GridOptions<NoInfer<Fitted>, NoInfer<R>, Name> = {},
): Promise<SearchResult<Params, Fitted>> {
  return runCall(options, (own) => search('grid', { model, space: grid, X, y }, own));
}

/**
 * Cross-validates random draws from lists and ranges, and fits the best one to all rows. The same seed gives the same
 * candidates.
 * @example await randomSearch(new LogisticRegression(), { C: { min: 0.01, max: 100, log: true } }, customers, 'churned');
 * @throws ERR_CONFIG for an invalid range, or a metric that cannot compare all candidates
 */
export function randomSearch<
  Params extends object,
  Fitted extends Evaluated,
  R extends AnyRow,
  const T extends string,
  const Name extends string = string,
>(
  model: Estimator<Params, Fitted>,
  space: SearchSpace<NoInfer<Params>> | readonly SearchSpace<NoInfer<Params>>[],
  X: Numbers | Table<R> | readonly string[],
  y?: ColumnOf<R, T> | LabelList,
  options: SearchOptions<NoInfer<Fitted>, NoInfer<R>, Name> = {},
): Promise<SearchResult<Params, Fitted>> {
  return runCall(options, (own) => search('random', { model, space, X, y }, own));
}

/**
 * Successive halving: evaluates all candidates on the first fold, the better half on the second, and so on. Fits the
 * best one to all rows. It needs about two fits per candidate.
 * @example await halvingSearch(new RandomForestClassifier(), { maxDepth: { min: 2, max: 10 } }, customers, 'churned', { nIter: 8 });
 * @throws ERR_CONFIG for an invalid range, or a metric that cannot compare all candidates
 */
export function halvingSearch<
  Params extends object,
  Fitted extends Evaluated,
  R extends AnyRow,
  const T extends string,
  const Name extends string = string,
>(
  model: Estimator<Params, Fitted>,
  space: SearchSpace<NoInfer<Params>> | readonly SearchSpace<NoInfer<Params>>[],
  X: Numbers | Table<R> | readonly string[],
  y?: ColumnOf<R, T> | LabelList,
  options: SearchOptions<NoInfer<Fitted>, NoInfer<R>, Name> = {},
): Promise<SearchResult<Params, Fitted>> {
  return runCall(options, (own) => search('halving', { model, space, X, y }, own));
}
