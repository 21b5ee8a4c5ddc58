// What a row's exposure means for its prediction, on every route: a factor, which may be 0. Without one, the prediction is a rate.
import { SystemError } from '../../../base/errors.ts';
import { absentValue } from '../../../engine/dataset/schema.ts';

export const isAbsentExposure = (cell: number): boolean =>
  cell === absentValue || Number.isNaN(cell);

/** The factor of a row's prediction. @throws ERR_DATA for a negative exposure */
export function toExposure(cell = NaN): number {
  if (isAbsentExposure(cell)) return 1;
  if (cell >= 0) return cell;
  const remedy = 'correct the row, or give it 0 if it was never at risk';
  throw new SystemError('ERR_DATA', `an exposure must not be negative, got ${cell}: ${remedy}`);
}

/** A label is a total, so a rate cannot be compared with it. @throws ERR_DATA */
export function refuseRates(): never {
  const rule = 'the model was trained with exposures, so each row that is scored needs one';
  const remedy = 'give the exposures as in training, in their column or as a list';
  throw new SystemError('ERR_DATA', `${rule}: without it, the prediction is a rate\n${remedy}`);
}
