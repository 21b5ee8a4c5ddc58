// Computes Z = X V and Xᵀ Z for rows X in any storage. It works on one block of rows at a time, sized to fit into a
// core's cache:
//
//   forEachRowBlock(ctx, rows, workspace, ({ count, z, times, collect }) => {
//     times(matrix);      z: count × width f32 ← X V
//     …                   what a model computes from z
//     collect();          sums: d × width f64 ← sums + Xᵀ z
//   });
//
// assembly/linalg/products.ts has the formulas. For dense rows, the rows of a call are added up in f32.
import type { Samples } from '../../engine/dataset/dataset.ts';
import { align } from '../../engine/memory/address.ts';
import { gemmWorkBytes, panelBytes } from '../core/work-sizes.ts';
import type { Context } from '../../engine/program/program.ts';
import { storageCode } from '../core/parallel/rows.ts';
import { call } from '../core/parallel/call.ts';
import { f32 } from '../core/solver/buffers.ts';
import type { Chunk } from '../core/solver/partition.ts';

type KernelContext = Pick<Context<unknown>, 'kernels'>;
type DataShape = Pick<Samples, 'storage' | 'columns'>;

/** Padded width of a matrix that holds `count` vectors as columns. */
export const paddedWidth = (count: number): number => align(count, 8);
const paddedLength = (columns: number) => align(columns, 4);

/** Floats in a dense block: half a megabyte. */
const blockFloats = 1 << 17;
/** Maximum number of rows in a chunk. */
const rowsPerCall = 512;

function rowsPerBlock({ storage, columns }: DataShape): number {
  if (storage === 'csr') return rowsPerCall;
  return Math.min(256, Math.max(4, 4 * Math.floor(blockFloats / (4 * columns))));
}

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
    x: reserve(dense * rows * paddedLength(data.columns) * 4),
    panels: reserve(dense * panelBytes(rows, width)),
    gemm: reserve(dense * gemmWorkBytes),
    sums: reserve(dense * data.columns * width * 4),
    end,
  };
}

export const productBytes = (data: DataShape, width: number): number =>
  computeLayout(data, width).end;

/** A matrix of d × width, and its packed form, which products with dense rows read. */
type FactorMatrix = { readonly V: Float32Array; readonly panels: Float32Array };

/** The elements of a factor that `multiply` reads. */
export const factorExtents = ({ storage, columns }: DataShape, width: number) =>
  storage === 'csr'
    ? { V: columns * width, panels: 0 }
    : { V: 0, panels: panelBytes(columns, width) / 4 };

export const factorBuffers = (data: DataShape, width: number) => ({
  V: f32(data.columns * width),
  panels: f32(factorExtents(data, width).panels),
});

/** Packs V into `panels` if the rows are dense. */
export function packFactor(
  {
    kernels,
    data,
    buffers: { V, panels },
  }: KernelContext & { readonly data: DataShape; readonly buffers: FactorMatrix },
  width: number,
): void {
  if (data.storage !== 'csr')
    kernels.gemm_pack(0, data.columns, width, width * 4, V.byteOffset, panels.byteOffset);
}

export type RowBlock = {
  /** Index of the block's first row within the call, and the block's row count. */
  readonly first: number;
  readonly count: number;
  /** Addresses. `x`: the block's rows as f32, padded to a multiple of 4 (dense data only). `z`: the product X V. */
  readonly x: number;
  readonly z: number;
  multiply(factor: FactorMatrix): void;
  /** Adds Xᵀ z to the sums. `z`: address of rows of `width` f32 each; default: the block's own `z`. */
  addTransposedProduct(z?: number): void;
  /** For dense rows: x ← x + z Vᵀ, with the packed form of Vᵀ. */
  add(panels: number): void;
};

export type Workspace = {
  readonly width: number;
  /** Address of the thread's scratch memory, of size `productBytes`. */
  readonly work: number;
  /** Address of the origin, which is subtracted from dense rows: one f32 per column, padded with up to 3 zeros. */
  readonly origin: number;
  readonly sums: number;
};

/** The two products of a block of dense rows. `gemm`: address of the kernel's work memory. */
function denseProducts(
  ctx: KernelContext,
  {
    count,
    d,
    width,
    x,
    z,
    gemm,
  }: Readonly<Record<'count' | 'd' | 'width' | 'x' | 'z' | 'gemm', number>>,
): Pick<RowBlock, 'multiply' | 'add'> {
  const [zBytes, xBytes] = [width * 4, paddedLength(d) * 4];
  return {
    multiply: ({ panels: packed }) =>
      call(ctx, 'gemm', {
        transposed: 0,
        add: 0,
        m: count,
        n: width,
        k: d,
        aBytes: xBytes,
        A: x,
        panels: packed.byteOffset,
        cBytes: zBytes,
        C: z,
        work: gemm,
      }),
    add: (packed) =>
      call(ctx, 'gemm', {
        transposed: 0,
        add: 1,
        m: count,
        n: d,
        k: width,
        aBytes: zBytes,
        A: z,
        panels: packed,
        cBytes: xBytes,
        C: x,
        work: gemm,
      }),
  };
}

export function forEachRowBlock(
  ctx: KernelContext & Pick<Context<unknown>, 'poll'>,
  { storage, count: rowCount, directory: rowIndex, d, scale }: Chunk,
  { width, work, origin, sums }: Workspace,
  visit: (block: RowBlock) => void,
): void {
  const { kernels } = ctx;
  const [zBytes, xBytes] = [width * 4, paddedLength(d) * 4];
  const isSparse = storage === storageCode.csr;
  const layout = computeLayout({ storage: isSparse ? 'csr' : 'f32', columns: d }, width);
  const [z, x, panels] = [work + layout.z, work + layout.x, work + layout.panels];
  const [gemm, floats] = [work + layout.gemm, work + layout.sums];
  let collected = 0;
  for (let first = 0; first < rowCount; first += layout.rows) {
    const count = Math.min(layout.rows, rowCount - first);
    const entries = rowIndex + first * 16;
    if (isSparse) {
      visit({
        first,
        count,
        x,
        z,
        multiply: ({ V }) => kernels.sparse_times(count, entries, width, V.byteOffset, z),
        addTransposedProduct: (from = z) => kernels.sparse_outer(count, entries, width, from, sums),
        add: () => undefined,
      });
      continue;
    }
    ctx.poll();
    kernels.rows_floats(storage, count, entries, d, scale, origin, x);
    visit({
      first,
      count,
      x,
      z,
      ...denseProducts(ctx, { count, d, width, x, z, gemm }),
      addTransposedProduct(from = z) {
        kernels.gemm_pack(0, count, width, zBytes, from, panels);
        const add = collected === 0 ? 0 : 1;
        call(ctx, 'gemm', {
          transposed: 1,
          add,
          m: d,
          n: width,
          k: count,
          aBytes: xBytes,
          A: x,
          panels,
          cBytes: zBytes,
          C: floats,
          work: gemm,
        });
        collected += count;
      },
    });
  }
  if (collected > 0) kernels.f64_add_floats(d * width, floats, sums);
}
