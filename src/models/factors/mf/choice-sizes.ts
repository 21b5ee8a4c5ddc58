// Sizes of the choice factors, which choices.ts learns: their number, their rows and their buffers.
import { align } from '../../../engine/memory/address.ts';
import type { BufferSpec } from '../../../engine/program/program.ts';
import { tallBytes } from '../tall.ts';
import { ratingsOf, type Sized } from './layout.ts';

/**
 * Maximum number of choice factors. More would hardly improve the ranking, and cost memory and time. 31 leaves room in
 * a row of 32 floats for one extra direction, which measures the noise.
 */
const rankMax = 31;

/** Memory limit for the choice rows of all users and items. In very large models the main factors need the memory. */
const rowsBytesMax = 2 ** 29;

/** Number of floats in a row: the factors, plus at least one extra direction that estimates the noise level. */
export function choiceLanes(setup: Sized): number {
  const { users, items } = ratingsOf(setup);
  const room = Math.floor(rowsBytesMax / 16 / (users + items)) * 4;
  return Math.min(align(Math.min(setup.options.rank, rankMax) + 1, 4), Math.max(4, room));
}

export const choiceRank = (setup: Sized): number =>
  Math.min(setup.options.rank, rankMax, choiceLanes(setup) - 1);

/** Bytes of a row. 0 for implicit feedback, where the main factors already rank items. */
export const choiceBytes = (setup: Sized): number =>
  setup.options.implicit ? 0 : choiceLanes(setup) * 4;

export function choiceBuffers(setup: Sized, grid: number): readonly BufferSpec[] {
  const bytes = choiceBytes(setup);
  if (bytes === 0) return [];
  return [
    { name: 'choiceMoments', bytes: (grid * bytes * bytes) / 4 },
    { name: 'choiceTurn', bytes: (bytes * bytes) / 4 },
    { name: 'choiceWork', bytes: tallBytes(bytes / 4) },
  ];
}
