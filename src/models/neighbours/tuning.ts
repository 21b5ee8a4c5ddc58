// Leave-one-out predictions of training rows, which choose the scales and the number of neighbours.
import { minBy } from '../../base/lists.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { metricsFromSums } from '../core/evaluate/scoring.ts';
import { holdOutCounts } from '../core/holdout/divide-counts.ts';
import { createInnerSplits, findDependence } from '../core/holdout/inner-splits.ts';
import { pickSampleRows } from '../core/holdout/row-sample.ts';
import { takeSamples } from '../core/holdout/subset.ts';
import type { Session } from '../core/model.ts';
import type { Metrics } from '../core/options/options.ts';
import { listMeasuredColumns } from '../core/parallel/moments.ts';
import { countWeights } from '../core/prepare/sample-weights.ts';
import { runTrial } from '../core/settings/trial.ts';
import type { Score } from '../core/settings/winner.ts';
import { addPartitionSums, viewRecord } from '../core/solver/buffers.ts';
import type { SizeEstimate } from '../core/train/size-estimate.ts';
import { resampleRows } from '../resample.ts';
import { runSearch } from './search.ts';
import {
  estimatePointBytes,
  storePoints,
  type ScalingOptions,
  type StoreOptions,
} from './store.ts';
import type { Votes } from './votes.ts';
import { yieldIfDue } from '../../base/run-cooperatively.ts';

/** Maximum number of rows that are predicted to evaluate a setting. */
const maxEvaluationRows = 1000;
/** Maximum size of the sample for choosing the scales. */
const maxSampleRows = 10_000;

/** Metrics for each choice of k. */
function readMetrics(sums: Float64Array, choices: readonly number[], K: number): Metrics[] {
  return choices.map((_, i): Metrics => {
    const totals = addPartitionSums(viewRecord(sums, i, sums.length / choices.length), 4);
    return totals[3] === 0 ? {} : metricsFromSums(totals, K > 0);
  });
}

const getLoss = ({ logLoss, rmse = Infinity }: Metrics) => logLoss ?? rmse;

export type Choices = {
  /** The values of k to evaluate. */
  readonly choices: readonly number[];
  readonly votes: Votes;
};

type StoredPoints = Awaited<ReturnType<typeof storePoints>>;

/** Metrics on a sample of the rows, for each choice of k. `areStored`: they are the points, and do not vote for themselves. */
async function scoreChoices(
  session: Session,
  data: Samples,
  { tensors, facts, before }: StoredPoints,
  { choices, votes, areStored }: Choices & { readonly areStored: boolean },
): Promise<readonly Metrics[]> {
  const { arena } = session.host;
  const weights = countWeights(arena, data);
  const rows = weights
    ? resampleRows(weights, maxEvaluationRows)
    : pickSampleRows(arena, data, Math.min(data.rows, maxEvaluationRows));
  await yieldIfDue();
  const selfIndices = arena.allocate(rows.byteLength);
  arena.i32.set(
    rows.map((row) => before + row),
    selfIndices / 4,
  );
  const input = { data: takeSamples(arena, data, rows), choices, own: areStored ? selfIndices : 0 };
  const trained = { tensors, facts: { ...facts, votes } };
  const { buffers } = await runSearch(session, trained, input);
  return readMetrics(buffers.sums, choices, data.classes.length);
}

/**
 * Leave-one-out metrics for each choice of k. The nearest rows would be copies, those of the same group or time, or the other
 * labels of an aggregated table, so such data gets a holdout instead.
 */
export async function evaluateChoices(
  session: Session,
  data: Samples,
  points: StoredPoints,
  options: Choices & StoreOptions,
): Promise<readonly Metrics[]> {
  const { arena } = session.host;
  const [mark, how] = [arena.mark(), { share: 0.2, randomState: 1 }];
  let sides = await holdOutCounts(session, data, how);
  if (sides === undefined) {
    if (findDependence(arena, data) === undefined)
      return scoreChoices(session, data, points, { ...options, areStored: true });
    const { train, holdout } = createInnerSplits(arena, data, how)[0]!;
    sides = { train: takeSamples(arena, data, train), holdout: takeSamples(arena, data, holdout) };
  }
  const others = await storePoints(session, sides.train, options);
  const metrics = await scoreChoices(session, sides.holdout, others, {
    ...options,
    areStored: false,
  });
  arena.release(mark);
  return metrics;
}

/** Like `evaluateChoices`, but the points are a sample too, with scaled or unscaled columns. */
async function evaluateOnSample(
  session: Session,
  allData: Samples,
  options: Choices & ScalingOptions,
): Promise<readonly Metrics[]> {
  const { arena } = session.host;
  const count = Math.min(allData.rows, maxSampleRows);
  const rows = pickSampleRows(arena, allData, count);
  const data = count < allData.rows ? takeSamples(arena, allData, rows) : allData;
  return evaluateChoices(session, data, await storePoints(session, data, options), options);
}

/** True for sparse data without a schema, whose columns are never scaled. */
const isSparse = ({ storage, schema }: Samples) => storage === 'csr' && schema === undefined;

/** Bytes of a model's points, and of two samples: one with scaled columns and one without, to choose between them. */
export function neighboursBytes({ data, threads }: SizeEstimate): number {
  const countBytes = (sample: Samples) => estimatePointBytes({ data: sample, threads });
  if (isSparse(data)) return countBytes(data);
  const fraction = Math.min(1, maxSampleRows / data.rows);
  const [rows, nonzeros] = [data.rows, data.nonzeros].map((count) => Math.ceil(count * fraction));
  const sample = { ...data, rows: rows!, nonzeros: nonzeros! };
  const copied = fraction < 1 ? countBytes(sample) : 0;
  return countBytes(data) + 2 * (countBytes(sample) + copied);
}

/** False if the distances cannot depend on a scaling of the numbers. */
export const hasScalableColumns = (data: Samples, metric: ScalingOptions['metric']): boolean =>
  !isSparse(data) && metric !== 'cosine' && listMeasuredColumns(data).length > 0;

/** Chooses whether the numbers keep their relative sizes. Their common unit must not decide what other columns count. */
export async function chooseScaling(
  session: Session,
  data: Samples,
  choices: Choices & Pick<ScalingOptions, 'metric'>,
) {
  const { best } = await runTrial<ScalingOptions['standardize'], Score>(session, {
    name: 'neighbours-scaling',
    candidates: () => [true, listMeasuredColumns(data).length < data.columns && 'jointly'],
    async score(own, standardize) {
      const scores = await evaluateOnSample(own, data, { ...choices, standardize });
      return { loss: minBy(scores.map(getLoss)) };
    },
  });
  return best!.candidate;
}

export const candidateCounts = [1, 2, 3, 5, 8, 12, 18, 25, 40, 60];

/** Chooses k. `search` scores all of `candidateCounts` at once. */
export async function chooseNeighbourCount(
  session: Session,
  search: () => Promise<readonly Metrics[]>,
) {
  let scores: readonly Metrics[] | undefined;
  const { best } = await runTrial<number, Score & { readonly metrics: Metrics }>(session, {
    name: 'neighbours-count',
    candidates: () => candidateCounts,
    async score(_, k) {
      const metrics = (scores ??= await search())[candidateCounts.indexOf(k)]!;
      return { loss: getLoss(metrics), metrics };
    },
  });
  return { nNeighbors: best!.candidate, metrics: best!.score.metrics };
}

/**
 * The fraction of rows whose nearest other row has the same class. `scales`: address of the columns' scale factors.
 * `among`: the rows that are searched, if not these.
 */
export async function computeNearestAccuracy(
  session: Session,
  data: Samples,
  { scales, among }: { readonly scales?: number; readonly among?: Samples | undefined } = {},
): Promise<number> {
  const nearest = { choices: [1], votes: 'equal', standardize: false } as const;
  const options = { ...nearest, ...(scales !== undefined && { scales }) };
  const points = among && (await storePoints(session, among, options));
  const [metrics = {}] = await (points
    ? scoreChoices(session, data, points, { ...options, areStored: false })
    : evaluateOnSample(session, data, options));
  return metrics['accuracy'] ?? 0;
}
