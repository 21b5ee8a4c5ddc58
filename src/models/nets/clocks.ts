// The work of a crew member in each clock of a pass (see program.ts), except the weight updates, which are in step.ts.
import { rangeOf } from '../../base/ranges.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { pushPrng } from '../../base/push-prng.ts';
import { openRows, weightsAt } from '../core/parallel/rows.ts';
import { partitionsHere, weightsOf } from './crew.ts';
import { give } from './exchange.ts';
import { holdOut } from './hold-out.ts';
import { lossOf } from './loss.ts';
import { moveImages } from './motion.ts';
import { tableBytes, tableRows } from './network.ts';
import { backward, forward } from './pass.ts';
import { groupsOf, piecesOf, type Part } from './rooms.ts';
import { bestPass, firstIdle, meanLoss, lossRow, lossTable, unitsOf } from './pass-loss.ts';
import {
  batchOf,
  clearBuffers,
  costsAt,
  fallingPasses,
  judgedRange,
  judgedRows,
  pack,
  passClocks,
  placeRows,
  seedOf,
  steppedRows,
  tableOf,
  weightsIn,
  type Batch,
  type Working,
} from './state.ts';
import { keepOutputs } from './stop-by.ts';
import { heldBatches } from './window.ts';

/**
 * Shuffles the rows for a pass, beginning with the order of the previous pass; rows in a file are shuffled window by
 * window. A thread that has not shuffled yet (in a new or resumed run) first separates the held-out rows.
 */
function order(working: Working, pass: number): void {
  const { ctx, crew } = working;
  const { state } = ctx;
  if (pass === 0) clearBuffers(working);
  if ((ctx.data as Samples).spill !== undefined) return;
  const at = working.order;
  const costs = costsAt(working, at);
  const ordered = state.ordered.get(crew.index) ?? -1;
  if (ordered < 0) {
    const { rows } = crew;
    const found = openRows(ctx, ctx.data as Samples, rows);
    ctx.arena.i32[working.training] = holdOut(working, found.at, at);
    if (costs > 0) {
      // The directory has been copied, so its memory is reused for the row weights, which are split like the rows.
      const weights = weightsAt(ctx.data as Samples, rows.first);
      ctx.kernels.weights_narrow(found.count, 1, 8, weights, 16, found.at + 12);
      holdOut(working, found.at, costs);
    }
  }
  const training = ctx.arena.i32[working.training]!;
  for (let own = ordered + 1; own <= pass; own++) {
    const seed = pushPrng(ctx.seed, crew.number, own * passClocks(ctx)).uint32() | 1;
    ctx.kernels.directory_shuffle(training, seed, at, 0);
    if (costs > 0) ctx.kernels.directory_shuffle(training, seed, costs, 0);
  }
  state.ordered.set(crew.index, pass);
}

/**
 * Keeps a copy of the weights if the last pass was the best so far. After `patience` passes without an improvement
 * the learning rate falls to 0.
 */
function settle({ ctx, crew, partition }: Working, pass: number): void {
  const { options, arena, state } = ctx;
  const read = (row: number) => ctx.table(lossTable).get(row);
  const best = bestPass(read, pass);
  state.idle = firstIdle(read, pass, options.patience);
  if (partition === 0) {
    ctx.report({ pass, passes: options.passes, loss: meanLoss(read, pass - 1) });
    if (pass >= (state.idle ?? Infinity) + fallingPasses(options)) ctx.end();
  }
  const isFirst = partition === partitionsHere(ctx, partition).first;
  if (best !== pass - 1 || !(options.together || isFirst)) return;
  options.net.layers.forEach((layer, l) => {
    if (tableRows(layer) === 0) return;
    const from = ctx.table(tableOf(l)).at;
    const to = ctx.buffer('best') + tableBytes(options.net, l);
    const { first, last } = rangeOf(tableRows(layer), crew.members, crew.member);
    const [own, end] = [from + first * layer.rowBytes, from + last * layer.rowBytes];
    arena.u8.copyWithin(to + first * layer.rowBytes, own, end);
  });
}

/**
 * Restores the member's share of the weights from the best pass. If other hosts have the weights, too, the
 * difference is sent like any other change.
 */
function restore({ ctx, crew, partition }: Working): void {
  const { options, arena, kernels, state } = ctx;
  const { inPlace, factors, net } = options;
  const isFirst = partition < (options.together ? partitionsHere(ctx, 0).last : 1);
  net.layers.forEach((layer, l) => {
    const { inputs, rowBytes } = layer;
    if (tableRows(layer) === 0) return;
    const best = ctx.buffer('best') + tableBytes(net, l);
    // Each member restores its share of the weight rows. The last member also restores the rest, such as biases.
    const { first, last } = weightsOf(crew, inputs);
    const end = crew.member === crew.members - 1 ? tableRows(layer) : last;
    const table = ctx.table(tableOf(l));
    if (inPlace) {
      const [from, to] = [first, end].map((row) => best + row * rowBytes);
      arena.u8.copyWithin(table.at + first * rowBytes, from!, to);
    }
    const isHere = factors?.layers.includes(l) === true;
    const most = steppedRows(layer);
    for (let row = first; !inPlace && (isHere || isFirst) && row < end; row += most) {
      const [count, at] = [Math.min(most, end - row), row * rowBytes];
      const cells = (count * rowBytes) / 4;
      const change = isHere ? state.taken.changes[0]! : table.incRange(row, count);
      kernels.bytes_zero(4 * cells, change);
      kernels.f32_add(cells, best + at, change);
      kernels.f32_axpy(cells, -1, table.at + at, change);
      if (isHere) kernels.f32_add(cells, change, table.at + at);
    }
  });
}

/** The first clock of a pass. */
export function begin(working: Working, pass: number): void {
  const { ctx, crew } = working;
  const { patience, inPlace, passes } = ctx.options;
  const { seen } = ctx.state;
  if (pass > 0 && patience > 0) {
    settle(working, pass);
    // AdaRevision cannot restore the best weights: its tables would scale the difference like a gradient.
    if (ctx.state.idle === pass && ctx.options.optimizer !== 'adarevision') restore(working);
  } else if (pass > 0 && seen.rows > 0 && working.partition === 0) {
    ctx.report({ pass, passes, loss: seen.loss / seen.rows });
  }
  [seen.loss, seen.rows] = [0, 0];
  // Set in every pass, since a resumed run begins in a later one.
  ctx.state.taken.next.fill(pass * ctx.state.steps);
  if (crew.member === 0) order(working, pass);
  if (inPlace) pack(working);
}

/** The member's part of a batch, in whole groups. */
function partOf(working: Working, { count }: Batch): Part {
  const { ctx, crew } = working;
  const all = groupsOf(ctx.options.net, count);
  const { first, last } = rangeOf(all, crew.members, crew.member);
  const cut = (group: number) => Math.floor((count * group) / all);
  const groups = Array.from({ length: last - first + 1 }, (_, i) => cut(first + i));
  return {
    at: working.rooms,
    rooms: ctx.state.rooms,
    groups,
    group: first,
    first: cut(first),
    count: cut(last) - cut(first),
    seed: seedOf(working),
  };
}

/** Forward and backward pass over the member's rows of the batch. Keeps activations and gradients for the update. */
export function differentiate(working: Working, pass: number, step: number): void {
  const { ctx } = working;
  const batch = batchOf(working, step);
  const part = partOf(working, batch);
  if (part.count > 0) backAndForth(working, batch, part);
  give(working, pass * ctx.state.steps + step, part, batch.count);
}

function backAndForth(working: Working, batch: Batch, part: Part): void {
  const { ctx } = working;
  const { state, options } = ctx;
  const { net, loss, inPlace, held, motion } = options;
  if (!inPlace) pack(working);
  const weights = weightsIn(working);
  const tools = working.tools;
  const share = state.steps / ((ctx.data as Samples).rows * (1 - held));
  for (const piece of piecesOf(net, part)) {
    const directory = batch.directory + 16 * piece.first;
    const rows = placeRows(ctx, piece, directory);
    const costs = batch.costs === 0 ? 0 : batch.costs + 16 * piece.first;
    if (motion) moveImages(ctx.kernels, net, piece, motion, state.tools.row);
    forward(tools, net, weights, piece, rows);
    ctx.poll();
    state.seen.loss += lossOf(ctx.kernels, { net, loss, part: piece, directory, costs, share });
    backward(tools, net, weights, piece);
    ctx.poll();
  }
  state.seen.rows += part.count;
}

/**
 * The member's share of the held-out rows, or of all rows if none are held out. The rows of a batch do not depend on
 * the number of threads, so sums have the same bits.
 */
function* judgedBatches(working: Working): Generator<Batch> {
  const { ctx, crew } = working;
  const { from, count } = judgedRange(working);
  const atOnce = judgedRows(ctx.options.net);
  const { first, last } = rangeOf(Math.ceil(count / atOnce), crew.members, crew.member);
  for (let chunk = first; chunk < last; chunk++) {
    const directory = working.order + 16 * (from + chunk * atOnce);
    const own = Math.min(atOnce, count - chunk * atOnce);
    yield { directory, count: own, costs: costsAt(working, directory) };
  }
}

/** Adds up the loss of the member's share of the evaluated rows. */
export function judge(working: Working, pass: number): void {
  const { ctx } = working;
  const { state, options } = ctx;
  const { net, loss, inPlace } = options;
  if (!inPlace) pack(working);
  const weights = weightsIn(working);
  const tools = working.tools;
  const isInFile = (ctx.data as Samples).spill !== undefined;
  let [units, judged] = [0, 0];
  for (const { directory, count, costs } of (isInFile ? heldBatches : judgedBatches)(working)) {
    ctx.poll();
    const part = { ...state.judged, first: 0, count, groups: undefined, group: 0, seed: 0 };
    const z = forward(tools, net, weights, part, placeRows(ctx, part, directory));
    if (options.stopBy !== undefined) {
      keepOutputs(working, { directory, count }, z);
      continue;
    }
    units += unitsOf(lossOf(ctx.kernels, { net, loss, part, directory, costs, share: 0 }));
    judged += count;
  }
  if (judged === 0) return;
  ctx.table(lossTable).inc(pass, lossRow(units, judged, (ctx.data as Samples).rows));
}
