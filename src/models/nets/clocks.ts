// The work of a group member in each phase of a pass (see program.ts), except the weight updates, which are in step.ts.
import { splitRange } from '../../base/ranges.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { createPushPrng } from '../../base/push-prng.ts';
import { buildRowIndex, weightsAddress } from '../core/parallel/rows.ts';
import { findHostPartitions, memberTableRows } from './worker-group.ts';
import { splitHoldout } from './holdout.ts';
import { computeBoundedLoss, computeLoss } from './loss.ts';
import { augmentImages } from './augmentation.ts';
import { tableBytes, tableRows } from './network.ts';
import { backward, forward } from './pass.ts';
import {
  activationAddress,
  countRowGroups,
  splitIntoChunks,
  type BatchPart,
} from './activations.ts';
import {
  findBestPass,
  findPlateauPass,
  meanLoss,
  lossRow,
  lossTable,
  toLossUnits,
} from './pass-loss.ts';
import {
  getBatch,
  gradientPanelsAddress,
  clearBuffers,
  rowWeightsAddress,
  cooldownPasses,
  evaluationRange,
  evaluationRows,
  ownsTables,
  packWeights,
  countPhases,
  layerAddress,
  loadInputs,
  rowsPerUpdate,
  layerTableName,
  locateWeights,
  type Batch,
  type WorkerContext,
} from './state.ts';
import { restartReplica } from '#node/models/nets/replica';
import { storeOutputs } from './stop-by.ts';
import { spilledEvaluationBatches } from '#node/models/nets/spill';

/**
 * Shuffles the rows for a pass, beginning with the order of the previous pass; rows in a file are shuffled window by
 * window. A thread that has not shuffled yet (in a new or resumed run) first separates the held-out rows.
 */
function shuffleRows(worker: WorkerContext, pass: number): void {
  const { ctx, workerGroup } = worker;
  const { state } = ctx;
  if (pass === 0) clearBuffers(worker);
  if ((ctx.data as Samples).spill !== undefined) return;
  const at = worker.order;
  const rowWeights = rowWeightsAddress(worker, at);
  const ordered = state.ordered.get(workerGroup.index) ?? -1;
  if (ordered < 0) {
    const { rows } = workerGroup;
    const rowIndex = buildRowIndex(ctx, ctx.data as Samples, rows);
    ctx.arena.i32[worker.training] = splitHoldout(worker, rowIndex.at, at);
    if (rowWeights > 0) {
      // The row index has been copied, so its memory is reused for the row weights, which are split like the rows.
      const weights = weightsAddress(ctx.data as Samples, rows.first);
      ctx.kernels.weights_narrow(rowIndex.count, 1, 8, weights, 16, rowIndex.at + 12);
      splitHoldout(worker, rowIndex.at, rowWeights);
    }
  }
  const training = ctx.arena.i32[worker.training]!;
  for (let shuffledPass = ordered + 1; shuffledPass <= pass; shuffledPass++) {
    const seed =
      createPushPrng(ctx.seed, workerGroup.number, shuffledPass * countPhases(ctx)).uint32() | 1;
    ctx.kernels.directory_shuffle(training, seed, at, 0);
    if (rowWeights > 0) ctx.kernels.directory_shuffle(training, seed, rowWeights, 0);
  }
  state.ordered.set(workerGroup.index, pass);
}

/**
 * Keeps a copy of the weights if the last pass was the best so far. After `nIterNoChange` passes without an improvement
 * the learning rate falls to 0.
 */
function trackBestPass({ ctx, workerGroup, partition }: WorkerContext, pass: number): void {
  const { options, arena, state } = ctx;
  const read = (row: number) => ctx.table(lossTable).get(row);
  const best = findBestPass(read, pass, options);
  state.idle = findPlateauPass(read, pass, options.nIterNoChange, options.constant);
  if (partition === 0) {
    const { seen } = state;
    const loss = meanLoss(read, pass - 1);
    // The training loss is the mean over this worker's part of the mini-batches.
    const curves = options.held > 0 &&
      seen.rows > 0 && { trainLoss: seen.loss / seen.rows, validationLoss: loss };
    ctx.report({ iteration: pass, maxIter: options.maxIter, loss, ...curves });
    if (pass >= (state.idle ?? Infinity) + cooldownPasses(options)) ctx.end();
  }
  const isFirst = partition === findHostPartitions(ctx, partition).first;
  if (best !== pass - 1 || !(options.together || isFirst)) return;
  options.net.layers.forEach((layer, l) => {
    if (tableRows(layer) === 0) return;
    const from = layerAddress(ctx, l);
    const to = ctx.buffers.best.byteOffset + tableBytes(options.net, l);
    const { first, last } = memberTableRows(workerGroup, layer);
    const [start, end] = [from + first * layer.rowBytes, from + last * layer.rowBytes];
    arena.u8.copyWithin(to + first * layer.rowBytes, start, end);
  });
}

/**
 * Restores the member's share of the weights from the best pass. If other hosts have the weights, too, the
 * difference is sent like any other change.
 */
function restoreBestWeights(worker: WorkerContext): void {
  const { ctx, workerGroup, partition } = worker;
  const { options, arena, kernels } = ctx;
  const { net, localSteps } = options;
  const isFirst = partition < (options.together ? findHostPartitions(ctx, 0).last : 1);
  net.layers.forEach((layer, l) => {
    if (tableRows(layer) === 0) return;
    const { rowBytes } = layer;
    const [best, weights] = [
      ctx.buffers.best.byteOffset + tableBytes(net, l),
      layerAddress(ctx, l),
    ];
    const { first, last } = memberTableRows(workerGroup, layer);
    if (ownsTables(options)) {
      arena.copy(weights + first * rowBytes, best + first * rowBytes, (last - first) * rowBytes);
      return;
    }
    const rowsPerStep = rowsPerUpdate(layer);
    for (let row = first; isFirst && row < last; row += rowsPerStep) {
      const [count, at] = [Math.min(rowsPerStep, last - row), row * rowBytes];
      const cells = (count * rowBytes) / 4;
      const change = ctx.table(layerTableName(l)).incRange(row, count);
      kernels.bytes_zero(4 * cells, change);
      kernels.f32_add(cells, best + at, change);
      kernels.f32_axpy(cells, -1, weights + at, change);
    }
  });
  if (localSteps) restartReplica(worker, ctx.buffers.best.byteOffset);
}

/** The first phase of a pass. */
export function beginPass(worker: WorkerContext, pass: number): void {
  const { ctx, workerGroup } = worker;
  const { nIterNoChange, inPlace, maxIter } = ctx.options;
  const { seen } = ctx.state;
  if (pass > 0 && nIterNoChange > 0) {
    trackBestPass(worker, pass);
    // AdaRevision cannot restore the best weights: its tables would scale the difference like a gradient.
    if (ctx.state.idle === pass && ctx.options.optimizer !== 'adarevision')
      restoreBestWeights(worker);
  } else if (pass > 0 && seen.rows > 0 && worker.partition === 0) {
    ctx.report({ iteration: pass, maxIter, loss: seen.loss / seen.rows });
  }
  [seen.loss, seen.rows] = [0, 0];
  if (workerGroup.member === 0) shuffleRows(worker, pass);
  if (inPlace) packWeights(worker);
}

/** The member's part of a batch, in whole groups. */
function getMemberPart(worker: WorkerContext, { count }: Batch, seed: number): BatchPart {
  const { ctx, workerGroup } = worker;
  const groupCount = countRowGroups(ctx.options.net, count);
  const { first, last } = splitRange(groupCount, workerGroup.members, workerGroup.member);
  const groupStart = (group: number) => Math.floor((count * group) / groupCount);
  const groups = Array.from({ length: last - first + 1 }, (_, i) => groupStart(first + i));
  return {
    at: worker.activations,
    activations: ctx.state.activations,
    groups,
    group: first,
    first: groupStart(first),
    count: groupStart(last) - groupStart(first),
    seed,
  };
}

/** Forward and backward pass over the member's rows of the batch. Keeps activations and gradients for the update. */
export function computeGradients(worker: WorkerContext, step: number, seed: number): void {
  const batch = getBatch(worker, step);
  const part = getMemberPart(worker, batch, seed);
  if (part.count > 0) forwardBackward(worker, batch, part);
}

function forwardBackward(worker: WorkerContext, batch: Batch, part: BatchPart): void {
  const { ctx } = worker;
  const { state, options } = ctx;
  const { net, loss, inPlace, held, motion } = options;
  if (!inPlace) packWeights(worker);
  const weights = locateWeights(worker);
  const tools = worker.tools;
  // A gradient is the mean over the rows of all worker groups; with local steps, over those of this host.
  const { first, last } = worker.workerGroup.rows;
  const rowCount = options.localSteps ? last - first : (ctx.data as Samples).rows;
  const rowWeight = state.steps / (rowCount * (1 - held));
  for (const chunk of splitIntoChunks(net, part)) {
    const directory = batch.directory + 16 * chunk.first;
    const rows = loadInputs(ctx, chunk, directory);
    const rowWeights = batch.costs === 0 ? 0 : batch.costs + 16 * chunk.first;
    if (motion) augmentImages(ctx.kernels, net, chunk, motion, state.tools.row);
    forward(tools, net, weights, chunk, rows);
    ctx.poll();
    state.seen.loss += computeLoss(ctx.kernels, {
      net,
      loss,
      part: chunk,
      directory,
      sampleWeights: rowWeights,
      share: rowWeight,
    });
    backward(tools, net, weights, chunk);
    ctx.poll();
  }
  net.layers.forEach(({ units, rowBytes }, l) => {
    const panels = gradientPanelsAddress(worker, l);
    if (panels === 0) return;
    const z = activationAddress(net, part, 'z', l);
    ctx.kernels.gemm_pack_rows(
      part.count,
      batch.count,
      units,
      rowBytes,
      z,
      panels + 32 * part.first,
    );
  });
  state.seen.rows += part.count;
}

/**
 * The member's share of the held-out rows, or of all rows if none are held out. The rows of a batch do not depend on
 * the number of threads, so sums are bit-identical.
 */
function* evaluationBatches(worker: WorkerContext): Generator<Batch> {
  const { ctx, workerGroup } = worker;
  const { from, count } = evaluationRange(worker);
  const chunkRows = evaluationRows(ctx.options.net);
  const { first, last } = splitRange(
    Math.ceil(count / chunkRows),
    workerGroup.members,
    workerGroup.member,
  );
  for (let chunk = first; chunk < last; chunk++) {
    const directory = worker.order + 16 * (from + chunk * chunkRows);
    const size = Math.min(chunkRows, count - chunk * chunkRows);
    yield { directory, count: size, costs: rowWeightsAddress(worker, directory) };
  }
}

/** Adds up the loss of the member's share of the evaluated rows. */
export function evaluatePass(worker: WorkerContext, pass: number): void {
  const { ctx } = worker;
  const { state, options } = ctx;
  const { net, loss, inPlace } = options;
  if (!inPlace) packWeights(worker);
  const weights = locateWeights(worker);
  const tools = worker.tools;
  const isInFile = (ctx.data as Samples).spill !== undefined;
  let [units, evaluatedRows] = [0, 0];
  for (const { directory, count, costs: rowWeights } of (isInFile
    ? spilledEvaluationBatches
    : evaluationBatches)(worker)) {
    ctx.poll();
    const part = { ...state.evaluation, first: 0, count, groups: undefined, group: 0, seed: 0 };
    const z = forward(tools, net, weights, part, loadInputs(ctx, part, directory));
    if (options.evalMetric !== undefined) {
      storeOutputs(worker, { directory, count }, z);
      continue;
    }
    const args = { net, loss, part, directory, sampleWeights: rowWeights, share: 0 };
    units += toLossUnits(
      options.held > 0 ? computeBoundedLoss(ctx, args) : computeLoss(ctx.kernels, args),
    );
    evaluatedRows += count;
  }
  if (evaluatedRows === 0) return;
  ctx.table(lossTable).inc(pass, lossRow(units, evaluatedRows, (ctx.data as Samples).rows));
}
