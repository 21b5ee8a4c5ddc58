// Turns rows into RBF similarities to the landmark points. Formulas: assembly/models/rbf.ts.
//
//   listLandmarkEntries   sparse landmarks ─▶ their entries by column     once, one thread
//   whitenPoints          K of the landmarks ─▶ L⁻¹                       once, one thread
//   rbfRows               rows ─▶ k(x, l), or with L⁻¹ φ(x)               every row
import { SystemError } from '../../../../base/errors.ts';
import { align } from '../../../../engine/memory/address.ts';
import { GEMM_WORK_BYTES, panelBytes } from '../../../../engine/memory/bindings/linalg/gemm.ts';
import { chunkRows, scaleRows, type Scaling } from '../../../core/parallel/points.ts';
import { callKernel, f32, f64, i32, toAddresses, u8 } from '../../../core/solver/buffers.ts';
import { countEntries } from '../../../core/train/run.ts';
import type { Chunk } from '../../../core/solver/partition.ts';
import { defineState, Solver, type SolverSetup } from '../../../core/solver/solver.ts';

export type Landmarks = Scaling & {
  readonly count: number;
  /** `count` × columns f32, scaled like the rows that are compared with them. With `lists`, the nonzero entries. */
  readonly points: number;
  /** Where each column's entries begin, the landmark of each entry, and their number. Such landmarks are not centred. */
  readonly lists?: Readonly<Record<'starts' | 'owners' | 'entries', number>>;
};

/** With the landmarks' squared norms, and dense ones packed for a matrix product. */
export type Prepared = Landmarks & Readonly<Record<'gamma' | 'norms' | 'panels', number>>;

/** Row stride of the RBF similarities, in f32 values. */
export const rbfStride = (count: number): number => align(count, 4);

/** Added to the diagonal of K: nearly equal points would make L⁻¹ huge. */
const jitter = 1e-4;

const lister = new Solver({
  name: 'landmark-entries',
  shape: ({ data }: SolverSetup<Scaling>) => ({ d: data.columns, entries: countEntries(data) }),
  buffers: ({ d, entries }) => ({
    starts: i32(d + 2),
    owners: i32(entries + 1),
    points: f32(entries + 1),
  }),
});

export const listLandmarkEntries = lister.localProgram((ctx, { index, scan }) => {
  if (index > 0) return;
  const all = { first: 0, last: ctx.data.rows };
  const lists = { ...toAddresses(ctx.buffers), scales: ctx.options.scales };
  const starts = ctx.buffers.starts.fill(0);
  scan((chunk) => callKernel(ctx, 'landmarks_count', lists, chunk), all);
  for (let j = 1; j < starts.length; j++) starts[j]! += starts[j - 1]!;
  scan((chunk) => callKernel(ctx, 'landmarks_fill', lists, chunk), all);
});

/** `kernelValues`: the similarities of the landmarks to each other. */
type WhiteningOptions = Readonly<Record<'count' | 'kernelValues', number>>;

const whitener = new Solver({
  name: 'turn-points',
  shape: ({ options: { count } }: SolverSetup<WhiteningOptions>) => ({ count }),
  buffers: ({ count }) => ({
    square: f64(count * count),
    turned: f32(count * rbfStride(count)),
    turnedPanels: u8(panelBytes(count, count)),
    work: f64(count),
  }),
  workBytes: () => 0,
});

export const whitenPoints = whitener.localProgram((ctx, { index }) => {
  if (index > 0) return;
  const { kernels, buffers } = ctx;
  const { count, kernelValues } = ctx.options;
  const rowBytes = rbfStride(count) * 4;
  const { square, turned, turnedPanels, work } = toAddresses(buffers);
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

type RowsOptions = Prepared & {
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

type Worker = typeof mapper.DirectWorker;

/** `rows`: a chunk of dense rows, or the products of one sparse row with the landmarks. */
const getWorkspace = defineState(({ arena, data, options, shape }: Worker) => ({
  rows: arena.allocate(options.lists ? shape.stride * 8 : (chunkRows + 1) * data.columns * 4 + 64),
  z: arena.allocate(chunkRows * shape.stride * 4 + 64),
  work: arena.allocate(GEMM_WORK_BYTES),
}));

/** Writes the RBF similarities of a chunk's rows to the workspace. */
function computeSimilarities(ctx: Worker, chunk: Chunk): void {
  const { count: m, gamma, points, lists, scales, norms, panels } = ctx.options;
  const { rows, z, work } = getWorkspace(ctx);
  const { count, d } = chunk;
  const operands = { m, gamma, norms, rowBytes: ctx.shape.stride * 4, z };
  if (lists) {
    const sparse = { ...operands, ...lists, points, scales, products: rows };
    callKernel(ctx, 'rows_likeness_sparse', sparse, chunk);
    return;
  }
  scaleRows(ctx, chunk, rows);
  const product = { m: count, n: m, k: d, aBytes: d * 4, A: rows, cBytes: operands.rowBytes, C: z };
  callKernel(ctx, 'gemm', { transposed: 0, add: 0, ...product, panels, work });
  callKernel(ctx, 'rows_likeness', { count, d, rows, landmarks: points }, operands);
}

export const rbfRows = mapper.localProgram((ctx, { scan }) => {
  const { count: m, turned } = ctx.options;
  const rowBytes = ctx.shape.stride * 4;
  const { z, work } = getWorkspace(ctx);
  const whitening = { n: m, k: m, aBytes: rowBytes, A: z, panels: turned, cBytes: rowBytes, work };
  scan((chunk) => {
    const { row, count } = chunk;
    computeSimilarities(ctx, chunk);
    const to = ctx.buffers.features.byteOffset + row * rowBytes;
    if (turned === 0) return ctx.arena.copy(to, z, count * rowBytes);
    ctx.arena.wipe(to, count * rowBytes);
    callKernel(ctx, 'gemm', { transposed: 0, add: 0, m: count, C: to }, whitening);
  });
});
