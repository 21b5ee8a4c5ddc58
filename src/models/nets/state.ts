// State that the clocks of a training share: options, private memory of a thread, and addresses in its host's memory.
import { SystemError } from '../../base/errors.ts';
import { createPrng } from '../../base/prng.ts';
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import { openRowReader } from '../../engine/dataset/rows/blocks.ts';
import {
  openTaking,
  openWindows,
  windowOf,
  windowRows,
  windowsOf,
  type TakeRows,
  type Windows,
} from '../../engine/dataset/rows/windows.ts';
import { panelBytes } from '../core/work-sizes.ts';
import type { Context, PushContext, Setup } from '../../engine/program/program.ts';
import type { HeldOut } from '../core/held-out.ts';
import { rowsHere, storageCode, unpackBytes } from '../core/parallel/rows.ts';
import { crewOf, weightsOf } from './crew.ts';
import { openTaken, peerBytes, type Factors } from './factors.ts';
import type { Loss } from './loss.ts';
import type { Motion } from './motion.ts';
import { padded, tableBytes, tableRows, type Layer, type Net } from './network.ts';
import { slotsOf, type OptimizerOptions, type Steps } from './optimizer.ts';
import { openTools, takingFrom, type SparseRows, type Tools } from './pass.ts';
import { groupsOf, pieceRows, roomsFor, rowsAtOnce, type Part, type Rooms } from './rooms.ts';
import { sliceBatch, type Turns } from './turns.ts';
import { packRows, panelsOf, type Weights } from './weights.ts';

export type NetOptions = OptimizerOptions &
  HeldOut & {
    readonly net: Net;
    readonly loss: Loss;
    readonly motion?: Motion;
    /** Addresses of the columns' means and scales. */
    readonly means: number;
    readonly scales: number;
    readonly batchSize: number;
    readonly passes: number;
    /** Passes without an improvement before training stops; 0: passes are not evaluated. */
    readonly patience: number;
    /** True for a trial run that only finds the best number of passes. It ends as soon as patience runs out. */
    readonly isRehearsal?: true;
    /** Metric by which passes are compared; undefined: the loss. */
    readonly stopBy: string | undefined;
    /** True if the threads of a host form a crew. */
    readonly together: boolean;
    readonly turns: Turns;
    /** True if weights are changed in place, since no other host has them. */
    readonly inPlace: boolean;
    /** Layers whose gradients are exchanged as factors. */
    readonly factors?: Factors;
  };

/** Number of rows that are evaluated at once. */
export const judgedRows = (net: Net): number => rowsAtOnce(net, 64);
/** Weight rows updated per kernel call. A convolution updates all rows at once, since each call copies the images. */
export const steppedRows = ({ kind, inputs, own }: Layer): number =>
  own?.rows ?? (kind === 'conv' ? Math.max(2, inputs) : 64);

export const tableOf = (layer: number): string => `layer${layer + 1}`;

/** Number of steps in a pass over `rows` rows. */
export function stepsOf(rows: number, { held, batchSize }: Pick<NetOptions, 'held' | 'batchSize'>) {
  return Math.max(1, Math.round((rows * (1 - held)) / batchSize));
}

type Asked = Pick<Setup<NetOptions>, 'data' | 'options'>;

/** Maximum number of rows in the batch of a crew that has `crewRows` rows. */
export const countBatchRows = ({ data, options }: Asked, crewRows: number): number =>
  Math.ceil(crewRows / stepsOf((data as Samples).rows, options) / options.turns.duty) + 1;

/** Maximum number of rows in one crew's batch, and the memory layout for them. */
function roomsOf({ data, options }: Asked): { readonly most: number; readonly rooms: Rooms } {
  const most = countBatchRows({ data, options }, rowsHere(data as Samples));
  return { most, rooms: roomsFor(options.net, most, groupsOf(options.net, most) + 1) };
}

/** First clock of a pass after its steps. */
export function afterSteps({ data, options }: Asked): number {
  const samples = data as Samples;
  const steps = stepsOf(samples.rows, options);
  return 1 + 2 * (windowsOf(samples, steps) + steps);
}

export const isLate = ({ options }: Asked): boolean => options.factors?.late === true;

/**
 * Number of clocks in a pass: the first, two for each step and for each window of a file, one for late factors, and
 * one for the evaluation.
 */
export function passClocks(asked: Asked): number {
  const { patience, stopBy } = asked.options;
  const judging = patience === 0 ? 0 : stopBy === undefined ? 1 : 2;
  return afterSteps(asked) + (isLate(asked) ? 1 : 0) + judging;
}

const panelsBytes = ({ layers }: Net): number =>
  layers.reduce((sum, layer) => sum + panelsOf(layer)[0] + panelsOf(layer)[1], 0);

/** Bytes of all crews' row directories. They list all rows, or one window per crew if the rows are in a file. */
function orderBytes({ data, options, partitions }: Setup<NetOptions>): number {
  const samples = data as Samples;
  if (samples.spill === undefined) return rowsHere(samples) * 16;
  return (options.together ? 1 : partitions) * windowEntries({ data, options, partitions }) * 16;
}

/** Maximum number of rows in one crew's window. */
function windowEntries({
  data,
  options,
  partitions,
}: Pick<Setup<NetOptions>, 'data' | 'options' | 'partitions'>) {
  const samples = data as Samples;
  const rows = options.together ? rowsHere(samples) : Math.ceil(samples.rows / partitions);
  return windowRows(samples, stepsOf(samples.rows, options), rows);
}

const hasWeights = (data: Dataset): boolean => (data as Samples).weights !== undefined;

/** Bytes of the buffers that all threads of a host share. A buffer has the parts of all crews, one after the other. */
export function buffersOf(setup: Setup<NetOptions>) {
  const { data, options, partitions } = setup;
  const crews = options.together ? 1 : partitions;
  const { rooms } = roomsOf({ data, options });
  const weights = tableBytes(options.net);
  return [
    { name: 'order', bytes: orderBytes(setup) },
    { name: 'costs', bytes: hasWeights(data) ? orderBytes(setup) : 0 },
    { name: 'counts', bytes: crews * 64 },
    { name: 'rooms', bytes: crews * rooms.bytes },
    { name: 'moments', bytes: crews * weights * slotsOf(options) },
    { name: 'panels', bytes: options.inPlace ? panelsBytes(options.net) : 0 },
    { name: 'peers', bytes: peerBytes(setup) },
    { name: 'best', bytes: weights },
    { name: 'kept', bytes: keptBytes(data as Samples, options) },
  ];
}

/** Private memory of a thread. */
export type State = ReturnType<typeof openState>;

export function openState(ctx: Context<NetOptions>) {
  const { data, options, arena } = ctx;
  const samples = data as Samples;
  const { net, inPlace } = options;
  const { most, rooms } = roomsOf({ data, options });
  const taking = takingFrom(arena);
  const widest = Math.max(...net.layers.map(({ units }) => units));
  const judging = judgedRows(net);
  const judged = roomsFor(net, judging, 0);
  const { columns, nonzeros } = samples;
  const [listed, entries] = net.sparse ? [columns, Math.min(nonzeros, most * columns)] : [0, 0];
  const marks = arena.allocate(listed * 4 + 16);
  arena.i32.fill(-1, marks / 4, marks / 4 + listed);
  const row = net.sparse ? padded(columns + 16) : 0;
  return {
    steps: stepsOf(samples.rows, options),
    rooms,
    tools: {
      ...openTools(net, Math.max(pieceRows(net, most), judging), taking),
      row: arena.allocate(Math.max(row, unpackBytes(samples, 0))),
    },
    /** Memory for the packed gradients of z, and for changes of weights. */
    panels: arena.allocate(panelBytes(most, widest)),
    changes: net.layers.map((layer) =>
      inPlace ? taking.room(steppedRows(layer) * layer.rowBytes) : 0,
    ),
    /** Memory for evaluated rows; if rows are in a file, also for their directory and weights. */
    judged: {
      at: taking.room(judged.bytes),
      rooms: judged,
      directory: arena.allocate(judging * 16),
      costs: arena.allocate(judging * 16),
    },
    /** Memory for packed weights, if threads do not share them. */
    packed: inPlace ? 0 : arena.allocate(panelsBytes(net)),
    sparse: {
      marks,
      list: arena.allocate(listed * 4 + 16),
      positions: arena.allocate(entries * 4 + 16),
      directory: arena.allocate(net.sparse ? most * 16 : 16),
    },
    /** Memory for received factors. */
    taken: openTaken(ctx, Math.max(...net.layers.map(steppedRows)), taking),
    /** By crew: the last pass for which this thread has shuffled the rows. */
    ordered: new Map<number, number>(),
    /** By crew, for rows in a file: the division into windows, and this thread's part of the current window. */
    windows: new Map<number, Windows & { readonly take: TakeRows }>(),
    /** Sum of the losses in this pass so far, and number of rows. */
    seen: { loss: 0, rows: 0 },
    /** The pass from which the learning rate falls to 0 early; undefined: none. */
    idle: undefined as number | undefined,
  };
}

/** Number of passes in which the learning rate falls to 0 early. */
export const fallingPasses = ({ patience, schedule, isRehearsal }: NetOptions): number =>
  schedule === 'constant' || isRehearsal ? 0 : Math.ceil(patience / 2);

/** The total number of steps and, once patience has run out, the steps in which the rate falls to 0. */
export function allSteps({ options, state }: Working['ctx']): Steps {
  const { steps, idle } = state;
  const count = fallingPasses(options) * steps;
  const falling = idle === undefined || count === 0 ? undefined : { from: idle * steps, count };
  return { steps: options.passes * steps, falling };
}

export type Working = ReturnType<typeof workingOn>;

/** The context of a push: its crew, its partition, and the addresses of the crew's parts of the buffers. */
export function workingOn(ctx: PushContext<NetOptions, State>, partition: number) {
  const { kernels, userKernels, options, state } = ctx;
  const { spill, first } = ctx.data as Samples;
  const crew = crewOf(ctx, partition, options.together);
  const before = spill ? crew.index * windowEntries(ctx) : crew.rows.first - first;
  return {
    ctx,
    crew,
    partition,
    tools: { kernels, userKernels, ...state.tools } satisfies Tools,
    /** Address of the batch's activations. */
    rooms: ctx.buffer('rooms') + crew.index * state.rooms.bytes,
    /** Directory of the crew's rows: training rows, then held-out rows. For rows in a file it has the current window. */
    order: ctx.buffer('order') + 16 * before,
    /** Index in `arena.i32` of the count of training rows. */
    training: ctx.buffer('counts') / 4 + 16 * crew.index,
  };
}

/** Address of a layer's optimizer state. */
export function momentsAt({ ctx, crew }: Working, layer: number): number {
  const { net } = ctx.options;
  const own = crew.index * tableBytes(net) + tableBytes(net, layer);
  return ctx.buffer('moments') + own * slotsOf(ctx.options);
}

/** Clears the crew's buffers, which an earlier run may have used. */
export function clearBuffers({ ctx, crew, rooms }: Working): void {
  const clear = (at: number, bytes: number) => ctx.arena.wipe(at, bytes);
  clear(rooms, ctx.state.rooms.bytes);
  const bytes = tableBytes(ctx.options.net) * slotsOf(ctx.options);
  clear(ctx.buffer('moments') + crew.index * bytes, bytes);
  clear(ctx.buffer('peers'), peerBytes(ctx));
}

export function notFinite({ clock }: Working['ctx'], layer: number): SystemError {
  const what = `table "${tableOf(layer)}", clock ${clock}: the step is not finite`;
  return new SystemError('ERR_NOT_FINITE', `${what}; training diverged: take smaller steps`);
}

/** Addresses of the weights and of their packed forms. */
export function weightsIn({ ctx }: Working): Weights {
  const { options, state } = ctx;
  let place = options.inPlace ? ctx.buffer('panels') : state.packed;
  const places = options.net.layers.map((layer) => {
    const [own, back] = panelsOf(layer);
    place += own + back;
    return [place - own - back, place - back] as const;
  });
  return {
    at: options.net.layers.map((layer, l) => (tableRows(layer) > 0 ? ctx.table(tableOf(l)).at : 0)),
    panels: places.map(([panels]) => panels),
    back: places.map(([, back], l) => (options.net.layers[l]!.from < 0 ? 0 : back)),
  };
}

/** Packs weights for matrix products: only this member's rows if threads share the packed copy, otherwise all rows. */
export function pack(working: Working): void {
  const { ctx, crew } = working;
  const { net, inPlace } = ctx.options;
  const { at, panels, back } = weightsIn(working);
  net.layers.forEach((layer, l) => {
    if (layer.inputs === 0 || (l === 0 && net.sparse)) return;
    const rows = inPlace ? weightsOf(crew, layer.inputs) : { first: 0, last: layer.inputs };
    packRows(ctx.kernels, layer, { at: at[l]!, panels: panels[l]!, back: back[l]! }, rows);
  });
}

/** The windows of a crew whose rows are in a file. */
export function windowsAt({ ctx, crew }: Working): Windows & { readonly take: TakeRows } {
  const { state, options } = ctx;
  const data = ctx.data as Samples;
  const known = state.windows.get(crew.index);
  if (known !== undefined) return known;
  const reader = openRowReader(ctx, data, { directory: 0, grain: 1 });
  const { steps } = state;
  const own = {
    ...openWindows(data, { rows: crew.rows, steps, held: options.held }),
    take: openTaking(ctx, reader),
  };
  state.windows.set(crew.index, own);
  return own;
}

/** Address of the row weights for a directory, in the same order; 0 if the rows are unweighted. */
export function costsAt({ ctx }: Working, directory: number): number {
  return hasWeights(ctx.data) ? ctx.buffer('costs') + directory - ctx.buffer('order') : 0;
}

/** Range of the crew's directory on which each pass is evaluated: the held-out rows, or all if none are held out. */
export function judgedRange(working: Working): { readonly from: number; readonly count: number } {
  const { ctx, crew } = working;
  const training = ctx.arena.i32[working.training]!;
  const all = crew.rows.last - crew.rows.first;
  return training < all ? { from: training, count: all - training } : { from: 0, count: all };
}

/** Rows of a directory. `costs`: address of their weights, from `costsAt`. */
export type Batch = Readonly<Record<'directory' | 'count' | 'costs', number>>;

/** The crew's rows in a step. */
export function batchOf(working: Working, step: number): Batch {
  const { arena, data, options, state } = working.ctx;
  const training = arena.i32[working.training]!;
  const near = windowOf(data as Samples, state.steps, step);
  const { first, last } = sliceBatch(options.turns, {
    crew: working.crew.number,
    rows: training,
    steps: near.last - near.first,
    step: step - near.first,
  });
  const directory = working.order + 16 * first;
  return { directory, count: last - first, costs: costsAt(working, directory) };
}

/** A seed for a step of a crew, the same on every thread and host. */
export const seedOf = ({ ctx, crew }: Working): number =>
  createPrng(ctx.seed, Math.imul(ctx.clock, 1009) + crew.number + 1).uint32() | 0;

/** Writes a part's scaled input columns. Sparse rows are not copied: their kernel arguments are returned instead. */
export function placeRows(
  ctx: Working['ctx'],
  part: Part,
  directory: number,
): { readonly rows?: SparseRows } {
  const { options, kernels, state } = ctx;
  const { storage, columns, scale } = ctx.data as Samples;
  const { means, scales, net } = options;
  const read = { storage: storageCode[storage], directory, columns, scale, scales };
  if (net.sparse) return { rows: read };
  const rowBytes = padded(columns);
  const at = part.at + part.rooms.x + part.first * rowBytes;
  const rows = [storageCode[storage], part.count, directory, columns, scale] as const;
  kernels.net_rows(...rows, means, scales, rowBytes, at, state.tools.row);
  return {};
}

export const outputBytes = ({ net }: Pick<NetOptions, 'net'>): number =>
  net.layers.at(-1)!.units * 4;

/** Bytes of the buffer for the outputs of all rows on this host. */
const keptBytes = (data: Samples, options: NetOptions): number =>
  options.stopBy === undefined ? 0 : rowsHere(data) * outputBytes(options);
