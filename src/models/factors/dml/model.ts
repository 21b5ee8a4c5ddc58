// Distance metric learning: a linear map L under which similar rows are near each other (Xing et al. 2002).
//
//   objective   `formula` below
//
// L has `--n-components` rows. A warm start begins with the model's L.
import { maxBy, sumBy } from '../../../base/lists.ts';
import { muteSession } from '../../core/holdout/fold-model.ts';
import { createInnerSplitsInSteps } from '../../core/holdout/inner-splits.ts';
import { countTrialFolds, trialShare } from '../../core/holdout/trial-folds.ts';
import type { Split } from '../../splits/attributes.ts';
import { throwConfigError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import { singleHostWorld } from '../../../base/world.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { checkShape, tensorAddress } from '../../core/warm-start/warm-start-checks.ts';
import { defineModel } from '../../core/define.ts';
import type { Session, TrainedModel, TrainRequest } from '../../core/model.ts';
import {
  standardizeFlag,
  integer,
  improvementTolerance,
  type Metrics,
  number,
  text,
  type OptionValues,
} from '../../core/options/options.ts';
import { perRun } from '../../core/options/per-run.ts';
import { resolveThenTrain, type Resolved, type Resolver } from '../../core/settings/resolver.ts';
import { runTrial } from '../../core/settings/trial.ts';
import type { Score } from '../../core/settings/winner.ts';
import type { FitResult } from '../../core/train/fit-result.ts';
import {
  convergenceFields,
  hasEndedEarly,
  resolveLimits,
  run,
  runLocal,
} from '../../core/train/run.ts';
import { allocateDenseRows } from '../../explain/sample.ts';
import { columnScales, computeMeanAndStdDev } from '../../core/parallel/moments.ts';
import { computeNearestAccuracy } from '../../neighbours/tuning.ts';
import { pickSampleRows } from '../../core/holdout/row-sample.ts';
import { takeSamples, takeSamplesInSteps } from '../../core/holdout/subset.ts';
import { project } from '../project.ts';
import { resolveDirectionCount } from '../pca/directions.ts';
import { lanczosProgram } from '../pca/lanczos/program.ts';
import { asPairs, drawPairs, hasPairs, readPairs } from './pairs.ts';
import { findPreconditioner, findUniformFactor, scaleColumns } from './precondition.ts';
import { dmlProgram } from './program.ts';
import { lockStepUnusedOptions } from '../../core/options/unused.ts';
import {
  chooseRangeFactor,
  findMomentExtent,
  MAX_CUBED_SIZE,
  multiplyFloats,
} from '../../core/prepare/range-factor.ts';
import { readLabels } from '../../core/prepare/read-labels.ts';
import { minPartitions } from '../../../base/world.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { forEachInSteps, cellCost } from '../../../base/steps.ts';

const defaultLimits = { maxIter: 100, tol: 1e-3 };

/** `rank`: the number of rows of the learned matrix. */
type DmlFacts = { readonly nComponents: number };

const options = {
  nComponents: integer('output dimension', {
    min: 1,
    max: 1000,
    defaultText: '100, or the number of features',
  }),
  lambda: number('weight λ of the dissimilar pairs', {
    default: 1,
    above: 0,
    max: 1e9,
  }),
  margin: number('margin c: minimum squared distance of dissimilar pairs', {
    default: 1,
    above: 0,
    max: 1e9,
  }),
  pairs: integer('number of nearby pairs sampled within classes, and as many between classes', {
    default: 20_000,
    min: 1,
    max: 1_000_000,
  }),
  similar: perRun(
    text('file of similar pairs, instead of sampling: two row indices per line, from 0', {
      placeholder: 'FILE',
    }),
  ),
  dissimilar: perRun(text('file of dissimilar pairs', { placeholder: 'FILE' })),
  standardize: standardizeFlag('standardize numeric features to unit variance'),
};

const defaultRank = 100;

/** Computes the initial L, the principal components, and returns its address. */
async function computePrincipalAxes(
  session: Session,
  data: Samples,
  {
    nComponents,
    scales,
    means,
    partitions,
  }: {
    readonly nComponents: number;
    readonly scales: number;
    readonly means: number;
    readonly partitions: number;
  },
): Promise<number> {
  const pcaOptions = {
    nComponents,
    initialVectors: 0,
    maxIter: 2,
    tol: 0.1,
    scales,
    means,
    origin: 0,
  };
  const { buffers } = await run(session, lanczosProgram, { data, partitions, options: pcaOptions });
  return buffers.vectors.byteOffset;
}

/** Reads the pairs from their files, or else draws them. */
async function preparePairs(
  session: Session,
  data: Samples,
  {
    similar,
    dissimilar,
    ...draws
  }: Readonly<
    Record<'similar' | 'dissimilar', string | undefined> & Record<'count' | 'randomState', number>
  >,
) {
  if (similar === undefined && dissimilar === undefined)
    return runCooperatively(drawPairs(session, data, draws), undefined);
  if (similar === undefined || dissimilar === undefined)
    return throwConfigError(msg`--similar and --dissimilar must be used together`);
  return {
    near: await readPairs(session, similar, data),
    far: await readPairs(session, dissimilar, data),
  };
}

/** `preconditions`: the solver may standardize columns of very different units. */
type MapSettings = { readonly nComponents: number; readonly preconditions: boolean };

/** Addresses of the column scales, the principal components, the initial L, and the preconditioner if there is one. */
async function prepareStart(
  session: Session,
  { data, options, from }: TrainRequest<Samples, { readonly standardize: boolean }>,
  { preconditions, ...shape }: MapSettings & { readonly partitions: number },
) {
  const { arena, threads } = session.host;
  const { standardize } = options;
  const allocateFloats = (values: Float64Array) => {
    const at = arena.allocate(values.length * 4);
    arena.f32.set(values, at / 4);
    return at;
  };
  // Every host has all rows, and finds the same result.
  const { deviations, ...moments } = await computeMeanAndStdDev(
    { ...session, world: singleHostWorld(threads) },
    data,
  );
  const scales = from
    ? tensorAddress(from, 'scales')
    : allocateFloats(columnScales(data, { deviations, standardize }));
  const means = allocateFloats(moments.means);
  const extent = findMomentExtent({ ...moments, deviations }, data.rows);
  const factor = standardize ? 1 : chooseRangeFactor(extent, MAX_CUBED_SIZE);
  const inRange = multiplyFloats(arena, scales, data.columns, factor);
  const unitAxes = await computePrincipalAxes(session, data, { ...shape, scales: inRange, means });
  const axes = multiplyFloats(arena, unitAxes, shape.nComponents * data.columns, factor);
  const start = {
    scales,
    axes,
    initialMap: from === undefined ? axes : tensorAddress(from, 'matrix'),
  };
  const scaled = deviations.map((deviation, j) => deviation * arena.f32[scales / 4 + j]!);
  if (standardize || !preconditions) return start;
  const factors = findPreconditioner(data, scaled);
  if (factors === undefined) {
    const uniform = findUniformFactor(scaled);
    if (uniform === 1) return start;
    return { ...start, preconditioner: allocateFloats(scaled.fill(uniform)) };
  }
  const preconditioner = allocateFloats(factors);
  if (from !== undefined) return { ...start, preconditioner };
  const components = await computePrincipalAxes(session, data, {
    ...shape,
    scales: preconditioner,
    means,
  });
  return {
    ...start,
    preconditioner,
    initialMap: scaleColumns(arena, components, shape.nComponents, factors),
  };
}

/** Maps the rows by L. It runs locally, because every host has all rows. */
async function projectRows(session: Session, trained: TrainedModel<DmlFacts>, data: Samples) {
  const { arena } = session.host;
  const means = arena.allocate(data.columns * 4);
  arena.f32.fill(0, means / 4, means / 4 + data.columns);
  const count = trained.facts.nComponents;
  const addresses = {
    vectors: tensorAddress(trained, 'matrix'),
    scales: tensorAddress(trained, 'scales'),
    means,
  };
  return {
    count,
    values: (await project(session, data, { count, ...addresses }, runLocal)).values,
  };
}

/** The rows after mapping them by L, with their labels. */
async function mapRows(session: Session, trained: TrainedModel<DmlFacts>, data: Samples) {
  const { arena } = session.host;
  const { count: columns, values } = await projectRows(session, trained, data);
  const { rows, classes } = data;
  const template = { kind: 'samples', columns, classes, base: 0, columnNames: [] } as const;
  const projected = allocateDenseRows(session.host, template, rows);
  const { x, target } = projected.blocks[0]!;
  arena.i32.set(readLabels(arena, data), target / 4);
  const copyRow = (i: number) =>
    arena.f32.set(values.subarray(i * columns, (i + 1) * columns), x / 4 + i * projected.stride);
  await runCooperatively(forEachInSteps(rows, cellCost + columns, copyRow), undefined);
  return projected;
}

/** Nearest-neighbour accuracy under L: by leaving one out, or with the neighbours `among` other rows. */
const computeMappedAccuracy = async (
  session: Session,
  trained: TrainedModel<DmlFacts>,
  data: Samples,
  among?: Samples,
) =>
  computeNearestAccuracy(session, await mapRows(session, trained, data), {
    among: among && (await mapRows(session, trained, among)),
  });

/** Leave-one-out nearest-neighbour accuracy on the scaled columns (`baselineAccuracy`) and under L (`accuracy`). */
async function compareAccuracy(
  session: Session,
  trained: TrainedModel<DmlFacts>,
  data: Samples,
): Promise<Metrics> {
  if (data.classes.length === 0) return {};
  const scales = tensorAddress(trained, 'scales');
  return {
    baselineAccuracy: await computeNearestAccuracy(session, data, { scales }),
    accuracy: await computeMappedAccuracy(session, trained, data),
  };
}

/** Weights to try for L in a blend with the principal components. The components preserve the original distances. */
const blendWeights = [1, 0.75, 0.5, 0.25, 0];
/** Maximum number of rows among which the neighbours of validation rows are searched. */
const maxNeighbourRows = 10_000;
/** A row has few distinct nearby partners, so further pairs would only slow a fold down. */
const maxFoldPairsPerRow = 10;

type Values = OptionValues<typeof options>;
/** `blendWeight`: the weight of L in its blend with the principal components. */
type Chosen = Readonly<Record<'nComponents' | 'blendWeight', number>> &
  Partial<Pick<MapSettings, 'preconditions'>>;
type Request<Options = Values> = TrainRequest<Samples, Options, DmlFacts>;

/** Learns L. `blend` mixes it with the principal components, and returns the address of the result. */
async function learnMap(session: Session, request: Request, settings: MapSettings) {
  const { nComponents } = settings;
  const { data, randomState, from } = request;
  const { arena, kernels } = session.host;
  const { partitions, ...limits } = resolveLimits(session, request, defaultLimits);
  const { similar, dissimilar, lambda, margin, pairs: count } = request.options;
  const pairs = await preparePairs(session, data, { similar, dissimilar, count, randomState });
  const start = await prepareStart(session, request, { ...settings, partitions });
  const { scales, axes } = start;
  const common = {
    nComponents,
    lambda,
    margin,
    ...pairs,
    ...start,
    ...limits,
    isScaled: from !== undefined,
  };
  const fit = (changes: Partial<typeof common>) =>
    run(session, dmlProgram, { data, randomState, partitions, options: { ...common, ...changes } });
  const learned = await fit({});
  const [matrix, length] = [learned.buffers.matrix.byteOffset, nComponents * data.columns];
  const norm = (at: number) => Math.sqrt(kernels.f32_sum_squares(length, at));
  const blend = (weight: number) => {
    if (weight === 1) return matrix;
    const at = arena.allocate(length * 4);
    arena.f32.fill(0, at / 4, at / 4 + length);
    kernels.f32_axpy(length, weight, matrix, at);
    kernels.f32_axpy(length, (1 - weight) * (norm(matrix) / (norm(axes) || 1)), axes, at);
    return at;
  };
  const toModel = (at: number) => ({
    model: 'dml',
    facts: { nComponents },
    tensors: [
      { name: 'matrix', shape: [nComponents, data.columns], at },
      { name: 'scales', shape: [data.columns], at: scales },
    ],
  });
  return { limits, learned, fit, blend, toModel };
}

/** The accuracies of a fold's validation rows: without L, and for each of `blendWeights`. */
type FoldScore = Score &
  Readonly<Record<'rows' | 'baseline', number>> & { readonly blends: readonly number[] };

/** Learns L without a fold's rows, and classifies them by their nearest other rows. */
async function validateFold(
  session: Session,
  request: Request,
  settings: MapSettings,
  fold: Split,
) {
  const { arena } = session.host;
  const take = (rows: Int32Array) =>
    runCooperatively(takeSamplesInSteps(arena, request.data, rows), session.signal);
  const [train, holdout] = [await take(fold.train), await take(fold.holdout)];
  if (!(await runCooperatively(hasPairs(session, train), session.signal))) return undefined;
  const pairs = Math.min(request.options.pairs, maxFoldPairsPerRow * train.rows);
  const { toModel, blend } = await learnMap(
    muteSession(session),
    { ...request, data: train, options: { ...request.options, pairs } },
    settings,
  );
  const among = takeSamples(
    arena,
    train,
    pickSampleRows(arena, train, Math.min(train.rows, maxNeighbourRows)),
  );
  const blends: number[] = [];
  for (const weight of blendWeights)
    blends.push(await computeMappedAccuracy(session, toModel(blend(weight)), holdout, among));
  const scales = tensorAddress(toModel(0), 'scales');
  const baseline = await computeNearestAccuracy(session, holdout, { scales, among });
  return { loss: 0, rows: holdout.rows, baseline, blends };
}

/** Returns the best of `blendWeights` with its accuracy; undefined if too few rows can be held out. */
async function chooseBlend(session: Session, request: Request, settings: MapSettings) {
  const { data, randomState } = request;
  const { arena, threads } = session.host;
  // Every host has all rows.
  const count = await countTrialFolds({ ...session, world: singleHostWorld(threads) }, request);
  const size = count > 1 ? { folds: 1 / trialShare } : { share: trialShare };
  const splitting = createInnerSplitsInSteps(arena, data, { ...size, randomState });
  const folds = (await runCooperatively(splitting, undefined).catch(() => undefined))?.slice(
    0,
    count,
  );
  if (folds === undefined) return undefined;
  const { best } = await runTrial<undefined, FoldScore>(session, {
    name: 'dml-blend',
    // One training scores every blend.
    candidates: () => [undefined],
    forkedData: data,
    folds: folds.length,
    score: (own, _, fold) => validateFold(own, request, settings, folds[fold]!),
    combine(scores) {
      const rows = sumBy(scores, (score) => score.rows);
      const average = (read: (score: FoldScore) => number) =>
        sumBy(scores, (score) => score.rows * read(score)) / rows;
      const blends = blendWeights.map((_, i) => average((score) => score.blends[i]!));
      return { loss: 0, rows, baseline: average((score) => score.baseline), blends };
    },
    checkpointKey: (_, fold) => ({ name: `blends fold ${fold}` }),
  });
  if (best === undefined) return undefined;
  const { blends, baseline: baselineAccuracy } = best.score;
  const accuracy = maxBy(blends);
  return {
    blendWeight: blendWeights[blends.indexOf(accuracy)]!,
    metrics: { baselineAccuracy, accuracy },
  };
}

/** Where the original distances already work well, L alone may be worse. Returns L, and the accuracies of validation rows. */
async function resolveMap(session: Session, request: Request, resolver: Resolver<Chosen>) {
  const { data, from } = request;
  const counts = { saved: from?.facts.nComponents, usual: defaultRank };
  const nComponents = resolveDirectionCount(resolver, data, counts);
  if (from !== undefined) checkShape(from, 'nComponents', nComponents);
  const { preconditions = true } = resolver.fixed;
  const map = await learnMap(session, request, { nComponents, preconditions });
  resolver.applyRule('dml-pairs', { blendWeight: 1 });
  const hasDrawnPairs = data.classes.length > 0 && request.options.similar === undefined;
  // The folds that validate an update judge L itself. Folds within each of them would take five times as long.
  const isOpen = hasDrawnPairs && resolver.fixed.blendWeight === undefined && !request.isTrial;
  const best =
    isOpen && !(await hasEndedEarly(session))
      ? await chooseBlend(session, request, { nComponents, preconditions })
      : undefined;
  if (best) resolver.acceptTrial('dml-blend', { blendWeight: best.blendWeight });
  return { ...map, validated: best?.metrics };
}

const measureTrainAccuracy = async (
  session: Session,
  trained: TrainedModel<DmlFacts>,
  data: Samples,
) =>
  data.classes.length > 0
    ? { trainAccuracy: await computeMappedAccuracy(session, trained, data) }
    : {};

async function blendMap(
  session: Session,
  { data, options: { blendWeight } }: Request<Resolved<Values, Chosen>>,
  { limits, learned, fit, blend, toModel, validated }: Awaited<ReturnType<typeof resolveMap>>,
): Promise<FitResult<DmlFacts>> {
  const [, nIter = 0, improvement = 0] = learned.buffers.results;
  // A single pass evaluates the objective of the blend, on the same pairs.
  const pairs = { near: asPairs(learned.buffers.near), far: asPairs(learned.buffers.far) };
  const runResult =
    blendWeight === 1
      ? learned
      : await fit({ ...pairs, initialMap: blend(blendWeight), isScaled: true, maxIter: 1 });
  const trained = toModel(runResult.buffers.matrix.byteOffset);
  return {
    run: runResult,
    facts: trained.facts,
    tensors: trained.tensors,
    objective: runResult.buffers.results[0]!,
    nIter,
    metrics: validated ?? (await measureTrainAccuracy(session, trained, data)),
    ...convergenceFields(improvement, limits),
  };
}

export const dml = defineModel<'samples', typeof options, DmlFacts>({
  name: 'dml',
  summary: 'distance metric learning',
  nextSteps: [
    ['explain', '', 'learned projection'],
    ['predict', 'FILE', 'predict new rows'],
  ],
  noWeights: msg`the model trains on pairs of rows; choose them with --similar and --dissimilar`,
  rebalancing: 'portable',
  formula: [
    '(1/|S|) Σ_S ‖L s (x − y)‖² + λ (1/|D|) Σ_D max(0, c − ‖L s (x − y)‖²)',
    'S: similar pairs, D: dissimilar pairs; s = 1, or 1/std of numeric features with --standardize',
  ].join('\n'),
  purpose: 'patterns',
  everyday: ['nComponents', 'similar', 'dissimilar', 'standardize'],
  ...({ input: 'samples', whole: true } as const),
  countPartitions: () => minPartitions,
  options,
  defaultMaxIter: defaultLimits.maxIter,
  tol: improvementTolerance(defaultLimits.tol),
  unused: () => lockStepUnusedOptions,
  state(stored) {
    const [nComponents, features] = [stored.count('nComponents', 1), stored.count('features', 1)];
    stored.floats('matrix', [nComponents, features]);
    stored.floats('scales', [features]);
  },
  keptOptions: () => ({ standardize: 'because the saved weights fit the saved scales' }),
  axes: ({ facts }, { similar }) => ({
    needsPairs: similar === undefined,
    // Pairs from a file cannot be split into folds.
    refit:
      similar === undefined && facts.classes?.length
        ? { readLoss: ({ accuracy }) => 1 - accuracy! }
        : undefined,
    tensors: { matrix: { column: 1, keepsAbsent: true }, scales: { column: 0, initial: 1 } },
    scaling: {},
  }),
  train: resolveThenTrain(resolveMap, blendMap),
  factors: 'matrix',
  evaluate: compareAccuracy,
  async predict(session, trained, data) {
    const { count, values } = await projectRows(session, trained, data);
    return { kind: 'codes', name: 'place', columns: count, values };
  },
});
