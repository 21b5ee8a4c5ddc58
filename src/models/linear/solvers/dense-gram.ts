// The Gram matrix of dense rows and its Cholesky factor, in f64, as parallel loops. A solver that registers them has the
// buffers `gram` and `floors` of assembly/primal/factor.ts.
import type { Range } from '../../../base/ranges.ts';
import { align } from '../../../engine/memory/address.ts';
import { PANEL_DEPTH } from '../../../engine/memory/bindings/primal/gram.ts';
import type { Context } from '../../../engine/program/program.ts';
import type { TaskSteps } from '../../core/solver/solver.ts';

type GramContext = Pick<Context<unknown>, 'arena' | 'kernels' | 'poll'> & {
  readonly buffers: Readonly<Record<'gram' | 'floors', Float64Array>>;
};

/** The triangle is divided among threads in this many bands of equal area. */
export const rowBands = 64;

/** `order` rows of f32, by their index entries. `size`: bytes of a value in the thread's `panels`. */
type IndexedRows = Readonly<Record<'order' | 'columns' | 'directory' | 'size' | 'panels', number>>;

/** Writes some bands of the rows' products with each other to `gram`. */
export function squareRows(
  { arena, kernels, buffers, poll }: GramContext,
  bands: Range,
  { order, columns, directory, size, panels }: IndexedRows,
): void {
  const stride = align(order, 4);
  const [first = 0, last = 0] = [bands.first, bands.last].map((band) =>
    align(Math.ceil(order * Math.sqrt(band / rowBands)), 4),
  );
  const locate = (row: number) => buffers.gram.byteOffset + row * stride * 8;
  arena.wipe(locate(first), locate(last) - locate(first));
  for (let left = 0; first < last && left < columns; left += PANEL_DEPTH) {
    const depth = Math.min(PANEL_DEPTH, columns - left);
    kernels.panel_columns(Math.min(last, order), left, depth, directory, size, panels);
    if (size === 4) kernels.panel_quantize(Math.min(last, order), depth, panels);
    for (let top = first; top < last; top += 128) {
      poll();
      kernels.panel_square(
        top,
        Math.min(last, top + 128),
        depth,
        size,
        panels,
        stride,
        locate(top),
      );
    }
  }
}

/** Columns of the factor that take one clock. */
const blockColumns = 64;

/** A square part of `gram`. */
export type Matrix = { readonly offset: number; readonly stride: number };
type Panel = [matrix: Matrix, left: number];

function factorBlock(
  { kernels, buffers: { gram, floors } }: GramContext,
  [{ offset, stride }, left]: Panel,
  first: number,
): void {
  const [last, right] = [Math.min(stride, first + blockColumns), left + blockColumns];
  const at = gram.byteOffset + offset * 8;
  kernels.factor_block(first, last, left, right, floors.byteOffset, stride, at);
}

/** The loop over the blocks below a diagonal one. */
export function factorBelow(ctx: GramContext, { first, last }: Range, panel: Panel): void {
  for (let block = first; block < last; block++) {
    ctx.poll();
    factorBlock(ctx, panel, panel[1] + (block + 1) * blockColumns);
  }
}

/** Factorizes a matrix in place. `runBelow`: the solver's task for `factorBelow`. */
export function* factorInBlocks<Driver extends GramContext>(
  ctx: Driver,
  matrix: Matrix,
  runBelow: (ctx: Driver, count: number, panel: Panel) => TaskSteps<unknown>,
): TaskSteps<void> {
  for (let left = 0; left < matrix.stride; left += blockColumns) {
    factorBlock(ctx, [matrix, left], left);
    yield* runBelow(ctx, Math.ceil((matrix.stride - left) / blockColumns) - 1, [matrix, left]);
  }
}
