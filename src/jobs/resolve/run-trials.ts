// The order of the trials of a linear model, fm or auto.
import type { Samples } from '../../engine/dataset/dataset.ts';
import { measureLabelScale } from '../../models/core/prepare/label-scaling.ts';
import { chooseColumns } from './columns.ts';
import type { DefaultsContext, TrainingSetup } from './data-defaults-types.ts';
import { runTrialsOnRankZero } from './hosts.ts';
import { choosePenalty } from './penalty.ts';
import { withScaling } from './standardize.ts';
import type { WithData } from './scorer.ts';
import { chooseWordWeighting, keepTfIdfPenalty } from './word-weights.ts';

/** A default penalty may depend on the unit of the label, so every reading of the data is given that. */
async function addLabelScale<Read extends WithData>(
  context: DefaultsContext<Read>,
  setup: TrainingSetup<Read>,
): Promise<[DefaultsContext<Read>, TrainingSetup<Read>]> {
  const { session, model, request } = context;
  const { options, read } = setup;
  const data = read.data as Samples;
  if (model.scalePenalty === undefined || data.labels !== 'number') return [context, setup];
  const scale = await measureLabelScale(session, { ...request, data, options });
  const add = (given: Read): Read => ({ ...given, data: { ...given.data, ...scale } });
  return [
    { ...context, reload: async (settings) => add(await context.reload(settings)) },
    { ...setup, read: add(read) },
  ];
}

/** Resolves the columns, their scaling, the penalty and the word weighting of a training, in this order. */
export async function runTrials<Read extends WithData>(
  givenContext: DefaultsContext<Read>,
  given: TrainingSetup<Read>,
): Promise<TrainingSetup<Read>> {
  const shared = await runTrialsOnRankZero(givenContext, given, runTrials);
  if (shared !== undefined) return shared;
  const [context, initial] = await addLabelScale(givenContext, given);
  const scaled = await withScaling(context, await chooseColumns(context, initial));
  if (context.model.weighsWords !== true) return choosePenalty(context, scaled);
  const tuned = await choosePenalty(context, keepTfIdfPenalty(context, scaled));
  return chooseWordWeighting(context, tuned);
}
