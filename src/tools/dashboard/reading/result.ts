// The result of a run: the quality of its model, preferably on rows that it was not trained on.
import type { Report } from '../../../models/metrics/report.ts';
import {
  describeTestRows,
  formatHeadline,
  withNoBreakSpaces,
} from '../../../models/metrics/format.ts';
import { isHigherBetter, isLowerBetter, isConvergenceMetric, stepInfoNames } from './progress.ts';
import { metricName } from '../../../models/metrics/progress.ts';
import type { Run } from './run.ts';
import { formatNumber } from './format.ts';
import type { Sentence } from './sentence.ts';

/** Describes the rows that a metric was computed on. */
function describeRows(name: string): string {
  if (name.startsWith('train')) return 'the training set';
  if (name.startsWith('outOfBag')) return 'out-of-bag rows';
  return 'held-out rows';
}

const isAccuracy = (name: string) => /accuracy$/i.test(name) && !/balanced/i.test(name);

export const formatScore = (name: string, value: number): string =>
  /accuracy$/i.test(name) ? `${(100 * value).toFixed(1)}%` : formatNumber(value);

/** 0 for a score on test data, 1 for one on rows that the training held out, 2 for one on the training rows. */
function rankRows(name: string): number {
  if (name.startsWith('train')) return 2;
  return /^(validation|outOfBag)/.test(name) ? 1 : 0;
}

/** Maximum number of targets in the headline. */
const targetsMax = 3;

/** The run's quality metrics: those on test data first, those on the training rows last. */
export function listScores({ end }: Run): Readonly<Record<string, number>> {
  const { metrics = {}, test } = end?.done ?? {};
  const all = Object.entries({ ...test?.metrics, ...metrics, ...test?.metrics });
  all.sort(([a], [b]) => rankRows(a) - rankRows(b));
  return Object.fromEntries(
    all.filter(([name, value]) => {
      const isScore = isHigherBetter(name) || isLowerBetter(name);
      return (
        isScore && !stepInfoNames.has(name) && !isConvergenceMetric(name) && Number.isFinite(value)
      );
    }),
  );
}

/** Undefined for a model that reports only its objective. */
export function resultSentence(run: Run): Sentence | undefined {
  const { test, objective } = run.end?.done ?? {};
  const { report, targets = [] } = test ?? {};
  const which = describeTestRows(test ?? {});
  const describe = (one: Report): Sentence => {
    const [summary = '', baseline = ''] = formatHeadline(one, which).map(withNoBreakSpaces);
    return [{ text: summary, tone: 'good' }, `; ${baseline}.`];
  };
  if (report !== undefined) return describe(report);
  const targetSentences = targets.slice(0, targetsMax).flatMap((target, i) => {
    return target.report ? [`${i > 0 ? ' ' : ''}${target.name}: `, ...describe(target.report)] : [];
  });
  if (targetSentences.length > 0) return targetSentences;
  // Leave out the objective: the sentence after this one reports it.
  const scores = Object.entries(listScores(run)).filter(([, value]) => value !== objective);
  const best = scores.filter(([one]) => rankRows(one) === rankRows(scores[0]![0]));
  const [name, value] = best.find(([one]) => isAccuracy(one)) ?? best[0] ?? [];
  if (name === undefined || value === undefined) return undefined;
  if (isAccuracy(name)) {
    return [
      { text: `Accuracy ${formatScore(name, value)}`, tone: 'good' },
      ` on ${describeRows(name)}.`,
    ];
  }
  const text = metricName(name);
  return [
    { text: `${text[0]!.toUpperCase()}${text.slice(1)} ${formatNumber(value)}`, tone: 'good' },
    '.',
  ];
}
