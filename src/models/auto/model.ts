// auto: tries several models that suit the data, and finds the one with the best score on held-out rows.
//
//   round 1  each candidate is scored on the first fold, after training on the others; a small table needs more folds
//   round 2  the better half is scored on the next fold, and so on, while there is time
//   end      the job continues with the best candidate, as if the user had asked for it
//
// Part of the time budget is reserved for the final training. A candidate is skipped if its next training would exceed
// the remaining time. The previous fold gives the estimate. For large data, trials on samples of the rows give the
// first estimate, and also order the candidates. The budget thus limits the number of trials and, for large data, the
// rows of the final training. If the budget suffices for everything, the same seed gives the same model.
//
// On several hosts every trial runs on all of them, and they follow the clock of the slowest.
import { assert } from '../../base/assert.ts';
import { SystemError } from '../../base/errors.ts';
import { msg, type Message } from '../../base/message.ts';
import { formatMetric } from '../../base/format.ts';
import { parseSeconds } from '../../base/seconds.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { pickBestEntry, averageMetrics, signedScore } from '../metrics/compare.ts';
import { checkWarmStart } from '../core/warm-start/warm-start-checks.ts';
import type { Defined } from '../core/define.ts';
import { labellingForTask, resolveTask } from '../core/prepare/labels.ts';
import { metricWords, resolveMetricKey, metricNames } from '../core/options/metrics.ts';
import type { Model, Session, TrainRequest } from '../core/model.ts';
import {
  withWords,
  dataDependent,
  choice,
  integer,
  listDefaults,
  toOptionSpecs,
  text,
  resolveOptions,
  type Metrics,
} from '../core/options/options.ts';
import { countTrialFolds } from '../core/holdout/trial-folds.ts';
import { weightsOption } from '../core/prepare/sample-weights.ts';
import { runRounds, type Standing } from '../search/rounds.ts';
import { runTrial } from '../search/trial.ts';
import { boosting } from '../trees/boosting/model.ts';
import { startBudgetClock, type BudgetClock } from './clock.ts';
import {
  countSplitRows,
  divideRows,
  drawSample,
  openCandidateRows,
  pickLocalRows,
} from './rows.ts';
import { selectLocalRows } from '../core/parallel/rows.ts';
import { listCandidates, formatCandidate, capFolds, type Candidate } from './candidates.ts';
import { orderCandidates, extrapolateSeconds } from './trials.ts';
import { createFeasibleSplits } from '../splits/splitter.ts';
import type { Split } from '../splits/attributes.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';

const table = {
  budget: text('time budget: 60s, 10m, 2h', { placeholder: 'TIME', defaultText: '60s' }),
  task: choice('task type; auto: inferred from the labels', [
    'auto',
    'classification',
    'regression',
  ]),
  cv: integer('number of cross-validation folds', {
    default: 5,
    min: 2,
    max: 100,
  }),
  scoring: dataDependent(
    withWords(choice('metric used for model selection', metricNames), metricWords),
    'log-loss; rmse for regression',
  ),
  ...weightsOption,
};

/** `data`: the rows as auto reads them. `rowsFor`: the same rows encoded for a model (trees take raw categories). */
export type ChoiceRequest = TrainRequest<Samples> & {
  rowsFor(model: Model<Samples>): Promise<Samples>;
};

/** The best model and its options. `data`: its training rows, a subset if time is short. */
export type Choice = Candidate & {
  readonly data: Samples;
  /** Mean metrics on the held-out rows of its trials. */
  readonly metrics: Metrics;
};

/** Rows in a trial's sample. Trials run only on data with at least twice as many rows, or `largeDataCells` cells. */
const sampleRows = 5000;
const largeDataCells = 1_000_000;
/** Maximum size of a candidate's first trial, in cells (rows × columns). */
const firstTrialCells = 200_000;
/** Share of the budget that the final training always gets, even if the trials ran over. */
const finalBudgetFraction = 0.25;

const isLarge = ({ rows, columns }: Samples) =>
  rows >= 2 * sampleRows || rows * columns >= largeDataCells;

/** A candidate and its results. */
type Entry = Standing & {
  readonly candidate: Candidate;
  readonly name: string;
  /** Estimated seconds of a training on all rows. */
  seconds: number;
  /** The candidate's score on a sample of the rows. `trialMetrics` holds all metrics of that sample. */
  trialScore: number;
  trial?: Metrics;
};

type Search = {
  readonly session: Session;
  readonly request: ChoiceRequest;
  /** The metric that ranks the candidates, and its name in messages. */
  readonly by: string;
  readonly metricLabel: string;
  /** The number of folds that it takes to compare candidates. */
  readonly firstFolds: number;
  readonly clock: BudgetClock;
  log(text: Message): void;
};

/** Trains on some rows and evaluates on others. `rows`: the numbers of both, over all hosts. */
async function trainAndScore(
  { session, request, clock }: Search,
  { candidate }: Entry,
  split: Split,
) {
  const { model } = candidate;
  const data = await request.rowsFor(model);
  assert(data.rows === request.data.rows, 'models read the same rows');
  const rows = await countSplitRows(session, split);
  const trial = { model, request: { ...request, data, options: capFolds(candidate, rows.train) } };
  const take = await openCandidateRows(session, trial, request.data);
  const { metrics, seconds } = await runTrial(session, trial, { ...split, take });
  return { metrics, rows, seconds: await clock.agree(seconds) };
}

function formatEntry({ name, scores, seconds }: Entry, { by, metricLabel }: Search): string {
  const metrics = averageMetrics(scores);
  const parts = `${scores.length} ${scores.length === 1 ? 'fold' : 'folds'}`;
  return `${metricLabel} ${formatMetric(by, metrics[by] ?? NaN)} (${parts}, ${seconds.toFixed(1)} s)  ${name}`;
}

/**
 * Tries the candidates on a sample of the rows, for at most half of the time. Estimates the score of each candidate,
 * and its training time on all rows.
 */
async function runTrials(search: Search, entries: readonly Entry[]) {
  const { session, request } = search;
  const { data, seed } = request;
  const { rows } = data;
  const { sample, facts } = await drawSample(session, request, sampleRows);
  const { train, holdout: test } = (
    await runCooperatively(createFeasibleSplits(facts, { share: 0.2, seed }), undefined)
  )[0]!;
  const [largeSample, testSample] = [train, test].map((indices) =>
    indices.map((i) => sample[i]!),
  ) as [Int32Array, Int32Array];
  const step = Math.max(5, Math.ceil((largeSample.length * data.columns) / firstTrialCells));
  const smallSample = largeSample.filter((_, i) => i % step === 0);
  const tryOn = (entry: Entry, trainSample: Int32Array) =>
    trainAndScore(search, entry, {
      train: selectLocalRows(data, trainSample),
      holdout: selectLocalRows(data, testSample),
    });
  const half = search.clock.secondsLeft / 2;
  for (const entry of entries) {
    // The first candidate is the quickest, and is tried with any budget.
    if (entry !== entries[0] && search.clock.secondsLeft <= half) {
      entry.seconds = Infinity;
      continue;
    }
    const record = (metrics: Metrics) => {
      entry.trial = metrics;
      entry.trialScore = signedScore(metrics, search.by);
    };
    const firstTrial = await tryOn(entry, smallSample);
    record(firstTrial.metrics);
    entry.seconds = (firstTrial.seconds * rows) / smallSample.length;
    if (
      (firstTrial.seconds * largeSample.length) / smallSample.length >
      search.clock.secondsLeft - half
    )
      continue;
    const { metrics, seconds } = await tryOn(entry, largeSample);
    record(metrics);
    entry.seconds = extrapolateSeconds(
      rows,
      { rows: smallSample.length, seconds: firstTrial.seconds },
      { rows: largeSample.length, seconds },
    );
  }
}

/** Evaluates candidates fold by fold while there is time; after each fold only the better half continues. */
function compare(search: Search, entries: readonly Entry[], splits: readonly Split[]) {
  const { by, request, firstFolds } = search;
  return runRounds(orderCandidates(entries, search.clock.secondsLeft), {
    folds: splits.length,
    firstFolds: Math.min(firstFolds, splits.length),
    halveBy: () => by,
    // The time estimates are those of trainings on all threads.
    lanes: 1,
    canStart(entry) {
      // Time is reserved for training the best candidate on all rows.
      const reserved = Math.max(entry.seconds, pickBestEntry(entries, by).seconds);
      const isFirst = entry.seconds === 0 && entries.every(({ scores }) => scores.length === 0);
      return isFirst || entry.seconds + reserved <= search.clock.secondsLeft;
    },
    async runTrial(entry, fold) {
      const { metrics, seconds, rows } = await trainAndScore(search, entry, splits[fold]!);
      entry.seconds = (seconds * request.data.rows) / rows.train;
      return { metrics, weight: rows.holdout };
    },
    onRecord: (entry) => search.log(formatEntry(entry, search)),
  });
}

/**
 * The best candidate on the folds. If there was no time for folds, the best on the sample is taken, preferring
 * candidates that can train in the remaining time.
 */
function pickBest(entries: readonly Entry[], { by, firstFolds, clock }: Search): Entry {
  const compared = entries.filter(({ scores }) => scores.length >= firstFolds);
  const best = pickBestEntry(compared.length > 0 ? compared : entries, by);
  if (best.scores.length > 0) return best;
  const tried = entries.filter(({ trial }) => trial !== undefined);
  const affordable = tried.filter(({ seconds }) => seconds <= clock.secondsLeft);
  const [first = best] = [...(affordable.length > 0 ? affordable : tried)].sort(
    (a, b) => b.trialScore - a.trialScore,
  );
  return first;
}

/** The rows for the final training: all, or as many as the time allows. */
async function limitRowsToBudget(
  { session, request, log }: Search,
  { candidate: { model, options }, seconds }: Entry,
  room: number,
): Promise<Samples> {
  const data = await request.rowsFor(model);
  if (seconds <= room) return data;
  const count = Math.max(
    Math.min(data.rows, sampleRows / 10),
    Math.floor((data.rows * room) / seconds),
  );
  log(
    msg`the time budget allowed training the best model on only ${count} of ${data.rows} rows: increase --budget`,
  );
  const training = { model, request: { ...request, data, options } };
  const take = await openCandidateRows(session, training, request.data);
  return take(pickLocalRows(session.host.arena, request.data, count));
}

function checkRequest({ data, from, options }: ChoiceRequest): void {
  if (from !== undefined) checkWarmStart(auto, options, from);
  if (data.targets !== undefined) {
    const names = data.targets.map(({ name }) => name).join(', ');
    throw new SystemError('ERR_CONFIG', `auto supports one target, got ${names}`);
  }
}

async function choose(session: Session, request: ChoiceRequest): Promise<Choice> {
  const { data, seed } = request;
  checkRequest(request);
  const {
    budget = '60s',
    cv: requestedFolds,
    scoring: requestedMetric,
    task: kind,
    sampleWeight,
  } = resolveOptions(table, request.options);
  const task = resolveTask(data, kind);
  const by = requestedMetric ?? (task === 'classification' ? 'log-loss' : 'rmse');
  const budgetSeconds = parseSeconds('budget', budget);
  const folds = Math.min(requestedFolds, data.rows);
  const clock = await startBudgetClock(session, budgetSeconds);
  const search: Search = {
    session,
    request,
    by: resolveMetricKey('scoring', by, { task }),
    metricLabel: by.replaceAll('-', ' '),
    firstFolds: Math.min(folds, await countTrialFolds(session, { data })),
    clock,
    log: (text) => session.say?.(text, { transient: true }),
  };
  const entries = listCandidates(data, kind === 'auto' ? {} : { task }).map((candidate): Entry => {
    const name = formatCandidate(candidate);
    return { candidate, name, scores: [], testRowCounts: [], seconds: 0, trialScore: 0 };
  });
  if (isLarge(data)) await runTrials(search, entries);
  if (folds > 1) {
    const { split } = await divideRows(session, { model: {}, request });
    await compare(
      search,
      entries,
      await split((rows) => createFeasibleSplits(rows, { folds, seed })),
    );
  }
  const best = pickBest(entries, search);
  const { model } = best.candidate;
  search.log(`selected: ${best.name}`);
  const availableSeconds = Math.max(search.clock.secondsLeft, finalBudgetFraction * budgetSeconds);
  const rows = await limitRowsToBudget(search, best, isLarge(data) ? availableSeconds : Infinity);
  const scores = best.scores.length > 0 ? best.scores : [best.trial ?? {}];
  const holdoutMetrics = Object.entries(averageMetrics(scores)).map(([name, value]) => {
    return [`heldOut${name.charAt(0).toUpperCase()}${name.slice(1)}`, value] as const;
  });
  return {
    model,
    options: {
      ...capFolds(best.candidate, rows.rows),
      ...(sampleWeight !== undefined && { 'sample-weight': sampleWeight }),
    },
    data: rows,
    metrics: Object.fromEntries(holdoutMetrics),
  };
}

/** The first candidate, which is the quickest. It judges columns for `auto` and `fm`. */
export const findLinearModel = (data: Samples): Candidate['model'] =>
  listCandidates(data)[0]!.model;

/** The type of auto. It has no `train`: the job trains the candidate that `choose` returns. */
export type Chooser = Omit<Defined<Samples, typeof table>, 'train' | 'evaluate' | 'predict'> & {
  /** All hosts must call this. @throws ERR_CONFIG for several target columns */
  choose(session: Session, request: ChoiceRequest): Promise<Choice>;
};

export const auto: Chooser = {
  table,
  name: 'auto',
  summary: 'automatic model selection: start here',
  traits: { duration: 'long' },
  classPrefix: 'Auto',
  purpose: 'column',
  everyday: ['budget', 'scoring', 'task'],
  input: 'samples',
  labelsBy: ({ task = 'auto' }) => labellingForTask(String(task)),
  options: toOptionSpecs(table),
  weightRules: {},
  columnJudge: 'linear',
  defaultPasses: 'depends on the model',
  refuseWarmStart: () =>
    "auto does not support warm start: name the saved model's type instead of auto",
  // Boosting takes most of the time of the trials.
  choosePartitions: (data, _, hosts) =>
    isLarge(data) ? boosting.choosePartitions!(data, listDefaults(boosting.options), hosts) : 1,
  choose,
};
