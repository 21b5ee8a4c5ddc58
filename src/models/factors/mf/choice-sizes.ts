// Sizes of the choice factors, which choices.ts learns: their number, their rows and their buffers.
import { align } from '../../../engine/memory/address.ts';
import { f32, u8 } from '../../core/solver/buffers.ts';
import { tallWorkBytes } from '../tall.ts';
import { getRatings, type SizeInputs } from './layout.ts';

/**
 * Maximum number of choice factors. More would hardly improve the ranking, and cost memory and time. 31 leaves room in
 * a row of 32 floats for one extra direction, which measures the noise.
 */
const maxChoiceRank = 31;

/** Memory limit for the choice rows of all users and items. In very large models the main factors need the memory. */
const maxRowsBytes = 2 ** 29;

/** Number of floats in a row: the factors, plus at least one extra direction that estimates the noise level. */
export function choiceWidth(setup: SizeInputs): number {
  const { users, items } = getRatings(setup);
  const maxWidth = Math.floor(maxRowsBytes / 16 / (users + items)) * 4;
  return Math.min(
    align(Math.min(setup.options.nComponents, maxChoiceRank) + 1, 4),
    Math.max(4, maxWidth),
  );
}

export const choiceRank = (setup: SizeInputs): number =>
  Math.min(setup.options.nComponents, maxChoiceRank, choiceWidth(setup) - 1);

/** Bytes of a row. 0 for implicit feedback, where the main factors already rank items. */
export const choiceRowBytes = (setup: SizeInputs): number =>
  setup.options.implicit ? 0 : choiceWidth(setup) * 4;

export function choiceBuffers(setup: SizeInputs, grid: number) {
  const width = choiceRowBytes(setup) / 4;
  return {
    choiceMoments: f32(grid * width * width),
    choiceTurn: f32(width * width),
    choiceWork: u8(width === 0 ? 0 : tallWorkBytes(width)),
  };
}
