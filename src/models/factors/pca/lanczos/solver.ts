// The options, buffers and state of the Lanczos solver (program.ts).
import { limits } from '../../../../base/limits.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import { align } from '../../../../engine/memory/address.ts';
import { MAX_BYTE_VALUES } from '../../../../engine/memory/bindings/linalg/bytes.ts';
import {
  ROUNDED_BLOCK_ROWS,
  roundedRowBytes,
  roundedVectorBytes,
  roundedWorkBytes,
} from '../../../../engine/memory/bindings/linalg/rounded-rows.ts';
import type { Setup } from '../../../../engine/program/program.ts';
import { f32, f64, u8 } from '../../../core/solver/buffers.ts';
import { Solver } from '../../../core/solver/solver.ts';
import { factorBuffers, paddedWidth, productBytes } from '../../products.ts';
import { tallWorkBytes } from '../../tall.ts';

export type LanczosOptions = {
  readonly nComponents: number;
  /** Addresses of d f32 each: the scales s, the means m, and the origin, which is subtracted from dense rows, or 0. */
  readonly scales: number;
  readonly means: number;
  readonly origin: number;
  /** Address of the initial vectors, components × d f32. 0 means a random start. */
  readonly initialVectors: number;
  /** Passes that the initial vectors have taken on the same data. They count towards `passes`. */
  readonly initialPasses?: number;
  readonly maxIter: number;
  readonly tol: number;
  /** Missing numbers (NaN) of dense rows count as 0. */
  readonly gaps?: boolean;
  /** Address of d f64, the root mean square of each scaled column. Without it small eigenvalues stay inexact. */
  readonly magnitudes?: number;
  /** Address of d f64, the variance of each scaled column. Without it blocks stay narrow, and all products are exact. */
  readonly variances?: number;
};

/** Extra directions, which make the last requested ones converge sooner. */
const oversampling = 4;
/**
 * Blocks widen by the kernels' narrowest width for this many directions. Narrower blocks need fewer products in total,
 * but more scans of the data.
 */
const directionsPerWidth = 64;
/** Dense blocks of many directions have the width of one wide tile, which reads the rows in place. */
const tileWidth = 16;
/** So many values exceed the caches. A scan then waits for memory or the disk, so few directions fill a tile too. */
export const minStreamedEntries = 2 ** 24;
/** The row side scans the data twice per product, so its vectors must be this many times shorter. */
export const minColumnsPerRow = 2;
/** The Gram matrix costs half a product per row, and saves those of several passes. */
export const maxGramRowsPerDirection = 24;
/** Rows whose columns of the Gram matrix are computed in one scan. */
export const gramBatch = 64;

/** The widest block. A scan of streamed rows multiplies all pending vectors at once, if they are no more. */
const maxBlockSize = 192;
/**
 * Rows from which a sample of them pays for up to 16 directions. Its error grows with the number of directions, and falls
 * with the root of its size.
 */
export const minSampledRows = 2 ** 15;

/** What stands in for most scans of large dense data: sample.ts or rounded.ts. It is the same in memory and on disk. */
function chooseEstimate(
  { rows, columns, storage }: Samples,
  { variances, initialVectors, gaps }: LanczosOptions,
  {
    passSize,
    hasRowSide,
    hasGram,
  }: Record<'hasRowSide' | 'hasGram', boolean> & { passSize: number },
) {
  if (variances === undefined || storage === 'csr' || initialVectors > 0) return undefined;
  if (!hasRowSide && rows >= minSampledRows * Math.max(1, passSize / 16) ** 2) return 'sample';
  const fits = columns <= MAX_BYTE_VALUES && rows * columns <= limits.roundedBytesMax;
  return fits && !hasGram && gaps !== true && rows * columns >= minStreamedEntries
    ? 'rounded'
    : undefined;
}

function computeShape({
  data,
  options,
  partitions,
}: Setup<LanczosOptions> & { readonly data: Samples }) {
  const [{ columns: d, rows: n, storage }, { nComponents: k, variances }] = [data, options];
  const width = (storage === 'csr' ? 4 : 8) * Math.ceil((k + oversampling) / directionsPerWidth);
  const passSize = width * Math.ceil((k + oversampling) / width);
  const isStreamed = variances !== undefined && storage !== 'csr' && n * d >= minStreamedEntries;
  const fillsTile = isStreamed ? passSize >= tileWidth : passSize > 2 * tileWidth;
  const narrowSize = storage !== 'csr' && fillsTile ? tileWidth : width;
  const hasRowSide = passSize < n && minColumnsPerRow * n <= d;
  const hasGram = hasRowSide && storage !== 'csr' && n <= maxGramRowsPerDirection * passSize;
  const estimate = chooseEstimate(data, options, { passSize, hasRowSide, hasGram });
  const isWide = estimate === 'rounded' || (isStreamed && options.initialVectors > 0);
  const blockSize = isWide
    ? align(Math.ceil(passSize / Math.ceil(passSize / maxBlockSize)), 8)
    : narrowSize;
  // Each partition begins a new panel of 8 rows.
  const slack = 1 + 7 / Math.max(1, Math.floor(n / partitions));
  const restartSize = passSize + Math.max(16, paddedWidth(passSize / 4));
  return {
    d,
    n,
    k,
    blockSize,
    /** The band of a random start. */
    narrowSize: Math.min(narrowSize, blockSize),
    estimate,
    /** The room for a rounded row; 0 if they are not kept. */
    roundedBytes:
      estimate === 'rounded' && data.spill === undefined
        ? Math.ceil(slack * roundedRowBytes(d))
        : 0,
    passSize,
    restartSize,
    hasRowSide,
    hasGram,
    data: { storage, columns: d },
  };
}
type Shape = ReturnType<typeof computeShape>;

/** Vectors that a basis has room for. A wide band needs several passes between restarts. */
export const countCapacity = ({ d, passSize, restartSize }: Shape, band: number): number =>
  Math.min(paddedWidth(d + 1), restartSize + Math.max(passSize, 3 * band) + band);

export const solver = new Solver({
  name: 'lanczos',
  shape: computeShape,
  buffers(shape) {
    const { d, n, k, blockSize, passSize, hasRowSide, hasGram, data } = shape;
    const capacity = countCapacity(shape, passSize);
    const rounds = Number(shape.estimate === 'rounded');
    return {
      ...factorBuffers(data, blockSize),
      shift: f32(blockSize),
      sums: f64((d + 1) * blockSize),
      floatSums: f32(hasRowSide && data.storage !== 'csr' ? d * blockSize : 0),
      scales: f64(d),
      means: f64(d),
      ones: f64(hasRowSide ? n : 0),
      rowBlock: f32(hasRowSide ? n * blockSize : 0),
      batchPanels: f32(hasGram ? gramBatch * d : 0),
      factors: f32(rounds * align(d, 4)),
      units: f64(rounds * d),
      roundedBlock: u8(rounds * blockSize * roundedVectorBytes(d)),
      roundedSums: f32(rounds * blockSize * roundedRowBytes(d)),
      rowBasis: f64(hasRowSide ? n * capacity : 0),
      columnBasis: f64(d * capacity),
      projected: f64(capacity * capacity),
      block: f64(d * blockSize),
      small: u8(tallWorkBytes(capacity + blockSize)),
      vectors: f32(k * d),
      values: f64(k + 2),
    };
  },
  local: ({ d, n, hasGram }) => ({
    gram: f32(hasGram ? n * n : 0),
    batch: f32(hasGram ? gramBatch * d : 0),
  }),
  perRow: ({ roundedBytes }) => ({
    rounded: u8(roundedBytes),
    steps: f32(Number(roundedBytes > 0)),
  }),
  hasPlainTasks: () => true,
  constants: ['scales', 'factors'],
  workBytes: ({ d, data, blockSize, hasGram, estimate }) =>
    Math.max(
      productBytes(data, Math.max(blockSize, hasGram ? gramBatch : 0)),
      estimate === 'rounded'
        ? roundedWorkBytes(d, blockSize) + ROUNDED_BLOCK_ROWS * (roundedRowBytes(d) + 4)
        : 0,
    ),
  hasReplicableDriver: () => true,
});
export type Driver = typeof solver.Driver;

export type State = {
  pass: number;
  gap: number;
  /** Seed of the next random block. */
  seed: number;
  /** The buffer of the basis: its vectors have an element for each row, or for each column. */
  side: 'rowBasis' | 'columnBasis';
  /** The basis has `size` vectors, and room for `capacity`. The first `m` have been multiplied; the rest are pending. */
  capacity: number;
  size: number;
  m: number;
  /** Number of initial vectors, which stays the number of pending ones. */
  band: number;
  /** Number of Ritz vectors that the last thick restart has kept. */
  kept: number;
  /** True if the initial vectors were nearly eigenvectors. */
  isRefining: boolean;
  /** True while estimated products correct the Ritz vectors between two passes. */
  usesEstimate?: boolean;
};
