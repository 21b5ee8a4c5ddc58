// auto: tries several models that suit the data, and finds the one with the best score on held-out rows. The job then
// continues with that model, as if the user had asked for it.
//
//   plan.ts       the trials: a candidate on a fold, or on a sample of large data
//   search.ts     which of them run within the time budget
//   best.ts       successive halving
//   ensemble.ts   with --ensemble: several candidates as one model
import { SystemError } from '../../base/errors.ts';
import { parseSeconds } from '../../base/seconds.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { checkWarmStart } from '../core/warm-start/warm-start-checks.ts';
import type { Defined } from '../core/define.ts';
import { labellingForTask, resolveTask } from '../core/prepare/labels.ts';
import { metricWords, resolveMetricKey, metricNames } from '../core/options/metrics.ts';
import type { Model, Session } from '../core/model.ts';
import {
  withWords,
  dataDependent,
  choice,
  flag,
  integer,
  listDefaults,
  toOptionSpecs,
  text,
  resolveOptions,
  type Metrics,
  type ScalarOptions,
} from '../core/options/options.ts';
import {
  chooseForSplits,
  type ChoiceScope,
  type ChosenFold,
  type TestSplits,
} from '../core/holdout/nested-choice.ts';
import { countTrialFolds } from '../core/holdout/trial-folds.ts';
import { weightsOption } from '../core/prepare/sample-weights.ts';
import { boosting } from '../trees/boosting/model.ts';
import { selectBest } from './best.ts';
import { listCandidates, listMembers, capFolds, type Candidate } from './candidates.ts';
import { startBudgetClock } from './clock.ts';
import type { ChosenMember } from '../ensemble/chosen-members.ts';
import { isLarge, planTrials, type CandidateRequest, type TrialPlan } from './plan.ts';
import { countSplitRows, openCandidateRows, pickLocalRows } from './rows.ts';
import type { Split } from '../splits/attributes.ts';
import type { TrialRunner } from './runner.ts';
import type { Search } from './search.ts';

/** An ensemble trains every candidate on every fold, but fits only their weights to the results. */
const defaultFolds = { best: 5, ensemble: 3 };

const table = {
  budget: text('time budget: 60s, 10m, 2h', { placeholder: 'TIME', defaultText: '60s' }),
  task: choice('task type; auto: inferred from the labels', [
    'auto',
    'classification',
    'regression',
  ]),
  cv: integer('number of cross-validation folds', {
    defaultText: `${defaultFolds.best}; ${defaultFolds.ensemble} with --ensemble`,
    min: 2,
    max: 100,
  }),
  scoring: dataDependent(
    withWords(choice('metric used for model selection', metricNames), metricWords),
    'log-loss; rmse for regression',
  ),
  ensemble: flag(
    'combine up to five models: usually a lower loss, but slower to predict and harder to explain',
    false,
  ),
  ...weightsOption,
};

export type ChoiceRequest = CandidateRequest & {
  readonly runTrials: TrialRunner;
  readonly testSplits: TestSplits;
};

/** The best model and its options. `data`: its training rows, a subset if time is short. */
export type Choice = {
  readonly model: Model<Samples>;
  readonly options: ScalarOptions;
  readonly data: Samples;
  /** Mean metrics on the held-out rows of its trials. */
  readonly metrics: Metrics;
  /** For an ensemble. */
  readonly members?: readonly ChosenMember[];
  /** The splits that can test the choice. */
  readonly folds: readonly ChosenFold<Samples>[];
};

/** `reader`: the candidate whose reading of the data the model takes. `rows`: the number that the time allows. */
type Winner = Omit<Choice, 'data' | 'folds'> & {
  readonly reader: Candidate;
  readonly rows: number | undefined;
};

function checkRequest({ data, from, options }: ChoiceRequest): void {
  if (from !== undefined) checkWarmStart(auto, options, from);
  if (data.targets !== undefined) {
    const names = data.targets.map(({ name }) => name).join(', ');
    throw new SystemError('ERR_CONFIG', `auto supports one target, got ${names}`);
  }
}

/** The winner's reading of the data, and the function that takes rows from it. */
async function openWinnerRows(session: Session, request: ChoiceRequest, { reader }: Winner) {
  const { model, options } = reader;
  const data = await request.rowsFor(model);
  const training = { model, request: { ...request, data, options } };
  return { data, take: await openCandidateRows(session, training, request.data) };
}

/** The rows for the final training: as many as the time allows. */
async function takeFinalRows(session: Session, request: ChoiceRequest, winner: Winner) {
  if (winner.rows === undefined) return request.rowsFor(winner.reader.model);
  const { take } = await openWinnerRows(session, request, winner);
  return take(pickLocalRows(session.host.arena, request.data, winner.rows));
}

/** A winner is tested with the share of the rows that its final training would get. */
async function openFold(
  session: Session,
  request: ChoiceRequest,
  { winner, train, holdout }: Split & { readonly winner: Winner },
): Promise<ChosenFold<Samples>> {
  const { data, take } = await openWinnerRows(session, request, winner);
  const { model, rows = data.rows } = winner;
  const kept = train.filter((_, i) => (i * rows) % data.rows < rows);
  const own = capFolds(winner, (await countSplitRows(session, { train: kept, holdout })).train);
  const options = { ...listDefaults(model.options), ...own };
  return { train: kept, holdout, take, model, changes: { data, options } };
}

const nameValidationMetrics = (metrics: Metrics): Metrics =>
  Object.fromEntries(
    Object.entries(metrics).map(([name, value]) => [
      `validation${name.charAt(0).toUpperCase()}${name.slice(1)}`,
      value,
    ]),
  );

/** Runs `select` where the job decides, and returns its result on all hosts. */
type Decide = <Decision>(select: (search: Search) => Promise<Decision>) => Promise<Decision>;

type Selection = { readonly plan: TrialPlan; readonly by: string; readonly decide: Decide };

async function chooseBest(
  session: Session,
  request: ChoiceRequest,
  { plan, decide }: Selection,
): Promise<Winner> {
  const firstFolds = Math.min(plan.folds, await countTrialFolds(session, { data: request.data }));
  const { candidate, rows, metrics } = await decide((search) => selectBest(search, firstFolds));
  const best = plan.candidates[candidate]!;
  return { model: best.model, options: best.options, reader: best, rows, metrics };
}

async function chooseEnsemble(
  _session: Session,
  request: ChoiceRequest,
  { plan, by, decide }: Selection,
): Promise<Winner> {
  const { createEnsembleTrainer, describeColumns, selectEnsemble } = await import('./ensemble.ts');
  const { weights, combiner, rows, metrics } = await decide(selectEnsemble);
  const members = plan.candidates
    .map((candidate, i) => ({ ...candidate, weight: weights[i]! }))
    .filter(({ weight }) => weight > 0);
  const [encoded, objective] = [describeColumns(request.data), metrics[by] ?? NaN];
  return {
    model: await createEnsembleTrainer({ members, combiner, encoded, objective }),
    options: {},
    // The columns of all members derive from those of the trees.
    reader: { model: boosting, options: {} },
    rows,
    metrics,
    members: members.map(({ model, options, weight, maxIter }) => ({
      model: model.name,
      options: { ...options, ...(maxIter && { 'max-iter': request.maxIter ?? maxIter }) },
      weight,
    })),
  };
}

async function select(
  session: Session,
  request: ChoiceRequest,
  scope: ChoiceScope,
): Promise<Winner> {
  const { data } = request;
  const startMs = performance.now();
  const options = resolveOptions(table, request.options);
  const { budget = '60s', task: kind, sampleWeight, ensemble } = options;
  const task = resolveTask(data, kind);
  const metric = options.scoring ?? (task === 'classification' ? 'log-loss' : 'rmse');
  const budgetSeconds = parseSeconds('budget', budget);
  const by = resolveMetricKey('scoring', metric, { task });
  const plan = await planTrials(session, request, {
    candidates: (ensemble ? listMembers : listCandidates)(data, kind === 'auto' ? {} : { task }),
    folds: options.cv ?? defaultFolds[ensemble ? 'ensemble' : 'best'],
    keepsPredictions: ensemble,
    scope,
  });
  const decide: Decide = (run) =>
    request.runTrials(plan, async (pool) => {
      const spent = pool.spentSeconds + (performance.now() - startMs) / 1000;
      const clock = await startBudgetClock(session, budgetSeconds - spent);
      const metricLabel = metric.replaceAll('-', ' ');
      return run({ session, plan, pool, clock, budgetSeconds, by, metricLabel });
    });
  const selection = { plan, by, decide };
  const chosen = await (ensemble ? chooseEnsemble : chooseBest)(session, request, selection);
  const weights = sampleWeight !== undefined && { 'sample-weight': sampleWeight };
  const metrics = nameValidationMetrics(chosen.metrics);
  return { ...chosen, options: { ...chosen.options, ...weights }, metrics };
}

async function choose(session: Session, request: ChoiceRequest): Promise<Choice> {
  checkRequest(request);
  const { testSplits } = request;
  const { best, winners } = await chooseForSplits(session, testSplits, (own, scope) =>
    select(own, request, scope),
  );
  const folds = [];
  for (const [i, winner] of winners.entries())
    folds.push(await openFold(session, request, { ...testSplits.splits[i]!, winner }));
  const data = await takeFinalRows(session, request, best);
  return { ...best, options: capFolds(best, data.rows), data, folds };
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
  everyday: ['budget', 'ensemble', 'scoring', 'task'],
  input: 'samples',
  labelsBy: ({ task = 'auto' }) => labellingForTask(String(task)),
  options: toOptionSpecs(table),
  weightRules: {},
  columnJudge: 'linear',
  defaultMaxIter: 'depends on the model',
  refuseWarmStart: () =>
    "auto does not support warm start: name the saved model's type instead of auto",
  // Boosting takes most of the time of the trials.
  choosePartitions: (data, _, hosts) =>
    isLarge(data) ? boosting.choosePartitions!(data, listDefaults(boosting.options), hosts) : 1,
  choose,
};
