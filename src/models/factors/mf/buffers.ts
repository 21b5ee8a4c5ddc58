// The buffers that the phases of mf share: those of all solvers, and those of sgd. layout.ts describes their content.
import { limits } from '../../../base/limits.ts';
import type { BufferSpec, Setup } from '../../../engine/program/program.ts';
import { storeCountersBuffer } from './array-store.ts';
import { choiceBuffers } from './choice-sizes.ts';
import { rankBuffers } from './ranking.ts';
import { contiguousBuffers } from './shards.ts';
import {
  sides,
  getRatings,
  countUsersOrItems,
  mfShape,
  gridEntryBytes,
  countBytes,
  countChunks,
  resultsBytes,
  type MfOptions,
  type MfShape,
} from './layout.ts';

export function commonBuffers(
  setup: Setup<MfOptions>,
  { grid, rowBytes }: Pick<MfShape, 'grid' | 'rowBytes'>,
): readonly BufferSpec[] {
  const { options } = setup;
  const { users, items } = getRatings(setup);
  const chunks = countChunks(getRatings(setup));
  const testChunks = options.test ? countChunks(options.test) : 0;
  const perSide = sides.flatMap((side) => [
    // `Rank` maps an id to its row, and `Part` maps a row to its part. Every host needs both to sort the ratings.
    { name: `${side}Rank`, bytes: countUsersOrItems(setup, side) * 4 },
    { name: `${side}Part`, bytes: countUsersOrItems(setup, side) * 4 },
    { name: `${side}Starts`, bytes: (grid + 1) * 4 },
  ]);
  // Buffer size for one range of rows, which factor-tensors.ts reorders by id.
  const reorderBytes = Math.min(limits.saveBatchBytes, Math.max(users, items) * options.rank * 4);
  return [
    ...perSide,
    { name: 'counts', bytes: countBytes(setup) },
    { name: 'chunkSums', bytes: chunks * 16 },
    { name: 'chunkSteps', bytes: chunks * 4 },
    { name: 'trainEnds', bytes: chunks * grid * 4 },
    { name: 'trainPlaces', bytes: chunks * 8 },
    { name: 'testPlaces', bytes: testChunks * 8 },
    { name: 'testEnds', bytes: testChunks * grid * 4 },
    { name: 'testSums', bytes: testChunks * grid * 16 },
    ...(options.test === undefined ? [] : rankBuffers(grid, items)),
    ...contiguousBuffers(setup, rowBytes),
    ...choiceBuffers(setup, grid),
    { name: 'results', bytes: resultsBytes },
    { name: 'places', bytes: grid * 4 },
    { name: 'laid', bytes: 2 * Math.max(options.rank * 4, reorderBytes) },
    storeCountersBuffer,
  ];
}

export function mfBuffers(setup: Setup<MfOptions>): readonly BufferSpec[] {
  const shape = mfShape(setup);
  return [
    ...commonBuffers(setup, shape),
    { name: 'code', bytes: 16 },
    { name: 'grid', bytes: shape.grid * shape.grid * gridEntryBytes },
    { name: 'losses', bytes: shape.grid * shape.grid * 8 },
    { name: 'penalties', bytes: shape.grid * 8 },
  ];
}
