// The memory layout of the row-by-row solvers. Factors are cut into blocks of b numbers: als solves the blocks of a
// row one after another, ccd solves one block of all rows at a time.
//
//   numbers of a row        [b_u, 1, f_1 … 0…]      of items [1, b_i, f_1 … 0…]      without biases [f_1 … f_rank, 0…]
//   userDeltas, itemDeltas  for ccd: changes of a block in the last phase, b numbers for each row
//
// Users and items are cut into G parts each, in the order of their ids. Each part has a descriptor, called its
// line, with the addresses of its ratings. assembly/models/mf-rows.ts calls this descriptor a part.
import { align, readAddress } from '../../../../engine/memory/address.ts';
import type { Context, Setup } from '../../../../engine/program/program.ts';
import type { ScheduleKind } from '../../../../engine/scheduler/schedule.ts';
import type { Place } from '../array-store.ts';
import { ratingsOf, type MfOptions, type MfShape, type Side, type Sized } from '../layout.ts';
import { sidePieces } from '../spread.ts';

export type RowsOptions = MfOptions & {
  readonly byRow: true;
  readonly solver: 'als' | 'ccd';
  /** Confidence a of implicit feedback, c = 1 + a·r; 0: ratings are explicit. */
  readonly confidence: number;
  readonly nonNegative: boolean;
  /** Number of factors per block; 0: derived from the solver and the rank. */
  readonly subspace: number;
  /** Training ends when a pass lowers the objective by less than this share. */
  readonly tolerance: number;
  readonly schedule: ScheduleKind;
  /** True if the first passes use a larger λ, derived from the noise level: see penalty.ts. */
  readonly continuation: boolean;
  /** Approximate memory limit, in bytes, for a host's copies of other hosts' rows. */
  readonly nearBytes: number;
};

/** Number of parts of a side, which is also the maximum number of busy threads. */
const partsOfSide = 64;
/** The pilot finds initial values on a sample of the users: every eighth user part. */
export const pilotEvery = 8;
/** Minimum number of ratings for which a pilot saves time. */
const pilotRatingsMin = 200_000;
/** Moments are summed in this many groups of parts. The groups' sums are then added in order. */
export const momentGroups = 8;
/** Bytes for the gathered ratings of a row. They are read several times, which is fastest in a core's cache. */
export const roomBytes = 8 * 1024 * 1024;
const blockLanes = { als: 16, ccd: 8 } as const;

export type RowsShape = MfShape & {
  /** `b`: number of factors per block, a multiple of 4. `blocks`: number of blocks. */
  readonly b: number;
  readonly blocks: number;
  /** True if the first passes use only an eighth of the users, as a pilot. */
  readonly pilot: boolean;
};

/** The shape depends only on data and options, so the result is the same on any number of workers and hosts. */
export function rowsShape(setup: Sized<RowsOptions>): RowsShape {
  const { options } = setup;
  const skip = options.bias ? 2 : 0;
  const wanted = options.subspace === 0 ? blockLanes[options.solver] : options.subspace;
  const blocks = Math.ceil((options.rank + skip) / wanted);
  const b = align(Math.ceil((options.rank + skip) / blocks), 4);
  const lanes = b * blocks;
  return {
    grid: partsOfSide,
    skip,
    lanes,
    columns: lanes,
    rowBytes: lanes * 4,
    b,
    blocks,
    pilot: ratingsOf(setup).count >= pilotRatingsMin && options.confidence === 0,
  };
}

export function rowsPieces(setup: Setup<RowsOptions>) {
  const { options, hosts } = setup;
  const kinds = ['s', 'Ids'];
  if (!options.implicit) kinds.push('Choices');
  if (options.solver === 'ccd') kinds.push('Deltas');
  return { ...sidePieces(rowsShape(setup).grid, kinds), counts: 1, near: hosts.length };
}

/** Size of a part's line: the 4-byte words that the kernels read, then the file position of its arrays. */
export const lineBytes = 48;
/** A part's arrays, as in words 1 to 6 of its line. Residuals come last: only they are written back to the file. */
export const lineNames = ['starts', 'ends', 'ids', 'values', 'weights', 'residuals'] as const;
type LineName = (typeof lineNames)[number];
/** Addresses of the arrays. `weights` and `residuals` are 0 if absent. */
export type Line = Readonly<Record<LineName, number>>;

export const lineOf = (placeOf: (name: LineName) => number): Line =>
  Object.fromEntries(lineNames.map((name) => [name, placeOf(name)])) as Line;

type Buffers = Pick<Context<RowsOptions>, 'arena' | 'buffer'>;

/** Address of a part's line (descriptor). The pilot has its own lines, which cover only its ratings of each row. */
export function lineAt(ctx: Buffers, side: Side, part: number, pilot = false): number {
  return ctx.buffer(`${side}${pilot ? 'Pilot' : ''}Lines`) + part * lineBytes;
}

export function setLine(ctx: Pick<Buffers, 'arena'>, at: number, line: Line, place: Place): void {
  const places = lineNames.map((name) => line[name]);
  ctx.arena.i32.set([0, ...places, 0, place.unit, place.bytes], at / 4);
}

/** Reads the addresses of a part's arrays, and their file position, from its line. */
export function readLine({ arena }: Pick<Buffers, 'arena'>, at: number): Line & Place {
  const word = (index: number) => readAddress(arena, at + 4 * index);
  const line = lineOf((name) => word(1 + lineNames.indexOf(name)));
  return { ...line, unit: word(8), bytes: word(9) };
}
