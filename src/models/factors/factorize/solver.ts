// The buffers of a factorization (program.ts).
import type { Range } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { align } from '../../../engine/memory/address.ts';
import { unpackBytes } from '../../core/parallel/rows.ts';
import { f32, f64 } from '../../core/solver/buffers.ts';
import { Solver } from '../../core/solver/solver.ts';
import { denseBlockBytes, factorBuffers, productBytes } from '../products.ts';
import { computeFactorizeShape, countSumCells } from './layout.ts';
import { scaleWorkBytes } from '../../../engine/memory/bindings/models/codes.ts';

export const solver = new Solver({
  name: 'factorize-rows',
  shape: computeFactorizeShape,
  buffers: ({ d, k, width, hasMomentum, data }) => ({
    // H by columns, by rows, H Hᵀ, and the sum of each vector.
    ...factorBuffers(data, width),
    transposed: f32(data.storage === 'csr' ? 0 : k * align(d, 4)),
    gram: f32(width * width),
    totals: f32(width),
    previousV: f32(hasMomentum ? d * width : 0),
    origin: f32(d + 4),
    unitScales: f32(d),
    ones: f64(d + width),
    products: f32(d * width),
    scratch: f64(Math.ceil(Math.max(width * width * 12, scaleWorkBytes(width)) / 8)),
    // The sums of a mini-batch, and their moving average.
    sums: f64(countSumCells({ d, width })),
    kept: f64(countSumCells({ d, width })),
    parts: f32(k * d),
    results: f64(k + 6),
  }),
  hasPlainTasks: () => true,
  constants: ['origin', 'unitScales'],
  local: ({ d, k, isDrawn }) => ({ drawn: f32(isDrawn ? k * d : 0) }),
  pieces: ['w', 'previousW'],
  perRow: ({ width, isDrawn, hasMomentum }) => ({
    w: f32(width),
    previousW: f32(hasMomentum ? width : 0),
    norms: f64(Number(isDrawn)),
    sizes: f32(Number(isDrawn)),
  }),
  workBytes: ({ data, width, coding }) =>
    unpackBytes(
      data as Samples,
      width * 12 + coding + denseBlockBytes(data) + productBytes(data, width),
    ),
  hasReplicableDriver: () => true,
});

export type Driver = typeof solver.Driver;
/** A worker in a task that reads H. */
export type Encoder = typeof solver.Worker & {
  readonly buffers: Pick<
    Driver['buffers'],
    'V' | 'panels' | 'transposed' | 'gram' | 'totals' | 'origin'
  >;
};

/** The codes of some rows of this host. */
export function viewCodes({ buffers, data, shape }: typeof solver.Worker, { first, last }: Range) {
  const view = (codes: Float32Array) =>
    codes.subarray((first - data.first) * shape.width, (last - data.first) * shape.width);
  return { w: view(buffers.w), previousW: view(buffers.previousW) };
}
