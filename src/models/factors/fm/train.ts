// Runs the training of a factorization machine. With validation rows, a trial run finds the number of epochs, and the
// model is then trained on all rows. So early stopping needs no copy of the best table.
import { createPrng } from '../../../base/prng.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { RunResult } from '../../../engine/supervisor/host.ts';
import { findTensor, viewFloats } from '../../core/axes.ts';
import type { FitResult } from '../../core/fit-result.ts';
import { planHoldout } from '../../core/inner-splits.ts';
import { requireClasses, resolveTask } from '../../core/labels.ts';
import type { Session, Tensor } from '../../core/model.ts';
import { hasEndedEarly, run } from '../../core/run.ts';
import { weightOf } from '../../core/sample-weights.ts';
import { readPassCount, readPassTotals, type Sums } from '../../custom/sums.ts';
import { createTableReader, denseTensor } from '../../custom/trained-tables.ts';
import { withInitialRows } from '../../store/initial-rows.ts';
import { arrangeRows } from '../../trees/arrange.ts';
import type { FeatureCounts } from './counts.ts';
import {
  affordsRevision,
  chooseBatchSize,
  chooseCacheRows,
  chooseHeldOut,
  defaultPasses,
  type FmRequest,
} from './options.ts';
import { chooseParallelism, planClocks } from './parallelism.ts';
import { fmProgram, hasStalled, type FmSettings } from './program.ts';
import { measureLabels, prepareFeatures, withScaling } from './scaling.ts';
import { estimateStaleness } from './staleness.ts';
import { countOutputs, type FmFacts } from './stored.ts';

const getSeenWeight = ({ from }: FmRequest) =>
  Math.max(0, Number((from?.facts as FmFacts | undefined)?.seenWeight) || 0);

/**
 * The factor of the learning rate in a warm start. AdaGrad's accumulators are not saved, and its steps would have fallen
 * as 1 / √t: this is their sum over the batch, relative to a fresh start. Earlier rows count at most as much as the batch,
 * so that a small batch can still learn its new features.
 */
function computeRateDecay(request: FmRequest): number {
  const earlier = Math.min(1, getSeenWeight(request) / weightOf(request.data));
  return Math.fround(Math.sqrt(earlier + 1) - Math.sqrt(earlier));
}

async function chooseSettings(
  session: Session,
  request: FmRequest,
  { counts, squaredNorm }: FeatureCounts,
): Promise<FmSettings> {
  const { data, options, policy, from, passes = defaultPasses } = request;
  const { nComponents: rank, lambda, learningRate } = options;
  const norm = Math.sqrt(squaredNorm);
  // The weights have a mean of 1 here, but a row of weight 2 is as much evidence as two rows.
  const meanWeight = weightOf(data) / data.rows;
  const execution = { hosts: session.world.size, staleness: policy.staleness };
  return {
    ...(await measureLabels(session, request)),
    rank,
    passes,
    squaredNorm,
    affordsRevision: affordsRevision(data, options),
    batchSize: chooseBatchSize(data, options),
    learningRate: (computeRateDecay(request) * learningRate) / norm,
    interceptRate: learningRate,
    initialScale: 0.1 / norm,
    penalty: {
      root: (0.5 * lambda * norm) / Math.sqrt(meanWeight),
      constant: (4 * lambda * squaredNorm) / meanWeight,
      linear: (4 * lambda) / meanWeight,
      counts,
    },
    holdout: { held: 0, heldFrom: undefined },
    // Every host has the whole model of a warm start.
    cacheRows: from ? undefined : chooseCacheRows(data, options, execution),
  };
}

/** Starts from the saved rows. New features and classes get random factors, because zeros are a saddle point. */
function applyWarmStart(
  { host: { arena } }: Session,
  { from, data, seed }: FmRequest,
  settings: FmSettings,
) {
  if (from === undefined) return fmProgram;
  const { rank, penalty } = settings;
  const initialScale = Math.min(settings.initialScale, settings.learningRate);
  const saved = viewFloats(arena, findTensor(from, 'embeddings')!);
  const width = saved.length / data.columns;
  return withInitialRows(fmProgram, {
    embeddings(feature) {
      const row = saved.subarray(feature * width, (feature + 1) * width);
      if (arena.i32[penalty.counts / 4 + feature] === 0 || !row.includes(0)) return row;
      const prng = createPrng(seed, feature);
      return row.map((x, i) =>
        x === 0 && i % (rank + 1) < rank ? initialScale * (2 * prng.uniform() - 1) : x,
      );
    },
  });
}

/** The mean losses of an epoch, in the units of the labels. */
function averageLosses(
  { loss = 0, rows, heldOutLoss = 0, heldOutRows = 0 }: Sums,
  { deviation }: FmSettings,
) {
  return {
    loss: (deviation ** 2 * loss) / (rows || 1),
    ...(heldOutRows > 0 && { heldOutLoss: (deviation ** 2 * heldOutLoss) / heldOutRows }),
  };
}

async function runEpochs(session: Session, request: FmRequest, data: Samples, options: FmSettings) {
  const { seed, audit, policy } = request;
  const onEvent: Session['onEvent'] = (event, thread) => {
    if (event.kind !== 'progress') return session.onEvent(event, thread);
    const { pass = 0, passes = 0 } = event.values;
    session.onProgress(event.clock, { pass, passes, ...averageLosses(event.values, options) });
  };
  const { batchSize, ...parallelism } = await planClocks(session, request, options);
  const runOptions = {
    data,
    options: {
      ...options,
      batchSize,
      ...estimateStaleness(parallelism.partitions, session.world.size, policy),
    },
    seed,
    audit,
    policy,
    onEvent,
    ...parallelism,
  };
  const result = await run(session, applyWarmStart(session, request, options), runOptions);
  const read = createTableReader(session, result);
  const passes = readPassCount(read);
  const [last = {}, before] = [passes, passes - 1].map((pass) =>
    readPassTotals(read, result.plan.partitions, pass),
  );
  const isPastBest = before !== undefined && hasStalled(last, before);
  const { heldOutLoss } = averageLosses(isPastBest ? before : last, options);
  const objective = averageLosses(last, options).loss;
  return {
    run: result,
    passes,
    objective,
    bestPasses: isPastBest ? passes - 1 : passes,
    heldOutLoss,
  };
}

/** Trains with early stopping, if there are validation rows. */
async function fit(
  session: Session,
  request: FmRequest,
  settings: FmSettings,
  scaling: readonly Tensor[],
) {
  const { data, validation, seed } = request;
  const train = (rows: Samples, changes: Partial<FmSettings>) =>
    withScaling(session, rows, scaling, (scaled) =>
      runEpochs(session, request, scaled, { ...settings, ...changes }),
    );
  const heldOut = chooseHeldOut(request);
  if (heldOut === 0 && validation === undefined) return train(data, {});
  const mark = session.host.arena.mark();
  const { partitions } = await chooseParallelism(session, request);
  const joined = await arrangeRows(session, data, {
    partitions,
    validation,
    heldOut,
    top: undefined,
  });
  const holdout = await planHoldout(session, joined.data, { ...joined.holdout, seed });
  const trial = await train(joined.data, { holdout });
  if (await hasEndedEarly(session)) return trial;
  session.host.arena.release(mark);
  return { ...(await train(data, { passes: trial.bestPasses })), heldOutLoss: trial.heldOutLoss };
}

/** Rows that are packed between two turns of the event loop. */
const stepRows = 2 ** 16;

/** Turns the tables into tensors. Features that never occurred lose their random factors. */
function* packTables(
  session: Session,
  { data, from }: FmRequest,
  { rank, penalty }: FmSettings,
  { plan }: RunResult,
) {
  const [embeddings, intercept] = [plan.tables[0]!, plan.tables[1]!];
  const { at, rows, rowBytes, cache } = embeddings;
  const { first, last } = cache?.own ?? { first: 0, last: rows };
  const { kernels } = session.host;
  const outputs = countOutputs(data);
  for (let row = first; row < last; row += stepRows) {
    const [count, table] = [Math.min(stepRows, last - row), at + row * rowBytes];
    if (from === undefined)
      kernels.fm_clear_unseen(count, rowBytes, penalty.counts + 4 * row, table);
    kernels.fm_fold_shared(count, rank, outputs, rowBytes, intercept.at + 4 * outputs, table);
    yield;
  }
  return [
    { ...(yield* denseTensor(session, embeddings)), shape: [rows, outputs, rank + 1] },
    { name: 'intercept', shape: [outputs], at: intercept.at },
  ];
}

export async function trainFm(session: Session, request: FmRequest): Promise<FitResult> {
  const task = resolveTask(request.data, request.options.task);
  if (task === 'classification') requireClasses('fm', request.data);
  const { scaling, ...counts } = await prepareFeatures(session, request);
  const settings = await chooseSettings(session, request, counts);
  const { bestPasses: _, heldOutLoss, ...result } = await fit(session, request, settings, scaling);
  const tables = await runCooperatively(
    packTables(session, request, settings, result.run),
    session.signal,
  );
  const { rank, mean, deviation } = settings;
  return {
    ...result,
    facts: {
      task,
      rank,
      mean,
      deviation,
      seenWeight: Math.fround(getSeenWeight(request) + weightOf(request.data)),
    },
    tensors: [...tables, ...scaling],
    metrics: heldOutLoss === undefined ? {} : { heldOutLoss },
  };
}
