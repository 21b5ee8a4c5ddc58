// A worker's view of one partition in the Newton solver: slices of its rows, and the addresses of its vectors and sums.
import type { PushContext } from '../../../../engine/program/program.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import { visitRows, type RowReader } from '../../../../engine/dataset/rows/blocks.ts';
import { partitionRows, storageCode, weightsAddress } from '../../../core/parallel/rows.ts';
import type { ShardState } from './exchange.ts';
import { sumsRecordBytes } from '../../shared/sums.ts';
import { losses } from './losses.ts';
import { getShape, type NewtonOptions, type Phase } from './layout.ts';

export type NewtonWorkerState = ShardState & {
  /** Scratch for kernels. With sharded vectors it is reallocated once the partitions' columns are counted. */
  work: number;
  readonly rows: RowReader;
};
export type Push = PushContext<NewtonOptions, NewtonWorkerState>;
export type PhaseOfKind<Kind extends Phase['kind']> = Extract<Phase, { kind: Kind }>;

/** Rows per kernel call: about a millisecond of work. */
export const chunkRows = 2048;

type Slice = {
  readonly row: number;
  readonly count: number;
  readonly head: RowArguments;
  readonly directory: number;
  readonly z: number;
  /** Address of the rows' curvatures, or of their probabilities for a softmax. */
  readonly h: number;
};

/** Address of a row's curvature, or of its probabilities for a softmax. The row is in partition p. */
function curvatureAddress(ctx: Push, p: number, row: number): number {
  const { classes } = ctx.options;
  if (classes === undefined) return ctx.buffer('h') + row * 8;
  const { n, width } = getShape(ctx);
  const { first } = partitionRows(n, ctx.partitions, p);
  const probabilities = ctx.pieces('chances');
  return probabilities.has(p) ? probabilities.at(p) + (row - first) * width * 4 : 0;
}

/** Calls `visit` with slices of partition p's rows, in order. */
export function forEachSlice(ctx: Push, p: number, visit: (slice: Slice) => void): void {
  const { data } = getShape(ctx);
  const { storage, columns, scale } = data;
  const range = partitionRows(data.rows, ctx.partitions, p);
  const usedColumns = ctx.state.columns.get(p)?.all ?? columns;
  visitRows(ctx.state.rows, range, ({ first: row, last, directory }) => {
    ctx.poll();
    const count = last - row;
    const head = [storageCode[storage], count, directory, usedColumns, scale] as const;
    const z = ctx.buffer('z') + row * 8;
    visit({ row, count, directory, head, z, h: curvatureAddress(ctx, p, row) });
  });
}

export const sumsAddress = (ctx: Push, p: number) => ctx.buffer('sums') + p * sumsRecordBytes;

/** Addresses of partition p's input vector and of its partial sums. Each has `bytes` bytes; sums are `apart` bytes apart. */
export function locateRowVectors(ctx: Push, p: number, count = 1) {
  const { bytes, width } = getShape(ctx);
  const vector = ctx.buffer('vector');
  const columns = ctx.state.columns.get(p);
  if (columns === undefined) {
    return { vector, parts: ctx.buffer('parts') + p * count * bytes, bytes, apart: bytes };
  }
  const { seen, summed, all } = columns;
  ctx.arena.copy(seen + all * width * 8, vector, bytes);
  // A second sum goes to the start of the scratch, which kernels need only to unpack dense rows.
  const apart = ctx.state.work - summed;
  return { vector: seen, parts: summed, bytes: (all + 1) * width * 8, apart };
}

export function beginSums(ctx: Push, p: number, count = 1) {
  const vectors = locateRowVectors(ctx, p, count);
  for (let i = 0; i < count; i++) ctx.arena.wipe(vectors.parts + i * vectors.apart, vectors.bytes);
  return vectors;
}

/**
 * With sharded vectors, copies the intercept's sums to where the scheduler gets them from. A second sum replaces the
 * input vector, which every phase gets anew.
 */
export function endSums(ctx: Push, p: number, count = 1): void {
  const columns = ctx.state.columns.get(p);
  if (columns === undefined) return;
  const { seen, summed, all, width } = columns;
  const bytes = width * 8;
  const intercepts = ctx.buffer('parts') + p * count * bytes;
  ctx.arena.copy(intercepts, summed + all * bytes, bytes);
  if (count === 1) return;
  ctx.arena.copy(intercepts + bytes, ctx.state.work + all * bytes, bytes);
  ctx.arena.copy(seen, ctx.state.work, all * bytes);
}

/** Address of partition p's row index, and its number of rows. */
export function locateRows(ctx: Push, p: number) {
  const { first, last } = partitionRows(getShape(ctx).n, ctx.partitions, p);
  return { directory: ctx.buffer('directory') + first * 16, count: last - first };
}

/**
 * Kernel arguments for a machine's loss, with the addresses of the row weights and offsets from `row` on. Undefined
 * for the logistic loss on unweighted rows.
 */
export function getLossArgs({ data, options }: Push, row: number, machine: number) {
  const samples = data as Samples;
  const { weights, offsets, first } = samples;
  const { loss } = options;
  if (loss === undefined && weights === undefined) return undefined;
  const { code, shape } = loss ?? { code: losses.logistic, shape: 0 };
  const added = offsets === undefined ? 0 : offsets + (row - first) * 8;
  return {
    loss: code,
    shape: shape + machine,
    weights: weightsAddress(samples, row),
    offsets: added,
  };
}

type RowArguments = readonly [number, number, number, number, number];
