// The buffers that the phases of the row-by-row solvers share. layout.ts describes their content.
import type { Setup } from '../../../../engine/program/program.ts';
import { needsBytes } from '../../../../engine/memory/bindings/models/mf-near.ts';
import { PartRatings } from '../../../../engine/memory/bindings/models/mf-plan.ts';
import { f32, f64, u32, u8 } from '../../../core/solver/buffers.ts';
import type { WithBuffers } from '../../../core/solver/typed-program.ts';
import { type Side, otherSide, countUsersOrItems } from '../layout.ts';
import { commonBuffers } from '../buffers.ts';
import { rowsShape, type RowsOptions, countRounds } from './layout.ts';

/** Words of one round's bitmap of needed rows: see needed-rows.ts. */
export const bitmapWords = (setup: Pick<Setup<unknown>, 'data'>, side: Side) =>
  needsBytes(countUsersOrItems(setup, otherSide(side))) / 4;

export function rowsBuffers(setup: Setup<RowsOptions>) {
  const { options, hosts } = setup;
  const shape = rowsShape(setup);
  const { grid, lanes } = shape;
  const lines = u8(grid * PartRatings.bytes);
  const sums = f64(grid * 2);
  const moments = f32(options.confidence > 0 ? lanes * lanes : 0);
  const bitmaps = hosts.length === 1 ? 0 : countRounds(setup);
  return {
    ...commonBuffers(setup, shape),
    userLines: lines,
    userPilotLines: lines,
    userSums: sums,
    userMoments: moments,
    itemLines: lines,
    itemPilotLines: lines,
    itemSums: sums,
    itemMoments: moments,
    userNeeds: u32(bitmaps * bitmapWords(setup, 'user')),
    itemNeeds: u32(bitmaps * bitmapWords(setup, 'item')),
  };
}

export type RowsBuffers = ReturnType<typeof rowsBuffers>;

/** Address of a part's descriptor. The pilot has separate descriptors, which cover only its ratings of each row. */
export const descriptorAddress = (
  { buffers }: WithBuffers<RowsBuffers>,
  side: Side,
  part: number,
  pilot = false,
): number => buffers[`${side}${pilot ? 'Pilot' : ''}Lines`].byteOffset + part * PartRatings.bytes;
