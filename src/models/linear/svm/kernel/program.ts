// Turns rows into RBF similarities to the landmark points. Formulas: assembly/models/rbf.ts.
//
//   whitenPoints     K of the points, and L⁻¹                        once, one thread
//   rbfRows   rows ─▶ k(x, l), or with L⁻¹ φ(x)               every row
import { SystemError } from '../../../../base/errors.ts';
import { align } from '../../../../engine/memory/address.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import { createRowVisitor, type RowVisitor } from '../../../../engine/dataset/rows/blocks.ts';
import { GEMM_WORK_BYTES, panelBytes } from '../../../../engine/memory/bindings/linalg/gemm.ts';
import { defineProgram, type PartitionWork } from '../../../../engine/program/program.ts';
import { unpackBytes } from '../../../core/parallel/rows.ts';
import { chunkRows, scaleRows, visitChunks, type Scaling } from '../../../core/parallel/points.ts';
import { call } from '../../../core/parallel/call.ts';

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

export const whitenPoints = defineProgram<Points, PartitionWork, null>({
  name: 'turn-points',
  tables: () => [],
  clocks: () => 1,
  buffers({ data, options: { count } }) {
    const d = (data as Samples).columns;
    const rowBytes = rbfStride(count) * 4;
    return [
      { name: 'norms', bytes: rowBytes },
      { name: 'panels', bytes: panelBytes(d, count) },
      { name: 'kernelValues', bytes: count * rowBytes },
      { name: 'square', bytes: count * count * 8 },
      { name: 'turned', bytes: count * rowBytes },
      { name: 'turnedPanels', bytes: panelBytes(count, count) },
      { name: 'work', bytes: Math.max(GEMM_WORK_BYTES, count * 8) },
    ];
  },
  start: () => null,
  push(ctx, { partition }) {
    if (partition > 0) return;
    const { kernels, arena, options } = ctx;
    const { points, count, gamma } = options;
    const d = (ctx.data as Samples).columns;
    const rowBytes = rbfStride(count) * 4;
    const at = (name: string) => ctx.buffer(name);
    kernels.rows_squares(count, d, points, at('norms'));
    kernels.gemm_pack(1, d, count, d * 4, points, at('panels'));
    call(ctx, 'gemm', {
      transposed: 0,
      add: 0,
      m: count,
      n: count,
      k: d,
      aBytes: d * 4,
      A: points,
      panels: at('panels'),
      cBytes: rowBytes,
      C: at('kernelValues'),
      work: at('work'),
    });
    call(ctx, 'rows_likeness', {
      count,
      d,
      m: count,
      gamma,
      rows: points,
      landmarks: points,
      norms: at('norms'),
      rowBytes,
      z: at('kernelValues'),
    });
    for (let i = 0; i < count; i++) {
      const row = at('square') + i * count * 8;
      kernels.f32_widen(count, at('kernelValues') + i * rowBytes, row);
      arena.f64[row / 8 + i]! += jitter;
    }
    ctx.poll();
    if (kernels.cholesky(count, at('square')) !== 0) {
      throw new SystemError('ERR_NOT_FINITE', 'the feature values are too large: scale them');
    }
    ctx.poll();
    kernels.triangle_inverse(count, at('square'), rowBytes, at('turned'), at('work'));
    kernels.gemm_pack(1, count, count, rowBytes, at('turned'), at('turnedPanels'));
  },
});

type RowsOptions = Points & {
  /** Addresses of the outputs of `whitenPoints`. */
  readonly norms: number;
  readonly panels: number;
  /** Address of the packed panels of L⁻¹; 0 to return the RBF similarities without whitening. */
  readonly turned: number;
};
type WorkBuffers = Readonly<Record<'work' | 'rows' | 'near' | 'product', number>> & {
  readonly visit: RowVisitor;
};

export const rbfRows = defineProgram<RowsOptions, PartitionWork, WorkBuffers>({
  name: 'likeness-rows',
  tables: () => [],
  clocks: () => 1,
  buffers: ({ data, options: { count } }) => [
    { name: 'features', bytes: (data as Samples).rows * rbfStride(count) * 4 + 16 },
  ],
  start(ctx) {
    const { arena, options } = ctx;
    const data = ctx.data as Samples;
    return {
      visit: createRowVisitor(ctx, data, chunkRows),
      work: arena.allocate(unpackBytes(data, 0)),
      rows: arena.allocate((chunkRows + 1) * data.columns * 4 + 64),
      near: arena.allocate(chunkRows * rbfStride(options.count) * 4 + 64),
      product: arena.allocate(GEMM_WORK_BYTES),
    };
  },
  push(ctx, { partition }) {
    const { arena, options, state } = ctx;
    const { count: m, points: landmarks, gamma, norms, panels, turned } = options;
    const d = (ctx.data as Samples).columns;
    const rowBytes = rbfStride(m) * 4;
    const { rows, near, product } = state;
    visitChunks(ctx, partition, ({ first, count, directory }) => {
      scaleRows(ctx, { count, directory, to: rows });
      call(ctx, 'gemm', {
        transposed: 0,
        add: 0,
        m: count,
        n: m,
        k: d,
        aBytes: d * 4,
        A: rows,
        panels,
        cBytes: rowBytes,
        C: near,
        work: product,
      });
      call(ctx, 'rows_likeness', { count, d, m, gamma, rows, landmarks, norms, rowBytes, z: near });
      const to = ctx.buffer('features') + first * rowBytes;
      if (turned === 0) {
        arena.copy(to, near, count * rowBytes);
        return;
      }
      arena.wipe(to, count * rowBytes);
      call(ctx, 'gemm', {
        transposed: 0,
        add: 0,
        m: count,
        n: m,
        k: m,
        aBytes: rowBytes,
        A: near,
        panels: turned,
        cBytes: rowBytes,
        C: to,
        work: product,
      });
    });
  },
});
