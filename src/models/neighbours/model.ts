// Nearest neighbours: predicts a row by the most similar rows of the training data (Fix and Hodges 1951).
//
//   ŷ(x) = Σ_i w_i y_i / Σ_i w_i          w_i = 1 − d_i / d_(k+1), 1 or 1 / d_i (--weights), times the sample weight
//
// i: the k rows with the least distance d_i² = Σ_j s_j² (x_j − x_ij)². For numbers, s_j is 1 / standard deviation, or
// the same for all of them. If categories or truth values differ, they add 2 to d_i²; a column of sparse data adds 1. In
// addition to the rows' votes, all classes share a fifth of a vote, so that none is impossible. --metric selects another
// distance between the scaled rows.
//
// Scales and k are chosen by leave-one-out predictions of training rows: by the log loss for classes, and the
// squared error for numbers. With equal votes this choice counts half a vote for a class without any: one such row
// would otherwise rule out every small k. The objective is the error of these predictions: the fraction of wrong classes, or the mean
// squared error. A warm start appends the new rows to the model's rows.
import { defineModel } from '../core/define.ts';
import type { FitResult } from '../core/train/fit-result.ts';
import { labellingForTask, resolveTask } from '../core/prepare/labels.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Session, TrainRequest } from '../core/model.ts';
import { singlePassOptions } from '../core/options/unused.ts';
import {
  dataDependent,
  choice,
  flag,
  integer,
  type OptionValues,
} from '../core/options/options.ts';
import { resolveThenTrain, type Resolved, type Resolver } from '../core/settings/resolver.ts';
import type { StateRules } from '../store/stored-rules.ts';
import { countWeights, weightsOption } from '../core/prepare/sample-weights.ts';
import { limitResample, resampleRows, takeUnweighted } from '../resample.ts';
import { explainMetricOrigin, metricOption } from './metric.ts';
import { predict } from './predict.ts';
import { storePoints } from './store.ts';
import { checkPoints, collectRowNames, declarePointAxes, type NeighboursFacts } from './stored.ts';
import {
  candidateCounts,
  chooseNeighbourCount,
  chooseScaling,
  evaluateChoices,
  hasScalableColumns,
  neighboursBytes,
} from './tuning.ts';

const options = {
  task: choice('task type; auto: inferred from the labels', [
    'auto',
    'classification',
    'regression',
  ]),
  nNeighbors: integer('number of neighbours', {
    min: 1,
    max: 1000,
    defaultText: 'tuned on the data, 1 to 60',
  }),
  weights: choice(
    'neighbour weighting; triangular: falls linearly with the distance; distance: 1 / distance',
    ['triangular', 'uniform', 'distance'],
  ),
  standardize: dataDependent(
    flag('standardize numeric features to unit variance', true),
    'tuned on the data',
  ),
  ...metricOption,
  ...weightsOption,
};

/** The names of the weightings in saved models. */
const storedVotes = { triangular: 'nearer', uniform: 'equal', distance: 'distance' } as const;

function checkState(stored: StateRules): void {
  const rows = checkPoints(stored);
  stored.count('nNeighbors', 1);
  const { length: K } = stored.texts('classes');
  if (K > 0) stored.integers('targets', rows, [0, K]);
  else stored.floats('targets', [rows]);
  if (stored.length('weights') > 0) stored.floats('weights', [rows]);
}

type Values = OptionValues<typeof options>;
type Chosen = {
  readonly nNeighbors: number;
  readonly standardize: boolean;
  /** All numbers are divided by one factor, the root mean square of their deviations. */
  readonly scalesJointly: boolean;
  /** Whole weights count as copies of a row. */
  readonly repeatsRows: boolean;
};

/**
 * Repeats each row by its weight, so that it counts as that many neighbours; undefined for fractional or too large
 * weights.
 */
function repeatRows({ host }: Session, data: Samples): Int32Array | undefined {
  const { areWhole = false, sum = 0 } = data.weights ?? {};
  if (!areWhole || sum > limitResample(data)) return undefined;
  return resampleRows(countWeights(host.arena, data)!, sum);
}

/** Returns the points and their leave-one-out metrics, which the trial of k has needed. */
async function resolveNeighbours(
  session: Session,
  { data, options: values, from }: TrainRequest<Samples, Values, NeighboursFacts>,
  resolver: Resolver<Chosen>,
) {
  const { fixed } = resolver;
  const task = resolveTask(data, values.task);
  // A tuned k counts distinct rows.
  const { repeatsRows } = resolver.applyRule('neighbours-weights', {
    repeatsRows: fixed.nNeighbors !== undefined,
  });
  const repeated = repeatsRows ? repeatRows(session, data) : undefined;
  // A warm start validates on its batch alone, so only a batch that is larger than the model chooses k again.
  const { nNeighbors: k } =
    from && data.rows <= from.facts.rows
      ? resolver.applyRule('neighbours-warm-start', { nNeighbors: from.facts.nNeighbors })
      : fixed;
  // A row would find its own copies, so leave-one-out uses the distinct rows, and as many as k copies amount to.
  const copies = (repeated?.length ?? data.rows) / data.rows;
  const choices = k === undefined ? candidateCounts : [Math.max(1, Math.round(k / copies))];
  const search = { choices, votes: storedVotes[values.weights], metric: values.metric, from };
  let standardize =
    fixed.scalesJointly === true ? ('jointly' as const) : fixed.standardize === true;
  if (from === undefined && fixed.standardize === undefined) {
    if (hasScalableColumns(data, values.metric)) {
      standardize = await chooseScaling(session, data, search);
      resolver.acceptTrial('neighbours-scaling', {
        standardize: standardize === true,
        scalesJointly: standardize === 'jointly',
      });
    } else resolver.applyRule('neighbours-unscaled', { standardize: false });
  }
  const store = (rows: Samples) => storePoints(session, rows, { ...search, standardize });
  const distinct = await store(data);
  const evaluate = () => evaluateChoices(session, data, distinct, { ...search, standardize });
  const shared = { task, repeated, store, distinct };
  if (k !== undefined) return { ...shared, metrics: (await evaluate())[0]! };
  const { nNeighbors, metrics } = await chooseNeighbourCount(session, evaluate);
  resolver.acceptTrial('neighbours-count', { nNeighbors });
  return { ...shared, metrics };
}

async function storeRows(
  session: Session,
  { data, options: values, from }: TrainRequest<Samples, Resolved<Values, Chosen>, NeighboursFacts>,
  { task, repeated, store, distinct, metrics }: Awaited<ReturnType<typeof resolveNeighbours>>,
): Promise<FitResult<NeighboursFacts>> {
  const stored = repeated
    ? await store(takeUnweighted(session.host.arena, data, repeated))
    : distinct;
  const { accuracy, rmse = 0 } = metrics;
  // Leave-one-out is impossible with a single row, so the error then counts as 0.
  const error = accuracy === undefined ? rmse ** 2 : 1 - accuracy;
  return {
    run: stored.run,
    tensors: stored.tensors,
    facts: {
      task,
      ...stored.facts,
      nNeighbors: values.nNeighbors,
      votes: storedVotes[values.weights],
      ...collectRowNames(data, repeated, from),
    },
    nIter: 1,
    objective: error,
  };
}

export const neighbours = defineModel<'samples', typeof options, NeighboursFacts>({
  name: 'neighbours',
  summary: 'k-nearest neighbours',
  traits: { containsRows: true, isBlackBox: true },
  otherNames: ['knn'],
  classPrefix: 'KNeighbors',
  purpose: 'column',
  averagesLabels: true,
  everyday: ['nNeighbors', 'task', 'sampleWeight'],
  ...({ input: 'samples', whole: true, ids: true } as const),
  labelsBy: ({ task = 'auto' }) => labellingForTask(String(task)),
  options,
  defaultMaxIter: 1,
  needsOrigin: explainMetricOrigin,
  comparesRows: true,
  unused: () => singlePassOptions('because it only stores the training rows'),
  needs: neighboursBytes,
  state: checkState,
  keptOptions: () => ({ standardize: 'because the saved rows are stored with their scaling' }),
  axes: declarePointAxes,
  sampleWeights: { scale: 'counts' },
  train: resolveThenTrain(resolveNeighbours, storeRows),
  predict,
});
