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
import { countTrialFolds } from '../core/holdout/trial-folds.ts';
import { weightsOption } from '../core/prepare/sample-weights.ts';
import { boosting } from '../trees/boosting/model.ts';
import { selectBest } from './best.ts';
import { listCandidates, listMembers, capFolds, type Candidate } from './candidates.ts';
import { startBudgetClock } from './clock.ts';
import type { ChosenMember } from '../ensemble/chosen-members.ts';
import { isLarge, planTrials, type CandidateRequest, type TrialPlan } from './plan.ts';
import { openCandidateRows, pickLocalRows } from './rows.ts';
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

export type ChoiceRequest = CandidateRequest & { readonly runTrials: TrialRunner };

/** The best model and its options. `data`: its training rows, a subset if time is short. */
export type Choice = {
  readonly model: Model<Samples>;
  readonly options: ScalarOptions;
  readonly data: Samples;
  /** Mean metrics on the held-out rows of its trials. */
  readonly metrics: Metrics;
  /** For an ensemble. */
  readonly members?: readonly ChosenMember[];
};

function checkRequest({ data, from, options }: ChoiceRequest): void {
  if (from !== undefined) checkWarmStart(auto, options, from);
  if (data.targets !== undefined) {
    const names = data.targets.map(({ name }) => name).join(', ');
    throw new SystemError('ERR_CONFIG', `auto supports one target, got ${names}`);
  }
}

/** The rows for the final training: `count` of them, or all. */
async function takeFinalRows(
  session: Session,
  request: ChoiceRequest,
  { model, options }: Candidate,
  count: number | undefined,
): Promise<Samples> {
  const data = await request.rowsFor(model);
  if (count === undefined) return data;
  const training = { model, request: { ...request, data, options } };
  const take = await openCandidateRows(session, training, request.data);
  return take(pickLocalRows(session.host.arena, request.data, count));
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
): Promise<Choice> {
  const firstFolds = Math.min(plan.folds, await countTrialFolds(session, { data: request.data }));
  const { candidate, rows, metrics } = await decide((search) => selectBest(search, firstFolds));
  const best = plan.candidates[candidate]!;
  const data = await takeFinalRows(session, request, best, rows);
  return { model: best.model, options: capFolds(best, data.rows), data, metrics };
}

async function chooseEnsemble(
  session: Session,
  request: ChoiceRequest,
  { plan, by, decide }: Selection,
): Promise<Choice> {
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
    data: await takeFinalRows(session, request, { model: boosting, options: {} }, rows),
    metrics,
    members: members.map(({ model, options, weight, maxIter }) => ({
      model: model.name,
      options: { ...options, ...(maxIter && { 'max-iter': request.maxIter ?? maxIter }) },
      weight,
    })),
  };
}

async function choose(session: Session, request: ChoiceRequest): Promise<Choice> {
  const { data } = request;
  const startMs = performance.now();
  checkRequest(request);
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
  });
  const decide: Decide = (select) =>
    request.runTrials(plan, async (pool) => {
      const spent = pool.spentSeconds + (performance.now() - startMs) / 1000;
      const clock = await startBudgetClock(session, budgetSeconds - spent);
      const metricLabel = metric.replaceAll('-', ' ');
      return select({ session, plan, pool, clock, budgetSeconds, by, metricLabel });
    });
  const selection = { plan, by, decide };
  const chosen = await (ensemble ? chooseEnsemble : chooseBest)(session, request, selection);
  const weights = sampleWeight !== undefined && { 'sample-weight': sampleWeight };
  const metrics = nameValidationMetrics(chosen.metrics);
  return { ...chosen, options: { ...chosen.options, ...weights }, metrics };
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
