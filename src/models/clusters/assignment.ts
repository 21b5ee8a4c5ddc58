// The assignment step of k-means: finds the nearest centre of each row. Dense rows are searched by
// assembly/models/kmeans-dense.ts, and rows with few nonzero values by assembly/models/kmeans.ts. Both keep lower
// bounds for each row between passes. The bounds skip distances, and never change an assignment.
import type { Samples } from '../../engine/dataset/dataset.ts';
import { align } from '../../engine/memory/address.ts';
import type { Context } from '../../engine/program/program.ts';
import { call } from '../core/parallel/call.ts';
import type { PartitionRows } from '../core/parallel/map-rows.ts';
import { assignWorkBytes, maxCentreGroups, packedCentreBytes } from '../core/work-sizes.ts';

export type AssignmentOptions = {
  readonly clusters: number;
  readonly batchSize: number;
  readonly passes: number;
  /** Share of the data's values that are not 0. */
  readonly density: number;
  /** Addresses of the column scales, the column means and the initial centres (0 if they are to be drawn). */
  readonly places: readonly [scales: number, means: number, centres: number];
};

/** `groups`: number of lower bounds for each row, one for each group of centres. */
export type AssignmentShape = {
  readonly columns: number;
  readonly isDense: boolean;
  readonly groups: number;
};

/** A pass that assigns rows to centres. If `first` is set, it tests only the new centres, numbered from `first`. */
export type AssignArgs = {
  readonly centres: number;
  readonly first?: number;
  /** Upper bound for the distance that a centre has moved since the last pass. */
  readonly moved?: number;
  readonly part?: number;
  readonly parts?: number;
};

type AssignmentContext = Pick<Context<AssignmentOptions>, 'kernels' | 'options' | 'buffer'>;

/** A loop over the nonzero bytes of a row is faster while density · (clusters + `overhead`) is below `limit`. */
export const sparseBytes = { overhead: 24, limit: 16 } as const;
/** Most bytes of the bounds of all rows. They also take at most half as much memory as the rows. */
const maxBoundBytes = 2 ** 28;

export function planAssignment(data: Samples, options: AssignmentOptions): AssignmentShape {
  const { rows, columns, storage, spill } = data;
  const { clusters, density, passes, batchSize } = options;
  const isBlank =
    storage === 'u8' && density * (clusters + sparseBytes.overhead) < sparseBytes.limit;
  const isDense = storage !== 'csr' && !isBlank;
  if (!isDense || spill !== undefined || passes === 1 || batchSize > 0) {
    return { columns, isDense, groups: 1 };
  }
  const rowBytes = columns * (storage === 'u8' ? 1 : 4);
  const affordable = Math.floor(Math.min(rowBytes / 2, maxBoundBytes / rows) / 4);
  // A group is a whole number of panels of 8 centres.
  const panels = Math.ceil(clusters / 8);
  const groupPanels = Math.ceil(panels / Math.max(1, Math.min(affordable, maxCentreGroups)));
  return { columns, isDense, groups: Math.ceil(panels / groupPanels) };
}

/** Bytes of an array with a number for each centre. */
const paddedBytes = (centres: number) => align(centres * 4, 16);

/** Bytes of the buffer `w`, which holds the centres in the form that the kernel reads. */
export const packedBytes = ({ columns, isDense }: AssignmentShape, centres: number): number =>
  isDense ? packedCentreBytes(centres, columns) : (columns + 3) * paddedBytes(centres);

/** Bytes of the buffer `packing`, the work memory of `packCentres`. */
export const packingBytes = ({ columns, isDense }: AssignmentShape): number =>
  isDense ? 6 * (columns + 8) : 0;

export const assignmentWorkBytes = ({ columns, isDense }: AssignmentShape, centres: number) =>
  isDense ? assignWorkBytes(columns) : paddedBytes(centres) + paddedBytes(columns);

/** Seeding keeps no bounds, so its centres form a single group. */
const countGroups = ({ groups }: AssignmentShape, { first }: AssignArgs) =>
  first === undefined ? groups : 1;

/** Writes the centres at address `from` to the buffer `w`. */
export function packCentres(
  ctx: AssignmentContext,
  shape: AssignmentShape,
  { from, ...args }: AssignArgs & { readonly from: number },
): void {
  const { centres: K, moved = Infinity } = args;
  const [s, m] = ctx.options.places;
  const [d, packed] = [shape.columns, ctx.buffer('w')];
  if (!shape.isDense) {
    ctx.kernels.kmeans_weights(K, d, paddedBytes(K), s, from, packed);
    return;
  }
  const sizes = { K, d, groups: countGroups(shape, args), hasPrevious: Number(moved < Infinity) };
  call(ctx, 'kmeans_pack', { s, m, centres: from, packed, work: ctx.buffer('packing'), ...sizes });
}

/** Assigns the rows of a partition to the centres in the buffer `w`. */
export function assignRows(
  ctx: AssignmentContext & { readonly shape: AssignmentShape },
  { each, sums, work }: PartitionRows,
  args: AssignArgs,
): void {
  const { centres: K, first = -1, moved = Infinity } = args;
  const [s] = ctx.options.places;
  const packed = ctx.buffer('w');
  each(args, ([storage, count, directory, d, scale], at, weights) => {
    call(ctx, ctx.shape.isDense ? 'kmeans_assign_dense' : 'kmeans_assign', {
      storage,
      count,
      directory,
      d,
      scale,
      K,
      groups: countGroups(ctx.shape, args),
      s,
      packed,
      w: packed,
      rowBytes: paddedBytes(K),
      norms: at('norms'),
      weights,
      first,
      moved,
      hasBounds: Number(moved < Infinity),
      near: at('near'),
      lower: at('lower'),
      nearest: at('nearest'),
      sums,
      work,
    });
  });
}
