// The workers' side of models with a margin: each phase for one unit, a lane of a problem. The formulas
// stand above the kernels in assembly/margin/.
import { createPrng } from '../../../../base/prng.ts';
import type { Context } from '../../../../engine/program/program.ts';
import { openRowReader } from '../../../../engine/dataset/rows/blocks.ts';
import { partitionRows, storageCode, unpackBytes, weightsAt } from '../../../core/parallel/rows.ts';
import { call } from '../../../core/parallel/call.ts';
import { ascend, sortList } from './ascent.ts';
import { goInside } from './inside.ts';
import { shareMotion } from './intercepts.ts';
import {
  cell,
  chunkRows,
  gramBytes,
  heldStride,
  keptOfRows,
  lineBytes,
  lineOf,
  marginBuffers,
  partOf,
  shapeOf,
  type MarginOptions,
  type Phase,
  type Work,
} from './layout.ts';
import { type MarginState, type Push, type Of, type Unit, chunks } from './unit.ts';

export function startMargin(ctx: Context<MarginOptions>): MarginState {
  const shape = shapeOf(ctx);
  const { data, cells } = shape;
  const directory = ctx.buffer('directory');
  return {
    // Three padded arrays over a row's classes: scores, duals and indices.
    work: ctx.arena.allocate(unpackBytes(data, 3 * (cells * 8 + 32))),
    rows: openRowReader(ctx, data, { directory, grain: chunkRows(shape) }),
  };
}

/** Per-row buffers that have a separate section for each problem. */
const ofProblems = ['list', 'duals', 'sides', 'scores'];

function unitOf(ctx: Push, unit: number): Unit {
  const shape = shapeOf(ctx);
  const { data, n } = shape;
  const problem = Math.floor(unit / ctx.partitions);
  const partition = unit % ctx.partitions;
  const { first, last } = partitionRows(data.rows, ctx.partitions, partition);
  return {
    unit,
    problem,
    partition,
    shape,
    first,
    last,
    line: lineOf(ctx, unit),
    at: (name, rowBytes) =>
      ctx.buffer(name) + (first + (ofProblems.includes(name) ? problem * n : 0)) * rowBytes,
  };
}

/** Opens the row directory and sums up the constants of the rows: once for each partition, for all problems. */
function open(ctx: Push, own: Unit): void {
  const { kernels, arena, options, seed, state } = ctx;
  const { partition, first, last, shape } = own;
  const { data, K } = shape;
  state.rows.open({ first, last });
  const sums = ctx.buffer('counts') + partition * (K + 2) * 8;
  arena.f64.fill(0, sums / 8, sums / 8 + K + 2);
  chunks(ctx, own, (row, count, directory) => {
    call(ctx, 'margin_open', {
      storage: storageCode[data.storage],
      count,
      directory,
      d: data.columns,
      scale: data.scale,
      wanted: shape.wantedIn(0),
      norms: own.at('norms', 8) + row * 8,
      sums,
      work: state.work,
    });
    const weights = weightsAt(data, first + row);
    if (options.task !== 'numbers') kernels.directory_weigh(count, directory, weights, sums + 16);
  });
  ctx.share('counts', partition * (K + 2) * 8, (K + 2) * 8);
  const { fold } = options;
  if (fold === undefined) return;
  const stride = heldStride(shape.width);
  const held = own.at('held', stride * 4) / 4;
  arena.f32.fill(0, held, held + (last - first) * stride);
  kernels.folds_mask(last - first, first, fold.own, fold.of, seed, own.at('mask', 8));
}

/** Computes each row's cost from its class and its weight. Runs once for all problems, and again on resuming. */
function weigh(ctx: Push, own: Unit): void {
  const { at, first, shape } = own;
  chunks(ctx, own, (row, count, directory) => {
    const classes = [shape.wantedIn(0), ctx.buffer('classCosts')] as const;
    const weights = weightsAt(shape.data, first + row);
    ctx.kernels.margin_costs(count, directory, ...classes, weights, at('costs', 8) + row * 8);
  });
}

/** Sets the duals to the values that give weights of 0, and empties the list. */
function begin(ctx: Push, own: Unit): void {
  const { kernels, arena, seed } = ctx;
  const { unit, line, first, last, shape } = own;
  const duals = own.at('duals', shape.cells * 8);
  if (shape.together) {
    const bytes = shape.cells * 8;
    chunks(ctx, own, (row, count, directory) => {
      const costs = own.at('costs', 8) + row * 8;
      kernels.classes_begin(count, directory, shape.K, bytes, costs, duals + row * bytes);
    });
  } else arena.f64.fill(0, duals / 8, duals / 8 + last - first);
  arena.f64.fill(0, line / 8, line / 8 + lineBytes / 8);
  arena.f64[line / 8 + cell.limit] = Infinity;
  arena.f64[line / 8 + cell.random] = createPrng(seed, unit).uint32() || 1;
}

function measure(ctx: Push, own: Unit, { sides }: Of<'measure'>): void {
  const { arena, options, state } = ctx;
  const { unit, problem, partition, line, shape } = own;
  const { data, d, K, cells, bytes, width, together } = shape;
  arena.f64.fill(0, line / 8 + cell.loss, line / 8 + cell.passes);
  const side = sides[problem] ?? 0;
  const e = partOf(ctx, shape, unit);
  if (side !== 0) arena.f64.fill(0, e / 8, (e + bytes) / 8);
  const off = ctx.buffer('off') + partition * cells * 8;
  if (together) arena.f64.fill(0, off / 8, off / 8 + cells);
  const stride = heldStride(width) * 4;
  const held = own.at('held', stride) + (together ? 0 : problem * 4);
  const source = { storage: storageCode[data.storage], d, scale: data.scale };
  const labels = { K, rowBytes: cells * 8, wanted: shape.wantedIn(problem) };
  const loss = { squared: options.squared ? 1 : 0, epsilon: options.epsilon };
  const [w, list] = [ctx.buffer('point') + problem * bytes, own.at('list', 4)];
  const places = { w, line, list, off, side, e, stride, work: state.work };
  let listed = 0;
  chunks(ctx, own, (row, count, directory) => {
    const duals = own.at('duals', cells * 8) + row * cells * 8;
    const scores = held + row * stride;
    listed = call(ctx, together ? 'classes_measure' : 'margin_measure', {
      ...source,
      ...labels,
      ...loss,
      ...places,
      first: row,
      count,
      directory,
      listed,
      costs: own.at('costs', 8) + row * 8,
      mask: options.fold ? own.at('mask', 8) + row * 8 : 0,
      alpha: duals,
      beta: duals,
      held: scores,
      scores,
    });
  });
  arena.f64[line / 8 + cell.kept] = listed;
}

/** Shares the state of this unit's rows that one pass leaves to the next. */
function shareOwnRows(ctx: Push, { at, first, last, shape }: Unit, inside: boolean): void {
  const buffers = marginBuffers(ctx);
  for (const name of keptOfRows(inside)) {
    const { bytes = 0 } = buffers.find((buffer) => buffer.name === name) ?? {};
    const rowBytes = bytes / (shape.n * (ofProblems.includes(name) ? shape.problems : 1));
    ctx.share(name, at(name, rowBytes) - ctx.buffer(name), (last - first) * rowBytes);
  }
}

/** The worker's part of each phase, for one unit. */
const phases = {
  open,
  weigh,
  begin,
  sort: sortList,
  ascend,
  inside(ctx: Push, own: Unit, { calls }: Of<'inside'>): void {
    goInside(ctx, own, calls[own.problem]!);
  },
  measure,
  gather: (ctx: Push, own: Unit, { inside }: Of<'gather'>) => shareOwnRows(ctx, own, inside),
};

/** Shares a unit's results of a phase, except the per-row buffers. */
function shareUnit(ctx: Push, { unit, partition, problem, shape }: Unit, kind: Phase['kind']) {
  const { bytes, cells } = shape;
  ctx.share('lines', unit * lineBytes, lineBytes);
  if (kind === 'measure') ctx.share('off', partition * cells * 8, cells * 8);
  if (kind === 'inside') {
    ctx.share('grams', unit * gramBytes(shape), gramBytes(shape));
    ctx.share('besides', unit * 2 * bytes, 2 * bytes);
  }
  if (ctx.partitions === 1) {
    ctx.share('vector', problem * bytes, bytes);
    shareMotion(ctx, shape, problem);
  }
  if (kind !== 'begin') ctx.share('parts', unit * bytes, bytes);
}

/** Phases that deal with a partition's rows, not with a particular problem. */
const ofRows: ReadonlySet<Phase['kind']> = new Set(['open', 'weigh', 'gather']);

/** Runs a phase over a worker's units, and returns the parts that other hosts need. */
export function pushMargin(ctx: Push, work: Work): void {
  for (const unit of work.units) {
    const own = unitOf(ctx, unit);
    phases[work.kind](ctx, own, work as never);
    if (!ofRows.has(work.kind)) shareUnit(ctx, own, work.kind);
  }
}
