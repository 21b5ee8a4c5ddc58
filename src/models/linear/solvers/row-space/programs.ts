// The change of basis between the columns of dense rows X and the space that they span. With X Xᵀ = L Lᵀ, the rows of L are
// those of X in the orthonormal basis Q = Xᵀ L⁻ᵀ. Weights w have the coordinates v = Qᵀ w, and v stands for w = Q v.
import { upTo } from '../../../../base/lists.ts';
import { indexBlocks } from '../../../../engine/dataset/rows/row-index.ts';
import { align } from '../../../../engine/memory/address.ts';
import { gramPanelsBytes } from '../../../../engine/memory/bindings/primal/gram.ts';
import { callKernel, f32, f64, i32 } from '../../../core/solver/buffers.ts';
import { defineState, Solver, type SolverSetup } from '../../../core/solver/solver.ts';
import type { Context } from '../../../../engine/program/program.ts';
import { factorBelow, factorInBlocks, rowBands, squareRows } from '../dense-gram.ts';

/** `weights`: the address of a row of `outputs` f32 for each column or coordinate; 0 if there are none. */
type Weights = Readonly<Record<'outputs' | 'weights', number>>;

const computeShape = <Options extends Weights>({ data, options }: SolverSetup<Options>) => ({
  ...options,
  n: data.rows,
  d: data.columns,
  stride: align(data.rows, 4),
  width: options.outputs === 1 ? 1 : align(options.outputs, 2),
});
type Shape = ReturnType<typeof computeShape<Weights>>;
type Driver = Pick<Context<unknown>, 'kernels' | 'poll'> & { readonly shape: Shape };

/** Converts `columns` rows between an f64 matrix and f32 weights. */
function transfer(
  ctx: Driver,
  operands: { stores: boolean; columns: number; x: Float64Array; model: Float32Array | number },
): void {
  const { outputs, width } = ctx.shape;
  const layout = { classes: outputs, width, ids: null, base: 0, stride: outputs };
  callKernel(ctx, 'weights_transfer', operands, layout);
}

/** Multiplies `matrix`, which has a row for each row of X, by L⁻¹ or L⁻ᵀ. `column`: scratch. */
function substitute(
  ctx: Driver,
  { matrix, column }: Readonly<Record<'matrix' | 'column', Float64Array>>,
  { factor, transposed }: Readonly<Record<'factor' | 'transposed', number>>,
): void {
  const [{ kernels }, { n, outputs, width, stride }] = [ctx, ctx.shape];
  for (const output of upTo(outputs)) {
    ctx.poll();
    const [cells, x] = [matrix.byteOffset + output * 8, column.byteOffset];
    kernels.rows_repack(n, 8, width * 8, 8, cells, x);
    kernels.factor_substitute(n, transposed, stride, factor, x);
    kernels.rows_repack(n, 8, 8, width * 8, x, cells);
  }
}

const reducer = new Solver({
  name: 'row-space',
  shape: computeShape<Weights>,
  buffers: ({ n, d, stride, width, outputs, weights }) => ({
    gram: f64(stride ** 2),
    floors: f64(stride),
    index: i32(4 * n),
    /** L, as rows of a data set. Kernels may read a vector beyond the last value. */
    rows: f32(n * stride + 16),
    given: f64(weights && (d + 1) * width),
    column: f64(n),
    coordinates: f32(weights && n * outputs),
  }),
  local: ({ n, width }) => ({ matrix: f64(n * width) }),
});

const getPanels = defineState(({ arena, shape }: typeof reducer.Worker) =>
  arena.allocate(gramPanelsBytes(shape.n)),
);

const square = reducer.parallelFor('square', (ctx, bands) => {
  const [{ n: order, d: columns }, directory] = [ctx.shape, ctx.buffers.index.byteOffset];
  squareRows(ctx, bands, { order, columns, directory, size: 8, panels: getPanels(ctx) });
});

const runBelow = reducer.parallelFor('factor', factorBelow);

/** `matrix` ← X `given` */
const score = reducer.task('score', { reads: ['given'] }, (ctx, { first, last, scan }) => {
  const [{ width }, { given: V, matrix }] = [ctx.shape, ctx.buffers];
  const Z = ctx.array('f64', (last - first + 3) * width);
  scan((chunk) => {
    callKernel(ctx, 'rows_multiply', { scale: 1, width, V, Z }, chunk);
    matrix.set(Z.subarray(0, chunk.count * width), chunk.row * width);
  });
});

/** The share of the diagonal that keeps the Gram matrix positive definite, also if rows are equal. */
const jitter = 1e-12;

/** Leaves the factor in `gram`, L in `rows`, and the `coordinates` of the given weights. */
export const rowSpaceProgram = reducer.program([], function* (ctx) {
  const { kernels, data, buffers } = ctx;
  const { n, d, stride, weights } = ctx.shape;
  const { gram, rows, given, matrix, coordinates } = buffers;
  indexBlocks(kernels, data, data.blocks, buffers.index.byteOffset);
  yield* square(ctx, rowBands);
  for (const i of upTo(n)) gram[i * (stride + 1)]! *= 1 + jitter;
  buffers.floors.fill(0);
  yield* factorInBlocks(ctx, { offset: 0, stride }, runBelow);
  ctx.arena.wipe(rows.byteOffset, rows.byteLength);
  for (const i of upTo(n)) {
    const [row, inverse] = [i * stride, gram[i * (stride + 1)]!];
    kernels.weights_narrow(1, i, 0, gram.byteOffset + row * 8, 0, rows.byteOffset + row * 4);
    rows[row + i] = inverse && 1 / inverse;
  }
  if (weights === 0) return;
  transfer(ctx, { stores: false, columns: d, x: given.fill(0), model: weights });
  yield* score(ctx);
  substitute(ctx, buffers, { factor: gram.byteOffset, transposed: 0 });
  transfer(ctx, { stores: true, columns: n, x: matrix, model: coordinates });
});

const expander = new Solver({
  name: 'row-space-weights',
  shape: computeShape<Weights & { readonly factor: number }>,
  buffers: ({ n, d, width, outputs }) => ({
    matrix: f64(n * width),
    column: f64(n),
    sums: f64((d + 1) * width),
    expanded: f32(d * outputs),
  }),
});

/** `sums` ← Xᵀ `matrix` */
const combine = expander.task(
  'combine',
  { reads: ['matrix'], sums: 'sums' },
  (ctx, { scan, term: G }) => {
    const { width } = ctx.shape;
    scan((chunk) => {
      const U = ctx.buffers.matrix.subarray(chunk.row * width);
      callKernel(ctx, 'rows_multiply_transposed', { scale: 1, width, squared: 0, U, G }, chunk);
    });
  },
);

/** Leaves the weights that the given coordinates stand for in `expanded`. `factor`: the other program's `gram`. */
export const rowSpaceWeightsProgram = expander.program([], function* (ctx) {
  const [{ n, d, factor, weights }, { matrix, sums, expanded }] = [ctx.shape, ctx.buffers];
  transfer(ctx, { stores: false, columns: n, x: matrix.fill(0), model: weights });
  substitute(ctx, ctx.buffers, { factor, transposed: 1 });
  yield* combine(ctx);
  transfer(ctx, { stores: true, columns: d, x: sums, model: expanded });
});
