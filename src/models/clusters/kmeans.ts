// k-means: clusters of rows, each around a centre.
//
//   objective   `formula` below, the inertia
//
// The solver is Lloyd's algorithm (1982). With --batch-size it is mini-batch k-means (Sculley 2010): after each batch,
// each centre moves to the mean of all its rows so far. The initial centres (seeds) are rows, drawn in proportion to
// their squared distance from earlier seeds. k-means++ (Arthur 2007) draws one row at a time. k-means‖ (Bahmani 2012)
// draws many at a time, and k-means++ then selects among them. The first run of a warm start begins with the
// model's centres. --centers gives a single run centres from a file.
import { roundToDigits } from '../../base/decimal.ts';
import { configError, SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { defaultPartitionCount } from '../../base/world.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { checkShape, tensorAddress } from '../core/warm-start/warm-start-checks.ts';
import {
  changesInitialization,
  explainUnusedInit,
  minRestartGain,
  replacedClustersWarning,
} from '../core/warm-start/restarts.ts';
import { defineModel } from '../core/define.ts';
import { chooseRowPartitions } from '../core/parallel/single-host.ts';
import type { FitResult } from '../core/train/fit-result.ts';
import type {
  Session,
  TrainedModel,
  TrainRequest,
  ColumnFacts,
  FittedFacts,
} from '../core/model.ts';
import { estimateBufferBytes } from '../core/train/size-estimate.ts';
import {
  type Option,
  withForm,
  withAutoDefault,
  standardizeFlag,
  choice,
  integer,
  orAuto,
  text,
  type OptionValues,
  resolveOptions,
  improvementTolerance,
} from '../core/options/options.ts';
import { perRun } from '../core/options/per-run.ts';
import { sumOverParts } from '../../engine/dataset/rows/parts.ts';
import {
  convergenceFields,
  countEntries,
  hasEndedEarly,
  resolveLimits,
  run,
} from '../core/train/run.ts';
import { hasUniformScale, momentBytes, computeScales } from '../core/parallel/moments.ts';
import { readColumn } from '../../engine/dataset/rows/columns.ts';
import { resolveThenTrain, type Resolved, type Resolver } from '../core/settings/resolver.ts';
import { blendCentres } from './blend.ts';
import { chooseClusterCount, maxAutoClusters } from './cluster-count.ts';
import { describeClusters } from './describe.ts';
import { countClusterPartitions } from './partitions.ts';
import { kmeansProgram } from './lloyd.ts';
import { lockStepUnusedOptions } from '../core/options/unused.ts';
import { weightsOption } from '../core/prepare/sample-weights.ts';
import { estimateRowPartitions } from '../core/parallel/partition-count.ts';
import type { Points } from '../../base/option-text.ts';
import type { FormValues } from '../core/options/forms.ts';
import {
  multiplyFloats,
  requireResolvedRows,
  withProgressUnit,
} from '../core/prepare/range-factor.ts';
import { chooseCentreFactor, dropRepeatedCentres } from './centres.ts';
import { listOffsets } from '../../data/offsets/saved.ts';

const defaultLimits = { maxIter: 300, tol: 1e-5 };
/** Word counts with at least `minTextColumns` columns get `textRestarts` runs by default. */
export const [minTextColumns, textRestarts] = [1000, 5];

const options = {
  nClusters: orAuto(integer('number of clusters', { default: 8, min: 1, max: 100_000 })),
  centers: perRun(
    withForm(
      text('table of initial centers, instead of --n-clusters', { placeholder: 'FILE' }),
      'points',
    ),
  ),
  init: perRun<Option<'parallel' | 'k-means++' | 'random', FormValues['points']>>({
    ...choice(
      'initialization; parallel: k-means‖, which samples many centers at once; k-means++: one at a time; random: rows drawn by their weights alone',
      ['parallel', 'k-means++', 'random'],
    ),
    listAs: { option: 'centers', length: 'nClusters' },
  }),
  nInit: perRun(
    orAuto(
      integer('number of runs with different initial centers; the best is kept', {
        min: 1,
        max: 999,
        defaultText: '1; 5 for text; 10 with --init random; 1 in a warm start',
      }),
    ),
  ),
  batchSize: withAutoDefault(
    integer('mini-batch size; 0: full batch', { default: 0, min: 0, max: 1e9 }),
  ),
  standardize: standardizeFlag('standardize numeric features to unit variance'),
  ...weightsOption,
};

const randomRestarts = 10;

/** Default number of runs: for texts, a single run often ends with a topic split into two clusters. */
function defaultRestarts({ data, from, options: { init, centers } }: Request): number {
  if ((from ?? centers) !== undefined) return 1;
  if (init === 'random') return randomRestarts;
  return data.columns >= minTextColumns && hasUniformScale(data) ? textRestarts : 1;
}

type ClusterFacts = ColumnFacts & {
  readonly nClusters: number;
  /** The number of training rows in each cluster. Absent in models of older versions. */
  readonly sizes?: readonly number[];
  /** The sizes are sums of sample weights. */
  readonly areWeights?: boolean;
  /** The number of clusters that was asked for, if the rows were too few distinct ones for it. */
  readonly requested?: number;
};

type Values = OptionValues<typeof options>;
type Chosen = Readonly<Record<'nClusters' | 'nInit', number>>;
type Request = TrainRequest<Samples, Values>;
type ResolvedRequest = TrainRequest<Samples, Resolved<Values, Chosen>>;

/** The nearest centre of each row, and its distance. */
async function findNearestCentres(
  session: Session,
  trained: TrainedModel<ClusterFacts>,
  data: Samples,
) {
  const { arena } = session.host;
  const { means, density, deviations } = await computeScales(session, data, false);
  const { nClusters } = trained.facts;
  const factor = chooseCentreFactor(arena, trained, { means, deviations, rows: data.rows });
  const addresses = {
    scales: multiplyFloats(arena, tensorAddress(trained, 'scales'), data.columns, factor),
    means,
    centres: tensorAddress(trained, 'centres'),
  };
  const singlePass = { nInit: 1, maxIter: 0, tol: 0, keepsEmpty: true };
  const lloydOptions = {
    ...resolveOptions(options, {}),
    ...singlePass,
    nClusters,
    density,
    addresses,
  };
  const partitions = defaultPartitionCount(session.world);
  const runResult = await run(session, kmeansProgram, { data, partitions, options: lloydOptions });
  const { results, nearest, near } = runResult.buffers;
  return {
    inertia: results[0]! / factor ** 2,
    best: nearest,
    readDistance: (row: number) => Math.sqrt(near[row]!) / factor,
  };
}

/** Centres from a file, dense and in the units of the data. */
async function readCentres(session: Session, { columns }: Samples, path: string) {
  if (session.readRows === undefined) {
    throw new SystemError('ERR_CONFIG', msg`--centers names a file, which cannot be read here`);
  }
  const { arena } = session.host;
  const rows = await session.readRows(path);
  const at = arena.allocate((rows.rows * columns + 4) * 4);
  for (let j = 0; j < columns; j++) {
    readColumn(arena, rows, j).forEach((value, k) => (arena.f32[at / 4 + k * columns + j] = value));
  }
  return { nClusters: rows.rows, centres: at };
}

/** Centres that a program passed as arrays. */
function copyCentres({ host: { arena } }: Session, data: Samples, { points }: Points) {
  const rows = points.map((row) => [...row]);
  const { columns } = data;
  const invalid = rows.find((row) => row.length !== columns || !row.every(Number.isFinite));
  if (invalid)
    throw configError(`each initial center must have ${columns} finite numbers`, invalid);
  for (const { column, offset } of listOffsets(data))
    for (const row of rows) row[column]! -= offset;
  const at = arena.allocate((rows.length * columns + 4) * 4);
  arena.f32.set(rows.flat(), at / 4);
  return { nClusters: rows.length, centres: at };
}

/** The number of clusters, and the address of the initial centres (0 if they are to be drawn). */
async function loadInitialCentres(
  session: Session,
  { data, from, options: values }: ResolvedRequest,
) {
  const { nClusters, centers } = values;
  if (typeof centers === 'object') return copyCentres(session, data, centers);
  if (centers !== undefined) return readCentres(session, data, centers);
  if (from === undefined) return { nClusters, centres: 0 };
  if (from.facts['requested'] !== nClusters) checkShape(from, 'nClusters', nClusters);
  return { nClusters: from.facts['nClusters'] as number, centres: tensorAddress(from, 'centres') };
}

/** Restarts for each candidate number of clusters. */
const autoRestarts = 3;

async function resolveClusters(session: Session, request: Request, resolver: Resolver<Chosen>) {
  const { data, options: values } = request;
  const isSearch = resolver.fixed.nClusters === undefined && values.centers === undefined;
  const { nInit } = resolver.applyRule('kmeans-restarts', {
    nInit: Math.max(isSearch ? autoRestarts : 1, defaultRestarts(request)),
  });
  if (!isSearch) return {};
  const optionSearch = await chooseClusterCount(session, data, async (own, nClusters) => {
    const trial = { ...request, options: { ...values, nInit, nClusters } };
    return (await trainClusters(own, trial)).objective;
  });
  resolver.acceptTrial('cluster-count', { nClusters: optionSearch.bestValue });
  return { optionSearch };
}

/** The clusters of the last pass, if they are the model's. An update may still blend its centres with the saved ones. */
function copyAssignments(
  { wantsAssignments, from, data }: ResolvedRequest,
  { isAssigned, nearest }: Readonly<Record<'isAssigned' | 'nearest', Int32Array>>,
) {
  const isValid = wantsAssignments && from === undefined && isAssigned[0] === 1;
  return isValid ? { assignments: nearest.slice(0, data.rows) } : {};
}

async function trainClusters(
  session: Session,
  request: ResolvedRequest,
  searched: Pick<FitResult, 'optionSearch'> = {},
): Promise<FitResult<FittedFacts<ClusterFacts>> & { readonly objective: number }> {
  const { data, options: values, randomState } = request;
  const { partitions, ...limits } = resolveLimits(session, request, defaultLimits);
  const { nClusters, centres } = await loadInitialCentres(session, request);
  if (nClusters > data.rows && request.from === undefined) {
    const rule = msg`--n-clusters must be at most the number of rows, ${data.rows}`;
    throw new SystemError('ERR_CONFIG', msg`${rule}, got ${nClusters}`);
  }
  const { arena } = session.host;
  const scaling = await computeScales(session, data, values.standardize, request.from);
  const { scales, means, density, rangeFactor } = scaling;
  await requireResolvedRows(session, data, rangeFactor);
  const reporting = withProgressUnit(session, 'inertia', rangeFactor ** -2);
  const inRange = multiplyFloats(arena, scales, data.columns, rangeFactor);
  const addresses = { scales: inRange, means, centres };
  const { nInit } = values;
  const keepsEmpty = request.from !== undefined;
  const lloydOptions = { ...values, nClusters, nInit, keepsEmpty, ...limits, density, addresses };
  const stepNs = (countEntries(data) * nClusters) / 8;
  const runRequest = { data, randomState, partitions, options: lloydOptions, stepNs };
  let runResult = await run(reporting, kmeansProgram, runRequest);
  const triesAfresh =
    request.from && changesInitialization(request.from, { 'n-init': nInit, init: values.init });
  if (triesAfresh && nInit > 1 && nClusters <= data.rows && !(await hasEndedEarly(session))) {
    const seeded = {
      nInit: nInit - 1,
      keepsEmpty: false,
      addresses: { ...addresses, centres: 0 },
    };
    const options = { ...lloydOptions, ...seeded };
    const fresh = await run(reporting, kmeansProgram, { ...runRequest, options });
    if (fresh.buffers.results[0]! < (1 - minRestartGain) * runResult.buffers.results[0]!) {
      runResult = fresh;
      session.warn(replacedClustersWarning);
    }
  }
  const { results, best } = runResult.buffers;
  const [inertia = NaN, nIter = 0, improvement = 0] = results;
  const found = Array.from(results.subarray(3, 3 + nClusters));
  // Given centres keep their numbers, and later batches may fill the clusters.
  const sizes = centres > 0 || request.isIncremental ? found : dropRepeatedCentres(best, found);
  if (sizes.length < nClusters) {
    const rows = `${sizes.length} distinct ${sizes.length === 1 ? 'row' : 'rows'}`;
    session.warn(
      `the data has only ${rows}, so the model has that many clusters, not ${nClusters}`,
    );
  }
  return {
    run: runResult,
    ...(sizes.length === nClusters && copyAssignments(request, runResult.buffers)),
    facts: {
      nClusters: sizes.length,
      sizes,
      ...(values.centers === undefined &&
        sizes.length < values.nClusters && { requested: values.nClusters }),
      ...(data.weights !== undefined && { areWeights: true }),
    },
    tensors: { centres: best.byteOffset, scales },
    objective: inertia / rangeFactor ** 2,
    nIter,
    ...convergenceFields(improvement, limits),
    ...searched,
  };
}

export const kmeans = defineModel<'samples', typeof options, ClusterFacts>({
  name: 'kmeans',
  summary: 'k-means clustering',
  traits: { family: 'centers', duration: 'short' },
  nextSteps: [
    ['explain', '', 'cluster centers'],
    ['predict', 'FILE', 'assign new rows to clusters'],
  ],
  rebalancing: 'portable',
  formula: [
    'Σ_i w_i min_k ‖s (x_i − c_k)‖²',
    'c_k: centers; s = 1, or 1/std of numeric features with --standardize; w_i: sample weight',
  ].join('\n'),
  purpose: 'patterns',
  everyday: ['nClusters', 'standardize', 'sampleWeight', 'nInit'],
  ...({
    input: 'samples',
    labels: 'none',
    noProbabilities: 'each row is assigned to exactly one cluster',
  } as const),
  options,
  defaultMaxIter: defaultLimits.maxIter,
  tol: improvementTolerance(defaultLimits.tol),
  unused: ({ centers }) => {
    const reason = centers !== undefined && msg`with --centers`;
    return { ...lockStepUnusedOptions, nClusters: reason, init: reason, nInit: reason };
  },
  refuseWarmStart({ nClusters, centers }) {
    if (centers !== undefined) return msg`--centers sets the initial centers`;
    return nClusters === 'auto' ? 'the number of clusters depends on the data' : undefined;
  },
  mustNotSpill({ batchSize }) {
    return batchSize > 0 ? msg`--batch-size keeps rows` : undefined;
  },
  countPartitions: countClusterPartitions,
  choosePartitions: chooseRowPartitions,
  needs(estimate, values) {
    const nClusters = values.nClusters === 'auto' ? maxAutoClusters : values.nClusters;
    const options = {
      ...values,
      nClusters,
      nInit: 1,
      keepsEmpty: false,
      ...defaultLimits,
      density: 1,
      addresses: { scales: 0, means: 0, centres: 0 },
    };
    const partitions = estimateRowPartitions(estimate);
    return (
      momentBytes(estimate) + estimateBufferBytes(kmeansProgram, estimate, { options, partitions })
    );
  },
  state(stored) {
    stored.floats('centres', [stored.count('nClusters', 1), stored.count('features', 1)]);
    stored.floats('scales', [stored.count('features', 1)]);
  },
  keptOptions: (values) => ({ init: explainUnusedInit(values) }),
  axes: (_, { nInit }) => ({
    // New initializations have other cluster numbers, and cannot be averaged with the saved centres.
    refit:
      Number(nInit) > 1
        ? undefined
        : { readLoss: ({ meanDistance }) => meanDistance!, blend: blendCentres },
    tensors: { centres: { column: 1, keepsAbsent: true }, scales: { column: 0, initial: 1 } },
    scaling: {},
  }),
  sampleWeights: { scale: 'given' },
  savesFeatureStats: true,
  train: resolveThenTrain(resolveClusters, trainClusters),
  factors: 'centres',
  async clusters(session, trained, { data, most: maxClusters }) {
    const { facts } = trained;
    const { nClusters } = facts;
    const countRows = async (rows: Samples) => {
      const counts = new Int32Array(nClusters);
      const { best } = await findNearestCentres(session, trained, rows);
      for (const cluster of best) counts[cluster]! += 1;
      return counts;
    };
    const areRows = data !== undefined || facts.areWeights !== true;
    const sizes = data === undefined ? facts.sizes : await countRows(data);
    const start = tensorAddress(trained, 'centres') / 4;
    const { f32 } = session.host.arena;
    const centres = f32.subarray(start, start + nClusters * facts.features);
    return describeClusters(facts, centres, { sizes, areRows, maxClusters });
  },
  async predict(session, trained, data) {
    const { best, readDistance } = await findNearestCentres(session, trained, data);
    const classes = Array.from({ length: trained.facts.nClusters }, (_, k) => `${k}`);
    const distance = (row: number) => roundToDigits(readDistance(row), 6);
    return { kind: 'classes', classes, best, beside: [{ name: 'distance', of: distance }] };
  },
  async evaluate(session, trained, data) {
    const [inertia = 0] = await sumOverParts(session, data, async (part) => {
      return [(await findNearestCentres(session, trained, part)).inertia];
    });
    return { inertia, meanDistance: inertia / data.rows };
  },
});
