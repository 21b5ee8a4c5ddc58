// The assignment step of k-means: finds the nearest centre of each row. Dense rows are searched by
// assembly/models/kmeans-dense.ts, and rows with few nonzero values by assembly/models/kmeans.ts. The latter keeps a lower
// bound for each row between passes, which skips distances, and never changes an assignment.
import { limits } from '../../base/limits.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { storageCode } from '../../engine/dataset/rows/row-index.ts';
import { align } from '../../engine/memory/address.ts';
import { sumPartitions } from '../../engine/program/partition-sums.ts';
import type { Setup } from '../../engine/program/program.ts';
import { unpackBytes } from '../core/parallel/rows.ts';
import { callKernel, f32, f64, i32, u8, viewRecord } from '../core/solver/buffers.ts';
import type { RowMasses } from '../core/solver/draw-rows.ts';
import { selectBatch, type Batch } from '../core/solver/partition.ts';
import { defineState, Solver, type TaskSteps } from '../core/solver/solver.ts';
import { openSample, planSample } from '#node/models/clusters/spilled-sample';
import { sumCluster } from './sparse-sums.ts';
import {
  assignWorkBytes,
  cachedRowBytes,
  MAX_DIRECT_CENTRES,
} from '../../engine/memory/bindings/models/kmeans-dense.ts';
import {
  packedCentreBytes,
  packingWorkBytes,
} from '../../engine/memory/bindings/models/kmeans-centres.ts';
import { rowWorkBytes } from '../../engine/memory/bindings/data.ts';

export type LloydOptions = {
  readonly init: 'parallel' | 'k-means++' | 'random';
  readonly nInit: number;
  readonly tol: number;
  readonly nClusters: number;
  readonly batchSize: number;
  /** The most moves of the centres. With 0, the rows are only assigned. */
  readonly maxIter: number;
  /** True if a centre without rows stays, because its rows may be those of an earlier batch. */
  readonly keepsEmpty: boolean;
  /** Share of the data's values that are not 0. */
  readonly density: number;
  /** Addresses of the column scales, the column means and the initial centres (0 if they are to be drawn). */
  readonly addresses: Readonly<Record<'scales' | 'means' | 'centres', number>>;
};

/** `cachedBytes`: of a quantized row that is kept for later passes, or 0. */
type AssignmentShape = {
  readonly columns: number;
  readonly isDense: boolean;
  readonly cachedBytes: number;
};

/** A pass that assigns rows to centres. If `first` is set, it tests only the new centres, numbered from `first`. */
type AssignArgs = Batch & {
  readonly centres: number;
  readonly first?: number;
  /** Upper bound for the distance that a centre has moved since the last pass. */
  readonly moved?: number;
  /** Makes the pass incremental: see kmeans_reassign_dense. */
  readonly decay?: number;
  /** The share of the dense rows that take part. */
  readonly sample?: number;
  /** About the inertia of these rows, if it is known. */
  readonly inertia?: number;
};

/** A loop over the nonzero bytes of a row is faster while density · (clusters + `overhead`) is below `limit`. */
export const sparseBytes = { overhead: 24, limit: 16 } as const;

function planAssignment(data: Samples, options: LloydOptions): AssignmentShape {
  const { rows, columns, storage, spill } = data;
  const { nClusters, density, maxIter, batchSize } = options;
  const isBlank =
    storage === 'u8' && density * (nClusters + sparseBytes.overhead) < sparseBytes.limit;
  const isDense = storage !== 'csr' && !isBlank;
  const isCached =
    isDense &&
    nClusters > MAX_DIRECT_CENTRES &&
    maxIter > 0 &&
    batchSize === 0 &&
    spill === undefined &&
    rows * cachedRowBytes(columns) <= limits.roundedBytesMax;
  return { columns, isDense, cachedBytes: isCached ? cachedRowBytes(columns) : 0 };
}

/** Bytes of an array with a number for each centre. */
const paddedBytes = (centres: number) => align(centres * 4, 16);

/** Bytes of the buffer `packed`, which holds the centres in the form that the kernel reads. */
const packedBytes = ({ columns, isDense }: AssignmentShape, centres: number): number =>
  isDense ? packedCentreBytes(centres, columns) : (columns + 3) * paddedBytes(centres);

const assignmentWorkBytes = ({ columns, isDense }: AssignmentShape, centres: number) =>
  isDense ? assignWorkBytes(columns) : paddedBytes(centres) + paddedBytes(columns);

/** Rounds of k-means‖. */
export const seedingRounds = 5;

function computeShape({
  data,
  options,
  partitions,
}: Setup<LloydOptions> & { readonly data: Samples }) {
  const { nClusters, init, addresses, maxIter } = options;
  const plan = planAssignment(data, options);
  const draws = init === 'parallel' ? seedingRounds * Math.ceil(nClusters / 2) : 2 * nClusters;
  const keepsSample = plan.isDense && data.spill !== undefined && addresses.centres === 0;
  return {
    ...plan,
    partitions,
    kept: keepsSample ? planSample(data, partitions) : undefined,
    nClusters,
    /** Number of rows that are drawn as candidates for the centres, or as replacements for empty ones. */
    drawn: addresses.centres === 0 ? draws : maxIter === 0 ? 0 : Math.ceil(nClusters / 2),
    /** Length of the sums of a pass: the inertia, then each centre's sum and row count. */
    cells: 1 + nClusters * (data.columns + 1),
    workBytes: unpackBytes(data, assignmentWorkBytes(plan, nClusters)),
  };
}

export const solver = new Solver({
  name: 'kmeans',
  shape: computeShape,
  buffers(shape) {
    const { columns, nClusters, drawn, cells, isDense } = shape;
    return {
      // An incremental pass appends the weight of the rows that have moved.
      sums: f64(Math.max(drawn, cells + 1)),
      candidateIndex: u8(16 * drawn),
      distances: f64(align(drawn, 4)),
      unpacked: u8(rowWorkBytes(columns)),
      packed: u8(packedBytes(shape, nClusters)),
      packing: u8(isDense ? packingWorkBytes(columns) : 0),
      centres: f32(nClusters * columns),
      // The new centres, then the largest distance that one has moved.
      next: f32(nClusters * columns + 1),
      best: f32(nClusters * columns),
      // The sums of all mini-batches so far; without them, those of the last pass.
      counted: f64(cells),
      results: f64(3 + nClusters),
      // 1 if `nearest` belongs to `best`.
      isAssigned: i32(1),
    };
  },
  local: ({ drawn, columns, kept, partitions }) => ({
    candidates: f32(drawn * columns),
    sample: u8(partitions * (kept?.bytes ?? 0)),
  }),
  perRow: ({ isDense, cachedBytes }) => ({
    norms: f64(1),
    near: f32(1),
    lower: f32(Number(!isDense)),
    lead: f32(Number(isDense)),
    nearest: i32(1),
    cache: u8(cachedBytes),
  }),
  pieces: ['nearest', 'lead'],
  workBytes: (shape) => shape.workBytes,
  // Sparse rows may be summed by cluster, after a barrier.
  hasPlainTasks: ({ isDense }) => isDense,
  // The dense kernel reads its rows three times, so they should stay in the cache.
  chunkRows: ({ isDense, columns }) =>
    isDense ? Math.min(4096, 32 * Math.ceil(2 ** 11 / columns)) : 512,
  hasReplicableDriver: () => true,
});
export type Driver = typeof solver.Driver;

/** The sum of the rows' squared distances from their mean. */
export const getSpread = defineState((_: Driver) => ({ total: 0 }));

/**
 * Bytes save only on products, which need many centres and columns to take most of the time. Their error grows with the
 * spread of the rows, and must be small beside the inertia.
 */
const byteProducts = { minCentres: 32, minColumns: 64, minInertiaShare: 1 / 16 } as const;

const suitsBytes = (ctx: Driver, { inertia = Infinity, sample = 1 }: AssignArgs): boolean =>
  ctx.shape.nClusters >= byteProducts.minCentres &&
  ctx.shape.columns >= byteProducts.minColumns &&
  inertia >= byteProducts.minInertiaShare * sample * getSpread(ctx).total;

function packCentres(ctx: Driver, centres: Float32Array, args: AssignArgs): void {
  const [K, allowsBytes] = [args.centres, suitsBytes(ctx, args)];
  const { scales: s, means: m } = ctx.options.addresses;
  const { columns: d, isDense } = ctx.shape;
  const { packed, packing: work } = ctx.buffers;
  if (isDense) callKernel(ctx, 'kmeans_pack', { K, d, allowsBytes, s, m, centres, packed, work });
  else ctx.kernels.kmeans_weights(K, d, paddedBytes(K), s, centres.byteOffset, packed.byteOffset);
}

/** The address of the column scales, or 0 if all are 1. */
const getScales = defineState(({ arena, options, shape }: typeof solver.Worker) => {
  const at = options.addresses.scales;
  const scales = arena.f32.subarray(at / 4, at / 4 + shape.columns);
  return { at: scales.every((scale) => scale === 1) ? 0 : at };
});

/** The rows of a sample, where they are on disk and a copy of them fits into memory. A full pass makes that copy. */
function findKeptSample(
  ctx: typeof solver.Worker,
  rows: typeof solver.Partition,
  args: AssignArgs,
) {
  const { arena, buffers, data, shape, work } = ctx;
  if (shape.kept === undefined || args.sample === undefined) return undefined;
  const at = buffers.sample.byteOffset + rows.index * shape.kept.bytes;
  const sample = openSample(arena, shape.kept, at);
  if (args.decay === undefined) sample.gather(rows, args.sample);
  const kept = sample.read();
  return (
    kept && {
      ...kept,
      storage: storageCode[data.storage],
      d: data.columns,
      scale: data.scale,
      work,
    }
  );
}

function searchRows(
  ctx: typeof solver.Worker,
  rows: typeof solver.Partition,
  args: AssignArgs & { readonly packed: Uint8Array; readonly sums: number },
): void {
  // Without moves, only the inertia is summed.
  const {
    centres: K,
    first = ctx.options.maxIter === 0 ? 0 : -1,
    moved = Infinity,
    packed,
    sums,
  } = args;
  const operands = {
    K,
    s: getScales(ctx).at,
    packed,
    w: packed,
    rowBytes: paddedBytes(K),
    first,
    moved,
    decay: args.decay ?? 0,
    sample: args.sample ?? 1,
    ...(ctx.shape.cachedBytes === 0 && { cache: 0 }),
    sums,
  };
  const denseKernel = args.decay === undefined ? 'kmeans_assign_dense' : 'kmeans_reassign_dense';
  const kernel = ctx.shape.isDense ? denseKernel : 'kmeans_assign';
  const kept = findKeptSample(ctx, rows, args);
  if (kept) callKernel(ctx, denseKernel, { ...operands, ...kept, cache: 0 });
  else rows.scan((chunk) => callKernel(ctx, kernel, operands, chunk), selectBatch(rows, args));
}

const findNearest = solver.task(
  'assign',
  {
    reads: ['packed'],
    extents: (shape, { centres }: AssignArgs) => ({ packed: packedBytes(shape, centres) }),
    sums: 'sums',
    length: ({ cells }, { first, decay }) =>
      first === undefined ? cells + Number(decay !== undefined) : 1,
    sparse: true,
  },
  (ctx, rows, args) => {
    searchRows(ctx, rows, { ...args, packed: ctx.buffers.packed, sums: rows.term.byteOffset });
    // Only seeding draws rows.
    return { mass: args.first === undefined ? 0 : rows.term[0]! };
  },
);

/** A pass whose sums are taken by cluster. It is one clock like any other, because clocks select the random numbers. */
const findAndSumClusters = solver.workerTask(
  'assign-by-cluster',
  { reads: ['packed', 'sums'], extents: () => ({ sums: 0 }) },
  (ctx, range, args: AssignArgs) => {
    const { sums, packed } = ctx.buffers;
    const inertia = { type: 'f64', length: 1, range } as const;
    const terms = sumPartitions(ctx, inertia, (index, at) =>
      searchRows(ctx, ctx.partition(index), { ...args, first: 0, packed, sums: at }),
    );
    ctx.allReduce({ ...inertia, terms, into: sums.byteOffset });
    ctx.afterCollectives(() => {
      const toCluster = (partition: number) =>
        Math.floor((partition * args.centres) / ctx.partitions);
      for (let cluster = toCluster(range.first); cluster < toCluster(range.last); cluster++) {
        ctx.poll();
        sumCluster(ctx, cluster, viewRecord(sums.subarray(1), cluster, ctx.shape.columns + 1));
      }
    });
  },
);

/** Summing an entry by cluster costs about as much as clearing and adding this many cells of a reduction. */
const cellsPerEntry = 8;

/** Assigns the rows to `centres`, and fills the buffer `sums`. Returns the squared distances by which seeding draws. */
export function* assignRows(
  ctx: Driver,
  centres: Float32Array,
  args: AssignArgs,
): TaskSteps<RowMasses> {
  packCentres(ctx, centres, args);
  const { data, shape, options, hosts } = ctx;
  const sumsByCluster =
    args.first === undefined &&
    options.batchSize === 0 &&
    data.storage === 'csr' &&
    data.spill === undefined &&
    hosts.length === 1 &&
    ctx.partitions * shape.cells > cellsPerEntry * data.nonzeros;
  if (sumsByCluster) yield* findAndSumClusters(ctx, args);
  const partitions = sumsByCluster ? [] : yield* findNearest.byPartition(ctx, args);
  return { total: ctx.buffers.sums[0]!, partitions };
}
