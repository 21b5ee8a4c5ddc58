// State that the clocks of a training share: options, private memory of a thread, and addresses in its host's memory.
import { maxBy } from '../../base/lists.ts';
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { createPrng } from '../../base/prng.ts';
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import { createRowReader } from '../../engine/dataset/rows/blocks.ts';
import {
  createRangeLoader,
  createWindows,
  findWindow,
  windowRows,
  countWindows,
  type RangeLoader,
  type Windows,
} from '../../engine/dataset/rows/windows.ts';
import { panelBytes } from '../../engine/memory/bindings/linalg/gemm.ts';
import type { Context, Setup } from '../../engine/program/program.ts';
import { countLocalRows, storageCode, unpackBytes } from '../core/parallel/rows.ts';
import { getWorkerGroup, memberWeightRows } from './worker-group.ts';
import type { Loss } from './loss.ts';
import { restoreHistory } from './adam-history.ts';
import type { Augmentation } from './augmentation.ts';
import { paddedRowBytes, tableBytes, tableRows, type Layer, type Net } from './network.ts';
import { countOptimizerSlots, type OptimizerOptions, type StepSchedule } from './optimizer.ts';
import { allocateWorkspace, createAllocator, type SparseRows, type PassWorkspace } from './pass.ts';
import {
  countRowGroups,
  maxChunkRows,
  layOutActivations,
  rowsPerChunk,
  type BatchPart,
  type ActivationLayout,
} from './activations.ts';
import type { LocalSteps, Stage } from './rounds.ts';
import { sliceBatch, type DutyCycle } from './duty-cycle.ts';
import { packRows, panelSizes, type Weights } from './weights.ts';
import type { Plateau } from '../core/holdout/early-stopping.ts';
import type { Holdout } from '../core/holdout/inner-splits.ts';
import { u8, callKernel } from '../core/solver/buffers.ts';
import type { TypedPushContext } from '../core/solver/typed-program.ts';

export type NetOptions = OptimizerOptions &
  Holdout & {
    readonly net: Net;
    readonly loss: Loss;
    readonly motion?: Augmentation;
    /** Addresses of the columns' means and scales. */
    readonly means: number;
    readonly scales: number;
    /** Rows of a step, over all worker groups. */
    readonly batchSize: number;
    readonly maxIter: number;
    /** Passes without an improvement before training stops; 0: passes are not evaluated. */
    readonly nIterNoChange: number;
    /** The loss of a constant prediction, if the patience is longer on a plateau. */
    readonly constant?: Omit<Plateau, 'rows'>;
    /** True for a trial run that only finds the best number of passes. It ends as soon as patience runs out. */
    readonly isRehearsal?: true;
    /** If given, the network starts with these outputs for every row. Few steps would not unlearn random ones. */
    readonly baseline?: readonly number[] | undefined;
    /** Metric by which passes are compared; undefined: the loss. */
    readonly evalMetric: string | undefined;
    /** True if the threads of a host form a worker group. */
    readonly together: boolean;
    readonly turns: DutyCycle;
    /** True if steps change the weights in place: in the tables on one host, in the replica with local steps. */
    readonly inPlace: boolean;
    /** Set if each host trains its own replica of the weights, and the hosts average them. */
    readonly localSteps?: LocalSteps;
  };

/** True if steps write to the tables themselves, which no other host has. */
export const ownsTables = ({ inPlace, localSteps }: NetOptions): boolean => inPlace && !localSteps;

/** Number of rows that are evaluated at once. */
export const evaluationRows = (net: Net): number => rowsPerChunk(net, 64);
/** Weight rows updated per kernel call. A convolution updates all rows at once, since each call copies the images. */
export const rowsPerUpdate = ({ kind, inputs, own }: Layer): number =>
  own?.rows ?? (kind === 'dense' ? 64 : Math.max(2, inputs));

export const layerTableName = (layer: number): string => `layer${layer + 1}`;

/** Number of steps in a pass over `rows` rows. */
export function countSteps(
  rows: number,
  { held, batchSize }: Pick<NetOptions, 'held' | 'batchSize'>,
) {
  return Math.max(1, Math.round((rows * (1 - held)) / batchSize));
}

export type NetSetup = Pick<Setup<NetOptions>, 'data' | 'options'>;

/** Maximum number of rows in the batch of a worker group that has `groupRows` rows. */
const countBatchRows = ({ data, options }: NetSetup, groupRows: number): number =>
  Math.ceil(groupRows / countSteps((data as Samples).rows, options) / options.turns.duty) + 1;

/** Maximum number of rows in one worker group's batch, and the memory layout for them. */
function planActivations({ data, options }: NetSetup): {
  readonly most: number;
  readonly rooms: ActivationLayout;
} {
  const most = countBatchRows({ data, options }, countLocalRows(data as Samples));
  return {
    most,
    rooms: layOutActivations(options.net, most, countRowGroups(options.net, most) + 1),
  };
}

/** Number of slots in a pass: its steps, and the windows of a file (see `resolveSlot`). */
export function countSlots({ data, options }: NetSetup): number {
  const samples = data as Samples;
  const steps = countSteps(samples.rows, options);
  return countWindows(samples, steps) + steps;
}

/** Number of phases in a pass: the first, two for each slot, and those of the evaluation. */
export function countPhases(setup: NetSetup): number {
  const { nIterNoChange, evalMetric } = setup.options;
  const evaluationPhases = nIterNoChange === 0 ? 0 : evalMetric === undefined ? 1 : 2;
  return 1 + 2 * countSlots(setup) + evaluationPhases;
}

const panelsBytes = ({ layers }: Net): number =>
  layers.reduce((sum, layer) => sum + panelSizes(layer)[0] + panelSizes(layer)[1], 0);

/** Offsets of the dense layers' packed gradients of z, for batches of up to `rows` rows. */
function layOutGradientPanels({ layers, sparse }: Net, rows: number) {
  let bytes = 0;
  const offsets = layers.map(({ kind, units }, l) => {
    if (kind !== 'dense' || (l === 0 && sparse)) return undefined;
    const offset = bytes;
    bytes += panelBytes(rows, units);
    return offset;
  });
  return { offsets, bytes };
}

/** Bytes of all worker groups' row indexes. They list all rows, or one window per group if the rows are in a file. */
function orderBytes({ data, options, partitions }: Setup<NetOptions>): number {
  const samples = data as Samples;
  if (samples.spill === undefined) return countLocalRows(samples) * 16;
  return (options.together ? 1 : partitions) * windowEntries({ data, options, partitions }) * 16;
}

/** Maximum number of rows in one worker group's window. */
function windowEntries({
  data,
  options,
  partitions,
}: Pick<Setup<NetOptions>, 'data' | 'options' | 'partitions'>) {
  const samples = data as Samples;
  const rows = options.together ? countLocalRows(samples) : Math.ceil(samples.rows / partitions);
  return windowRows(samples, countSteps(samples.rows, options), rows);
}

/** Bytes of the outer optimizer's state (replica.ts). */
export const velocityBytes = ({ net, localSteps }: NetOptions): number =>
  (localSteps?.momentum ?? 0) > 0 ? tableBytes(net) : 0;

const hasWeights = (data: Dataset): boolean => (data as Samples).weights !== undefined;

/** The buffers that all threads of a host share. A buffer has the parts of all groups, one after the other. */
export function netBuffers(setup: Setup<NetOptions>) {
  const { data, options, partitions } = setup;
  const groupCount = options.together ? 1 : partitions;
  const { most, rooms } = planActivations({ data, options });
  const weights = tableBytes(options.net);
  return {
    order: u8(orderBytes(setup)),
    costs: u8(hasWeights(data) ? orderBytes(setup) : 0),
    counts: u8(groupCount * 64),
    rooms: u8(groupCount * rooms.bytes),
    gradientPanels: u8(groupCount * layOutGradientPanels(options.net, most).bytes),
    moments: u8(groupCount * weights * countOptimizerSlots(options)),
    panels: u8(options.inPlace ? panelsBytes(options.net) : 0),
    replica: u8(options.localSteps ? weights : 0),
    anchor: u8(options.localSteps ? weights : 0),
    velocity: u8(velocityBytes(options)),
    best: u8(weights),
    kept: u8(storedOutputBytes(data as Samples, options)),
  };
}

export type NetBuffers = ReturnType<typeof netBuffers>;

/** Private memory of a thread. */
export type TrainState = ReturnType<typeof createTrainState>;

export function createTrainState(ctx: Context<NetOptions>) {
  const { data, options, arena } = ctx;
  const samples = data as Samples;
  const { net, inPlace } = options;
  const { most, rooms: activations } = planActivations({ data, options });
  const allocator = createAllocator(arena);
  const evaluationSize = evaluationRows(net);
  const evaluationLayout = layOutActivations(net, evaluationSize, 0);
  const { columns, nonzeros } = samples;
  const [listed, entries] = net.sparse ? [columns, Math.min(nonzeros, most * columns)] : [0, 0];
  const marks = arena.allocate(listed * 4 + 16);
  arena.i32.fill(-1, marks / 4, marks / 4 + listed);
  return {
    steps: countSteps(samples.rows, options),
    activations,
    tools: {
      ...allocateWorkspace(net, Math.max(maxChunkRows(net, most), evaluationSize), allocator),
      row: arena.allocate(unpackBytes(samples, 0)),
    },
    gradientPanels: layOutGradientPanels(net, most),
    /** The result of `locateWeights`, if steps change the weights in place. */
    weights: undefined as Weights | undefined,
    /** Memory for changes of weights. */
    changes: net.layers.map((layer) =>
      inPlace ? allocator.allocate(rowsPerUpdate(layer) * layer.rowBytes) : 0,
    ),
    winogradGradient: arena.allocate(
      maxBy(
        net.layers,
        ({ kind, inputs, rowBytes }) => (kind === 'winograd' ? inputs * rowBytes : 0),
        16,
      ),
    ),
    /** Memory for evaluated rows; if rows are in a file, also for their row index and weights. */
    evaluation: {
      at: allocator.allocate(evaluationLayout.bytes),
      activations: evaluationLayout,
      directory: arena.allocate(evaluationSize * 16),
      costs: arena.allocate(evaluationSize * 16),
    },
    /** Memory for packed weights, if threads do not share them. */
    packed: inPlace ? 0 : arena.allocate(panelsBytes(net)),
    sparse: {
      marks,
      list: arena.allocate(listed * 4 + 16),
      positions: arena.allocate(entries * 4 + 16),
      directory: arena.allocate(net.sparse ? most * 16 : 16),
    },
    /** With local steps: true once this thread has copied its rows of the tables to the replica. */
    hasReplica: false,
    /** Clocks of a pass, once a push has counted them. */
    passClocks: undefined as number | undefined,
    /** The stages of the current clock. */
    stages: [] as readonly Stage[],
    /** By worker group: the last pass for which this thread has shuffled the rows. */
    ordered: new Map<number, number>(),
    /** By worker group, for rows in a file: the division into windows, and this thread's part of the current window. */
    windows: new Map<number, Windows & { readonly take: RangeLoader }>(),
    /** Sum of the losses in this pass so far, and number of rows. */
    seen: { loss: 0, rows: 0 },
    /** The pass from which the learning rate falls to 0 early; undefined: none. */
    idle: undefined as number | undefined,
  };
}

/** Number of passes in which the learning rate falls to 0 early. */
export const cooldownPasses = ({ nIterNoChange, schedule, isRehearsal }: NetOptions): number =>
  schedule === 'constant' || isRehearsal ? 0 : Math.ceil(nIterNoChange / 2);

/** The total number of steps and, once patience has run out, the steps in which the rate falls to 0. */
export function getStepSchedule({ options, state }: WorkerContext['ctx']): StepSchedule {
  const { steps, idle } = state;
  const count = cooldownPasses(options) * steps;
  const cooldown = idle === undefined || count === 0 ? undefined : { from: idle * steps, count };
  return { steps: options.maxIter * steps, cooldown };
}

export type WorkerContext = ReturnType<typeof createWorkerContext>;

/** The context of a push: its worker group, its partition, and the addresses of the group's parts of the buffers. */
export function createWorkerContext(
  ctx: TypedPushContext<NetOptions, TrainState, NetBuffers>,
  partition: number,
) {
  const { kernels, userKernels, options, state } = ctx;
  const { spill, first } = ctx.data as Samples;
  const workerGroup = getWorkerGroup(ctx, partition, options.together);
  const before = spill ? workerGroup.index * windowEntries(ctx) : workerGroup.rows.first - first;
  return {
    ctx,
    workerGroup,
    partition,
    tools: { kernels, userKernels, ...state.tools } satisfies PassWorkspace,
    /** Address of the batch's activations. */
    activations: ctx.buffers.rooms.byteOffset + workerGroup.index * state.activations.bytes,
    /** Index of the group's rows: training rows, then held-out rows. For rows in a file it has the current window. */
    order: ctx.buffers.order.byteOffset + 16 * before,
    /** Index in `arena.i32` of the count of training rows. */
    training: ctx.buffers.counts.byteOffset / 4 + 16 * workerGroup.index,
  };
}

/** Address of the gradients of z of a dense layer, which the members of a group pack together; 0 for other layers. */
export function gradientPanelsAddress({ ctx, workerGroup }: WorkerContext, layer: number): number {
  const { offsets, bytes } = ctx.state.gradientPanels;
  const offset = offsets[layer];
  return offset === undefined
    ? 0
    : ctx.buffers.gradientPanels.byteOffset + workerGroup.index * bytes + offset;
}

/** Address of a layer's optimizer state. */
export function optimizerStateAddress({ ctx, workerGroup }: WorkerContext, layer: number): number {
  const { net } = ctx.options;
  const offset = workerGroup.index * tableBytes(net) + tableBytes(net, layer);
  return ctx.buffers.moments.byteOffset + offset * countOptimizerSlots(ctx.options);
}

/** Clears the worker group's buffers, which an earlier run may have used. */
export function clearBuffers({ ctx, workerGroup, activations }: WorkerContext): void {
  const clear = (at: number, bytes: number) => ctx.arena.wipe(at, bytes);
  clear(activations, ctx.state.activations.bytes);
  const bytes = tableBytes(ctx.options.net) * countOptimizerSlots(ctx.options);
  const state = ctx.buffers.moments.byteOffset + workerGroup.index * bytes;
  clear(state, bytes);
  if (ctx.options.history) restoreHistory(ctx.arena, ctx.options.net, ctx.options.history, state);
}

export function notFiniteError({ clock }: WorkerContext['ctx'], layer: number): SystemError {
  const what = `table "${layerTableName(layer)}", clock ${clock}: the step is not finite`;
  return new SystemError(
    'ERR_NOT_FINITE',
    msg`${what}; training diverged: decrease --learning-rate`,
  );
}

/** Address of the weights that the steps of this host read: the layer's table, or with local steps its replica. */
export function layerAddress(ctx: WorkerContext['ctx'], layer: number): number {
  const { localSteps, net } = ctx.options;
  if (localSteps === undefined) return ctx.table(layerTableName(layer)).at;
  return ctx.buffers.replica.byteOffset + tableBytes(net, layer);
}

/** Addresses of the weights and of their packed forms. */
export function locateWeights({ ctx }: WorkerContext): Weights {
  const { options, state } = ctx;
  if (state.weights !== undefined) return state.weights;
  let end = options.inPlace ? ctx.buffers.panels.byteOffset : state.packed;
  const addresses = options.net.layers.map((layer) => {
    const [forwardBytes, back] = panelSizes(layer);
    end += forwardBytes + back;
    return [end - forwardBytes - back, end - back] as const;
  });
  const weights = {
    at: options.net.layers.map((layer, l) => (tableRows(layer) > 0 ? layerAddress(ctx, l) : 0)),
    panels: addresses.map(([panels]) => panels),
    back: addresses.map(([, back], l) => (options.net.layers[l]!.from < 0 ? 0 : back)),
  };
  if (options.inPlace) state.weights = weights;
  return weights;
}

/** Packs weights for matrix products: only this member's rows if threads share the packed copy, otherwise all rows. */
export function packWeights(worker: WorkerContext): void {
  const { ctx, workerGroup } = worker;
  const { net, inPlace } = ctx.options;
  const { at, panels, back } = locateWeights(worker);
  net.layers.forEach((layer, l) => {
    if (layer.inputs === 0 || (l === 0 && net.sparse)) return;
    const rows = inPlace
      ? memberWeightRows(workerGroup, layer.inputs)
      : { first: 0, last: layer.inputs };
    packRows(
      ctx.kernels,
      layer,
      { at: at[l]!, panels: panels[l]!, transposedPanels: back[l]! },
      rows,
    );
  });
}

/** The windows of a worker group whose rows are in a file. */
export function getSpillWindows({
  ctx,
  workerGroup,
}: WorkerContext): Windows & { readonly take: RangeLoader } {
  const { state, options } = ctx;
  const data = ctx.data as Samples;
  const cached = state.windows.get(workerGroup.index);
  if (cached !== undefined) return cached;
  const reader = createRowReader(ctx, data, { directory: 0, grain: 1 });
  const { steps } = state;
  const { heldMask } = options;
  const windows = {
    ...createWindows(data, {
      rows: workerGroup.rows,
      steps,
      holdoutFraction: options.held,
      heldFrom: options.heldFrom,
      isHeld: heldMask === undefined ? undefined : (row) => ctx.arena.u8[heldMask + row] === 1,
    }),
    take: createRangeLoader(ctx, reader),
  };
  state.windows.set(workerGroup.index, windows);
  return windows;
}

/** Address of the row weights for a row index, in the same order; 0 if the rows are unweighted. */
export function rowWeightsAddress({ ctx }: WorkerContext, directory: number): number {
  return hasWeights(ctx.data)
    ? ctx.buffers.costs.byteOffset + directory - ctx.buffers.order.byteOffset
    : 0;
}

/** Range of the group's row index on which each pass is evaluated: the held-out rows, or all if none are held out. */
export function evaluationRange(worker: WorkerContext): {
  readonly from: number;
  readonly count: number;
} {
  const { ctx, workerGroup } = worker;
  const training = ctx.arena.i32[worker.training]!;
  const rowCount = workerGroup.rows.last - workerGroup.rows.first;
  return training < rowCount
    ? { from: training, count: rowCount - training }
    : { from: 0, count: rowCount };
}

/** Rows of a row index. `costs`: address of their weights, from `rowWeightsAddress`. */
export type Batch = Readonly<Record<'directory' | 'count' | 'costs', number>>;

/** The worker group's rows in a step. */
export function getBatch(worker: WorkerContext, step: number): Batch {
  const { arena, data, options, state } = worker.ctx;
  const training = arena.i32[worker.training]!;
  const window = findWindow(data as Samples, state.steps, step);
  const { first, last } = sliceBatch(options.turns, {
    workerGroup: worker.workerGroup.number,
    rows: training,
    steps: window.last - window.first,
    step: step - window.first,
  });
  const directory = worker.order + 16 * first;
  return { directory, count: last - first, costs: rowWeightsAddress(worker, directory) };
}

/** A seed for a step of a worker group, the same on every thread and host. */
export function deriveStepSeed(
  { ctx, workerGroup }: WorkerContext,
  pass: number,
  phase: number,
): number {
  const position = pass * countPhases(ctx) + phase;
  return createPrng(ctx.seed, Math.imul(position, 1009) + workerGroup.number + 1).uint32() | 0;
}

/** Writes a part's scaled input columns. Sparse rows are not copied: their kernel arguments are returned instead. */
export function loadInputs(
  ctx: WorkerContext['ctx'],
  part: BatchPart,
  directory: number,
): { readonly rows?: SparseRows } {
  const { options, state } = ctx;
  const { storage, columns, scale } = ctx.data as Samples;
  const { means, scales, net } = options;
  const sparseRows = { storage: storageCode[storage], directory, columns, scale, scales };
  if (net.sparse) return { rows: sparseRows };
  const rowBytes = paddedRowBytes(columns);
  const at = part.at + part.activations.x + part.first * rowBytes;
  const operands = {
    count: part.count,
    d: columns,
    means,
    toBytes: rowBytes,
    to: at,
    work: state.tools.row,
  };
  callKernel(ctx, 'net_rows', operands, sparseRows);
  return {};
}

export const outputBytes = ({ net }: Pick<NetOptions, 'net'>): number =>
  net.layers.at(-1)!.units * 4;

/** Bytes of the buffer for the outputs of all rows on this host. */
const storedOutputBytes = (data: Samples, options: NetOptions): number =>
  options.evalMetric === undefined ? 0 : countLocalRows(data) * outputBytes(options);
