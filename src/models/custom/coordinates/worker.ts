// The workers' side of a coordinate method: each step over one partition.
import { workerPartitions } from '../../../base/assignment.ts';
import { formatExcerpt, SystemError } from '../../../base/errors.ts';
import { splitRange, type Range } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { sampleRows } from '../../../engine/dataset/rows/samples.ts';
import { getInternalKernels } from '../../../engine/program/internals.ts';
import { requireSync } from '../../../engine/program/module.ts';
import { sumPartitions } from '../../../engine/program/partition-sums.ts';
import { rangeItems } from '../../core/parallel/phases.ts';
import type { TypedPushContext, TypedStartContext } from '../../core/solver/typed-program.ts';
import { computeColumnProducts } from '../../linear/shared/column-products.ts';
import { addColumns, computeColumnMoments } from '../../linear/shared/columns.ts';
import { selectKernelContext } from '../scheduled.ts';
import {
  allocatePadded,
  centreColumns,
  listRanges,
  loadPart,
  measureColumns,
  type Part,
} from './parts.ts';
import { PartView } from './push-context.ts';
import type { AnyCoordinates, Options, PartialContext } from './types.ts';
import { centresColumns, listCentres, listVariables, type Buffers } from './variables.ts';

type OpenPart = { readonly part: Part; readonly view: PartView & PartialContext<Options, unknown> };

export function startWorker(method: AnyCoordinates, ctx: TypedStartContext<Options, Buffers>) {
  const { arena, scratch, poll } = ctx;
  const internal = { arena, scratch, poll, kernels: getInternalKernels(ctx) };
  const [numbers, floats] = [
    allocatePadded(internal, 'i32', 2),
    allocatePadded(internal, 'f64', 2),
  ];
  return {
    method,
    internal,
    cells: { numbers, floats },
    /** For `computeColumnProducts`, which uses them only for columns. */
    marks: allocatePadded(internal, 'i32', (ctx.data as Samples).columns + 1).byteOffset,
    variables: listVariables(method, ctx),
    centres: new Float64Array(0) as Float64Array,
    parts: new Map<number, OpenPart>(),
    user: requireSync(method.start?.(selectKernelContext(ctx)), 'start'),
  };
}
export type WorkerState = ReturnType<typeof startWorker>;
type Worker = TypedPushContext<Options, WorkerState, Buffers>;

/** Adds up what `fill` writes for each partition that has data. */
function sumParts(ctx: Worker, into: Float64Array, fill: (part: Part, at: number) => void): void {
  const vector = { type: 'f64', length: into.length } as const;
  const terms = sumPartitions(ctx, vector, (partition, at) => {
    const part = ctx.state.parts.get(partition)?.part;
    if (part !== undefined) fill(part, at);
  });
  ctx.allReduce({ ...vector, terms, into: into.byteOffset });
}

/** Loads a worker's partitions. */
function open(ctx: Worker, worker: number): void {
  const [{ method, internal, cells, parts, user }, data] = [ctx.state, ctx.data as Samples];
  const ranges = listRanges(method, ctx);
  for (const partition of rangeItems(workerPartitions(ctx.hosts, ctx.partitions, worker))) {
    const range = ranges[partition]!;
    if (range.first === range.last) continue;
    const part = loadPart(internal, method, { data, range });
    const common = { ...selectKernelContext<Options, Samples>(ctx), state: user };
    const view = Object.assign(new PartView({ ctx: internal, part, cells }), common);
    parts.set(partition, { part, view });
  }
  if (centresColumns(method))
    sumParts(ctx, ctx.buffers['#moments'], ({ columns }, at) =>
      measureColumns(internal, columns, at),
    );
}

/** Centres the columns, and adds up the squares of each vector. */
function measure(ctx: Worker): void {
  const { state, buffers } = ctx;
  state.centres = listCentres(buffers['#moments'], ctx.data as Samples);
  sumParts(ctx, buffers['#squaredNorms'], ({ columns }, squares) => {
    centreColumns(state.internal, columns, state.centres);
    computeColumnMoments(state.internal, columns, { sums: 0, squares });
  });
}

/** Computes the scores afresh from the values. So they have no history, and a checkpoint does not need them. */
function resetScores(ctx: Worker, partition: number): void {
  const { columns, scores, labels, range } = ctx.state.parts.get(partition)!.part;
  const a = ctx.buffers['#values'].byteOffset;
  addColumns(ctx.state.internal, columns, { list: 'all', a, v: scores.fill(0).byteOffset });
  if (labels === undefined) {
    ctx.buffers['#weights'].set(scores, range.first);
    ctx.shareArray(ctx.buffers['#weights'].subarray(range.first, range.last));
    return;
  }
  labels.residuals.set(labels.y);
  ctx.kernels.f64_axpy(scores.length, -1, scores.byteOffset, labels.residuals.byteOffset);
}

/** The sum of the losses of a partition of the rows. */
function sumLoss(ctx: Worker, partition: number): number {
  const [{ method, parts }, data] = [ctx.state, ctx.data as Samples];
  const row = { score: 0, y: 0, options: ctx.options, data };
  let sum = 0;
  const add = (score: number, y: number) => {
    row.score = score;
    row.y = y;
    sum += requireNumber(method.loss!(row), 'loss');
  };
  if (method.variables === 'rows') {
    const weights = ctx.buffers['#weights'];
    const range = splitRange(data.rows, ctx.partitions, partition);
    for (const sample of sampleRows(ctx.arena, data, range))
      add(sample.dot(weights) + (weights[data.columns] ?? 0), sample.y);
  } else {
    const part = parts.get(partition)?.part;
    part?.scores.forEach((score, i) => add(score, part.labels!.y[i]!));
  }
  return sum;
}

/** @throws ERR_PROGRAM */
export function requireNumber(result: unknown, name: string): number {
  if (typeof result === 'number') return result;
  throw new SystemError(
    'ERR_PROGRAM',
    `${name} must return a number, got ${formatExcerpt(result)}`,
  );
}

/** A number as it is, and a copy of a list of numbers. @throws ERR_PROGRAM for anything else */
export function toNumbers(result: unknown, name: string): number | number[] {
  if (typeof result === 'number') return result;
  const isList = Array.isArray(result) || ArrayBuffer.isView(result);
  const list = isList ? Array.from(result as ArrayLike<unknown>) : undefined;
  if (list?.every((value) => typeof value === 'number')) return list;
  const rule = `${name} must return a number, or a flat list of numbers`;
  throw new SystemError('ERR_PROGRAM', `${rule}, got ${formatExcerpt(requireSync(result, name))}`);
}

function copyList({ array }: Worker, vectors: readonly number[]) {
  const list = array('i32', vectors.length);
  list.set(vectors);
  return { at: list.byteOffset, count: vectors.length };
}

/** The changes of values that the workers have not applied yet. */
export type Changes = { readonly vectors: number[]; readonly amounts: number[] };

function applyChanges(ctx: Worker, { columns, scores, labels }: Part, changes: Changes): void {
  const [list, amounts] = [
    copyList(ctx, changes.vectors),
    ctx.array('f64', changes.amounts.length),
  ];
  const a = amounts.byteOffset;
  amounts.set(changes.amounts);
  addColumns(ctx.state.internal, columns, { list, a, v: scores.byteOffset });
  if (labels === undefined) return;
  changes.amounts.forEach((amount, k) => (amounts[k] = -amount));
  addColumns(ctx.state.internal, columns, { list, a, v: labels.residuals.byteOffset });
}

export type PushRequest = { readonly picked: readonly number[]; readonly changes: Changes };

/** Applies the changes, and returns the partial result of each picked variable. */
function push(ctx: Worker, partition: number, { picked, changes }: PushRequest) {
  const { method, variables, parts } = ctx.state;
  const { part, view } = parts.get(partition)!;
  if (changes.vectors.length > 0) applyChanges(ctx, part, changes);
  return picked.map((variable) => {
    view.select(variable, variables.listVectors(variable));
    return toNumbers(method.push(view), 'push');
  });
}

/** The dot products of the vectors at the positions `some` of a list with all of its vectors. */
function multiply(
  ctx: Worker,
  partition: number,
  { vectors, some }: { readonly vectors: readonly number[]; readonly some: Range },
): number[] {
  const { internal, parts, cells, marks, centres } = ctx.state;
  const { columns, column, directory } = parts.get(partition)!.part;
  const out = ctx.array('f64', (some.last - some.first) * vectors.length);
  // The stored rows are not centred, and lack the intercept's ones.
  const differs = centres.length > 0 && vectors.some((vector) => centres[vector] !== 0);
  const work = { columns, column, directory: differs ? 0 : directory, cell: cells.floats, marks };
  computeColumnProducts(internal, work, {
    list: copyList(ctx, vectors),
    some,
    out: out.byteOffset,
  });
  return Array.from(out);
}

export const phases = { open, measure, resetScores, sumLoss, push, multiply };
