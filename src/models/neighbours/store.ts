// Stores rows as the points of a model: scaled, and dense or as lists of entries.
import { sumBy } from '../../base/lists.ts';
import { singleHostWorld } from '../../base/world.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { Session, Tensor, TrainedModel } from '../core/model.ts';
import {
  columnScales,
  listMeasuredColumns,
  computeMeanAndStdDev,
  poolVectorDeviations,
} from '../core/parallel/moments.ts';
import { appendPointsProgram, type Scaling } from '../core/parallel/points.ts';
import { isMostlyZeros } from '../core/parallel/rows.ts';
import {
  chooseRangeFactor,
  measureRowExtent,
  multiplyFloats,
} from '../core/prepare/range-factor.ts';
import { storeFloats } from '../core/prepare/row-columns.ts';
import { runLocal } from '../core/train/run.ts';
import { estimateBufferBytes, type SizeEstimate } from '../core/train/size-estimate.ts';
import { findTensor } from '../core/warm-start/axes.ts';
import { tensorAddress } from '../core/warm-start/warm-start-checks.ts';
import { storeFineColumns } from './fine-columns.ts';
import type { Metric, SearchMetric } from './metric.ts';
import { neighboursEntries } from './sparse-points.ts';
import type { PointFacts, PointModel } from './stored.ts';

export type ScalingOptions = {
  readonly metric?: Metric | undefined;
  /** True if numbers are divided by their standard deviation. `jointly`: by the root mean square of all their deviations. */
  readonly standardize: boolean | 'jointly';
  /** Address of given scale factors, one per column. */
  readonly scales?: number;
};

/** The boolean columns. They are scaled by √2, so that a mismatch counts as much as in a one-hot category. */
const listBooleanColumns = ({ schema }: Samples): readonly number[] =>
  schema?.features.flatMap(({ kind, to }) => (kind === 'truth' ? [to] : [])) ?? [];

/** Columns of categories and words that standardized points may hold densely. */
const maxDenseIndicators = 256;

async function fitScaling(
  session: Session,
  data: Samples,
  { standardize, metric, scales: fixedScales }: StoreOptions,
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
  poolVectorDeviations(data, deviations);
  if (standardize === 'jointly')
    deviations.fill(Math.sqrt(sumBy(measured, (j) => deviations[j]! ** 2) / measured.length));
  const factors = columnScales(data, { deviations, standardize: true });
  // Only cosines depend on the centre. Without it, a table of many categories or words stays sparse.
  const isCentred =
    metric === 'cosine' ||
    !isMostlyZeros(data) ||
    data.columns - measured.length <= maxDenseIndicators;
  for (const column of measured) {
    if (isCentred) arena.f32[centres / 4 + column] = means[column]!;
    arena.f32[scales / 4 + column] = factors[column]!;
  }
  return { centres, scales };
}

/** Fits the scaling, with the range factor of rows that it leaves in their units. Cosines need none. */
async function fitScalingInRange(session: Session, data: Samples, options: StoreOptions) {
  const { arena } = session.host;
  const { centres, scales } = await fitScaling(session, data, options);
  const hasUnits =
    options.scales === undefined
      ? options.standardize === false
      : arena.f32.subarray(scales / 4, scales / 4 + data.columns).every((scale) => scale === 1);
  const rangeFactor =
    hasUnits && options.metric !== 'cosine'
      ? chooseRangeFactor(await measureRowExtent(session, data))
      : 1;
  return { centres, scales: multiplyFloats(arena, scales, data.columns, rangeFactor), rangeFactor };
}

/** The tensor of vote weights, for the model's existing points and the new rows. None if neither has weights. */
function storeVoteWeights(
  arena: Arena,
  data: Samples,
  {
    from,
    before,
  }: { readonly from: TrainedModel<PointFacts> | undefined; readonly before: number },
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
  readonly from: TrainedModel<PointFacts> | undefined;
  readonly before: number;
  readonly isDataDisposable: boolean;
};

/** True if the rows need no copy: they are one unpadded matrix, which the scaling does not change, or may normalize in place. */
function areRowsPoints(
  { f32 }: Arena,
  data: Samples,
  { scaling, isDataDisposable }: StoreInput,
): boolean {
  const { centres, scales, isNormalized } = scaling;
  const { storage, stride, columns, scale, blocks, spill } = data;
  const isFilled = (at: number, value: number) =>
    f32.subarray(at / 4, at / 4 + columns).every((x) => x === value);
  const isMatrix = storage === 'f32' && stride === columns && blocks.length === 1 && !spill;
  const mayStay = isDataDisposable || !isNormalized;
  return isMatrix && mayStay && scale === 1 && isFilled(centres, 0) && isFilled(scales, 1);
}

/** Stores rows as dense points, in one tensor. */
async function storeDensePoints(session: Session, data: Samples, input: StoreInput) {
  const [{ arena }, { scaling, from, before }] = [session.host, input];
  const { rows, columns } = data;
  const isTargetsOnly = from === undefined && areRowsPoints(arena, data, input);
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

export type StoreOptions = Omit<ScalingOptions, 'metric'> & {
  readonly metric?: SearchMetric | undefined;
  readonly from?: TrainedModel<PointFacts> | undefined;
  /** A model whose scaling is used, but not its points. Default: `from`. */
  readonly like?: PointModel | undefined;
  /** See `TrainRequest`. */
  readonly isDataDisposable?: boolean | undefined;
  /** The one distance that decides, if there is one. */
  readonly eps?: number;
};

/** Stores the rows as points, after the points of a given model. */
export async function storePoints(
  session: Session,
  data: Samples,
  { from, like = from, isDataDisposable = false, ...scalingOptions }: StoreOptions,
) {
  const { arena } = session.host;
  const before = from?.facts.rows ?? 0;
  const { metric = from?.facts.metric ?? 'euclidean' } = scalingOptions;
  const { rangeFactor = 1, ...addresses } =
    like === undefined
      ? await fitScalingInRange(session, data, scalingOptions)
      : {
          centres: findTensor(like, 'centres')!.at,
          scales: findTensor(like, 'scales')!.at,
          rangeFactor: like.facts.rangeFactor,
        };
  const scaling = { ...addresses, isNormalized: metric === 'cosine' };
  const input = { scaling, from, before, isDataDisposable };
  const isSparseStore = isStoredSparse(arena, data, input);
  const { run, ...points } = await (isSparseStore ? storeSparsePoints : storeDensePoints)(
    session,
    data,
    input,
  );
  const targets = run.buffers.targets.byteOffset;
  const savedTargets = from && findTensor(from, 'targets');
  if (savedTargets) arena.copy(targets, savedTargets.at, before * 4);
  const { columns, classes } = data;
  const rows = before + data.rows;
  const type = classes.length > 0 ? 'I32' : 'F32';
  const radius = scalingOptions.eps && rangeFactor * scalingOptions.eps;
  const fine = await storeFineColumns(session, data, { scaling, radius, like, from });
  const tensors = [
    ...points.tensors,
    ...fine,
    { name: 'targets', shape: [rows], at: targets, type } as const,
    { name: 'centres', shape: [columns], at: scaling.centres },
    { name: 'scales', shape: [columns], at: scaling.scales },
    ...storeVoteWeights(arena, data, { from, before }),
  ];
  const facts = {
    classes,
    features: columns,
    rows,
    ...points.facts,
    ...(rangeFactor !== 1 && { rangeFactor }),
    ...(fine.length > 0 && { hasRemainders: true as const }),
  };
  return { run, before, tensors, facts: { ...facts, ...(metric !== 'euclidean' && { metric }) } };
}

/** Bytes that `storePoints` allocates. */
export function estimatePointBytes({ data, threads }: SizeEstimate): number {
  const program = isMostlyZeros(data) ? neighboursEntries : appendPointsProgram;
  const options = { centres: 0, scales: 0, before: 0, entries: 0 };
  return estimateBufferBytes(program, { data, threads }, { options, partitions: threads });
}
