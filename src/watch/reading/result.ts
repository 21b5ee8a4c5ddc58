// The result of a run: the quality of its model, preferably on rows that it was not trained on.
import { headline, unbroken } from '../../judging/words.ts';
import { isBetterHigh, isBetterLow, isSign, metricName, settings } from './progress.ts';
import type { Run } from './run.ts';
import { short } from './words.ts';
import type { Sentence } from './sentence.ts';

/** Describes the rows that a metric was computed on. */
function rowsOf(name: string): string {
  if (name.startsWith('train')) return 'the rows that it learnt from';
  if (name.startsWith('outOfBag')) return 'its rows, each by trees that have not seen it';
  return 'rows that it has not seen';
}

const isAccuracy = (name: string) => /accuracy$/i.test(name) && !/balanced/i.test(name);

export const scoreText = (name: string, value: number): string =>
  /accuracy$/i.test(name) ? `${(100 * value).toFixed(1)}\u00a0%` : short(value);

/** The run's quality metrics, with held-out metrics first. */
export function scoresOf({ end }: Run): Readonly<Record<string, number>> {
  const { metrics = {}, unseen } = end?.done ?? {};
  const all = Object.entries({ ...unseen?.metrics, ...metrics, ...unseen?.metrics });
  return Object.fromEntries(
    all.filter(([name, value]) => {
      const isScore = isBetterHigh(name) || isBetterLow(name);
      return isScore && !settings.has(name) && !isSign(name) && Number.isFinite(value);
    }),
  );
}

/** Undefined for a model that reports only its objective. */
export function resultSentence(run: Run): Sentence | undefined {
  const { unseen, objective } = run.end?.done ?? {};
  if (unseen?.report !== undefined) {
    const { from, folds = 1 } = unseen;
    const which = from === 'files' ? 'of other files' : folds === 1 ? 'held back' : 'not seen';
    const [found = '', guess = ''] = headline(unseen.report, which).map(unbroken);
    return [{ text: found, tone: 'good' }, `; ${guess}.`];
  }
  // Leave out the objective: the sentence after this one reports it.
  const scores = Object.entries(scoresOf(run)).filter(([, own]) => own !== objective);
  const [name, value] = scores.find(([own]) => isAccuracy(own)) ?? scores[0] ?? [];
  if (name === undefined || value === undefined) return undefined;
  if (isAccuracy(name)) {
    return [{ text: `Right for ${scoreText(name, value)}`, tone: 'good' }, ` of ${rowsOf(name)}.`];
  }
  const text = metricName(name);
  return [{ text: `${text[0]!.toUpperCase()}${text.slice(1)} ${short(value)}`, tone: 'good' }, '.'];
}
