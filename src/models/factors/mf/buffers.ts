// The buffers that the phases of mf share: those of all solvers, and those of sgd. layout.ts describes their content.
import { limits } from '../../../base/limits.ts';
import type { Setup } from '../../../engine/program/program.ts';
import { f32, f64, i32, u32, u8 } from '../../core/solver/buffers.ts';
import { storeBuffers } from './array-store.ts';
import { choiceBuffers, choiceRowBytes } from './choice-sizes.ts';
import {
  getRatings,
  mfShape,
  gridEntryWords,
  countChunks,
  resultBuffers,
  type MfOptions,
  type MfShape,
} from './layout.ts';

const rowNames = ['users', 'items', 'userChoices', 'itemChoices'] as const;
export type RowName = (typeof rowNames)[number];

/** True for pieces that are trained directly in the contiguous array of all rows: see shards.ts. */
export const isContiguous = (
  { hosts, options }: Pick<Setup<MfOptions>, 'hosts' | 'options'>,
  name: string,
): name is RowName => {
  const rowName = rowNames.find((candidate) => candidate === name);
  if (hosts.length > 1 || rowName === undefined) return false;
  return options.byRow === true || (options.test !== undefined && rowName === 'items');
};

function contiguousBuffers(setup: Setup<MfOptions>, rowBytes: number) {
  const { options, hosts } = setup;
  const { users, items } = getRatings(setup);
  const [width, choiceWidth] = [rowBytes / 4, choiceRowBytes(setup) / 4];
  const rows = (name: RowName, length: number) => f32(isContiguous(setup, name) ? length : 0);
  const copiesItems = hosts.length > 1 && options.test !== undefined;
  return {
    shownItems: f32(copiesItems ? items * width : 0),
    'all users': rows('users', users * width),
    'all items': rows('items', items * width),
    'all userChoices': rows('userChoices', users * choiceWidth),
    'all itemChoices': rows('itemChoices', items * choiceWidth),
  };
}

export function commonBuffers(
  setup: Setup<MfOptions>,
  { grid, rowBytes }: Pick<MfShape, 'grid' | 'rowBytes'>,
) {
  const { nComponents, test } = setup.options;
  const { users, items } = getRatings(setup);
  const chunks = countChunks(getRatings(setup));
  const testChunks = test ? countChunks(test) : 0;
  // Buffer size for one range of rows, which factor-tensors.ts reorders by id.
  const reorderBytes = Math.min(limits.saveBatchBytes, Math.max(users, items) * nComponents * 4);
  return {
    // `Rank` maps an id to its row, and `Part` maps a row to its part. Every host needs both to sort the ratings.
    userRank: i32(users),
    userPart: i32(users),
    userStarts: i32(grid + 1),
    itemRank: i32(items),
    itemPart: i32(items),
    itemStarts: i32(grid + 1),
    counts: i32(users + items),
    chunkSums: f64(chunks * 2),
    chunkSteps: i32(chunks),
    trainEnds: i32(chunks * grid),
    trainPlaces: f64(chunks),
    testPlaces: f64(testChunks),
    testEnds: i32(testChunks * grid),
    testSums: f64(testChunks * grid * 2),
    ...contiguousBuffers(setup, rowBytes),
    ...choiceBuffers(setup, grid),
    ...resultBuffers,
    places: u32(grid),
    laid: u8(2 * Math.max(nComponents * 4, reorderBytes)),
    ...storeBuffers,
  };
}

export function sgdBuffers(setup: Setup<MfOptions>) {
  const shape = mfShape(setup);
  return {
    ...commonBuffers(setup, shape),
    code: f32(4),
    grid: u32(shape.grid * shape.grid * gridEntryWords),
    losses: f64(shape.grid * shape.grid),
    penalties: f64(shape.grid),
  };
}

export type MfBuffers = ReturnType<typeof commonBuffers>;
export type SgdBuffers = ReturnType<typeof sgdBuffers>;
