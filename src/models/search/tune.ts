// Hyperparameter search: cross-validates the candidates of a space within a time budget, and finds the best. The caller
// runs the trials: src/jobs/search on loaded files, src/apps/api/selection/search.ts with estimators.
import { SystemError } from '../../base/errors.ts';
import type { Message } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import { getMemoryLimit } from '../../base/resource-limits.ts';
import type { Metrics } from '../core/options/options.ts';
import { pickBestEntry } from '../metrics/compare.ts';
import { chooseSearchMetric, foldDependentMetrics } from './metric.ts';
import { runRounds, type Rounds, type Standing } from './rounds.ts';
import type { Sampling, Space } from './space.ts';

/** The cross-validation results of one candidate. */
export type CandidateResult<Params> = {
  /** The candidate's values of the searched options. */
  readonly params: Params;
  /** Means over the folds that have the metric: a fold with one class has no AUC. */
  readonly metrics: Metrics;
  /** Metrics of each fold. Successive halving and a time budget leave some candidates with fewer folds. */
  readonly folds: readonly Metrics[];
  /** Present if the training diverged, or the function of `scoring` returned NaN. The candidate then cannot win. */
  readonly error?: string;
};

/** The outcome of a hyperparameter search. */
export type SearchSummary<Params> = {
  /** The best values of the searched options. */
  readonly bestParams: Params;
  /** Name of the metric that compared the candidates. */
  readonly scoring: string;
  /** The best candidate's mean of this metric. The search functions negate it for a `scoring` such as `'neg_log_loss'`. */
  readonly bestScore: number;
  /** The candidates that were tried, in their order. Except in the result of `train`, the list also has scikit-learn's columns, such as `meanTestScore`. */
  readonly cvResults: readonly CandidateResult<Params>[];
};

/** The metrics of a trial, or why it failed, such as the message of `reportDivergence`. */
export type TrialResult = Metrics | string;

/** What a search needs to resume. */
export type SearchState = {
  /** Finished trials, keyed by candidate × folds + fold. */
  readonly trials: Readonly<Record<number, TrialResult>>;
  /** Time spent so far, which counts against the budget. */
  readonly elapsedMs: number;
};

export type Tuning<Params> = Pick<Sampling, 'method' | 'budgetSeconds'> &
  Pick<Rounds<unknown>, 'folds' | 'lanes'> & {
    readonly space: Space;
    readonly by?: string | undefined;
    /** The name of `by` in messages. */
    readonly byOption: Message;
    /** Trains a candidate on a fold. */
    runTrial(params: Params, fold: number, lane: number): Promise<TrialResult>;
    readonly resume?: SearchState | undefined;
    /** Called after each new trial. Later trials are added to the same `trials` object. */
    readonly onState?: ((state: SearchState) => void) | undefined;
    /** Called when a candidate has one more fold, or has failed. */
    onResult?(result: CandidateResult<Params>): void;
  };

type Entry<Params> = Standing & { readonly params: Params; readonly firstTrial: number };

/** For the `catch` of a trial: a diverged training drops its candidate. Any other error ends the search. */
export function reportDivergence(error: unknown): string {
  if (error instanceof SystemError && error.code === 'ERR_NOT_FINITE') return error.message;
  throw error;
}

/**
 * How a host divides its threads. Each trial gets one thread and its own copy of the data, which keeps all cores busy
 * and results reproducible. Large data allows fewer copies; its trials then share the threads.
 */
export function planLanes(threads: number, trials: number, dataBytes: number, memory = Infinity) {
  // A trial needs a few times its copy.
  const copyBytes = Math.min(limits.searchCopyBytes, memory / 8, getMemoryLimit() / 8);
  const copies = Math.max(1, Math.floor(copyBytes / dataBytes));
  const lanesMax = Math.min(threads, copies, limits.searchLanesMax);
  const threadsPerLane = copies < limits.searchLanesMax ? Math.floor(threads / lanesMax) : 1;
  return { lanes: Math.min(lanesMax, trials), threadsPerLane };
}

function averageFolds(folds: readonly Metrics[]): Metrics {
  const names = new Set(folds.flatMap((metrics) => Object.keys(metrics)));
  return Object.fromEntries(
    Array.from(names, (name) => {
      const values = folds.flatMap((metrics) => metrics[name] ?? []);
      return [name, values.reduce((sum, value) => sum + value, 0) / values.length];
    }),
  );
}

function toResult<Params>({ params, scores, error }: Entry<Params>): CandidateResult<Params> {
  const metrics = averageFolds(scores);
  return { params, metrics, folds: [...scores], ...(error !== undefined && { error }) };
}

/** The candidates that can win: those with the most folds. */
function listFinalists<Params>(entries: readonly Entry<Params>[]): Entry<Params>[] {
  const healthy = entries.filter(({ error, scores }) => error === undefined && scores.length > 0);
  const folds = healthy.reduce((most, { scores }) => Math.max(most, scores.length), 0);
  return healthy.filter(({ scores }) => scores.length === folds);
}

/**
 * Finds the best candidate. No trial starts after the budget, except as long as no candidate has a score.
 * @throws ERR_CONFIG if no metric compares all candidates, ERR_NOT_FINITE if all fail; errors of the trials
 */
export async function tune<Params>(
  candidates: readonly Params[],
  tuning: Tuning<Params>,
): Promise<SearchSummary<Params>> {
  const { method, budgetSeconds = Infinity, by, folds, lanes, resume } = tuning;
  const entries = candidates.map((params, index): Entry<Params> => {
    return { params, firstTrial: index * folds, scores: [], testRowCounts: [] };
  });
  const chooseMetric = (among: readonly Entry<Params>[]) =>
    chooseSearchMetric(
      among.map(({ scores }) => averageFolds(scores)),
      tuning,
    );
  const isHalving = method === 'halving';
  const startMs = performance.now() - (resume?.elapsedMs ?? 0);
  const trials = { ...resume?.trials };
  let hasScore = Object.values(trials).some((result) => typeof result !== 'string');
  await runRounds(entries, {
    folds,
    lanes,
    halveBy: isHalving ? () => by ?? chooseMetric(listFinalists(entries)) : undefined,
    // The first round of halving costs as much as all the later ones together.
    canStart: ({ firstTrial }, fold) =>
      firstTrial + fold in trials ||
      !hasScore ||
      performance.now() - startMs < (isHalving && fold === 0 ? 500 : 1000) * budgetSeconds,
    async runTrial({ params, firstTrial }, fold, lane) {
      const trial = firstTrial + fold;
      const result = trials[trial] ?? (await tuning.runTrial(params, fold, lane));
      const hasFailed = typeof result === 'string';
      // A wrong metric is reported after one trial, not after all.
      if (!hasFailed && by !== undefined && !foldDependentMetrics.includes(by)) {
        chooseSearchMetric([result], tuning);
      }
      if (!(trial in trials)) {
        trials[trial] = result;
        tuning.onState?.({ trials, elapsedMs: performance.now() - startMs });
      }
      hasScore ||= !hasFailed;
      return hasFailed ? { error: result } : { metrics: result, weight: 1 };
    },
    onRecord: (entry) => tuning.onResult?.(toResult(entry)),
  });
  const finalists = listFinalists(entries);
  if (finalists.length === 0) {
    const { error } = entries.find((entry) => entry.error !== undefined)!;
    throw new SystemError('ERR_NOT_FINITE', `every candidate of the search failed: ${error}`);
  }
  const metric = chooseMetric(finalists);
  const { params, metrics } = toResult(pickBestEntry(finalists, metric));
  const tried = entries.filter(({ scores, error }) => scores.length > 0 || error !== undefined);
  return {
    bestParams: params,
    scoring: metric,
    bestScore: metrics[metric]!,
    cvResults: tried.map(toResult),
  };
}
