// Finds the class of interest (the positive class) and records it in the training data, for the model to use.
import { SystemError } from '../base/errors.ts';
import type { Dataset, Samples } from '../engine/dataset/dataset.ts';
import { withTarget } from '../engine/dataset/targets.ts';
import { choosePositiveClass } from '../models/metrics/positive-class.ts';
import { countWeights } from '../models/core/sample-weights.ts';
import { countClassRows } from '../models/core/label-values.ts';
import type { TrainedModel } from '../models/core/model.ts';

type Labelled = Parameters<typeof countClassRows>[0];
type CountContext = Parameters<typeof countClassRows>[1];

type PositiveClass = Pick<Samples, 'wanted'>;

const classesShown = 20;

/** @throws ERR_CONFIG if no predicted column has the class */
function checkRequested(requested: string, all: readonly Labelled[]): void {
  const classes = all.flatMap((labelled) => labelled.classes);
  if (classes.includes(requested)) return;
  const known = classes.slice(0, classesShown).join(' or ');
  const rule = known === '' ? 'is for classification' : `must be ${known}`;
  throw new SystemError('ERR_CONFIG', `--positive ${rule}, got "${requested}"`);
}

async function resolvePositiveClass(
  data: Labelled,
  context: CountContext,
  requested: string | undefined,
): Promise<PositiveClass> {
  const { classes } = data;
  const isKnown = requested !== undefined && classes.includes(requested);
  const weights = 'weights' in data ? countWeights(context.arena, data as Samples) : undefined;
  const rows = isKnown || classes.length !== 2 ? [] : await countClassRows(data, context, weights);
  const positive = isKnown ? requested : classes[choosePositiveClass(classes, rows)];
  return positive === undefined ? {} : { wanted: positive };
}

/** The data as one labelled set per target. */
function splitByTarget(data: Dataset): readonly Labelled[] {
  if (data.kind === 'ratings') return [];
  const targets = data.kind === 'samples' ? data.targets : undefined;
  return targets?.map((target) => withTarget(data as Samples, target)) ?? [data];
}

/** The class of interest of a warm start's model. It stays, whichever class is rarer in the batch. */
export const readSavedPositiveClass = (from: Pick<TrainedModel, 'facts'> | undefined) =>
  from?.facts['wanted'] as string | undefined;

/** Sets the class of interest: `requested`, or else the choice of `choosePositiveClass`. @throws ERR_CONFIG for an unknown class */
export async function assignPositiveClass<Data extends Dataset>(
  data: Data,
  context: CountContext,
  requested?: string,
): Promise<Data> {
  const all = splitByTarget(data);
  if (requested !== undefined) checkRequested(requested, all);
  const choices: PositiveClass[] = [];
  for (const labelled of all)
    choices.push(await resolvePositiveClass(labelled, context, requested));
  if (!('targets' in data)) return { ...data, ...choices[0] };
  return { ...data, targets: data.targets?.map((target, t) => ({ ...target, ...choices[t] })) };
}
