// The clock of a step: each member of a crew updates its rows of all weights, by the gradients of the whole batch.
import { rangeOf } from '../../base/ranges.ts';
import { weightsOf } from './crew.ts';
import { take } from './exchange.ts';
import { kinds } from './kinds.ts';
import { addGains, addRunning } from './normed.ts';
import { openStep, type Rows } from './optimizer.ts';
import { workOn } from './pass.ts';
import { groupsOf, rowsAtOnce, type Part } from './rooms.ts';
import {
  allSteps,
  batchOf,
  momentsAt,
  notFinite,
  steppedRows,
  tableOf,
  weightsIn,
  type Batch,
  type Working,
} from './state.ts';
import { packRows } from './weights.ts';

type Change = (l: number, rows: Rows, gradient: (to: number) => void) => void;

/** A range of the batch's rows as a `Part`. It may include rows that other threads computed. */
function wholeOf(working: Working, first: number, count: number): Part {
  const { rooms } = working.ctx.state;
  return { at: working.rooms, rooms, first, count, groups: undefined, group: 0, seed: 0 };
}

/** Returns a function that updates rows of a layer's table by the gradient in `changes`. */
function openChange(working: Working, t: number): Change {
  const { ctx } = working;
  const { options, state } = ctx;
  const { turns, inPlace, net, lambda } = options;
  const stepped = openStep(ctx.kernels, options, { t, ...allSteps(ctx), turns });
  return (l, rows, gradient) => {
    const { inputs, rowBytes, own } = net.layers[l]!;
    const table = ctx.table(tableOf(l));
    const { first, count, list } = rows;
    let changes = state.changes[l]!;
    if (!inPlace) changes = list ? table.incRows(list, count) : table.incRange(first, count);
    gradient(changes);
    // Fields are listed one by one because object spread is several times slower in V8.
    const bad = stepped({
      first,
      count,
      list,
      rowBytes,
      weights: table.at,
      state: momentsAt(working, l),
      changes,
      inPlace,
      // The L2 penalty is on weights only, not on biases, shifts and gains.
      decay: first < inputs || own !== undefined ? lambda / turns.active : 0,
    });
    ctx.poll();
    if (bad >= 0) throw notFinite(ctx, l);
  };
}

/** Updates the weights of the columns that occur in the batch's sparse rows. */
function stepSparse({ ctx, crew }: Working, batch: Batch, change: Change, D: number): void {
  const { kernels, state, options } = ctx;
  const { marks, list, positions, directory } = state.sparse;
  const { count } = batch;
  const columns = kernels.batch_columns(count, batch.directory, marks, list, positions, directory);
  const { first, last } = rangeOf(columns, crew.members, crew.member);
  const layer = options.net.layers[0]!;
  const most = steppedRows(layer);
  for (let from = first; from < last; from += most) {
    const to = Math.min(last, from + most);
    change(0, { first: 0, count: to - from, list: list + 4 * from }, (changes) => {
      const read = [count, directory, from, to, list, options.scales] as const;
      kernels.net_sparse_gradient(...read, layer.rowBytes, D, changes);
    });
  }
}

/** Updates the weights of a layer, one for each input and unit. */
function stepWeights(working: Working, batch: Batch, change: Change, l: number): void {
  const { ctx, crew } = working;
  const { state, options } = ctx;
  const { net } = options;
  const layer = net.layers[l]!;
  const { panels } = state;
  const tools = working.tools;
  const weights = weightsIn(working);
  const packed = { at: weights.at[l]!, panels: weights.panels[l]!, back: weights.back[l]! };
  const { first, last } = weightsOf(crew, layer.inputs);
  const most = steppedRows(layer);
  const { gradient } = kinds[layer.kind];
  // Dense layers take the whole batch at once; convolutions take a few images at a time.
  const atOnce = layer.kind === 'conv' ? rowsAtOnce(net, batch.count) : batch.count;
  const parts = Array.from({ length: Math.ceil(batch.count / atOnce) }, (_, i) => {
    const done = i * atOnce;
    const part = wholeOf(working, done, Math.min(atOnce, batch.count - done));
    return workOn(tools, net, weights, part, l);
  });
  for (let row = first; row < last; row += most) {
    const share = { first: row, last: Math.min(last, row + most), panels };
    change(l, { first: row, count: share.last - row, list: 0 }, (to) => {
      parts.forEach((own, i) => {
        gradient(own, share, to, i > 0);
        ctx.poll();
      });
    });
    // Packs these rows while they are in the cache.
    if (options.inPlace) packRows(ctx.kernels, layer, packed, share);
  }
}

/** Updates the shifts, gains and running moments of a normalized layer. */
function stepNormed(working: Working, { count }: Batch, change: Change, l: number): void {
  const { ctx } = working;
  const { kernels, state, options } = ctx;
  const { inputs, pixels, rowBytes } = options.net.layers[l]!;
  const moments = working.rooms + state.rooms.moments[l]!;
  const given = { moments, groups: groupsOf(options.net, count), values: count * pixels, rowBytes };
  change(l, { first: inputs, count: 2, list: 0 }, (changes) => addGains(kernels, given, changes));
  const table = ctx.table(tableOf(l));
  const running = table.at + (inputs + 2) * rowBytes;
  const to = options.inPlace ? running : table.incRange(inputs + 2, 2);
  const { learningRate, turns } = options;
  addRunning(kernels, given, { running, crews: turns.active, to, learningRate });
}

/** Updates the weights of a user's kernel by the gradients of all groups, added in their order. */
function stepOwn(working: Working, { count }: Batch, change: Change, l: number): void {
  const { kernels, options, state } = working.ctx;
  const { own, rowBytes } = options.net.layers[l]!;
  const bytes = own!.rows * rowBytes;
  const first = working.rooms + state.rooms.own[l]!;
  change(l, { first: 0, count: own!.rows, list: 0 }, (changes) => {
    kernels.bytes_zero(bytes, changes);
    for (let group = 0; group < groupsOf(options.net, count); group++) {
      kernels.f32_add(bytes / 4, first + group * bytes, changes);
    }
  });
}

/** Updates the biases. Their gradient is the sum of the gradients of z. */
function stepBiases(working: Working, { count }: Batch, change: Change, l: number): void {
  const { kernels, options, state } = working.ctx;
  const { inputs, pixels, rowBytes } = options.net.layers[l]!;
  const D = working.rooms + state.rooms.z[l]!;
  change(l, { first: inputs, count: 1, list: 0 }, (changes) => {
    kernels.net_sums(count * pixels, rowBytes, D, changes);
  });
}

/** Updates the member's rows of all weights by the gradients of the whole batch. */
export function step(working: Working, pass: number, number: number): void {
  const { ctx, crew } = working;
  const { state, options, kernels } = ctx;
  take(working);
  const batch = batchOf(working, number);
  if (batch.count === 0) return;
  const change = openChange(working, pass * state.steps + number);
  const isLast = crew.member === crew.members - 1;
  options.net.layers.forEach(({ kind, inputs, units, rowBytes, normed, own }, l) => {
    if (own !== undefined && own.rows > 0 && isLast) stepOwn(working, batch, change, l);
    if (inputs === 0 || options.factors?.layers.includes(l)) return;
    const D = working.rooms + state.rooms.z[l]!;
    if (l === 0 && options.net.sparse) stepSparse(working, batch, change, D);
    else {
      if (kind === 'dense') kernels.gemm_pack(0, batch.count, units, rowBytes, D, state.panels);
      stepWeights(working, batch, change, l);
    }
    if (!isLast) return;
    (normed ? stepNormed : stepBiases)(working, batch, change, l);
  });
}
