// The memory layout of the row-by-row solvers. Factors are cut into blocks of b numbers: als solves the blocks of a
// row one after another, ccd solves one block of all rows at a time.
//
//   numbers of a row        [b_u, 1, f_1 … 0…]      of items [1, b_i, f_1 … 0…]      without biases [f_1 … f_rank, 0…]
//   in an implicit update   [p…, p₀…]               of items [q…, −q₀…]             p₀, q₀: the saved rows, which stay fixed
//   userDeltas, itemDeltas  for ccd: changes of a block in the last phase, b numbers for each row
//
// Users and items are cut into G parts each, in the order of their ids. Each part has a descriptor with the addresses
// of its ratings. It is a `PartRatings` of assembly/models/mf-plan.ts.
import { align } from '../../../../engine/memory/address.ts';
import type { ScheduleKind } from '../../../../engine/scheduler/schedule.ts';
import type { Context, Setup } from '../../../../engine/program/program.ts';
import { viewStruct } from '../../../../engine/memory/struct.ts';
import {
  PartRatings,
  rowsWorkBytes,
  cgWorkBytes,
} from '../../../../engine/memory/bindings/models/mf-plan.ts';
import type { StoreLocation } from '../array-store.ts';
import { getRatings, type MfOptions, type MfShape, type SizeInputs } from '../layout.ts';
import { inboxPieces } from '../redistribute.ts';
import { sidePieces } from '../shards.ts';

export type RowsOptions = MfOptions & {
  readonly byRow: true;
  readonly solver: 'als' | 'ccd';
  /** Confidence a of implicit feedback, c = 1 + a·r; 0: ratings are explicit. */
  readonly confidence: number;
  /** Implicit feedback: the ratings are fitted by the change of the scores of `from`, p·q − p₀·q₀. See ../update.ts. */
  readonly isUpdate?: boolean;
  readonly nonNegative: boolean;
  /** Number of factors per block; 0: derived from the solver and the rank, or see `usesCg`. */
  readonly subspace: number;
  /** Training ends when a pass lowers the objective by less than this share. */
  readonly tol: number;
  readonly schedule: ScheduleKind;
  /** True if the first passes use a larger λ, derived from the noise level: see penalty.ts. */
  readonly continuation: boolean;
  /** Approximate memory limit, in bytes, for a host's copies of other hosts' rows. */
  readonly rowCacheBytes: number;
};

/** The sign of the saved half of an update's rows. */
export const savedSign = { user: 1, item: -1 } as const;

/** Number of parts of a side, which is also the maximum number of busy threads. */
const partsPerSide = 64;
/** The pilot finds initial values on a sample of the users: every eighth user part. */
export const pilotStride = 8;
/** Minimum number of ratings for which a pilot saves time. */
export const minPilotRatings = 200_000;
/** Bytes for the gathered ratings of a row. They are read several times, which is fastest in a core's cache. */
export const gatherBytes = 8 * 1024 * 1024;
const defaultBlockWidth = { als: 16, ccd: 8 } as const;

/** True if whole rows are solved by conjugate gradients, which handle neither constraints nor implicit feedback. */
export const usesCg = ({ solver, subspace, confidence, nonNegative }: RowsOptions): boolean =>
  solver === 'als' && subspace === 0 && confidence === 0 && !nonNegative;

export type RowsShape = MfShape & {
  /** `b`: number of factors per block, a multiple of 4. `blocks`: number of blocks. */
  readonly b: number;
  readonly blocks: number;
  /** The leading blocks that are trained. */
  readonly solvedBlocks: number;
  /** True if the first passes use only an eighth of the users, as a pilot. */
  readonly pilot: boolean;
};

/** The shape depends only on data and options, so the result is the same on any number of workers and hosts. */
export function rowsShape(setup: SizeInputs<RowsOptions>): RowsShape {
  const { options } = setup;
  const skip = options.bias ? 2 : 0;
  const targetWidth = options.subspace === 0 ? defaultBlockWidth[options.solver] : options.subspace;
  const solvedBlocks = Math.ceil((options.nComponents + skip) / targetWidth);
  const b = align(Math.ceil((options.nComponents + skip) / solvedBlocks), 4);
  const blocks = options.isUpdate ? 2 * solvedBlocks : solvedBlocks;
  const lanes = b * blocks;
  return {
    grid: partsPerSide,
    skip,
    lanes,
    columns: lanes,
    rowBytes: lanes * 4,
    b,
    blocks,
    solvedBlocks,
    pilot: getRatings(setup).count >= minPilotRatings && options.confidence === 0,
  };
}

/** A thread's work memory. `longest`: the largest number of ratings in a row. */
export const solveWorkBytes = (
  options: RowsOptions,
  { b, blocks, lanes }: RowsShape,
  longest: number,
): number =>
  usesCg(options) ? cgWorkBytes(lanes, longest) : rowsWorkBytes(b, blocks, gatherBytes, longest);

/** Number of rounds in which a host goes through its parts (row-cache.ts). The result does not depend on it. */
export function countRounds(setup: Pick<Setup<RowsOptions>, 'data' | 'options' | 'hosts'>): number {
  const { options, hosts } = setup;
  if (hosts.length === 1) return 1;
  const { users, items, count } = getRatings(setup);
  const { grid, rowBytes } = rowsShape(setup);
  const rows = Math.min(Math.max(users, items), count / hosts.length);
  const requiredRounds = Math.ceil((rows * rowBytes) / options.rowCacheBytes);
  return Math.max(1, Math.min(requiredRounds, Math.floor(grid / hosts.length)));
}

export function rowsPieces(setup: Setup<RowsOptions>) {
  const { options, hosts } = setup;
  const kinds = ['s', 'Ids'];
  if (!options.implicit) kinds.push('Choices');
  if (options.solver === 'ccd') kinds.push('Deltas');
  return {
    ...sidePieces(rowsShape(setup).grid, kinds),
    ...inboxPieces,

    near: hosts.length,
    outgoing: 1,
    userRequests: 1,
    itemRequests: 1,
  };
}

/** A part's arrays. Residuals come last: only they are written back to the file. */
export const partArrayNames = ['starts', 'ends', 'ids', 'values', 'weights', 'residuals'] as const;
type PartArrayName = (typeof partArrayNames)[number];
/** Addresses of the arrays. `weights` and `residuals` are 0 if absent. */
export type PartArrays = Readonly<Record<PartArrayName, number>>;

export const createPartArrays = (getValue: (name: PartArrayName) => number): PartArrays =>
  Object.fromEntries(partArrayNames.map((name) => [name, getValue(name)])) as PartArrays;

export function writeDescriptor(
  { arena }: Pick<Context<unknown>, 'arena'>,
  at: number,
  arrays: PartArrays,
  { unit, bytes }: StoreLocation,
): void {
  viewStruct(arena, PartRatings, at).set({ ...arrays, unit, bytes });
}

/** Reads the addresses of a part's arrays, and their file position, from its descriptor. */
export function readDescriptor(
  { arena }: Pick<Context<unknown>, 'arena'>,
  at: number,
): PartArrays & StoreLocation {
  const part = viewStruct(arena, PartRatings, at);
  return {
    ...createPartArrays((name) => part.get(name)),
    unit: part.get('unit'),
    bytes: part.get('bytes'),
  };
}
