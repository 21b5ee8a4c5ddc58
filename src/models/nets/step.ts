// The second phase of a step: each member of a worker group updates its rows of all weights, by the gradients of the whole batch.
import { splitRange } from '../../base/ranges.ts';
import { memberWeightRows } from './worker-group.ts';
import { layerOps, type LayerArgs, type WeightRange } from './kinds.ts';
import { sumNormGradients, addRunningMoments } from './batch-norm.ts';
import { createOptimizerStep, type RowSelection } from './optimizer.ts';
import { createLayerArgs } from './pass.ts';
import { countRowGroups, rowsPerChunk, type BatchPart } from './activations.ts';
import {
  getStepSchedule,
  getBatch,
  gradientPanelsAddress,
  optimizerStateAddress,
  notFiniteError,
  rowsPerUpdate,
  layerAddress,
  layerTableName,
  locateWeights,
  type Batch,
  type WorkerContext,
} from './state.ts';
import { packRows, type Weights } from './weights.ts';
import { winogradChannels } from './winograd.ts';
import { bindKernel } from '../core/solver/buffers.ts';

type UpdateRows = (l: number, rows: RowSelection, gradient: (to: number) => void) => void;

/** A range of the batch's rows as a `BatchPart`. It may include rows that other threads computed. */
function createBatchPart(worker: WorkerContext, first: number, count: number): BatchPart {
  const { activations } = worker.ctx.state;
  return {
    at: worker.activations,
    activations,
    first,
    count,
    groups: undefined,
    group: 0,
    seed: 0,
  };
}

/** Returns a function that updates rows of a layer's table by the gradient in `changes`. */
function createUpdater(worker: WorkerContext, t: number): UpdateRows {
  const { ctx } = worker;
  const { options, state } = ctx;
  const { turns: dutyCycle, inPlace, net, weightDecay } = options;
  const applyStep = createOptimizerStep(ctx.kernels, options, {
    t,
    ...getStepSchedule(ctx),
    dutyCycle,
    outerMomentum: options.localSteps?.momentum ?? 0,
  });
  const { at } = locateWeights(worker);
  return (l, rows, gradient) => {
    const { inputs, rowBytes, own } = net.layers[l]!;
    const { first, count, list } = rows;
    let changes = state.changes[l]!;
    if (!inPlace) {
      const table = ctx.table(layerTableName(l));
      changes = list ? table.incRows(list, count) : table.incRange(first, count);
    }
    gradient(changes);
    // Fields are listed one by one because object spread is several times slower in V8.
    const badRow = applyStep({
      first,
      count,
      list,
      rowBytes,
      weights: at[l]!,
      state: optimizerStateAddress(worker, l),
      changes,
      inPlace,
      // The L2 penalty is on weights only, not on biases, shifts and gains.
      decay: first < inputs || own !== undefined ? weightDecay / dutyCycle.active : 0,
    });
    ctx.poll();
    if (badRow >= 0) throw notFiniteError(ctx, l);
  };
}

/** Updates the weights of the columns that occur in the batch's sparse rows. */
function stepSparse(
  { ctx, workerGroup }: WorkerContext,
  batch: Batch,
  update: UpdateRows,
  D: number,
): void {
  const { kernels, state, options } = ctx;
  const { marks, list, positions, directory } = state.sparse;
  const { count } = batch;
  const columns = kernels.batch_columns(count, batch.directory, marks, list, positions, directory);
  const { first, last } = splitRange(columns, workerGroup.members, workerGroup.member);
  const layer = options.net.layers[0]!;
  const rowsPerCall = rowsPerUpdate(layer);
  const addGradient = bindKernel(ctx, 'net_sparse_gradient', {
    fixed: { count, directory, list, scales: options.scales, rowBytes: layer.rowBytes, D },
    varying: ['first', 'last', 'G'],
  });
  for (let from = first; from < last; from += rowsPerCall) {
    const to = Math.min(last, from + rowsPerCall);
    update(0, { first: 0, count: to - from, list: list + 4 * from }, (changes) => {
      addGradient(from, to, changes);
    });
  }
}

/** Returns a function that writes the gradient of some weights of layer `l`, summed over the batch. */
function createGradientWriter(worker: WorkerContext, batch: Batch, weights: Weights, l: number) {
  const { ctx, tools } = worker;
  const { net } = ctx.options;
  const { kind } = net.layers[l]!;
  // Dense layers take the whole batch at once; convolutions take a few images at a time.
  const chunkRows = kind === 'dense' ? batch.count : rowsPerChunk(net, batch.count);
  const parts: LayerArgs[] = [];
  for (let start = 0; start < batch.count; start += chunkRows) {
    const part = createBatchPart(worker, start, Math.min(chunkRows, batch.count - start));
    parts.push(createLayerArgs(tools, net, weights, part, l));
  }
  return (range: WeightRange, to: number) =>
    parts.forEach((args, i) => {
      layerOps[kind].gradient(args, range, to, i > 0);
      ctx.poll();
    });
}

/** Members divide a Winograd layer by input channels, since the gradients of a channel's window come out together. */
function stepWinograd(worker: WorkerContext, batch: Batch, update: UpdateRows, l: number): void {
  const { arena, state, options } = worker.ctx;
  const { member, members } = worker.workerGroup;
  const { window, inputs, rowBytes } = options.net.layers[l]!;
  const { channels } = window!.image;
  const share = splitRange(channels / winogradChannels, members, member);
  const [first, last] = [share.first * winogradChannels, share.last * winogradChannels];
  if (first === last) return;
  const writeGradient = createGradientWriter(worker, batch, locateWeights(worker), l);
  writeGradient({ first, last, panels: 0 }, state.winogradGradient);
  const bytes = (last - first) * rowBytes;
  for (let pixel = 0; pixel < inputs / channels; pixel++) {
    update(l, { first: pixel * channels + first, count: last - first, list: 0 }, (to) =>
      arena.copy(to, state.winogradGradient + pixel * bytes, bytes),
    );
  }
}

/** Updates the weights of a layer, one for each input and unit. */
function stepWeights(worker: WorkerContext, batch: Batch, update: UpdateRows, l: number): void {
  const { ctx, workerGroup } = worker;
  const { options } = ctx;
  const layer = options.net.layers[l]!;
  const panels = gradientPanelsAddress(worker, l);
  const weights = locateWeights(worker);
  const packed = {
    at: weights.at[l]!,
    panels: weights.panels[l]!,
    transposedPanels: weights.back[l]!,
  };
  const { first, last } = memberWeightRows(workerGroup, layer.inputs);
  const rowsPerCall = rowsPerUpdate(layer);
  const writeGradient = createGradientWriter(worker, batch, weights, l);
  for (let row = first; row < last; row += rowsPerCall) {
    const range = { first: row, last: Math.min(last, row + rowsPerCall), panels };
    update(l, { first: row, count: range.last - row, list: 0 }, (to) => writeGradient(range, to));
    // Packs these rows while they are in the cache.
    if (options.inPlace) packRows(ctx.kernels, layer, packed, range);
  }
}

/** Updates the shifts, gains and running moments of a normalized layer. */
function stepBatchNorm(
  worker: WorkerContext,
  { count }: Batch,
  update: UpdateRows,
  l: number,
): void {
  const { ctx } = worker;
  const { kernels, state, options } = ctx;
  const { inputs, pixels, rowBytes } = options.net.layers[l]!;
  const moments = worker.activations + state.activations.moments[l]!;
  const groupMoments = {
    moments,
    groups: countRowGroups(options.net, count),
    values: count * pixels,
    rowBytes,
  };
  update(l, { first: inputs, count: 2, list: 0 }, (changes) =>
    sumNormGradients(kernels, groupMoments, changes),
  );
  const table = ctx.table(layerTableName(l));
  const running = layerAddress(ctx, l) + (inputs + 2) * rowBytes;
  const to = options.inPlace ? running : table.incRange(inputs + 2, 2);
  const { learningRate, turns } = options;
  addRunningMoments(kernels, groupMoments, { running, crews: turns.active, to, learningRate });
}

/** Updates the weights of a user's kernel by the gradients of all groups, added in their order. */
function stepCustomLayer(
  worker: WorkerContext,
  { count }: Batch,
  update: UpdateRows,
  l: number,
): void {
  const { kernels, options, state } = worker.ctx;
  const { own, rowBytes } = options.net.layers[l]!;
  const bytes = own!.rows * rowBytes;
  const first = worker.activations + state.activations.own[l]!;
  update(l, { first: 0, count: own!.rows, list: 0 }, (changes) => {
    kernels.bytes_zero(bytes, changes);
    for (let group = 0; group < countRowGroups(options.net, count); group++) {
      kernels.f32_add(bytes / 4, first + group * bytes, changes);
    }
  });
}

/** Updates the biases. Their gradient is the sum of the gradients of z. */
function stepBiases(worker: WorkerContext, { count }: Batch, update: UpdateRows, l: number): void {
  const { kernels, options, state } = worker.ctx;
  const { inputs, pixels, rowBytes } = options.net.layers[l]!;
  const D = worker.activations + state.activations.z[l]!;
  update(l, { first: inputs, count: 1, list: 0 }, (changes) => {
    kernels.net_sums(count * pixels, rowBytes, D, changes);
  });
}

/** Updates the member's rows of all weights by the gradients of the whole batch. */
export function updateWeights(worker: WorkerContext, pass: number, step: number): void {
  const { ctx, workerGroup } = worker;
  const { state, options } = ctx;
  const batch = getBatch(worker, step);
  if (batch.count === 0) return;
  const update = createUpdater(worker, pass * state.steps + step);
  const isLast = workerGroup.member === workerGroup.members - 1;
  options.net.layers.forEach(({ kind, inputs, normed, own }, l) => {
    if (own !== undefined && own.rows > 0 && isLast) stepCustomLayer(worker, batch, update, l);
    if (inputs === 0) return;
    const D = worker.activations + state.activations.z[l]!;
    if (l === 0 && options.net.sparse) stepSparse(worker, batch, update, D);
    else if (kind === 'winograd') stepWinograd(worker, batch, update, l);
    else stepWeights(worker, batch, update, l);
    if (!isLast) return;
    (normed ? stepBatchNorm : stepBiases)(worker, batch, update, l);
  });
}
