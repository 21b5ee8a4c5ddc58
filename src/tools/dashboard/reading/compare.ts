// Compares several runs: which settings differ, and which run is first to reach an objective that all of them reach.
import { maxBy, minBy } from '../../../base/lists.ts';
import { isHigherBetter, listMetrics } from './progress.ts';
import { metricName } from '../../../models/metrics/progress.ts';
import { listScores, formatScore } from './result.ts';
import type { Run } from './run.ts';
import { formatTimeSpan, fileName, formatPercent, formatNumber } from './format.ts';
import type { Sentence } from './sentence.ts';

type NamedRun = { readonly name: string; readonly run: Run };

/** Settings by their names on the command line. */
export function listSettings({ begin, staleness: reported }: Run): ReadonlyMap<string, string> {
  if (begin === undefined) return new Map();
  const { model, data, consistency, staleness, threads, hosts, randomState, maxIter, tol } = begin;
  const all = {
    model: fileName(model),
    data: data.map(fileName).join(' '),
    hosts: hosts.length,
    threads,
    consistency,
    staleness: reported ?? staleness,
    'random-state': randomState,
    ...begin.options,
    'max-iter': maxIter ?? 'default',
    tol: tol ?? 'default',
  };
  return new Map(Object.entries(all).map(([name, value]) => [name, String(value)]));
}

/** A row of a comparison: one value for each run, undefined where a run has none. */
export type ComparisonRow = {
  readonly name: string;
  readonly values: readonly (string | undefined)[];
};

export const toComparisonRows = (
  runs: readonly ReadonlyMap<string, string>[],
): readonly ComparisonRow[] =>
  Array.from(new Set(runs.flatMap((values) => [...values.keys()])), (name) => {
    return { name, values: runs.map((values) => values.get(name)) };
  });

/** The rows whose values are not all the same. */
export const listDifferingRows = (
  runs: readonly ReadonlyMap<string, string>[],
): readonly ComparisonRow[] =>
  toComparisonRows(runs).filter(({ values }) => new Set(values).size > 1);

/**
 * Settings that differ between the runs. An option that a run did not set shows as `default`. If the runs use
 * different models, only the settings that all runs have are compared.
 */
export function findDifferences(runs: readonly NamedRun[]) {
  const all = runs.map(({ run }) => listSettings(run));
  const isOneModel = new Set(all.map((values) => values.get('model'))).size === 1;
  return listDifferingRows(all)
    .filter(({ values }) => isOneModel || !values.includes(undefined))
    .map(({ name, values }) => ({ name, values: values.map((value) => value ?? 'default') }));
}

/** The first metric that all runs report. */
export function commonMetric(runs: readonly NamedRun[]): string | undefined {
  const [first = [], ...others] = runs.map(({ run: { steps } }) =>
    // NaN and infinite numbers are null in a log.
    listMetrics(steps).filter((name) => steps.some(({ values }) => Number.isFinite(values[name]))),
  );
  return first.find((name) => others.every((names) => names.includes(name)));
}

/** Options that change the terms of an objective, so that its values cannot be compared. */
const penalties = /^(c$|reg-|lambda|alpha|l1|l2|ridge|mixing|weight-?decay)|-prior$/i;

/** Time at which the first clock ended. Comparisons start here, to leave out start-up and loading. */
export const firstClockTime = ({ steps }: Run): number => steps[0]?.at ?? 0;

/** A quality metric that all runs' models have. */
export function commonScore(runs: readonly NamedRun[]): string | undefined {
  const [first = {}, ...others] = runs.map(({ run }) => listScores(run));
  return Object.keys(first).find((name) => others.every((scores) => name in scores));
}

/** Compares the final quality of models, if all have it. */
function scoreComparison(runs: readonly NamedRun[], differs: string): Sentence {
  const metric = commonScore(runs);
  const why = `Runs with different ${differs} have different objectives`;
  if (metric === undefined) return [`${why}, and share no other metric to compare.`];
  const sign = isHigherBetter(metric) ? -1 : 1;
  const ranked = runs
    .map(({ name, run }) => ({ name, value: listScores(run)[metric]! }))
    .sort((a, b) => sign * (a.value - b.value));
  const [first, second] = ranked as [(typeof ranked)[0], (typeof ranked)[0]];
  const text = (value: number) => formatScore(metric, value);
  const what = metricName(metric);
  if (text(first.value) === text(second.value)) {
    return [`${first.name} and ${second.name} are tied: ${what} ${text(first.value)}.`];
  }
  return [
    { text: first.name, tone: 'good' },
    ` is ${runs.length > 2 ? 'the best' : 'better'}: ${what} ${text(first.value)}, ${second.name} ${text(second.value)}.`,
  ];
}

/** The best value of `metric` that all runs reached, and when each run reached it, in seconds. */
export function findTimesToTarget(runs: readonly NamedRun[], metric: string) {
  const sign = isHigherBetter(metric) ? -1 : 1;
  const costs = runs.map(({ run }) =>
    run.steps.flatMap(({ at, values }) => {
      const value = values[metric];
      return Number.isFinite(value) ? [{ at, cost: sign * value! }] : [];
    }),
  );
  const target = maxBy(costs, (steps) => minBy(steps, ({ cost }) => cost));
  const arrivals = costs.map((steps, i) => {
    return { ...runs[i]!, at: steps.find(({ cost }) => cost <= target)!.at };
  });
  return { value: sign * target, arrivals };
}

export function describeComparison(runs: readonly NamedRun[]): Sentence {
  const differences = findDifferences(runs);
  const other = differences.find(({ name }) => name === 'model' || name === 'data');
  if (other) return [`These runs have different ${other.name === 'model' ? 'models' : 'data'}.`];
  const metric = commonMetric(runs);
  const penalty = differences.find(({ name }) => penalties.test(name));
  if (penalty !== undefined && (metric === undefined || !isHigherBetter(metric))) {
    return scoreComparison(runs, penalty.name);
  }
  if (metric === undefined) return ['These runs have no metric in common.'];
  const race = findTimesToTarget(runs, metric);
  const arrivals = race.arrivals
    .map(({ name, run, at }) => ({ name, seconds: at - firstClockTime(run) }))
    .sort((a, b) => a.seconds - b.seconds);
  const [first, second] = arrivals as [(typeof arrivals)[0], (typeof arrivals)[0]];
  // Differences below 0.1 s are noise. Both times are padded by 0.1 s, so that such noise cannot inflate the ratio.
  const times = (second.seconds + 0.1) / (first.seconds + 0.1);
  const goal = `${metricName(metric)} ${formatNumber(race.value)}`;
  const name = { text: first.name, tone: 'good' } as const;
  if (times < 1.05)
    return [
      name,
      ` and ${second.name} reach ${goal} at about the same time, ${formatTimeSpan(first.seconds)} after their first clock.`,
    ];
  const others = arrivals.length > 2 ? `${second.name}, the runner-up,` : second.name;
  const long =
    times < 1.5 ? `${formatPercent(times - 1)} longer` : `${times.toFixed(1)} times as long`;
  const when = `${formatTimeSpan(first.seconds)} after its first clock`;
  return [name, ` reaches ${goal} first, ${when}; ${others} takes ${long}.`];
}
