// The workers' side of coordinate descent by phases: each step over one partition of the rows. The formulas of the
// kernels are in assembly/linear/phases.ts.
import { assert } from '../../../../base/assert.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import type { PushContext } from '../../../../engine/program/program.ts';
import { runPartitionTask } from '../../../core/parallel/phases.ts';
import { buildRowIndex, partitionRows } from '../../../core/parallel/rows.ts';
import { locateColumn, type Columns } from '../../shared/column-file.ts';
import { measurePairs } from './audit.ts';
import {
  addColumns,
  computeColumnDots,
  computeColumnMoments,
  loadColumns,
} from '../../shared/columns.ts';
import {
  auditCells,
  cell,
  cellCount,
  isWeighted,
  getPhasesShape,
  locateSlot,
  type PhasesOptions,
} from './layout.ts';
import { call } from '../../../core/parallel/call.ts';
import type {
  PhaseRange,
  MomentsRequest,
  DualPoint,
  PhaseStep,
  PhaseWork,
  AuditRequest,
} from './phase.ts';

/** One partition: its columns, and vectors over its rows. */
type Part = {
  readonly columns: Columns;
  /** `at`: the row index of the sparse rows. `slots`: one i32 per variable, 0 except while `computeProducts` runs. */
  readonly rows: { readonly at: number; readonly slots: number };
  /** Targets: numbers, or ±1 for classes. */
  readonly y: number;
  /** Scores without their offset. For the squared loss, the targets are subtracted. */
  readonly z: number;
  /** Address of the row weights, or 0 if all are 1. */
  readonly weights: number;
  /** Slopes of the loss. For the squared loss they are the vector z itself. */
  readonly g: number;
  /** A vector over the rows for temporary use: all zeros before and after each use. */
  readonly column: number;
};

export type PhasesState = { readonly parts: Map<number, Part> };
type PhasesContext = PushContext<PhasesOptions, PhasesState>;

const cellsAddress = (ctx: PhasesContext, p: number) => ctx.buffer('cells') + p * cellCount * 8;
const gradientAddress = (ctx: PhasesContext, p: number) =>
  ctx.buffer('gradients') + p * getPhasesShape(ctx).variables * 8;

function clear(ctx: PhasesContext, at: number, count: number): number {
  ctx.arena.f64.fill(0, at / 8, at / 8 + count);
  return at;
}

function getPart(ctx: PhasesContext, p: number): Part {
  const part = ctx.state.parts.get(p);
  assert(part !== undefined, 'a partition stays with the worker that opened it');
  return part;
}

/** Memory for the slots of sparse rows. All partitions of this worker share it, as only one is used at a time. */
function allocateSlots(ctx: PhasesContext, { dense, columns }: Columns): number {
  if (dense || getPhasesShape(ctx).candidates === 0) return 0;
  const [existing] = ctx.state.parts.values();
  if (existing !== undefined) return existing.rows.slots;
  const at = ctx.arena.allocate(columns * 4);
  ctx.arena.i32.fill(0, at / 4, at / 4 + columns);
  return at;
}

/** Opens the columns of partition p; adds up each column, and the targets. */
function start(ctx: PhasesContext, p: number): void {
  const { arena, kernels, state, options } = ctx;
  const data = ctx.data as Samples;
  const range = partitionRows(data.rows, ctx.partitions, p);
  const columns = loadColumns(ctx, data, range);
  const directory = buildRowIndex(ctx, data, range);
  const vector = () => clear(ctx, arena.allocate(columns.length * 8 + 16), columns.length + 2);
  const [y, z, column] = [vector(), vector(), vector()];
  const g = options.loss === 'square' ? z : vector();
  const weights = isWeighted(options) ? vector() : 0;
  const rows = { at: directory.at, slots: allocateSlots(ctx, columns) };
  state.parts.set(p, { columns, rows, y, z, weights, g, column });
  kernels.phase_targets(data.labels === 'number' ? 1 : 0, columns.rows, directory.at, y);
  kernels.phase_square_sums(columns.rows, 0, z, y, clear(ctx, cellsAddress(ctx, p), cellCount));
  computeColumnMoments(ctx, columns, { sums: gradientAddress(ctx, p), squares: 0 });
}

/** Resets the scores to w = 0. For the squared loss, the centred targets are subtracted. */
function reset(ctx: PhasesContext, p: number, { mean = 0 }: { readonly mean?: number }): void {
  const { columns, y, z } = getPart(ctx, p);
  if (ctx.options.loss === 'square') ctx.kernels.phase_residuals(columns.rows, mean, y, z);
  else clear(ctx, z, columns.rows);
}

const readClassWeights = (ctx: PhasesContext) => {
  const at = ctx.buffer('classWeights') / 8;
  return [ctx.arena.f64[at] ?? 1, ctx.arena.f64[at + 1] ?? 1] as const;
};

/** Adds up the weighted squares of each column about its mean. */
function sumSquares(ctx: PhasesContext, p: number, point: { readonly mean: number }): void {
  const { columns, weights, y } = getPart(ctx, p);
  reset(ctx, p, point);
  const out = { centres: ctx.buffer('means'), sums: 0, squares: gradientAddress(ctx, p) };
  if (weights === 0) return computeColumnMoments(ctx, columns, out);
  ctx.kernels.phase_row_weights(columns.rows, ...readClassWeights(ctx), y, weights);
  // The kernel adds up the row weights Σ w in the cell for slopes.
  const sums = clear(ctx, cellsAddress(ctx, p), cellCount);
  ctx.kernels.phase_square_sums(columns.rows, 0, y, weights, sums);
  const total = ctx.arena.f64[sums / 8 + cell.slopes] ?? 0;
  computeColumnMoments(ctx, columns, { ...out, weights, total });
}

/**
 * Computes the dot product of each new candidate's column with every candidate's column: `newCount` × `count` values.
 * It takes the cheaper of two ways: scanning the columns of all candidates, or scanning the rows in which the new
 * candidate occurs. So a rare column costs only its own few rows.
 */
function computeProducts(ctx: PhasesContext, p: number, { count, newCount }: MomentsRequest): void {
  const { columns, rows, column } = getPart(ctx, p);
  const { i32, f64 } = ctx.arena;
  const list = ctx.buffer('candidates');
  const out = ctx.buffer('moments') + p * newCount * count * 8;
  const entries = (k: number) => {
    const whole = { count: columns.rows, at: 0 };
    return columns.dense ? whole : locateColumn(ctx, columns, i32[list / 4 + k] ?? 0);
  };
  let totalEntries = 0;
  for (let k = 0; k < count; k++) totalEntries += entries(k).count;
  const rowLength = columns.nonzeros / Math.max(1, columns.rows);
  const one = ctx.scratch.at;
  const slots = rows.slots;
  if (!columns.dense) ctx.kernels.phase_mark(count, list, slots, 1);
  for (let k = 0; k < newCount; k++) {
    const to = out + k * count * 8;
    const candidate = entries(k);
    if (!columns.dense && candidate.count * rowLength < totalEntries) {
      ctx.kernels.phase_products(count, candidate.count, candidate.at, rows.at, slots, to);
      continue;
    }
    const single = { list: { at: list + k * 4, count: 1 }, a: one, v: column };
    f64[one / 8] = 1;
    addColumns(ctx, columns, single);
    computeColumnDots(ctx, columns, { list: { at: list, count }, v: column, out: to });
    // Subtracting the column again leaves exact zeros.
    f64[one / 8] = -1;
    addColumns(ctx, columns, single);
  }
  if (!columns.dense) ctx.kernels.phase_mark(count, list, slots, 0);
}

const getPhaseList = (ctx: PhasesContext, phase: number) => {
  const { list } = locateSlot(ctx, phase);
  return { at: list.at + 4, count: ctx.arena.i32[list.at / 4] ?? 0 };
};

function applyChanges(ctx: PhasesContext, { columns, z }: Part, { from, to }: PhaseRange): void {
  for (let phase = from; phase < to; phase++) {
    const { changes } = locateSlot(ctx, phase);
    addColumns(ctx, columns, { list: getPhaseList(ctx, phase), a: changes.at, v: z });
  }
}

function computeSlopes(
  ctx: PhasesContext,
  { columns, y, z, g }: Part,
  { t, s0, s1 }: DualPoint,
  sums: number,
) {
  const [c0, c1] = readClassWeights(ctx);
  call(ctx, 'phase_logistic_slopes', { n: columns.rows, t, c0, c1, s0, s1, y, z, g, sums });
}

function runPhase(
  ctx: PhasesContext,
  p: number,
  work: PhaseStep & { readonly kind: 'phase' },
): void {
  const part = getPart(ctx, p);
  applyChanges(ctx, part, work);
  const { size } = getPhasesShape(ctx);
  const { sums: locateSums, line } = locateSlot(ctx, work.phase);
  const { at, offset } = locateSums(p);
  const sums = clear(ctx, at + size * 8, cellCount);
  if (ctx.options.loss === 'logistic') computeSlopes(ctx, part, { t: work.t, s0: 1, s1: 1 }, sums);
  computeColumnDots(ctx, part.columns, { list: getPhaseList(ctx, work.phase), v: part.g, out: at });
  ctx.share('sums', offset, line);
}

function measure(ctx: PhasesContext, p: number, work: DualPoint & PhaseRange): void {
  const part = getPart(ctx, p);
  applyChanges(ctx, part, work);
  const sums = clear(ctx, cellsAddress(ctx, p), cellCount);
  if (ctx.options.loss === 'logistic') computeSlopes(ctx, part, work, sums);
  else ctx.kernels.phase_square_sums(part.columns.rows, work.t, part.y, part.z, sums);
}

function computeGradient(ctx: PhasesContext, p: number, at: DualPoint): void {
  const part = getPart(ctx, p);
  const { loss } = ctx.options;
  if (loss === 'logistic')
    computeSlopes(ctx, part, at, clear(ctx, cellsAddress(ctx, p), cellCount));
  computeColumnDots(ctx, part.columns, { list: 'all', v: part.g, out: gradientAddress(ctx, p) });
}

function computeEntropy(ctx: PhasesContext, p: number, { s }: { readonly s: number }): void {
  const { columns, y, g } = getPart(ctx, p);
  const cells = cellsAddress(ctx, p) / 8;
  const [c0, c1] = readClassWeights(ctx);
  ctx.arena.f64[cells] = ctx.kernels.phase_logistic_entropy(columns.rows, s, c0, c1, y, g);
}

/** Adds the weights in `out` to the scores. */
function begin(ctx: PhasesContext, p: number): void {
  const { columns, z } = getPart(ctx, p);
  addColumns(ctx, columns, { list: 'all', a: ctx.buffer('out'), v: z });
}

function audit(ctx: PhasesContext, p: number, { count, newCount }: AuditRequest): void {
  const out = ctx.buffer('audit') + p * auditCells(getPhasesShape(ctx)) * 8;
  measurePairs(ctx, getPart(ctx, p), { count, newCount, list: ctx.buffer('candidates'), out });
}

const steps = {
  start: { run: start, writes: ['cells', 'gradients'] },
  squares: { run: sumSquares, writes: ['cells', 'gradients'] },
  reset: { run: reset, writes: [] },
  begin: { run: begin, writes: [] },
  moments: { run: computeProducts, writes: ['moments'] },
  audit: { run: audit, writes: ['audit'] },
  phase: { run: runPhase, writes: [] },
  measure: { run: measure, writes: ['cells'] },
  gradient: { run: computeGradient, writes: ['cells', 'gradients'] },
  entropy: { run: computeEntropy, writes: ['cells'] },
};

export const pushPhase = (ctx: PhasesContext, work: PhaseWork): void =>
  runPartitionTask(ctx, steps, work, {
    cells: cellCount * 8,
    gradients: getPhasesShape(ctx).variables * 8,
    audit: auditCells(getPhasesShape(ctx)) * 8,
    moments: work.kind === 'moments' ? work.newCount * work.count * 8 : 0,
  });
