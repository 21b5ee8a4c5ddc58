// Runs the trials of auto within its time budget.
//
// Part of the budget is reserved for the final training. A candidate is skipped if its next training would exceed the
// remaining time. The previous fold gives the estimate. For large data, trials on samples of the rows give the first
// estimate, and also order the candidates. The budget thus limits the number of trials and, for large data, the rows of
// the final training. If the budget suffices for everything, the same seed gives the same model.
import { formatMetric } from '../../base/format.ts';
import { msg, type Message } from '../../base/message.ts';
import type { Session } from '../core/model.ts';
import type { Metrics } from '../core/options/options.ts';
import { averageMetrics, signedScore } from '../metrics/compare.ts';
import { runRounds, type Rounds, type Standing } from '../search/rounds.ts';
import { formatCandidate } from './candidates.ts';
import type { BudgetClock } from './clock.ts';
import { sampleRows, type TrialPlan } from './plan.ts';
import type { HeldOutRows, TrialPool, TrialTask } from './runner.ts';
import { extrapolateSeconds, orderCandidates } from './trials.ts';

/** Share of the budget that the final training always gets, even if the trials ran over. */
const finalBudgetFraction = 0.25;

/** A candidate, by its index, and its results. */
export type Entry = Standing & {
  readonly candidate: number;
  readonly name: string;
  /** The number of folds that have begun. */
  startedFolds: number;
  /** For an ensemble: by fold. */
  readonly heldOut: HeldOutRows[];
  /** Estimated seconds of a training on all rows. */
  seconds: number;
  /** The candidate's score on a sample of the rows. `trial` holds all metrics of that sample. */
  trialScore: number;
  trial?: Metrics;
};

export type Search = {
  readonly session: Session;
  readonly plan: TrialPlan;
  readonly pool: TrialPool;
  readonly clock: BudgetClock;
  readonly budgetSeconds: number;
  /** The metric that ranks the candidates, and its name in messages. */
  readonly by: string;
  readonly metricLabel: string;
};

export const logProgress = ({ session }: Search, text: Message) =>
  session.say?.(text, { transient: true });

async function trainAndScore({ pool, clock }: Search, task: TrialTask, lane = 0) {
  const score = await pool.run(task, lane);
  return { ...score, seconds: await clock.agree(score.seconds) };
}

function formatEntry({ name, scores, seconds }: Entry, { by, metricLabel }: Search): string {
  const metrics = averageMetrics(scores);
  const parts = `${scores.length} ${scores.length === 1 ? 'fold' : 'folds'}`;
  return `${metricLabel} ${formatMetric(by, metrics[by] ?? NaN)} (${parts}, ${seconds.toFixed(1)} s)  ${name}`;
}

/**
 * An entry for each candidate. On large data they are first tried on samples of the rows, for at most half of the time.
 * That estimates the score of each, and its training time on all rows.
 */
export async function enterCandidates(search: Search): Promise<readonly Entry[]> {
  const { plan, clock } = search;
  const { data, sampleSizes: sizes } = plan;
  const entries = plan.candidates.map((each, candidate): Entry => {
    const results = { scores: [], testRowCounts: [], startedFolds: 0, seconds: 0, trialScore: 0 };
    return { candidate, name: formatCandidate(each), heldOut: [], ...results };
  });
  if (sizes === undefined) return entries;
  const half = clock.secondsLeft / 2;
  for (const entry of entries) {
    // The first candidate is the quickest, and is tried with any budget.
    if (entry !== entries[0] && clock.secondsLeft <= half) {
      entry.seconds = Infinity;
      continue;
    }
    const tryOn = async (split: keyof typeof sizes) => {
      const { candidate } = entry;
      const { metrics, seconds } = await trainAndScore(search, { candidate, split });
      entry.trial = metrics;
      entry.trialScore = signedScore(metrics, search.by);
      return { rows: sizes[split], seconds };
    };
    const small = await tryOn('small');
    entry.seconds = (small.seconds * data.rows) / small.rows;
    if ((small.seconds * sizes.large) / small.rows > clock.secondsLeft - half) continue;
    entry.seconds = extrapolateSeconds(data.rows, small, await tryOn('large'));
  }
  return entries;
}

type Comparison = Pick<Rounds<Entry>, 'halveBy' | 'firstFolds' | 'isByFold'> & {
  /** The seconds of the final training, if `entry` stays in the comparison. */
  estimateFinalSeconds(entry: Entry): number;
};

/** Scores the candidates fold by fold, while there is time. */
export function crossValidate(
  search: Search,
  entries: readonly Entry[],
  { estimateFinalSeconds, ...rounds }: Comparison,
): Promise<void> {
  const { plan, pool, clock } = search;
  return runRounds(orderCandidates(entries, clock.secondsLeft), {
    ...rounds,
    folds: plan.folds,
    lanes: pool.lanes,
    canStart(entry, fold) {
      const isFirst = entry.seconds === 0 && entries.every((each) => each.startedFolds === 0);
      const fits = entry.seconds + estimateFinalSeconds(entry) <= clock.secondsLeft;
      const isKnown = pool.has({ candidate: entry.candidate, split: fold });
      return entry.startedFolds === fold && (isFirst || isKnown || fits);
    },
    async runTrial(entry, fold, lane) {
      entry.startedFolds += 1;
      const task = { candidate: entry.candidate, split: fold };
      const { metrics, seconds, rows, heldOut } = await trainAndScore(search, task, lane);
      if (heldOut) entry.heldOut[fold] = heldOut;
      entry.seconds = (seconds * plan.data.rows) / rows.train;
      return { metrics, weight: rows.holdout };
    },
    onRecord: (entry) => logProgress(search, formatEntry(entry, search)),
  });
}

/** The best on the samples, preferring candidates that can train in the remaining time. */
export function pickBestOnSamples({ clock }: Search, entries: readonly Entry[]): Entry {
  const tried = entries.filter(({ trial }) => trial !== undefined);
  const affordable = tried.filter(({ seconds }) => seconds <= clock.secondsLeft);
  const [best = entries.at(-1)!] = (affordable.length > 0 ? affordable : tried).toSorted(
    (a, b) => b.trialScore - a.trialScore,
  );
  return best;
}

/** The rows that the time allows for a final training of `seconds` on all. Undefined: all. */
export function limitFinalRows(search: Search, seconds: number): number | undefined {
  const { plan, clock, budgetSeconds } = search;
  const { rows } = plan.data;
  const room = Math.max(clock.secondsLeft, finalBudgetFraction * budgetSeconds);
  if (plan.sampleSizes === undefined || seconds <= room) return undefined;
  const count = Math.max(Math.min(rows, sampleRows / 10), Math.floor((rows * room) / seconds));
  logProgress(
    search,
    msg`the time budget allowed training the best model on only ${count} of ${rows} rows: increase --budget`,
  );
  return count;
}
