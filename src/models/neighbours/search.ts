// Stores rows as points, searches their neighbours, and evaluates the predictions. Leave-one-out predictions of
// training rows choose the scales and the number of neighbours.
import { sumBy } from '../../base/lists.ts';
import { isMostlyZeros } from '../core/parallel/rows.ts';
import { roundToDigits } from '../../base/decimal.ts';
import { singleHostWorld } from '../../base/world.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { tensorAddress } from '../core/warm-start/warm-start-checks.ts';
import { metricsFromSums } from '../core/evaluate/scoring.ts';
import type { Session, Tensor, TrainedModel } from '../core/model.ts';
import { estimateBufferBytes, type SizeEstimate } from '../core/train/size-estimate.ts';
import type { Metrics } from '../core/options/options.ts';
import type { ExtraColumn } from '../core/predict/predictions.ts';
import { countWeights } from '../core/prepare/sample-weights.ts';
import { resampleRows } from '../resample.ts';
import { storeFloats } from '../core/prepare/row-columns.ts';
import { countEntries, runLocal } from '../core/train/run.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import {
  columnScales,
  listMeasuredColumns,
  computeMeanAndStdDev,
} from '../core/parallel/moments.ts';
import { pickSampleRows } from '../core/holdout/row-sample.ts';
import { takeSamples } from '../core/holdout/subset.ts';
import { appendPointsProgram, type Scaling } from '../core/parallel/points.ts';
import { neighboursEntries } from './sparse-points.ts';
import { neighboursFind } from './program.ts';
import type { Votes } from './votes.ts';
import { createInnerSplits, findDependence } from '../core/holdout/inner-splits.ts';
import { addPartitionSums, viewRecord } from '../core/solver/buffers.ts';

/** Maximum number of rows that are predicted to evaluate a setting. */
const maxEvaluationRows = 1000;
/** Maximum size of the sample for choosing the scales. */
const maxSampleRows = 10_000;

export type NeighboursFacts = {
  readonly classes: readonly string[];
  readonly features: number;
  /** Number of rows in the model. */
  readonly rows: number;
  readonly neighbours: number;
  /** Total number of nonzero entries, if the points are stored sparsely (sparse-points.ts). */
  readonly entries?: number;
  /** Absent in models of version 0.1.0, where all votes are equal. */
  readonly votes?: Votes;
  /** Names of the rows, if their table has a column with names. */
  readonly names?: readonly string[];
};

type ScalingOptions = {
  /** True if numbers are divided by their standard deviation. `jointly`: by the root mean square of all their deviations. */
  readonly standardize: boolean | 'jointly';
  /** Address of given scale factors, one per column. */
  readonly scales?: number;
};

/** The boolean columns. They are scaled by √2, so that a mismatch counts as much as in a one-hot category. */
const listBooleanColumns = ({ schema }: Samples): readonly number[] =>
  schema?.features.flatMap(({ kind, to }) => (kind === 'truth' ? [to] : [])) ?? [];

async function fitScaling(
  session: Session,
  data: Samples,
  { standardize, scales: fixedScales }: ScalingOptions,
): Promise<Scaling> {
  const { arena, threads } = session.host;
  const [centres, scales] = [0, 1].map((value) => {
    const at = arena.allocate(data.columns * 4);
    arena.f32.fill(value, at / 4, at / 4 + data.columns);
    return at;
  }) as [number, number];
  if (fixedScales !== undefined) return { centres, scales: fixedScales };
  for (const column of listBooleanColumns(data)) arena.f32[scales / 4 + column] = Math.SQRT2;
  if (!standardize) return { centres, scales };
  // Every host has all rows, and computes the same scales.
  const singleHost = { ...session, world: singleHostWorld(threads) };
  const { means, deviations } = await computeMeanAndStdDev(singleHost, data);
  const measured = listMeasuredColumns(data);
  if (standardize === 'jointly')
    deviations.fill(Math.sqrt(sumBy(measured, (j) => deviations[j]! ** 2) / measured.length));
  const factors = columnScales(data, { deviations, standardize: true });
  for (const column of measured) {
    arena.f32[centres / 4 + column] = means[column]!;
    arena.f32[scales / 4 + column] = factors[column]!;
  }
  return { centres, scales };
}

type SearchInput = {
  readonly data: Samples;
  readonly choices: readonly number[];
  readonly own?: number;
  /** Number of nearest points that are stored for each row. */
  readonly kept?: number;
};

function runSearch(
  session: Session,
  { facts, tensors }: TrainedModel<NeighboursFacts>,
  input: SearchInput,
) {
  const { rows: count, classes, entries, votes = 'equal' } = facts;
  const at = (name: string) => tensorAddress({ model: '', facts, tensors }, name);
  return runLocal(session, neighboursFind, {
    data: input.data,
    partitions: session.host.threads,
    stepNs: (countEntries(input.data) * count) / 8,
    options: {
      points: at('points'),
      listed:
        entries === undefined
          ? undefined
          : { starts: at('starts'), columns: at('columns'), values: at('points') },
      targets: at('targets'),
      weights: tensors.some(({ name }) => name === 'weights') ? at('weights') : 0,
      centres: at('centres'),
      scales: at('scales'),
      count,
      K: classes.length,
      votes,
      own: 0,
      kept: 0,
      ...input,
    },
  });
}

/** Metrics for each choice of k. */
function readMetrics(sums: Float64Array, { choices }: SearchInput, K: number): Metrics[] {
  return choices.map((_, i): Metrics => {
    const totals = addPartitionSums(viewRecord(sums, i, sums.length / choices.length), 4);
    return totals[3] === 0 ? {} : metricsFromSums(totals, K > 0);
  });
}

const getLoss = ({ logLoss, rmse = Infinity }: Metrics) => logLoss ?? rmse;

/** The choice with the smallest loss; the first if several are equal. */
export const findBestChoice = (scores: readonly Metrics[]): number =>
  scores.reduce((best, metrics, i) => (getLoss(metrics) < getLoss(scores[best]!) ? i : best), 0);

/** The tensor of vote weights, for the model's existing points and the new rows. None if neither has weights. */
function storeVoteWeights(
  arena: Arena,
  data: Samples,
  {
    from,
    before,
  }: { readonly from: TrainedModel<NeighboursFacts> | undefined; readonly before: number },
): readonly Tensor[] {
  const existing = from?.tensors.find(({ name }) => name === 'weights');
  if (existing === undefined && data.weights === undefined) return [];
  const weights = new Float32Array(before + data.rows).fill(1);
  if (existing) weights.set(arena.f32.subarray(existing.at / 4, existing.at / 4 + before));
  const weightsIndex = (data.weights?.at ?? 0) / 8;
  if (data.weights) weights.set(arena.f64.subarray(weightsIndex, weightsIndex + data.rows), before);
  return [{ name: 'weights', shape: [weights.length], at: storeFloats(arena, weights) }];
}

type StoreInput = {
  readonly scaling: Scaling;
  /** `from`: the warm-start model, whose points come first. `before`: its number of points. */
  readonly from: TrainedModel<NeighboursFacts> | undefined;
  readonly before: number;
};

/** True if the rows need no copy: they are one unpadded matrix, which the scaling does not change. */
function areRowsPoints({ f32 }: Arena, data: Samples, { centres, scales }: Scaling): boolean {
  const { storage, stride, columns, scale, blocks, spill } = data;
  const isFilled = (at: number, value: number) =>
    f32.subarray(at / 4, at / 4 + columns).every((x) => x === value);
  const isMatrix = storage === 'f32' && stride === columns && blocks.length === 1 && !spill;
  return isMatrix && scale === 1 && isFilled(centres, 0) && isFilled(scales, 1);
}

/** Stores rows as dense points, in one tensor. */
async function storeDensePoints(
  session: Session,
  data: Samples,
  { scaling, from, before }: StoreInput,
) {
  const { arena } = session.host;
  const { rows, columns } = data;
  const isTargetsOnly = from === undefined && areRowsPoints(arena, data, scaling);
  const run = await runLocal(session, appendPointsProgram, {
    data,
    options: { ...scaling, before, isTargetsOnly },
  });
  const points = isTargetsOnly ? data.blocks[0]!.x : run.buffers.points.byteOffset;
  if (from !== undefined) {
    const existing = tensorAddress(from, 'points');
    arena.copy(points, existing, before * columns * 4);
  }
  return {
    run,
    facts: {},
    tensors: [{ name: 'points', shape: [before + rows, columns], at: points }],
  };
}

/** Stores rows that are mostly zeros as lists of entries, in three tensors. */
async function storeSparsePoints(
  session: Session,
  data: Samples,
  { scaling, from, before }: StoreInput,
) {
  const { arena } = session.host;
  const existingEntries = from?.facts.entries ?? 0;
  const options = { ...scaling, before, entries: existingEntries };
  const run = await runLocal(session, neighboursEntries, { data, options });
  const copyExisting = (name: keyof typeof run.buffers, count: number) => {
    const at = run.buffers[name].byteOffset;
    const first = from && tensorAddress(from, name);
    if (first !== undefined) arena.copy(at, first, count * 4);
    return at;
  };
  const [starts, columns, values] = [
    copyExisting('starts', before),
    copyExisting('columns', existingEntries),
    copyExisting('points', existingEntries),
  ];
  const rows = before + data.rows;
  const entries = run.buffers.starts[rows]!;
  const tensors = [
    { name: 'starts', shape: [rows + 1], at: starts, type: 'I32' },
    { name: 'columns', shape: [entries], at: columns, type: 'I32' },
    { name: 'points', shape: [entries], at: values },
  ] as const;
  return { run, facts: { entries }, tensors };
}

/** True if the points are stored sparsely, which saves memory if most cells are 0. A warm start keeps its format. */
function isStoredSparse(arena: Arena, data: Samples, { scaling, from }: StoreInput): boolean {
  if (from !== undefined) return from.facts.entries !== undefined;
  const centres = arena.f32.subarray(scaling.centres / 4, scaling.centres / 4 + data.columns);
  return isMostlyZeros(data) && centres.every((centre) => centre === 0);
}

type StoreOptions = ScalingOptions & { readonly from?: TrainedModel<NeighboursFacts> | undefined };

/** Stores the rows as points, after the points of a given model. */
export async function storePoints(
  session: Session,
  data: Samples,
  { from, ...scalingOptions }: StoreOptions,
) {
  const { arena } = session.host;
  const before = from?.facts.rows ?? 0;
  const at = (name: string) => tensorAddress(from!, name);
  const scaling =
    from === undefined
      ? await fitScaling(session, data, scalingOptions)
      : { centres: at('centres'), scales: at('scales') };
  const input = { scaling, from, before };
  const isSparseStore = isStoredSparse(arena, data, input);
  const { run, ...points } = await (isSparseStore ? storeSparsePoints : storeDensePoints)(
    session,
    data,
    input,
  );
  const targets = run.buffers.targets.byteOffset;
  if (before > 0) arena.copy(targets, at('targets'), before * 4);
  const { columns, classes } = data;
  const rows = before + data.rows;
  const type = classes.length > 0 ? 'I32' : 'F32';
  const tensors = [
    ...points.tensors,
    { name: 'targets', shape: [rows], at: targets, type } as const,
    { name: 'centres', shape: [columns], at: scaling.centres },
    { name: 'scales', shape: [columns], at: scaling.scales },
    ...storeVoteWeights(arena, data, { from, before }),
  ];
  return { run, before, tensors, facts: { classes, features: columns, rows, ...points.facts } };
}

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
  const selfIndices = arena.allocate(rows.byteLength);
  arena.i32.set(
    rows.map((row) => before + row),
    selfIndices / 4,
  );
  const input = { data: takeSamples(arena, data, rows), choices, own: areStored ? selfIndices : 0 };
  const trained = { model: 'neighbours', tensors, facts: { ...facts, neighbours: 1, votes } };
  const { buffers } = await runSearch(session, trained, input);
  return readMetrics(buffers.sums, input, data.classes.length);
}

/**
 * Leave-one-out metrics for each choice of k. The nearest rows would be those of the same group or time, so such data
 * gets a holdout instead.
 */
export async function evaluateChoices(
  session: Session,
  data: Samples,
  points: StoredPoints,
  options: Choices & StoreOptions,
): Promise<readonly Metrics[]> {
  if (findDependence(data) === undefined)
    return scoreChoices(session, data, points, { ...options, areStored: true });
  const { arena } = session.host;
  const mark = arena.mark();
  const { train, holdout } = createInnerSplits(arena, data, { share: 0.2, seed: 1 })[0]!;
  const others = await storePoints(session, takeSamples(arena, data, train), options);
  const metrics = await scoreChoices(session, takeSamples(arena, data, holdout), others, {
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
  const countBytes = (sample: Samples) => {
    const program = isMostlyZeros(sample) ? neighboursEntries : appendPointsProgram;
    const options = { centres: 0, scales: 0, before: 0, entries: 0 };
    return estimateBufferBytes(
      program,
      { data: sample, threads },
      { options, partitions: threads },
    );
  };
  if (isSparse(data)) return countBytes(data);
  const fraction = Math.min(1, maxSampleRows / data.rows);
  const [rows, nonzeros] = [data.rows, data.nonzeros].map((count) => Math.ceil(count * fraction));
  const sample = { ...data, rows: rows!, nonzeros: nonzeros! };
  const copied = fraction < 1 ? countBytes(sample) : 0;
  return countBytes(data) + 2 * (countBytes(sample) + copied);
}

/** Chooses whether the numbers keep their relative sizes. Their common unit must not decide what other columns count. */
export async function chooseScaling(
  session: Session,
  data: Samples,
  choices: Choices,
): Promise<ScalingOptions['standardize']> {
  const measured = listMeasuredColumns(data).length;
  if (isSparse(data) || measured === 0) return false;
  const proportional = measured < data.columns && 'jointly';
  const measureLoss = async (standardize: ScalingOptions['standardize']) => {
    const scores = await evaluateOnSample(session, data, { ...choices, standardize });
    return getLoss(scores[findBestChoice(scores)]!);
  };
  return (await measureLoss(true)) <= (await measureLoss(proportional)) || proportional;
}

/** The fraction of rows whose nearest other row has the same class. `scales`: address of the columns' scale factors. */
export async function computeNearestAccuracy(
  session: Session,
  data: Samples,
  scales?: number,
): Promise<number> {
  const nearest = { choices: [1], votes: 'equal', standardize: false } as const;
  const options = { ...nearest, ...(scales !== undefined && { scales }) };
  const [metrics = {}] = await evaluateOnSample(session, data, options);
  return metrics['accuracy'] ?? 0;
}

/**
 * The mean distance is reported over `distanceNeighbours` neighbours, and the closest `namedNeighbours` are listed by
 * name.
 */
const [distanceNeighbours, namedNeighbours] = [10, 5];

/**
 * Predictions with two more columns: the mean distance of a row from its nearest rows, and the names of the first few.
 */
export async function findNeighbours(
  session: Session,
  trained: TrainedModel<NeighboursFacts>,
  data: Samples,
) {
  const { neighbours: k, names } = trained.facts;
  const run = await runSearch(session, trained, { data, choices: [k], kept: distanceNeighbours });
  const { f32, i32 } = session.host.arena;
  const first = run.buffers.near.byteOffset / 4;
  const listNeighbours = (row: number) => {
    const indices: number[] = [];
    for (
      let at = first + 2 * row * distanceNeighbours;
      indices.length < distanceNeighbours && i32[at + 1]! >= 0;
      at += 2
    )
      indices.push(at);
    return indices;
  };
  const distance = (row: number) => {
    const indices = listNeighbours(row);
    const sum = indices.reduce((total, at) => total + Math.sqrt(f32[at]!), 0);
    return roundToDigits(sum / indices.length, 6);
  };
  const readName = (at: number) => names?.[i32[at + 1]!] ?? String(i32[at + 1]! + 1);
  const nearest = (row: number) =>
    listNeighbours(row).slice(0, namedNeighbours).map(readName).join('; ');
  const beside: readonly ExtraColumn[] = [
    { name: 'distance', of: distance },
    { name: 'nearest', of: nearest },
  ];
  return { run, beside };
}
