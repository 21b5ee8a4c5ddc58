// Turns rows into RBF similarities to the landmark points. Formulas: assembly/models/rbf.ts.
//
//   whitenPoints     K of the points, and L⁻¹                        once, one thread
//   rbfRows   rows ─▶ k(x, l), or with L⁻¹ φ(x)               every row
import { SystemError } from '../../../../base/errors.ts';
import { align } from '../../../../engine/memory/address.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import { GEMM_WORK_BYTES, panelBytes } from '../../../../engine/memory/bindings/linalg/gemm.ts';
import type { Context } from '../../../../engine/program/program.ts';
import { chunkRows, scaleRows, type Scaling } from '../../../core/parallel/points.ts';
import { callKernel, f32, f64, toAddresses, u8 } from '../../../core/solver/buffers.ts';
import { defineState, Solver, type SolverSetup } from '../../../core/solver/solver.ts';

/** Points, `count` × columns f32, scaled like the rows that are compared with them. */
export type Points = Scaling & {
  readonly points: number;
  readonly count: number;
  readonly gamma: number;
};

/** Row stride of the RBF similarities, in f32 values. */
export const rbfStride = (count: number): number => align(count, 4);

/** Added to the diagonal of K: nearly equal points would make L⁻¹ huge. */
const jitter = 1e-4;

type Similarities = Readonly<Record<'count' | 'rows' | 'norms' | 'panels' | 'z' | 'work', number>>;

/** Writes the RBF similarities of `count` scaled rows to `z`. */
function computeSimilarities(
  ctx: Pick<Context<Points>, 'kernels' | 'options'> & { readonly data: Samples },
  operands: Similarities,
): void {
  const { points: landmarks, count: m, gamma } = ctx.options;
  const [{ count, rows, z }, d, rowBytes] = [operands, ctx.data.columns, rbfStride(m) * 4];
  const product = { m: count, n: m, k: d, aBytes: d * 4, A: rows, cBytes: rowBytes, C: z };
  callKernel(ctx, 'gemm', { transposed: 0, add: 0, ...product }, operands);
  callKernel(ctx, 'rows_likeness', { d, m, gamma, landmarks, rowBytes }, operands);
}

const whitener = new Solver({
  name: 'turn-points',
  shape: ({ data, options: { count } }: SolverSetup<Points>) => ({ d: data.columns, count }),
  buffers: ({ d, count }) => ({
    norms: f32(rbfStride(count)),
    panels: u8(panelBytes(d, count)),
    kernelValues: f32(count * rbfStride(count)),
    square: f64(count * count),
    turned: f32(count * rbfStride(count)),
    turnedPanels: u8(panelBytes(count, count)),
    work: u8(Math.max(GEMM_WORK_BYTES, count * 8)),
  }),
  workBytes: () => 0,
});

export const whitenPoints = whitener.localProgram((ctx, { index }) => {
  if (index > 0) return;
  const { kernels, buffers } = ctx;
  const [{ points }, { d, count }] = [ctx.options, ctx.shape];
  const rowBytes = rbfStride(count) * 4;
  const { norms, panels, kernelValues, square, turned, turnedPanels, work } = toAddresses(buffers);
  kernels.rows_squares(count, d, points, norms);
  kernels.gemm_pack(1, d, count, d * 4, points, panels);
  computeSimilarities(ctx, { count, rows: points, norms, panels, z: kernelValues, work });
  for (let i = 0; i < count; i++) {
    kernels.f32_widen(count, kernelValues + i * rowBytes, square + i * count * 8);
    buffers.square[i * count + i]! += jitter;
  }
  ctx.poll();
  if (kernels.cholesky(count, square) !== 0) {
    throw new SystemError('ERR_NOT_FINITE', 'the feature values are too large: scale them');
  }
  ctx.poll();
  kernels.triangle_inverse(count, square, rowBytes, turned, work);
  kernels.gemm_pack(1, count, count, rowBytes, turned, turnedPanels);
});

type RowsOptions = Points & {
  /** Addresses of the outputs of `whitenPoints`. */
  readonly norms: number;
  readonly panels: number;
  /** Address of the packed panels of L⁻¹; 0 to return the RBF similarities without whitening. */
  readonly turned: number;
};

const mapper = new Solver({
  name: 'likeness-rows',
  shape: ({ data, options }: SolverSetup<RowsOptions>) => ({
    rows: data.rows,
    stride: rbfStride(options.count),
  }),
  buffers: ({ rows, stride }) => ({ features: f32(rows * stride + 4) }),
  chunkRows: () => chunkRows,
});

const getWorkspace = defineState(({ arena, data, shape }: typeof mapper.DirectWorker) => ({
  rows: arena.allocate((chunkRows + 1) * data.columns * 4 + 64),
  z: arena.allocate(chunkRows * shape.stride * 4 + 64),
  work: arena.allocate(GEMM_WORK_BYTES),
}));

export const rbfRows = mapper.localProgram((ctx, { scan }) => {
  const { count: m, norms, panels, turned } = ctx.options;
  const rowBytes = ctx.shape.stride * 4;
  const { rows, z, work } = getWorkspace(ctx);
  const whitening = { n: m, k: m, aBytes: rowBytes, A: z, panels: turned, cBytes: rowBytes, work };
  scan((chunk) => {
    const { row, count } = chunk;
    scaleRows(ctx, chunk, rows);
    computeSimilarities(ctx, { count, rows, norms, panels, z, work });
    const to = ctx.buffers.features.byteOffset + row * rowBytes;
    if (turned === 0) return ctx.arena.copy(to, z, count * rowBytes);
    ctx.arena.wipe(to, count * rowBytes);
    callKernel(ctx, 'gemm', { transposed: 0, add: 0, m: count, C: to }, whitening);
  });
});
