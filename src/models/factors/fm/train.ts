// Runs the training of a factorization machine. With validation rows, a trial run finds the number of epochs, and the
// model is then trained on all rows. So early stopping needs no copy of the best table.
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { FitResult } from '../../core/train/fit-result.ts';
import { planHoldout } from '../../core/holdout/inner-splits.ts';
import { requireClasses, resolveTask } from '../../core/prepare/labels.ts';
import type { Session, Tensor, FittedFacts } from '../../core/model.ts';
import { resolveThenTrain, type Resolver } from '../../core/settings/resolver.ts';
import { runTrial } from '../../core/settings/trial.ts';
import { countEntries, hasEndedEarly, run } from '../../core/train/run.ts';
import { weightOf } from '../../core/prepare/sample-weights.ts';
import { readPassCount, readPassTotals, type Sums } from '../../custom/sums.ts';
import { createTableReader } from '../../custom/trained-tables.ts';
import { arrangeRows } from '../../trees/arrange.ts';
import type { FeatureCounts } from '../../core/parallel/feature-counts.ts';
import { findBestEpoch } from './best-epoch.ts';
import { expandTables } from './expand.ts';
import { chooseMinCount, planLayout } from './layout.ts';
import { migrateFmCheckpoint } from '#node/models/factors/fm/migrate';
import {
  chooseBatchSize,
  choosePatience,
  countRowsInFlight,
  defaultMaxIter,
  minFmHoldoutRows,
  type FmChoices,
  type FmRequest,
  type ResolvedFmRequest,
} from './options.ts';
import { chooseParallelism } from './parallelism.ts';
import { fmProgram, type FmSettings } from './program.ts';
import {
  chooseOutlierSquare,
  collectPeaks,
  measureLabels,
  prepareFeatures,
  withScaling,
} from './scaling.ts';
import type { FmFacts } from './stored.ts';
import {
  countEarlierRows,
  findSavedRows,
  getEarlierShare,
  getSeenWeight,
  limitUpdate,
  sumFeatureRows,
} from './warm-start.ts';

async function planTraining(
  session: Session,
  request: ResolvedFmRequest,
  features: FeatureCounts,
): Promise<FmSettings> {
  const { data, options, policy, from } = request;
  const { nComponents, lambda, learningRate } = options;
  const { squaredNorm } = features;
  const source = { ...features, ...findSavedRows(request) };
  const layout = await runCooperatively(planLayout(session, request, source), session.signal);
  const isSharded = layout.replicated < layout.frequent && session.world.size > 1;
  const norm = Math.sqrt(squaredNorm);
  const rate = learningRate / norm;
  // The weights have a mean of 1 here, but a row of weight 2 is as much evidence as two rows.
  const meanWeight = weightOf(data) / data.rows;
  const earlierShare = getEarlierShare(request);
  const earlierRows = earlierShare * data.rows;
  return {
    ...(await measureLabels(session, request)),
    ...source,
    layout,
    nComponents,
    maxIter: request.maxIter ?? defaultMaxIter,
    batchSize: chooseBatchSize(data, options, {
      copiesRows: isSharded || policy.staleness === 0,
      hosts: session.world.size,
    }),
    cacheRows: countRowsInFlight(data, options, policy.staleness),
    rate,
    interceptRate: learningRate,
    outlierSquare: chooseOutlierSquare(session, data, features, earlierShare),
    // Every earlier row has taken a step, with a residual of up to about 1.
    interceptSquares: 1 + earlierRows,
    earlierCounts: countEarlierRows(session, request, features),
    earlierSquare: Math.fround((data.rows * squaredNorm) / countEntries(data)),
    range: Math.min(0.1 / norm, from ? rate : Infinity),
    penalty: {
      root: (0.5 * lambda * norm) / Math.sqrt(meanWeight),
      constant: (4 * lambda * squaredNorm) / meanWeight,
      linear: (4 * lambda) / meanWeight,
    },
    holdout: { held: 0, heldFrom: undefined },
  };
}

/** The mean losses of an epoch, in the units of the labels. */
function averageLosses(
  { loss = 0, rows, heldOutLoss = 0, heldOutRows = 0 }: Sums,
  { deviation }: FmSettings,
) {
  return {
    loss: (deviation ** 2 * loss) / (rows || 1),
    ...(heldOutRows > 0 && { validationLoss: (deviation ** 2 * heldOutLoss) / heldOutRows }),
  };
}

async function runEpochs(session: Session, request: FmRequest, data: Samples, options: FmSettings) {
  const { randomState, audit, policy, stalenessCap } = request;
  const onEvent: Session['onEvent'] = (event, thread) => {
    if (event.kind !== 'progress') return session.onEvent(event, thread);
    const { pass: iteration = 0, passes: maxIter = 0 } = event.values;
    session.onProgress(event.clock, {
      iteration,
      maxIter,
      ...averageLosses(event.values, options),
    });
  };
  const parallelism = await chooseParallelism(session, request);
  const runOptions = { data, randomState, audit, policy, stalenessCap, onEvent, ...parallelism };
  const result = await run(await migrateFmCheckpoint(session, data, options), fmProgram, {
    ...runOptions,
    options: { ...options, passes: options.maxIter },
  });
  const read = createTableReader(session, result);
  const nIter = readPassCount(read);
  const [last = {}, before] = [nIter, nIter - 1].map((pass) => readPassTotals(read, pass));
  const best = findBestEpoch(last, before);
  const validationLoss = Number.isNaN(best.loss) ? undefined : options.deviation ** 2 * best.loss;
  const objective = averageLosses(last, options).loss;
  return {
    run: result,
    nIter,
    objective,
    bestPasses: nIter - best.since,
    validationLoss,
  };
}

/** What the trial and the final training share. */
type Plan = { readonly settings: FmSettings; readonly scaling: readonly Tensor[] };

const fit = (
  session: Session,
  request: FmRequest,
  { settings, scaling }: Plan,
  rows = request.data,
) => withScaling(session, rows, scaling, (scaled) => runEpochs(session, request, scaled, settings));

/** Finds the best number of epochs on validation rows. `stopped`: the trial's model, if the job was asked to end. */
async function chooseEpochs(session: Session, request: ResolvedFmRequest, plan: Plan) {
  const { data, validation, randomState, options } = request;
  const mark = session.host.arena.mark();
  const { partitions } = await chooseParallelism(session, request);
  const joined = await arrangeRows(session, data, {
    partitions,
    validation,
    validationFraction: options.validationFraction,
    top: undefined,
  });
  const holdout = await planHoldout(session, joined.data, { ...joined.holdout, randomState });
  const { carriesBestEpoch = true } = options;
  const patience = carriesBestEpoch && { patience: choosePatience(data) };
  let stopped: Awaited<ReturnType<typeof fit>> | undefined;
  const { best } = await runTrial(session, {
    name: 'fm-epochs',
    candidates: () => [{ ...plan, settings: { ...plan.settings, holdout, ...patience } }],
    async score(own, candidate) {
      const fitted = await fit(own, request, candidate, joined.data);
      if (await hasEndedEarly(session)) stopped = fitted;
      const { bestPasses, validationLoss } = fitted;
      return { loss: validationLoss ?? 0, bestPasses, validationLoss };
    },
    checkpointKey: () => ({ name: 'epochs', isInSeries: true }),
  });
  if (!stopped) session.host.arena.release(mark);
  return { ...best!.score, stopped };
}

async function resolveFm(session: Session, request: FmRequest, resolver: Resolver<FmChoices>) {
  const { data, options, maxIter, validation } = request;
  const task = resolveTask(data, options.task);
  if (task === 'classification') requireClasses('fm', data);
  const { scaling, ...counts } = await prepareFeatures(session, request);
  const minFactorCount =
    options.minFactorCount ??
    (await runCooperatively(chooseMinCount(session, data.columns, counts.counts), session.signal));
  const holdsOut = (maxIter ?? validation) === undefined && data.rows >= minFmHoldoutRows;
  const chosen = {
    ...resolver.applyRule('fm-scaling', { standardize: scaling.length > 0 }),
    ...resolver.applyRule('fm-factors', { minFactorCount }),
    ...resolver.applyRule('fm-holdout', { validationFraction: holdsOut ? 0.1 : 0 }),
  };
  const resolved = { ...request, options: { ...options, ...chosen } };
  const plan = { task, counts, scaling, settings: await planTraining(session, resolved, counts) };
  const validates = chosen.validationFraction > 0 || validation !== undefined;
  if (!validates || resolver.fixed.epochs !== undefined) return { ...plan, trial: undefined };
  const trial = await chooseEpochs(session, resolved, plan);
  resolver.acceptTrial('fm-epochs', { epochs: trial.bestPasses });
  return { ...plan, trial };
}

async function trainResolved(
  session: Session,
  request: ResolvedFmRequest,
  { task, counts, scaling, settings, trial }: Awaited<ReturnType<typeof resolveFm>>,
): Promise<FitResult<FittedFacts<FmFacts>>> {
  const { epochs: maxIter = settings.maxIter } = request.options;
  const train = async (changes: Partial<FmSettings>) => {
    const plan = { scaling, settings: { ...settings, maxIter, ...changes } };
    const fitted = trial?.stopped ?? (await fit(session, request, plan));
    return { ...fitted, tables: await expandTables(session, request, settings.layout, fitted.run) };
  };
  const first = await train({});
  const newFeatures = await limitUpdate(session, request, first.tables, settings);
  const {
    bestPasses: _,
    validationLoss = trial?.validationLoss,
    tables,
    ...result
  } = newFeatures ? await train(newFeatures) : first;
  const { nComponents, mean, deviation } = settings;
  return {
    ...result,
    facts: {
      task,
      nComponents,
      mean,
      deviation,
      seenWeight: Math.fround(getSeenWeight(request) + weightOf(request.data)),
    },
    tensors: [
      ...tables,
      ...scaling,
      ...collectPeaks(session, request, counts),
      sumFeatureRows(session, request, settings),
    ],
    metrics: validationLoss === undefined ? {} : { validationLoss },
  };
}

export const trainFm = resolveThenTrain(resolveFm, trainResolved);
