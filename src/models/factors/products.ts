// Computes Z = X V and Xᵀ Z for rows X in any storage. It works on one block of rows at a time, sized to fit into a
// core's cache:
//
//   forEachRowBlock(ctx, rows, workspace, ({ count, z, multiply, addTransposedProduct }) => {
//     multiply(factor);          z: count × width f32 ← X V
//     …                          what a model computes from z
//     addTransposedProduct();    sums: d × width f64 ← sums + Xᵀ z
//   });
//
// assembly/linalg/products.ts has the formulas. For dense rows, the rows of a call are added up in f32.
import type { Samples } from '../../engine/dataset/dataset.ts';
import { align, readAddress } from '../../engine/memory/address.ts';
import { GEMM_WORK_BYTES, panelBytes } from '../../engine/memory/bindings/linalg/gemm.ts';
import type { Context } from '../../engine/program/program.ts';
import { storageCode } from '../core/parallel/rows.ts';
import { f32, callKernel } from '../core/solver/buffers.ts';
import type { Chunk } from '../core/solver/partition.ts';

type KernelContext = Pick<Context<unknown>, 'kernels'>;
type DataShape = Pick<Samples, 'storage' | 'columns'>;

/** Padded width of a matrix that holds `count` vectors as columns. */
export const paddedWidth = (count: number): number => align(count, 8);
const paddedLength = (columns: number) => align(columns, 4);

/** Floats in a dense block: half a megabyte. */
const blockFloats = 1 << 17;
/** Maximum number of rows in a chunk. */
export const rowsPerCall = 512;

/** Up to this width, packing dense rows for gemm costs more than it saves. Both kernels give the same bits. */
const maxStridedWidth = 16;
const usesPanels = ({ storage }: DataShape, width: number) =>
  storage !== 'csr' && width > maxStridedWidth;

function rowsPerBlock({ storage, columns }: DataShape): number {
  if (storage === 'csr') return rowsPerCall;
  return Math.min(rowsPerCall, Math.max(16, 4 * Math.floor(blockFloats / (4 * columns))));
}

/** Bytes of a block's `x`. */
export const denseBlockBytes = (data: DataShape): number =>
  data.storage === 'csr' ? 0 : rowsPerBlock(data) * paddedLength(data.columns) * 4;

/** Byte offsets in the private memory of a thread. */
function computeLayout(data: DataShape, width: number) {
  const rows = rowsPerBlock(data);
  const dense = data.storage === 'csr' ? 0 : 1;
  let end = 0;
  const reserve = (bytes: number) => {
    const at = end;
    end += align(bytes, 64);
    return at;
  };
  return {
    rows,
    z: reserve(rows * width * 4),
    x: reserve(denseBlockBytes(data)),
    panels: reserve(dense * panelBytes(rows, width)),
    gemm: reserve(dense * GEMM_WORK_BYTES),
    sums: reserve(dense * data.columns * width * 4),
    end,
  };
}

export const productBytes = (data: DataShape, width: number): number =>
  computeLayout(data, width).end;

/** A matrix of d × width, and its packed form, which products with dense rows read. */
type FactorMatrix = { readonly V: Float32Array; readonly panels: Float32Array };

/** The elements of a factor that `multiply` reads. */
export const factorExtents = (data: DataShape, width: number) =>
  usesPanels(data, width)
    ? { V: 0, panels: panelBytes(data.columns, width) / 4 }
    : { V: data.columns * width, panels: 0 };

export const factorBuffers = (data: DataShape, width: number) => ({
  V: f32(data.columns * width),
  panels: f32(factorExtents(data, width).panels),
});

/** Packs V into `panels` if `multiply` reads those. */
export function packFactor(
  {
    kernels,
    data,
    buffers: { V, panels },
  }: KernelContext & { readonly data: DataShape; readonly buffers: FactorMatrix },
  width: number,
): void {
  if (usesPanels(data, width))
    kernels.gemm_pack(0, data.columns, width, width * 4, V.byteOffset, panels.byteOffset);
}

export type RowBlock = {
  /** Index of the block's first row within the call, and the block's row count. */
  readonly first: number;
  readonly count: number;
  /** Addresses. `x`: the block's rows as f32, padded to a multiple of 4 (dense data only). `z`: the product X V. */
  readonly x: number;
  readonly z: number;
  /** Bytes of a row of `x`. */
  readonly rowBytes: number;
  /** `rows`, here and below: the address of a matrix like `x` that takes its place. */
  multiply(factor: FactorMatrix, rows?: number): void;
  /** Adds Xᵀ z to the sums. `z`: address of rows of `width` f32 each; default: the block's own `z`. */
  addTransposedProduct(z?: number, rows?: number): void;
};

export type Workspace = {
  readonly width: number;
  /** Number of columns of V and z that are not padding, which is 0; default: all. */
  readonly rank?: number;
  /** Address of the thread's scratch memory, of size `productBytes`. */
  readonly work: number;
  /**
   * Address of the origin, which is subtracted from dense rows: one f32 per column, padded with up to 3 zeros.
   * 0: none. `x` may then be the data itself, and is read-only.
   */
  readonly origin: number;
  readonly sums: number;
  /** True if `sums` has f32, which dense rows update in place. That saves a pass over the sums for every chunk. */
  readonly hasFloatSums?: boolean;
};

type BlockContext = Pick<Context<unknown>, 'kernels' | 'poll' | 'arena'>;

function forEachDenseBlock(
  ctx: BlockContext,
  { storage, count: rowCount, directory: rowIndex, d, scale }: Chunk,
  { width, rank = width, work, origin, sums, hasFloatSums = false }: Workspace,
  visit: (block: RowBlock) => void,
): void {
  const { kernels } = ctx;
  const [zBytes, xBytes] = [width * 4, paddedLength(d) * 4];
  const data = { storage: 'f32', columns: d } as const;
  const [layout, isPacked] = [computeLayout(data, width), usesPanels(data, width)];
  const [z, copy, panels] = [work + layout.z, work + layout.x, work + layout.panels];
  const [gemm, sum] = [work + layout.gemm, hasFloatSums ? sums : work + layout.sums];
  const isPlain = origin === 0 && scale === 1 && storage === storageCode.f32;
  const kernel = isPacked ? 'gemm' : 'f32_gemm_strided';
  const n = isPacked ? width : paddedLength(rank);
  if (n < width && !hasFloatSums) ctx.arena.wipe(sum, d * zBytes);
  const common = { n, aBytes: xBytes, bBytes: zBytes, cBytes: zBytes, work: gemm };
  const product = { add: 0, transposed: 0, across: xBytes, along: 4, ...common };
  const transposedProduct = { transposed: 1, across: 4, along: xBytes, ...common };
  let hasSums = hasFloatSums;
  for (let first = 0; first < rowCount; first += layout.rows) {
    const count = Math.min(layout.rows, rowCount - first);
    const entries = rowIndex + first * 16;
    ctx.poll();
    const isInPlace = isPlain && kernels.rows_stride(count, entries) === xBytes;
    const x = isInPlace ? readAddress(ctx.arena, entries) : copy;
    if (!isInPlace) kernels.rows_floats(storage, count, entries, d, scale, origin, x);
    visit({
      first,
      count,
      x,
      z,
      rowBytes: xBytes,
      multiply({ V, panels: packed }, rows = x) {
        const operands = { m: count, k: d, A: rows, panels: packed, B: V, C: z };
        if (n < width) ctx.arena.wipe(z, count * zBytes);
        callKernel(ctx, kernel, operands, product);
      },
      addTransposedProduct(from = z, rows = x) {
        if (isPacked) kernels.gemm_pack(0, count, width, zBytes, from, panels);
        const operands = { add: hasSums, m: d, k: count, A: rows, panels, B: from, C: sum };
        callKernel(ctx, kernel, operands, transposedProduct);
        hasSums = true;
      },
    });
  }
  if (hasSums && !hasFloatSums) kernels.f64_add_floats(d * width, sum, sums);
}

export function forEachRowBlock(
  ctx: BlockContext,
  chunk: Chunk,
  workspace: Workspace,
  visit: (block: RowBlock) => void,
): void {
  if (chunk.storage !== storageCode.csr) return forEachDenseBlock(ctx, chunk, workspace, visit);
  const { kernels } = ctx;
  const { width, work: z, sums } = workspace;
  for (let first = 0; first < chunk.count; first += rowsPerCall) {
    const count = Math.min(rowsPerCall, chunk.count - first);
    const entries = chunk.directory + first * 16;
    visit({
      first,
      count,
      x: 0,
      z,
      rowBytes: 0,
      multiply: ({ V }) => kernels.sparse_times(count, entries, width, V.byteOffset, z),
      addTransposedProduct: (from = z) => kernels.sparse_outer(count, entries, width, from, sums),
    });
  }
}
