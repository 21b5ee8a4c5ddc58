// Decides whether to standardise columns. Table columns have different units: a salary is not more important than an
// age because its numbers are larger. The command line standardises by default, unless all columns share one unit, or
// --lambda gives a penalty in the columns' units.
import type { Dataset, Samples } from '../engine/dataset/dataset.ts';
import type { Session, LooseModel } from '../models/core/model.ts';
import { weightOf } from '../models/core/weighing.ts';
import {
  areOfOneUnit,
  isOfOneScale,
  spreadOf,
  tellOfScales,
} from '../models/core/parallel/moments.ts';
import { arePixels } from '../models/core/pixels.ts';
import type { TrainJob } from './job.ts';

type Trained = { readonly model: Pick<LooseModel, 'purpose'>; readonly data: Dataset };

/** Minimum rows per column for weights to be learnt well without a penalty. */
const rowsMin = 10;

/**
 * True if the columns should stay unscaled. A model of distances keeps pixels unscaled. A model with few rows per
 * column keeps columns of one unit unscaled: nearly constant columns are then noise, which scaling would amplify.
 */
async function isSizeTold(
  session: Session,
  data: Samples,
  { purpose }: Trained['model'],
): Promise<boolean> {
  if (purpose === 'patterns') return arePixels(session, data);
  if (weightOf(data) >= rowsMin * data.columns) return false;
  return areOfOneUnit(data, (await spreadOf(session, data)).deviations);
}

/** Warns that a penalty depends on the units of the columns. */
async function tellOfPenalty(session: Session, data: Samples): Promise<void> {
  const remedy = '--lambda is in the units of columns, and --standardize makes them count alike';
  tellOfScales(session, data, { ...(await spreadOf(session, data)), remedy });
}

/** Sets `standardize` in the job if `job.alike` asks for it and the columns of the table have different units. */
export async function withAlikeColumns(
  session: Session,
  job: TrainJob,
  { model, data }: Trained,
): Promise<TrainJob> {
  const { alike = false, options, typed = [] } = job;
  const isInUnits = !alike && typed.includes('lambda') && !typed.includes('standardize');
  if (!alike && !isInUnits) return job;
  if (data.kind !== 'samples' || data.image !== undefined || data.scale !== 1) return job;
  if (isOfOneScale(data)) return job;
  const { arena } = session.host;
  const mark = arena.mark();
  if (isInUnits) await tellOfPenalty(session, data);
  const standardize = alike && !(await isSizeTold(session, data, model));
  arena.release(mark);
  return { ...job, options: { ...options, standardize } };
}
