// A worker's memory: the scores and curvatures of its rows, and scratch for one chunk of them.
import { align } from '../../../../engine/memory/address.ts';
import { viewArray } from '../../../../engine/memory/arrays.ts';
import { defineState } from '../../../core/solver/solver.ts';
import type { Rows, Shape, Worker } from './layout.ts';
import { lossSumNames } from './state.ts';
import { gramPanelsBytes } from '../../../../engine/memory/bindings/primal/gram.ts';
import { lossWorkBytes } from '../../../../engine/memory/bindings/primal/losses.ts';
import { hessianWorkBytes } from '../../../../engine/memory/bindings/primal/products.ts';

export const countPanelBytes = ({ data, maxFeatures, maxRows }: Shape): number =>
  gramPanelsBytes(Math.max(data.storage === 'csr' ? 0 : maxFeatures, maxRows));

/** Bytes of a vector for the f32 Hessian-vector product; 0 where that does not apply. */
export const countNarrowBytes = ({ data, columns, width }: Shape): number =>
  data.storage === 'f32' ? 4 * (width > 1 ? columns * align(width, 4) : align(columns, 4)) : 0;

export const countRowBytes = ({ width, scoreCopies, hasMultipliers }: Shape): number =>
  width * (4 + 8 * scoreCopies + (hasMultipliers ? 8 : 0));

function createMemory({ arena, shape, data }: Worker) {
  const cells = (shape.chunkRows + 4) * shape.width;
  const { length } = lossSumNames;
  return {
    Z: arena.allocate(cells * 8),
    U: arena.allocate(cells * 8),
    H: arena.allocate(cells * 4),
    change: arena.allocate(cells * 8),
    /** Scores of several classes, with their offsets. */
    shifted: data.offsets !== undefined && shape.classes > 1 ? arena.allocate(cells * 8) : 0,
    work: arena.allocate(Math.max(lossWorkBytes(shape.chunkRows), hessianWorkBytes(shape.width))),
    /** Two vectors in f32. */
    narrow: arena.allocate(2 * countNarrowBytes(shape)),
    kept: arena.allocate(shape.chunkRows * 16),
    panels: arena.allocate(countPanelBytes(shape)),
    sums: viewArray(arena, 'f64', { at: arena.allocate(length * 8), length }),
    partitions: [] as number[],
  };
}

export const getMemory = defineState(createMemory);

/** Address of a row's values in the problem's `multipliers`. */
export const locateGiven = ({ options, data, shape }: Worker, row: number): number =>
  options.multipliers! + (row - data.first) * shape.outputs * 8;

export function allocateRows(ctx: Worker, { index, first, last }: Rows): void {
  const { width, outputs, hasMultipliers, savesStarts } = ctx.shape;
  const multiplierBytes = hasMultipliers ? (last - first) * width * 8 : 0;
  const bytes = (last - first) * countRowBytes(ctx.shape) - multiplierBytes;
  getMemory(ctx).partitions[index] = ctx.arena.allocate(bytes);
  if (hasMultipliers) ctx.pieces('multipliers').make(index, multiplierBytes + 16);
  if (savesStarts)
    ctx.pieces('starts').lay(index, (last - first) * outputs * 8, locateGiven(ctx, first));
}

/** Addresses of a row's values. `previous`: its scores at the evaluation before the last. */
export function locateRow(ctx: Worker, { index, first, last }: Rows, row: number) {
  const { width, scoreCopies, hasMultipliers } = ctx.shape;
  const [at, cell] = [getMemory(ctx).partitions[index]!, (row - first) * width];
  const scoreBytes = (last - first) * width * 8;
  return {
    scores: at + cell * 8,
    previous: at + scoreBytes + cell * 8,
    curvature: at + scoreCopies * scoreBytes + cell * 4,
    multipliers: hasMultipliers ? ctx.pieces('multipliers').at(index) + cell * 8 : 0,
  };
}
