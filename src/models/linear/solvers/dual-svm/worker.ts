// The workers' side of models with a margin: each phase for one unit, a replica of a problem. The formulas are above
// the kernels in assembly/margin/.
import { sumBy } from '../../../../base/lists.ts';
import { createPrng } from '../../../../base/prng.ts';
import { sumPartitions } from '../../../../engine/program/partition-sums.ts';
import type { Context } from '../../../../engine/program/program.ts';
import { createRowReader } from '../../../../engine/dataset/rows/blocks.ts';
import {
  partitionRows,
  storageCode,
  unpackBytes,
  weightsAddress,
} from '../../../core/parallel/rows.ts';
import { call } from '../../../core/parallel/call.ts';
import { ascend, sortList } from './ascent.ts';
import { runSecondOrderStage } from './second-order.ts';
import { shareInterceptState } from './intercepts.ts';
import {
  cell,
  chunkRows,
  holdoutStride,
  listRowStateBuffers,
  unitRecordBytes,
  unitRecordAddress,
  marginBuffers,
  getShape,
  type MarginOptions,
  type Phase,
  type Work,
} from './layout.ts';
import { listSums } from './sums.ts';
import { type MarginState, type Push, type PhaseOfKind, type Unit, forEachChunk } from './unit.ts';
import { writeFoldMask } from '../../../core/inner-splits.ts';

export function startMargin(ctx: Context<MarginOptions>): MarginState {
  const shape = getShape(ctx);
  const { data, cells } = shape;
  const directory = ctx.buffer('directory');
  return {
    // Three padded arrays over a row's classes: scores, duals and indices.
    work: ctx.arena.allocate(unpackBytes(data, 3 * (cells * 8 + 32))),
    rows: createRowReader(ctx, data, { directory, grain: chunkRows(shape) }),
  };
}

/** Per-row buffers that have a separate section for each problem. */
const perProblemBuffers = ['list', 'duals', 'sides', 'scores'];

function createUnit(ctx: Push, problem: number, partition: number, term: Unit['term']): Unit {
  const shape = getShape(ctx);
  const { data, n } = shape;
  const unitIndex = problem * ctx.partitions + partition;
  const { first, last } = partitionRows(data.rows, ctx.partitions, partition);
  return {
    unit: unitIndex,
    problem,
    partition,
    shape,
    first,
    last,
    term,
    line: unitRecordAddress(ctx, unitIndex),
    at: (name, rowBytes) =>
      ctx.buffer(name) + (first + (perProblemBuffers.includes(name) ? problem * n : 0)) * rowBytes,
  };
}

/** Opens the row index and sums up the constants of the rows: once for each partition, for all problems. */
function open(ctx: Push, unit: Unit): void {
  const { kernels, arena, options, seed, state } = ctx;
  const { partition, first, last, shape } = unit;
  const { data, K } = shape;
  state.rows.open({ first, last });
  const sums = ctx.buffer('counts') + partition * (K + 2) * 8;
  arena.f64.fill(0, sums / 8, sums / 8 + K + 2);
  forEachChunk(ctx, unit, (row, count, directory) => {
    call(ctx, 'margin_open', {
      storage: storageCode[data.storage],
      count,
      directory,
      d: data.columns,
      scale: data.scale,
      wanted: shape.positiveClass(0),
      norms: unit.at('norms', 8) + row * 8,
      sums,
      work: state.work,
    });
    const weights = weightsAddress(data, first + row);
    if (options.task !== 'numbers') kernels.directory_weigh(count, directory, weights, sums + 16);
  });
  ctx.share('counts', partition * (K + 2) * 8, (K + 2) * 8);
  const { fold } = options;
  if (fold === undefined) return;
  const stride = holdoutStride(shape.width);
  const holdout = unit.at('held', stride * 4) / 4;
  arena.f32.fill(0, holdout, holdout + (last - first) * stride);
  writeFoldMask({ arena, kernels, seed }, fold, { first, last, mask: unit.at('mask', 8) });
}

/** Computes each row's cost from its class and its weight. Runs once for all problems, and again on resuming. */
function computeCosts(ctx: Push, unit: Unit): void {
  const { at, first, shape } = unit;
  forEachChunk(ctx, unit, (row, count, directory) => {
    const classes = [shape.positiveClass(0), ctx.buffer('classCosts')] as const;
    const weights = weightsAddress(shape.data, first + row);
    ctx.kernels.margin_costs(count, directory, ...classes, weights, at('costs', 8) + row * 8);
  });
}

/** Sets the duals to the values that give weights of 0, and empties the list. */
function begin(ctx: Push, unit: Unit): void {
  const { kernels, arena, seed } = ctx;
  const { unit: unitIndex, line, first, last, shape } = unit;
  const duals = unit.at('duals', shape.cells * 8);
  if (shape.together) {
    const bytes = shape.cells * 8;
    forEachChunk(ctx, unit, (row, count, directory) => {
      const costs = unit.at('costs', 8) + row * 8;
      kernels.classes_begin(count, directory, shape.K, bytes, costs, duals + row * bytes);
    });
  } else arena.f64.fill(0, duals / 8, duals / 8 + last - first);
  arena.f64.fill(0, line / 8, line / 8 + unitRecordBytes / 8);
  arena.f64[line / 8 + cell.limit] = Infinity;
  arena.f64[line / 8 + cell.random] = createPrng(seed, unitIndex).uint32() || 1;
}

function measure(ctx: Push, unit: Unit, { sides }: PhaseOfKind<'measure'>): void {
  const { arena, options, state } = ctx;
  const { problem, partition, line, shape } = unit;
  const { data, d, K, cells, bytes, width, together } = shape;
  arena.f64.fill(0, line / 8 + cell.loss, line / 8 + cell.passes);
  const side = sides[problem] ?? 0;
  const e = unit.term('parts');
  const imbalance = ctx.buffer('off') + partition * cells * 8;
  if (together) arena.f64.fill(0, imbalance / 8, imbalance / 8 + cells);
  const stride = holdoutStride(width) * 4;
  const holdout = unit.at('held', stride) + (together ? 0 : problem * 4);
  const source = { storage: storageCode[data.storage], d, scale: data.scale };
  const labels = { K, rowBytes: cells * 8, wanted: shape.positiveClass(problem) };
  const loss = { squared: options.squared ? 1 : 0, epsilon: options.epsilon };
  const [w, list] = [ctx.buffer('point') + problem * bytes, unit.at('list', 4)];
  const addresses = { w, line, list, off: imbalance, side, e, stride, work: state.work };
  let listed = 0;
  forEachChunk(ctx, unit, (row, count, directory) => {
    const duals = unit.at('duals', cells * 8) + row * cells * 8;
    const scores = holdout + row * stride;
    listed = call(ctx, together ? 'classes_measure' : 'margin_measure', {
      ...source,
      ...labels,
      ...loss,
      ...addresses,
      first: row,
      count,
      directory,
      listed,
      costs: unit.at('costs', 8) + row * 8,
      mask: options.fold ? unit.at('mask', 8) + row * 8 : 0,
      alpha: duals,
      beta: duals,
      held: scores,
      scores,
    });
  });
  arena.f64[line / 8 + cell.active] = listed;
}

/** Shares the state of this unit's rows that one pass leaves to the next. */
function shareRowState(ctx: Push, { at, first, last, shape }: Unit, inside: boolean): void {
  const buffers = marginBuffers(ctx);
  for (const name of listRowStateBuffers(inside)) {
    const { bytes = 0 } = buffers.find((buffer) => buffer.name === name) ?? {};
    const rowBytes = bytes / (shape.n * (perProblemBuffers.includes(name) ? shape.problems : 1));
    ctx.share(name, at(name, rowBytes) - ctx.buffer(name), (last - first) * rowBytes);
  }
}

/** The worker's part of each phase, for one unit. */
const phases = {
  open,
  weigh: computeCosts,
  begin,
  sort: sortList,
  ascend,
  inside(ctx: Push, unit: Unit, { calls }: PhaseOfKind<'inside'>): void {
    runSecondOrderStage(ctx, unit, calls[unit.problem]!);
  },
  measure,
  gather: (ctx: Push, unit: Unit, { inside }: PhaseOfKind<'gather'>) =>
    shareRowState(ctx, unit, inside),
};

/** Shares a unit's results of a phase, except its sums and per-row buffers. */
function shareUnit(
  ctx: Push,
  { unit: unitIndex, partition, problem, shape }: Unit,
  kind: Phase['kind'],
) {
  const { bytes, cells } = shape;
  ctx.share('lines', unitIndex * unitRecordBytes, unitRecordBytes);
  if (kind === 'measure') ctx.share('off', partition * cells * 8, cells * 8);
  if (ctx.partitions === 1) {
    ctx.share('vector', problem * bytes, bytes);
    shareInterceptState(ctx, shape, problem);
  }
}

/** Phases that deal with a partition's rows, not with a particular problem. */
const rowPhases: ReadonlySet<Phase['kind']> = new Set(['open', 'weigh', 'gather']);

/** Runs a phase over a worker's units, and sums their terms. */
export function pushMargin(ctx: Push, work: Work): void {
  const sums = listSums(ctx, work, work.problems);
  const runUnits = (partition: number, packed?: number) => {
    for (const problem of work.problems) {
      const unit = createUnit(ctx, problem, partition, (name) => {
        const sum = sums.find((each) => each.problem === problem && each.name === name);
        if (sum === undefined) return 0;
        return packed === undefined ? sum.at : packed + sum.offset;
      });
      phases[work.kind](ctx, unit, work as never);
      if (!rowPhases.has(work.kind)) shareUnit(ctx, unit, work.kind);
    }
  };
  if (ctx.partitions === 1) {
    for (const { name, at, bytes } of sums) {
      ctx.arena.wipe(at, bytes);
      ctx.share(name, at - ctx.buffer(name), bytes);
    }
    return runUnits(0);
  }
  const vector = { type: 'f64', length: sumBy(sums, ({ bytes }) => bytes) / 8 } as const;
  const terms = sumPartitions(ctx, vector, runUnits);
  if (vector.length > 0) ctx.allReduce({ ...vector, terms, into: ctx.buffer('packed') });
}
