// DBSCAN: clusters are the connected dense regions of the rows (Ester, Kriegel, Sander and Xu 1996).
//
//   core point   the rows within --eps of it, itself included, weigh at least --min-samples
//   cluster      core points that chains of steps of at most --eps connect, numbered in the order of their first rows
//   other rows   belong to the cluster of the nearest core point, if that is within --eps; otherwise they are noise, −1
//
// The last rule also labels new rows. The objective is the share of noise; it is reported, not minimized.
import { listIndices, findIndices, upTo } from '../../base/lists.ts';
import { SystemError } from '../../base/errors.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';
import { msg } from '../../base/message.ts';
import { NARROW_COLUMNS } from '../../engine/dataset/rows/remainders.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { sumOverParts } from '../../engine/dataset/rows/parts.ts';
import { allocateIntegers } from '../../engine/memory/integer-arrays.ts';
import { defineModel } from '../core/define.ts';
import { takeSamples } from '../core/holdout/subset.ts';
import type { Session, Tensor, TrainedModel, TrainRequest } from '../core/model.ts';
import { number, standardizeFlag, type OptionValues } from '../core/options/options.ts';
import { singlePassOptions } from '../core/options/unused.ts';
import { weightsOption } from '../core/prepare/sample-weights.ts';
import type { FitResult } from '../core/train/fit-result.ts';
import { runLocal } from '../core/train/run.ts';
import { findTensor } from '../core/warm-start/axes.ts';
import { explainMetricOrigin, metricOption } from '../neighbours/metric.ts';
import { viewTensors } from '../neighbours/fine-columns.ts';
import { queryPoints } from '../neighbours/query.ts';
import { estimateSearchNs, findNearestPoints, locatePoints } from '../neighbours/search.ts';
import { createSweep } from '../neighbours/sweep.ts';
import { estimatePointBytes, storePoints } from '../neighbours/store.ts';
import { checkPoints } from '../neighbours/stored.ts';
import { findOriginals } from './copies.ts';
import { countNoise, toClusterPredictions } from './labels.ts';
import { isWithin, noise, type DbscanFacts } from './one-row.ts';
import { dbscanBalls } from './program.ts';
import { joinNearPoints, markCorePoints } from './sweep.ts';
import { readColumn } from '../../engine/dataset/rows/columns.ts';

const options = {
  eps: number('maximum distance between neighbours', { default: 0.5, above: 0, max: 1e39 }),
  minSamples: number('neighbours of a core point, with itself; or the sum of their weights', {
    default: 5,
    above: 0,
    max: 1e18,
  }),
  ...metricOption,
  standardize: standardizeFlag('standardize numeric features to unit variance'),
  ...weightsOption,
};
type Options = OptionValues<typeof options>;
type Points = Awaited<ReturnType<typeof storePoints>>;

/** Later rows link to more points, so each thread gets several partitions. */
const partitionsPerThread = 2;

/** Runs a radius search for every row of `data`, which `points` stores. `parents`: see program.ts. */
function searchBalls(
  session: Session,
  { data, points }: { readonly data: Samples; readonly points: Points },
  { eps, minSamples, metric = 'euclidean', parents = 0 }: Options & { readonly parents?: number },
) {
  const reach = eps * (points.facts.rangeFactor ?? 1);
  const radius = { euclidean: reach * reach, manhattan: reach, cosine: 2 * reach }[metric];
  const balls = { radius, minWeight: minSamples, weights: data.weights?.at ?? 0, parents };
  const { threads } = session.host;
  return runLocal(session, dbscanBalls, {
    data,
    partitions: Math.min(
      data.rows,
      parents && threads > 1 ? partitionsPerThread * threads : threads,
    ),
    stepNs: estimateSearchNs(data, data.rows),
    options: { ...locatePoints(points), ...balls },
  });
}

const openSweep = ({ host }: Session, points: Points) =>
  createSweep({ ...points.facts, scale: 1 }, viewTensors(host.arena, points));

const toReach = ({ facts }: Points, { eps }: Options) => eps * (facts.rangeFactor ?? 1);

/** Returns 1 for each core point, and the last run. */
async function findCorePoints(session: Session, data: Samples, points: Points, values: Options) {
  if (!points.facts.hasRemainders) {
    const run = await searchBalls(session, { data, points }, values);
    return { run, isCore: run.buffers.isCore };
  }
  const weights = data.weights && session.host.arena.f64.subarray(data.weights.at / 8);
  const balls = { reach: toReach(points, values), minWeight: values.minSamples, weights };
  const steps = markCorePoints(openSweep(session, points), balls);
  return { run: points.run, isCore: await runCooperatively(steps, session.signal) };
}

/** Links the core points. Returns the address of their clusters (i32), and the number of clusters. */
async function linkCorePoints(session: Session, data: Samples, points: Points, values: Options) {
  const { arena } = session.host;
  const parents = allocateIntegers(arena, listIndices(data.rows));
  const cells = arena.i32.subarray(parents / 4, parents / 4 + data.rows);
  if (points.facts.hasRemainders) {
    const steps = joinNearPoints(openSweep(session, points), toReach(points, values), cells);
    await runCooperatively(steps, session.signal);
  } else await searchBalls(session, { data, points }, { ...values, parents });
  let nClusters = 0;
  // A parent precedes its child, so it has its cluster already.
  cells.forEach(
    (parent, point) => (cells[point] = parent === point ? nClusters++ : cells[parent]!),
  );
  return { at: parents, nClusters };
}

/** `linkCorePoints`, on the distinct points if most are copies. */
async function linkDistinctPoints(
  session: Session,
  data: Samples,
  points: Points,
  values: Options,
) {
  const { arena } = session.host;
  const steps = findOriginals(points.facts, viewTensors(arena, points));
  const originals = await runCooperatively(steps, session.signal);
  const distinct = findIndices(originals, (original, point) => original === point);
  if (2 * distinct.length > data.rows) return linkCorePoints(session, data, points, values);
  const mark = arena.mark();
  const rows = takeSamples(arena, data, distinct);
  const stored = await storePoints(session, rows, { ...values, like: points });
  const { at, nClusters } = await linkCorePoints(session, rows, stored, values);
  const clusters = new Int32Array(data.rows);
  distinct.forEach((point, i) => (clusters[point] = arena.i32[at / 4 + i]!));
  arena.release(mark);
  return {
    at: allocateIntegers(
      arena,
      originals.map((point) => clusters[point]!),
    ),
    nClusters,
  };
}

/** The cluster of each row, by the nearest core point. */
async function assignRows(
  session: Session,
  model: Pick<TrainedModel<DbscanFacts>, 'facts' | 'tensors'>,
  data: Samples,
): Promise<Int32Array> {
  const labels = new Int32Array(data.rows).fill(noise);
  if (model.facts.rows === 0) return labels;
  const read = await (model.facts.hasRemainders
    ? queryPoints(session, model, { data, k: 1 })
    : findNearestPoints(session, model, { data, kept: 1 }));
  const [{ i32 }, first] = [session.host.arena, findTensor(model, 'targets')!.at / 4];
  return labels.map((_, row) => {
    const { distances, indices } = read(row);
    return isWithin(distances[0] ?? NaN, model.facts) ? i32[first + indices[0]!]! : noise;
  });
}

const toIntegerTensor = (name: string, at: number, length: number): Tensor => ({
  name,
  shape: [length],
  at,
  type: 'I32',
});

/** The facts and tensors of the core points, which are the rows `core` of the data. */
async function clusterCorePoints(
  session: Session,
  { data, options: values }: TrainRequest<Samples, Options>,
  { all, core }: { readonly all: Points; readonly core: ArrayLike<number> },
) {
  const { arena } = session.host;
  const isKept = ({ name }: Tensor) => name !== 'targets' && name !== 'weights';
  if (core.length === 0) {
    const { entries: _, hasRemainders: __, ...facts } = { entries: 0, ...all.facts };
    const scaling = all.tensors.filter(({ name }) => name === 'centres' || name === 'scales');
    const { at } = scaling[0]!;
    const empty = [
      { name: 'points', shape: [0, data.columns], at },
      toIntegerTensor('targets', at, 0),
    ];
    return { facts: { ...facts, rows: 0, nClusters: 0 }, tensors: [...empty, ...scaling] };
  }
  const rows = core.length === data.rows ? data : takeSamples(arena, data, core);
  const points = rows === data ? all : await storePoints(session, rows, { ...values, like: all });
  const { at, nClusters } = await linkDistinctPoints(session, rows, points, values);
  const tensors = [...points.tensors.filter(isKept), toIntegerTensor('targets', at, core.length)];
  return { facts: { ...points.facts, nClusters }, tensors };
}

const toMetrics = (noiseRows: number, { rows }: Samples) => ({ noiseRate: noiseRows / rows });

/** Steps of float32 up to this share of eps move few rows across the radius. */
const COARSE_SHARE = 1 / 8;
/** Rows that are checked for such steps, at most. */
const CHECKED_ROWS = 101;

/** @throws ERR_DATA for a column without remainders, if float32 cannot resolve eps at its typical values */
function refuseCoarseColumn(
  session: Session,
  data: Samples,
  { eps, metric, standardize }: Options,
) {
  const isChecked = data.storage === 'f32' || data.columns <= NARROW_COLUMNS;
  if (!isChecked || metric === 'cosine' || standardize === true) return;
  const { arena } = session.host;
  const count = Math.min(data.rows, CHECKED_ROWS);
  const mark = arena.mark();
  const sample = takeSamples(
    arena,
    data,
    upTo(count).map((i) => Math.floor((i * data.rows) / count)),
  );
  for (const column of upTo(data.columns)) {
    if (data.remainderColumns?.includes(column)) continue;
    const sizes = readColumn(arena, sample, column).map(Math.abs).sort();
    const step = 2 ** (Math.floor(Math.log2(sizes[count >> 1]!)) - 23);
    // A tiny eps for small numbers asks for copies of a row, and rounding keeps those.
    if (step <= Math.max(1, COARSE_SHARE * eps) || sizes[0] === sizes.at(-1)) continue;
    const name = data.columnNames[column] ?? `column ${column + data.base}`;
    const rule = msg`32-bit floats round ${name} to steps of about ${Number(step.toPrecision(3))}, too coarse for --eps ${eps}`;
    throw new SystemError(
      'ERR_DATA',
      msg`${rule}; pass a table, a matrix or a LibSVM file, or raise --eps`,
    );
  }
  arena.release(mark);
}

async function train(
  session: Session,
  request: TrainRequest<Samples, Options>,
): Promise<FitResult<DbscanFacts>> {
  const { data, options: values } = request;
  const { arena } = session.host;
  refuseCoarseColumn(session, data, values);
  const all = await storePoints(session, data, values);
  const { run, isCore } = await findCorePoints(session, data, all, values);
  const [core, others] = [1, 0].map((mark) => findIndices(isCore, (x) => x === mark));
  const { tensors, ...found } = await clusterCorePoints(session, request, { all, core: core! });
  const facts = { ...found.facts, eps: values.eps };
  const labels = new Int32Array(data.rows).fill(noise);
  const first = findTensor({ tensors }, 'targets')!.at / 4;
  core!.forEach((row, point) => (labels[row] = arena.i32[first + point]!));
  if (core!.length === 0) {
    const what = msg`all rows are noise: none has ${values.minSamples} rows within --eps ${values.eps}`;
    session.warn(msg`${what}; raise --eps, or lower --min-samples`);
  } else if (others!.length > 0) {
    const rest = await assignRows(session, { facts, tensors }, takeSamples(arena, data, others!));
    others!.forEach((row, i) => (labels[row] = rest[i]!));
  }
  const { noiseRate } = toMetrics(countNoise(labels), data);
  // Rows of weight 0 were dropped, and the others keep their numbers.
  const indices = Int32Array.from(core!, (row) => data.rowNumbers?.[row] ?? row);
  const extra = Object.entries({ indices, ...(data.rowNumbers === undefined && { labels }) }).map(
    ([name, cells]) => toIntegerTensor(name, allocateIntegers(arena, cells), cells.length),
  );
  const metrics = { clusters: facts.nClusters, trainNoiseRate: noiseRate };
  return { run, facts, tensors: [...tensors, ...extra], nIter: 1, objective: noiseRate, metrics };
}

/** Bytes for a row beside its copies: its mark, parent, index and label. */
const rowBytes = 1 + 4 + 4 + 4;

export const dbscan = defineModel<'samples', typeof options, DbscanFacts>({
  name: 'dbscan',
  summary: 'density-based clustering, which leaves out noise',
  traits: { containsRows: true },
  nextSteps: [['predict', 'FILE', 'the cluster of each row (-1: noise)']],
  purpose: 'patterns',
  everyday: ['eps', 'minSamples', 'metric', 'standardize'],
  input: 'samples',
  labels: 'none',
  whole: true,
  noProbabilities: 'each row is noise, or in exactly one cluster',
  options,
  defaultMaxIter: 1,
  needsOrigin: explainMetricOrigin,
  comparesRows: true,
  unused: () => singlePassOptions('because it does not iterate'),
  refuseWarmStart: () => 'new rows can change all clusters',
  // All rows as points, and a copy of the core rows with their points.
  needs: (estimate) => 3 * estimatePointBytes(estimate) + rowBytes * estimate.data.rows,
  state(stored) {
    const [rows, nClusters] = [checkPoints(stored, 0), stored.count('nClusters', 0)];
    stored.number('eps');
    stored.integers('targets', rows, [0, nClusters]);
    stored.integers('indices', rows, [0, 2 ** 31]);
    const labelled = stored.length('labels');
    if (labelled > 0) stored.integers('labels', labelled, [noise, nClusters]);
  },
  sampleWeights: { scale: 'given' },
  train,
  async predict(session, trained, data) {
    return toClusterPredictions(await assignRows(session, trained, data), trained.facts.nClusters);
  },
  async evaluate(session, trained, data) {
    const [noiseRows = 0] = await sumOverParts(session, data, async (part) => [
      countNoise(await assignRows(session, trained, part)),
    ]);
    return toMetrics(noiseRows, data);
  },
});
