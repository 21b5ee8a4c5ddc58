// Decides whether to standardise columns. Table columns have different units: a salary is not more important than an
// age because its numbers are larger. Tables are standardised by default, unless all columns share one unit, or
// --C, --alpha or --lambda gives a penalty in the columns' units.
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import type { Session, LooseModel } from '../../models/core/model.ts';
import { weightOf } from '../../models/core/prepare/sample-weights.ts';
import {
  hasUniformUnit,
  hasUniformScale,
  computeMeanAndStdDev,
  warnIfScalesDiffer,
} from '../../models/core/parallel/moments.ts';
import { arePixels } from '../../models/core/prepare/pixels.ts';
import type { DefaultsContext } from './data-defaults-types.ts';
import { msg } from '../../base/message.ts';

/** Minimum rows per column for weights to be learnt well without a penalty. */
const rowsMin = 10;

/**
 * True if the columns should stay unscaled. A model of distances keeps pixels unscaled. A model with few rows per
 * column keeps columns of one unit unscaled: nearly constant columns are then noise, which scaling would amplify.
 */
async function shouldKeepScale(
  session: Session,
  data: Samples,
  { purpose }: Pick<LooseModel, 'purpose'>,
): Promise<boolean> {
  if (purpose === 'patterns') return arePixels(session, data);
  if (weightOf(data) >= rowsMin * data.columns) return false;
  return hasUniformUnit(data, (await computeMeanAndStdDev(session, data)).deviations);
}

/** Warns that a penalty depends on the units of the columns. */
async function warnOfUnscaledPenalty(
  session: Session,
  data: Samples,
  option: string,
): Promise<void> {
  const remedy = msg`--${option} depends on feature scales, which --standardize equalizes`;
  warnIfScalesDiffer(session, data, { ...(await computeMeanAndStdDev(session, data)), remedy });
}

/** True if `alike` asks for standardisation, and the columns of the table have different units. */
export async function resolveStandardize(
  { session, model, alike, typed }: DefaultsContext<unknown>,
  data: Dataset,
): Promise<boolean> {
  const penalty = typed.find((name) => ['C', 'lambda', 'alpha'].includes(name));
  const hasUnscaledPenalty = !alike && penalty !== undefined && !typed.includes('standardize');
  if (!alike && !hasUnscaledPenalty) return false;
  if (data.kind !== 'samples' || data.image !== undefined || data.scale !== 1) return false;
  if (hasUniformScale(data)) return false;
  const { arena } = session.host;
  const mark = arena.mark();
  if (hasUnscaledPenalty) await warnOfUnscaledPenalty(session, data, penalty);
  const standardize = alike && !(await shouldKeepScale(session, data, model));
  arena.release(mark);
  return standardize;
}
