// auto: tries several models that suit the data, and finds the one with the best score on held-out rows.
//
//   round 1  each candidate is trained on all folds except the first, and scored on the first
//   round 2  the better half is scored on the next fold, and so on, while there is time
//   end      the job continues with the best candidate, as if the user had asked for it
//
// Part of the time budget is reserved for the final training. A candidate is skipped if its next training would exceed
// the remaining time. The previous fold gives the estimate. For large data, trials on samples of the rows give the
// first estimate, and also order the candidates. The budget thus limits the number of trials and, for large data, the
// rows of the final training. If the budget suffices for everything, the same seed gives the same model.
import { assert } from '../../base/assert.ts';
import { SystemError } from '../../base/errors.ts';
import { metricText } from '../../base/format.ts';
import { secondsOf } from '../../base/seconds.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import {
  crossSplits,
  factsOf,
  foldsOf,
  holdBack,
  type RowFacts,
  type Split,
} from '../metrics/splits.ts';
import { bestOf, meansOf, meanWorth, worthOf } from '../metrics/worth.ts';
import { checkBeginning } from '../core/begin.ts';
import type { Defined } from '../core/define.ts';
import { evaluateModel } from '../core/evaluate.ts';
import { labelsFor, taskOf } from '../core/labels.ts';
import { metricFor, metricNames } from '../core/metrics.ts';
import type { Model, Session, TrainRequest } from '../core/model.ts';
import { byData, choice, integer, specsOf, text, valuesOf, type Metrics } from '../core/options.ts';
import { pickSampleRows } from '../core/row-sample.ts';
import { weightsOption } from '../core/weighing.ts';
import { resampleSamples } from '../resample.ts';
import { rowFacts, takeSamples } from '../core/subset.ts';
import { candidatesFor, nameOf, optionsFor, type Candidate } from './candidates.ts';
import { inOrder, secondsFor } from './trials.ts';

const table = {
  budget: text('time limit: 60s, 10m, 2h', { placeholder: 'TIME', defaultText: '60s' }),
  task: choice('what is predicted; auto: what the labels are', [
    'auto',
    'classification',
    'regression',
  ]),
  folds: integer('folds of the cross-validation', {
    default: 5,
    min: 2,
    max: 100,
  }),
  by: byData(choice('metric that decides', metricNames), 'log-loss; for numbers rmse'),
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

/** Rows in a trial's sample. Trials run only on data with at least twice as many rows, or `wholeCells` cells. */
const sampleRows = 5000;
const wholeCells = 1_000_000;
/** Maximum size of a candidate's first trial, in cells (rows × columns). */
const firstCells = 200_000;
/** Share of the budget that the final training always gets, even if the trials ran over. */
const lastShare = 0.25;

/** A candidate and its results. */
type Entry = {
  readonly candidate: Candidate;
  readonly name: string;
  readonly scores: Metrics[];
  /** Number of rows that each of the scores is based on. */
  readonly tested: number[];
  /** Estimated seconds of a training on all rows. */
  seconds: number;
  /** The candidate's score on a sample of the rows. `trial` holds all metrics of that sample. */
  promise: number;
  trial?: Metrics;
};

type Search = {
  readonly session: Session;
  readonly request: ChoiceRequest;
  /** The metric that ranks the candidates, and its name in messages. */
  readonly by: string;
  readonly named: string;
  /** Seconds of the budget that are left. */
  left(): number;
  say(text: string): void;
};

/** Trains on some rows and evaluates on others. */
async function scoreOn(
  { session, request }: Search,
  { candidate }: Entry,
  { train, held: test }: Split,
): Promise<{ metrics: Metrics; seconds: number }> {
  const { arena } = session.host;
  const { model } = candidate;
  const all = await request.rowsFor(model);
  assert(all.rows === request.data.rows, 'models read the same rows');
  const mark = arena.mark();
  const started = performance.now();
  const data = takeSamples(arena, all, train);
  const quiet: Session = {
    ...session,
    arrived: undefined,
    onProgress: () => undefined,
    warn: () => undefined,
    onEvent: (event, thread) => event.kind !== 'progress' && session.onEvent(event, thread),
  };
  const options = optionsFor(candidate, data.rows);
  const trained = await model.train(quiet, { ...request, data, test: undefined, options });
  const seconds = (performance.now() - started) / 1000;
  const held = resampleSamples(arena, takeSamples(arena, all, test));
  const { metrics } = await evaluateModel(quiet, model, trained.trained, held);
  arena.release(mark);
  return { metrics, seconds };
}

function lineOf({ name, scores, seconds }: Entry, { by, named }: Search): string {
  const metrics = meansOf(scores);
  const parts = `${scores.length} ${scores.length === 1 ? 'fold' : 'folds'}`;
  return `${named} ${metricText(by, metrics[by] ?? NaN)} (${parts}, ${seconds.toFixed(1)} s)  ${name}`;
}

/**
 * Tries the candidates on a sample of the rows, for at most half of the time. Estimates the score of each candidate,
 * and its training time on all rows.
 */
async function tryAll(search: Search, entries: readonly Entry[], facts: RowFacts, seed: number) {
  const { rows } = facts;
  const folds = Math.floor(rows / sampleRows);
  const fold = folds > 1 ? foldsOf({ rows }, { folds, seed }) : new Int32Array(rows);
  const sample = Int32Array.from(fold.keys()).filter((row) => fold[row] === 0);
  const { train, held: test } = holdBack(factsOf(facts, sample), { share: 0.2, seed });
  const [many, held] = [train, test].map((own) => own.map((i) => sample[i]!)) as [
    Int32Array,
    Int32Array,
  ];
  const step = Math.max(5, Math.ceil((many.length * search.request.data.columns) / firstCells));
  const few = many.filter((_, i) => i % step === 0);
  const half = search.left() / 2;
  for (const entry of entries) {
    if (search.left() <= half) {
      entry.seconds = Infinity;
      continue;
    }
    const note = (metrics: Metrics) => {
      entry.trial = metrics;
      entry.promise = worthOf(metrics, search.by);
    };
    const short = await scoreOn(search, entry, { train: few, held });
    note(short.metrics);
    entry.seconds = (short.seconds * rows) / few.length;
    if ((short.seconds * many.length) / few.length > search.left() - half) continue;
    const { metrics, seconds } = await scoreOn(search, entry, { train: many, held });
    note(metrics);
    entry.seconds = secondsFor(
      rows,
      { rows: few.length, seconds: short.seconds },
      { rows: many.length, seconds },
    );
  }
}

/** Evaluates candidates fold by fold while there is time; after each fold only the better half continues. */
async function compare(search: Search, entries: readonly Entry[], splits: readonly Split[]) {
  const { by } = search;
  let live = inOrder(entries, search.left());
  for (const [own, split] of splits.entries()) {
    for (const entry of live) {
      // Time is reserved for training the best candidate on all rows.
      const kept = Math.max(entry.seconds, bestOf(entries, by).seconds);
      const isFirst = entry.seconds === 0 && entries.every(({ scores }) => scores.length === 0);
      if (!isFirst && entry.seconds + kept > search.left()) continue;
      const { metrics, seconds } = await scoreOn(search, entry, split);
      entry.scores.push(metrics);
      entry.tested.push(split.held.length);
      entry.seconds = (seconds * search.request.data.rows) / split.train.length;
      search.say(lineOf(entry, search));
    }
    const ranked = live
      .filter(({ scores }) => scores.length > own)
      .sort((a, b) => meanWorth(b, by) - meanWorth(a, by));
    live = ranked.slice(0, Math.max(2, Math.ceil(ranked.length / 2)));
    if (live.length === 0) break;
  }
}

/**
 * The best candidate on the folds. If there was no time for folds, the best on the sample is taken, preferring
 * candidates that can train in the remaining time.
 */
function chosenOf(entries: readonly Entry[], { by, left }: Search): Entry {
  const best = bestOf(entries, by);
  if (best.scores.length > 0) return best;
  const tried = entries.filter(({ trial }) => trial !== undefined);
  const short = tried.filter(({ seconds }) => seconds <= left());
  const [first = best] = [...(short.length > 0 ? short : tried)].sort(
    (a, b) => b.promise - a.promise,
  );
  return first;
}

/** The rows for the final training: all, or as many as the time allows. */
function rowsInTime(
  { session, say }: Search,
  data: Samples,
  { seconds, room }: Readonly<Record<'seconds' | 'room', number>>,
): Samples {
  if (seconds <= room) return data;
  const count = Math.max(
    Math.min(data.rows, sampleRows / 10),
    Math.floor((data.rows * room) / seconds),
  );
  const rows = pickSampleRows(session.host.arena, data, count);
  say(`auto had time to train the best model on ${count} of ${data.rows} rows: raise --budget`);
  return takeSamples(session.host.arena, data, rows);
}

function check(session: Session, { data, from, options }: ChoiceRequest): void {
  if (from !== undefined) checkBeginning(auto, options, from);
  if (session.world.size > 1) {
    const rule = `auto compares models on one host, got ${session.world.size}`;
    throw new SystemError(
      'ERR_CONFIG',
      `${rule}: run auto on one host, then train the chosen model on all hosts`,
    );
  }
  if (data.targets !== undefined) {
    const names = data.targets.map(({ name }) => name).join(', ');
    throw new SystemError('ERR_CONFIG', `auto finds a model for one column, got ${names}`);
  }
}

async function choose(session: Session, request: ChoiceRequest): Promise<Choice> {
  const { data, seed } = request;
  check(session, request);
  const {
    budget = '60s',
    folds: wanted,
    by: asked,
    task: kind,
    weights,
  } = valuesOf(table, request.options);
  const task = taskOf(data, kind);
  const by = asked ?? (task === 'classification' ? 'log-loss' : 'rmse');
  const most = secondsOf('budget', budget);
  const folds = Math.min(wanted, data.rows);
  const started = performance.now();
  const search: Search = {
    session,
    request,
    by: metricFor('by', by, { task }),
    named: by.replaceAll('-', ' '),
    // If the job is asked to end, no time is left for trials.
    left: () =>
      session.host.endedBy === undefined ? most - (performance.now() - started) / 1000 : 0,
    say: (text) => session.say?.(text),
  };
  const entries = candidatesFor(data, kind === 'auto' ? {} : { task }).map((candidate): Entry => {
    const name = nameOf(candidate);
    return { candidate, name, scores: [], tested: [], seconds: 0, promise: 0 };
  });
  const facts = rowFacts(session.host.arena, data);
  const isLarge = data.rows >= 2 * sampleRows || data.rows * data.columns >= wholeCells;
  if (isLarge) await tryAll(search, entries, facts, seed);
  if (folds > 1) await compare(search, entries, crossSplits(facts, { folds, seed }));
  const best = chosenOf(entries, search);
  const { model } = best.candidate;
  search.say(`the best: ${best.name}`);
  const room = Math.max(search.left(), lastShare * most);
  const all = await request.rowsFor(model);
  const rows = isLarge ? rowsInTime(search, all, { seconds: best.seconds, room }) : all;
  const scores = best.scores.length > 0 ? best.scores : [best.trial ?? {}];
  const held = Object.entries(meansOf(scores)).map(([name, value]) => {
    return [`heldOut${name.charAt(0).toUpperCase()}${name.slice(1)}`, value] as const;
  });
  return {
    model,
    options: {
      ...optionsFor(best.candidate, rows.rows),
      ...(weights !== undefined && { weights }),
    },
    data: rows,
    metrics: Object.fromEntries(held),
  };
}

/** The type of auto. It has no `train`: the job trains the candidate that `choose` returns. */
export type Chooser = Omit<Defined<Samples, typeof table>, 'train' | 'evaluate' | 'predict'> & {
  /** @throws ERR_CONFIG on several hosts, or for several target columns */
  choose(session: Session, request: ChoiceRequest): Promise<Choice>;
};

export const auto: Chooser = {
  table,
  name: 'auto',
  summary: 'tries several and keeps the best: begin here',
  purpose: 'column',
  everyday: ['budget', 'by', 'task'],
  input: 'samples',
  labelsBy: ({ task = 'auto' }) => labelsFor(String(task)),
  options: specsOf(table),
  weightRules: {},
  defaultPasses: "the models'",
  startsAnew: () => "auto cannot continue from a model: name that model's kind instead of auto",
  choose,
};
