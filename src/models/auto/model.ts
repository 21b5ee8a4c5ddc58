// auto: tries several models that suit the data, and finds the one with the best score on held-out rows. The job then
// continues with that model, as if the user had asked for it.
//
//   plan.ts     the trials: a candidate on a fold, or on a sample of large data
//   search.ts   which of them run within the time budget
//   best.ts     successive halving
import { SystemError } from '../../base/errors.ts';
import { parseSeconds } from '../../base/seconds.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { checkWarmStart } from '../core/warm-start/warm-start-checks.ts';
import type { Defined } from '../core/define.ts';
import { labellingForTask, resolveTask } from '../core/prepare/labels.ts';
import { metricWords, resolveMetricKey, metricNames } from '../core/options/metrics.ts';
import type { Session } from '../core/model.ts';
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
import { boosting } from '../trees/boosting/model.ts';
import { selectBest } from './best.ts';
import { listCandidates, capFolds, type Candidate } from './candidates.ts';
import { startBudgetClock } from './clock.ts';
import { isLarge, planTrials, type CandidateRequest } from './plan.ts';
import { openCandidateRows, pickLocalRows } from './rows.ts';
import type { TrialRunner } from './runner.ts';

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

export type ChoiceRequest = CandidateRequest & { readonly runTrials: TrialRunner };

/** The best model and its options. `data`: its training rows, a subset if time is short. */
export type Choice = Candidate & {
  readonly data: Samples;
  /** Mean metrics on the held-out rows of its trials. */
  readonly metrics: Metrics;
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

const nameHeldOut = (metrics: Metrics): Metrics =>
  Object.fromEntries(
    Object.entries(metrics).map(([name, value]) => [
      `heldOut${name.charAt(0).toUpperCase()}${name.slice(1)}`,
      value,
    ]),
  );

async function choose(session: Session, request: ChoiceRequest): Promise<Choice> {
  const { data } = request;
  const startMs = performance.now();
  checkRequest(request);
  const options = resolveOptions(table, request.options);
  const { budget = '60s', task: kind, sampleWeight } = options;
  const task = resolveTask(data, kind);
  const metric = options.scoring ?? (task === 'classification' ? 'log-loss' : 'rmse');
  const budgetSeconds = parseSeconds('budget', budget);
  const by = resolveMetricKey('scoring', metric, { task });
  const candidates = listCandidates(data, kind === 'auto' ? {} : { task });
  const plan = await planTrials(session, request, { candidates, folds: options.cv });
  const firstFolds = Math.min(plan.folds, await countTrialFolds(session, { data }));
  const decision = await request.runTrials(plan, async (pool) => {
    const spent = pool.spentSeconds + (performance.now() - startMs) / 1000;
    const clock = await startBudgetClock(session, budgetSeconds - spent);
    const metricLabel = metric.replaceAll('-', ' ');
    const search = { session, plan, pool, clock, budgetSeconds, by, metricLabel };
    return selectBest(search, firstFolds);
  });
  const best = candidates[decision.candidate]!;
  const rows = await takeFinalRows(session, request, best, decision.rows);
  return {
    model: best.model,
    options: {
      ...capFolds(best, rows.rows),
      ...(sampleWeight !== undefined && { 'sample-weight': sampleWeight }),
    },
    data: rows,
    metrics: nameHeldOut(decision.metrics),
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
