// Decides whether to standardise columns. Table columns have different units: a salary is not more important than an
// age because its numbers are larger. Tables are standardised by default, unless
// --C, --alpha or --lambda gives a penalty in the columns' units, or --eps a radius.
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import type { Session } from '../../models/core/model.ts';
import {
  hasUniformScale,
  computeMeanAndStdDev,
  warnIfScalesDiffer,
} from '../../models/core/parallel/moments.ts';
import { arePixels } from '../../models/core/prepare/pixels.ts';
import type { DefaultsContext, TrainingSetup } from './data-defaults-types.ts';
import { msg } from '../../base/message.ts';

/** Warns that a penalty depends on the units of the columns. */
async function warnOfUnscaledPenalty(
  session: Session,
  data: Samples,
  option: string,
): Promise<void> {
  const remedy = msg`--${option} depends on feature scales, which --standardize equalizes`;
  warnIfScalesDiffer(session, data, { ...(await computeMeanAndStdDev(session, data)), remedy });
}

/** True if `alike` asks for standardisation, and the data is a table with units. */
async function resolveStandardize(
  { session, model, alike, typed }: DefaultsContext<unknown>,
  data: Dataset,
): Promise<boolean> {
  const penalty = typed.find((name) => ['C', 'lambda', 'alpha', 'eps'].includes(name));
  const hasUnscaledPenalty = !alike && penalty !== undefined && !typed.includes('standardize');
  if (!alike && !hasUnscaledPenalty) return false;
  if (data.kind !== 'samples' || data.image !== undefined || data.scale !== 1) return false;
  if (hasUniformScale(data)) return false;
  const { arena } = session.host;
  const mark = arena.mark();
  if (hasUnscaledPenalty) await warnOfUnscaledPenalty(session, data, penalty);
  // Scaling would amplify the nearly constant pixels at the edges, which a model of distances cannot weigh down.
  const standardize = alike && !(model.purpose === 'patterns' && (await arePixels(session, data)));
  arena.release(mark);
  return standardize;
}

/** Resolves the option `standardize`, if the model has it and it is off. */
export async function withScaling<Read extends { readonly data: Dataset }>(
  context: DefaultsContext<Read>,
  setup: TrainingSetup<Read>,
): Promise<TrainingSetup<Read>> {
  if (setup.options['standardize'] !== false || context.keepsScaling === true) return setup;
  // A warm start keeps the scaling of its model.
  const saved = context.request.from?.options?.['standardize'];
  const standardize =
    context.alike && typeof saved === 'boolean'
      ? saved
      : await resolveStandardize(context, setup.read.data);
  return { ...setup, options: { ...setup.options, standardize } };
}
