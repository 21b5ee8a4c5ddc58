// Finds the class of interest (the positive class) and records it in the training data, for the model to use.
import { SystemError } from '../base/errors.ts';
import type { Dataset, Samples } from '../engine/dataset/dataset.ts';
import { withTarget } from '../engine/dataset/targets.ts';
import { wantedClass } from '../models/metrics/wanted.ts';
import { countWeights } from '../models/core/weighing.ts';
import { rowsOfClasses } from '../models/core/label-values.ts';
import type { TrainedModel } from '../models/core/model.ts';

type Labelled = Parameters<typeof rowsOfClasses>[0];
type Place = Parameters<typeof rowsOfClasses>[1];

type Wanted = Pick<Samples, 'wanted'>;

const classesShown = 20;

/** @throws ERR_CONFIG if no predicted column has the class */
function checkAsked(asked: string, all: readonly Labelled[]): void {
  const classes = all.flatMap((own) => own.classes);
  if (classes.includes(asked)) return;
  const known = classes.slice(0, classesShown).join(' or ');
  const rule = known === '' ? 'is for models that predict classes' : `must be ${known}`;
  throw new SystemError('ERR_CONFIG', `--positive ${rule}, got "${asked}"`);
}

async function wantedOf(data: Labelled, place: Place, asked: string | undefined): Promise<Wanted> {
  const { classes } = data;
  const isKnown = asked !== undefined && classes.includes(asked);
  const weights = 'weights' in data ? countWeights(place.arena, data as Samples) : undefined;
  const rows = isKnown || classes.length !== 2 ? [] : await rowsOfClasses(data, place, weights);
  const wanted = isKnown ? asked : classes[wantedClass(classes, rows)];
  return wanted === undefined ? {} : { wanted };
}

/** The data as one labelled set per target. */
function labelsIn(data: Dataset): readonly Labelled[] {
  if (data.kind === 'ratings') return [];
  const targets = data.kind === 'samples' ? data.targets : undefined;
  return targets?.map((target) => withTarget(data as Samples, target)) ?? [data];
}

/** The class of interest of a warm start's model. It stays, whichever class is rarer in the batch. */
export const savedWanted = (from: Pick<TrainedModel, 'facts'> | undefined) =>
  from?.facts['wanted'] as string | undefined;

/** Sets the class of interest: `asked`, or else the choice of `wantedClass`. @throws ERR_CONFIG for an unknown class */
export async function withWanted<Data extends Dataset>(
  data: Data,
  place: Place,
  asked?: string,
): Promise<Data> {
  const all = labelsIn(data);
  if (asked !== undefined) checkAsked(asked, all);
  const found: Wanted[] = [];
  for (const labelled of all) found.push(await wantedOf(labelled, place, asked));
  if (!('targets' in data)) return { ...data, ...found[0] };
  return { ...data, targets: data.targets?.map((target, t) => ({ ...target, ...found[t] })) };
}
