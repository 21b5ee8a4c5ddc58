// The results of folds as scikit-learn's columns, such as `testAccuracy` and `meanTestScore`. They are properties of
// the lists that releases returned, and not enumerable, so that those lists compare and serialize as before.
import { maxBy, sumBy, upTo } from '../../../base/lists.ts';
import { camelCase } from '../../../base/name-case.ts';
import type { Metrics } from '../../../models/core/options/options.ts';
import { signedScore } from '../../../models/metrics/compare.ts';
import type { CandidateResult } from '../../../models/search/tune.ts';
import {
  chooseScore,
  listScores,
  type FoldResult,
  type NamedScore,
  type Scoring,
} from './scoring.ts';

/** One number for each fold. Each metric has columns such as `testAccuracy` and `trainF1Macro`. */
export type FoldColumns = Readonly<Record<`${'test' | 'train'}${string}`, number[]>> & {
  /** The first metric of `scoring`, as `crossValScore` returns it. */
  readonly testScore: number[];
  /** The same on the training rows. Needs `returnTrainScore`. */
  readonly trainScore: number[];
  /** Seconds spent fitting. */
  readonly fitTime: number[];
  /** Seconds spent scoring the test rows. */
  readonly scoreTime: number[];
};

/** The mean and the population standard deviation, without NaNs. */
export function summarizeScores(scores: readonly number[]): { mean: number; std: number } {
  const known = scores.filter((score) => !Number.isNaN(score));
  const mean = sumBy(known) / known.length;
  return { mean, std: Math.sqrt(sumBy(known, (score) => (score - mean) ** 2) / known.length) };
}

function defineColumn(list: object, name: string, compute: () => unknown[]): void {
  let column: unknown[] | undefined;
  const key = camelCase(name.replace(/_+(.)/g, (_, letter: string) => letter.toUpperCase()));
  Object.defineProperty(list, key, { get: () => (column ??= compute()), configurable: true });
}

const readScore = (metrics: Metrics | undefined, { key, sign }: NamedScore) =>
  sign * (metrics?.[key] ?? NaN);

const listSides = (folds: readonly FoldResult[]) =>
  (['test', 'train'] as const).filter((side) => folds.some((fold) => fold[side]));

const times = ['fitTime', 'scoreTime'] as const;

/** The test metrics of each fold, with the columns. */
export function tabulateFolds(
  folds: readonly FoldResult[],
  scoring: Scoring,
): Metrics[] & FoldColumns {
  const list = folds.map(({ test }) => test);
  const reported = listScores(list.flatMap((metrics) => Object.keys(metrics)));
  for (const side of listSides(folds)) {
    const read = (score: NamedScore) => folds.map((fold) => readScore(fold[side], score));
    for (const { name, metric } of [...reported, ...listScores(scoring)])
      defineColumn(list, `${side}_${name}`, () => read(chooseScore(list, { [name]: metric })));
    defineColumn(list, `${side}Score`, () => read(chooseScore(list, scoring)));
  }
  for (const time of times) defineColumn(list, time, () => folds.map((fold) => fold[time]));
  return list as Metrics[] & FoldColumns;
}

function rankCandidates(candidates: readonly CandidateResult<object>[], key: string): number[] {
  const standings = candidates.map(
    ({ folds, metrics, error }) => [error ? 0 : folds.length, signedScore(metrics, key)] as const,
  );
  return standings.map(
    ([folds, score]) =>
      1 + sumBy(standings, (other) => Number((other[0] - folds || other[1] - score) > 0)),
  );
}

/** Adds the columns to the candidates of a search. `trials`: the folds of each. */
export function tabulateCandidates(
  list: readonly CandidateResult<object>[],
  trials: readonly (readonly FoldResult[])[],
  scores: readonly NamedScore[],
): void {
  const summarize = (name: string, read: (fold: FoldResult) => number) => {
    for (const statistic of ['mean', 'std'] as const)
      defineColumn(list, `${statistic}_${name}`, () =>
        trials.map((folds) => summarizeScores(folds.map(read))[statistic]),
      );
  };
  for (const time of times) summarize(time, (fold) => fold[time]);
  for (const score of scores) {
    defineColumn(list, `rankTest_${score.name}`, () => rankCandidates(list, score.key));
    for (const side of listSides(trials.flat())) {
      const read = (fold?: FoldResult) => readScore(fold?.[side], score);
      summarize(`${side}_${score.name}`, read);
      for (const k of upTo(maxBy(trials, ({ length }) => length)))
        defineColumn(list, `split${k}_${side}_${score.name}`, () =>
          trials.map((folds) => read(folds[k])),
        );
    }
  }
  defineColumn(list, 'params', () => list.map(({ params }) => params));
  for (const name of new Set(list.flatMap(({ params }) => Object.keys(params))))
    defineColumn(list, `param_${name}`, () =>
      list.map(({ params }): unknown => Reflect.get(params, name)),
    );
}
