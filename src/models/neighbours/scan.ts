// Compares a chunk of rows with all points (../core/parallel/points.ts), by the kernel that suits the points.
import type { Samples } from '../../engine/dataset/dataset.ts';
import { candidateBytes } from '../../engine/memory/bindings/models/near-candidates.ts';
import { SHORT_VALUES, shortenWorkBytes } from '../../engine/memory/bindings/models/near-short.ts';
import { sparseSearchWorkBytes } from '../../engine/memory/bindings/models/near-sparse.ts';
import { treeWorkBytes } from '../../engine/memory/bindings/models/near-tree.ts';
import { nearWorkBytes } from '../../engine/memory/bindings/models/neighbours.ts';
import type { Context } from '../../engine/program/program.ts';
import { chunkRows, scaleRows, type Scaling } from '../core/parallel/points.ts';
import { callKernel } from '../core/solver/buffers.ts';
import type { Chunk } from '../core/solver/partition.ts';
import { metricCodes, type SearchMetric } from './metric.ts';
import type { SparseLists } from './sparse-points.ts';

/** Up to this many columns, a k-d tree is used. Products and scans catch up about here, for any metric or search. */
export const maxTreeColumns = 11;
/** Points of one kernel call. */
const chunkPoints = { products: 4096, tree: 65_536, sparse: 32_768 } as const;
/** Most entries of the sparse points of one call, unless a single point has more. */
const chunkEntries = 2 ** 19;
/** Values of the points of one call, if a tree is used for more columns than it can prune. They stay in the cache. */
const scannedValues = 2 ** 16;
/** Points are quantized or indexed anew for each chunk of rows, so chunks are large. */
const rowChunk = { maxRows: 2048, bytes: 2 ** 23, hostBytes: 2 ** 26 } as const;

/** Addresses of the points' short vectors and of their basis (shorten.ts). */
export type ShortPoints = Readonly<Record<'basis' | 'shortPoints', number>>;

export type PointSet = Scaling & {
  /** Address of the points' coordinates. */
  readonly points: number;
  readonly listed: SparseLists | undefined;
  /** Number of points. */
  readonly count: number;
  readonly metric: SearchMetric;
  readonly short?: ShortPoints | undefined;
};

type ScanContext = Pick<Context<PointSet>, 'arena' | 'kernels' | 'options'> & {
  readonly data: Samples;
  poll(): void;
};

/** Rows of a chunk, if each has a list of `k` entries. Fewer `threads` get more memory each. */
export function countChunkRows(
  { columns: d }: Samples,
  { listed }: PointSet,
  k: number,
  threads = Infinity,
): number {
  const bytes = Math.max(rowChunk.bytes, rowChunk.hostBytes / threads);
  const denseBytes = d <= maxTreeColumns ? 4 * d : 6 * d + candidateBytes(k) / 2;
  const rowBytes = (listed ? 0 : denseBytes) + 8 * k;
  const fitting = 2 ** Math.floor(Math.log2(bytes / rowBytes));
  return Math.max(chunkRows, Math.min(rowChunk.maxRows, fitting));
}

/** The kernel for these points, the most points of a call, and the bytes of its buffers. */
function planSearch({ arena, options, data }: ScanContext, { rows, k }: ListShape) {
  const [{ listed, count, metric }, d] = [options, data.columns];
  const candidates = candidateBytes(k);
  if (listed) {
    const readStart = (point: number) => arena.i32[listed.starts / 4 + Math.min(point, count)]!;
    for (let points = Math.min(count, chunkPoints.sparse); ; points = Math.ceil(points / 2)) {
      let entries = 0;
      for (let first = 0; first < count; first += points) {
        entries = Math.max(entries, readStart(first + points) - readStart(first));
      }
      if (entries > chunkEntries && points > 1) continue;
      const bytes = { rows: 0, candidates, work: sparseSearchWorkBytes(d, points, entries) };
      return { kernel: 'near_search_sparse', points, bytes } as const;
    }
  }
  // Products cannot bound Manhattan distances.
  if (d <= maxTreeColumns || metric === 'manhattan') {
    const scanned = chunkRows * Math.ceil(scannedValues / d / chunkRows);
    const points = Math.min(count, d <= maxTreeColumns ? chunkPoints.tree : scanned);
    const bytes = { rows: rows * d * 4, candidates: 0, work: treeWorkBytes(rows, d, points) };
    return { kernel: 'near_search_tree', points, bytes } as const;
  }
  const work = Math.max(nearWorkBytes(rows, d), options.short ? shortenWorkBytes(d) : 0);
  const bytes = { rows: rows * d * 4, candidates: rows * candidates, work };
  return { kernel: 'near_search', points: chunkPoints.products, bytes } as const;
}

/** The most rows of a chunk, and the entries of each row's list. */
type ListShape = Readonly<Record<'rows' | 'k', number>>;

/** `last`: the points before it are searched. The others are arguments of the kernel near_search. */
type Query = Partial<Readonly<Record<'last' | 'own' | 'ranked' | 'voters', number>>>;

/** Allocates the `lists` of a chunk's rows. `scan` adds the points to what they hold. */
export function createScanner(ctx: ScanContext, shape: ListShape) {
  const { arena, options } = ctx;
  const plan = planSearch(ctx, shape);
  const buffers = {
    rows: arena.allocate(plan.bytes.rows),
    candidates: arena.allocate(plan.bytes.candidates),
    work: arena.allocate(plan.bytes.work),
    lists: arena.allocate(shape.rows * 8 * shape.k),
    shortRows: options.short ? arena.allocate(shape.rows * 4 * SHORT_VALUES) : 0,
  };
  const { points, count: total, listed, scales, short } = options;
  const fixed = {
    ...listed!,
    ...buffers,
    basis: 0,
    shortPoints: 0,
    ...short,
    scales,
    points,
    k: shape.k,
  };
  const metric = metricCodes[options.metric];
  function scan(chunk: Chunk, { last = total, own = 0, ranked = 0, voters = 0 }: Query): void {
    if (!listed) scaleRows(ctx, chunk, buffers.rows);
    const common = { ...chunk, ...fixed, total: last, metric, own, ranked, voters };
    const [{ count, d }, { rows, shortRows, work }] = [chunk, buffers];
    if (short) ctx.kernels.near_shorten(count, d, rows, 4 * d, short.basis, shortRows, work);
    for (let first = 0; first < last; first += plan.points) {
      ctx.poll();
      callKernel(ctx, plan.kernel, { first, last: Math.min(last, first + plan.points) }, common);
    }
  }
  return { lists: buffers.lists, scan };
}
