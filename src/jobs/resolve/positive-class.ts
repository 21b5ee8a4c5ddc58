// Finds the class of interest (the positive class) and records it in the training data, for the model to use.
// For fits in memory it also finds the threshold of that class.
import { limits } from '../../base/limits.ts';
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import { withTarget } from '../../engine/dataset/targets.ts';
import { choosePositiveClass, type OperatingPoint } from '../../models/metrics/positive-class.ts';
import { countWeights } from '../../models/core/prepare/sample-weights.ts';
import { countClassRows } from '../../models/core/prepare/label-values.ts';
import type { Model, Session, TrainedModel, TrainRequest } from '../../models/core/model.ts';
import { toOperatingPoint, type ThresholdSpec } from '../../models/metrics/operating-point.ts';
import type { Settings } from '../../models/core/settings/settings.ts';
import { tuneThreshold } from '../evaluate/holdout.ts';
import { checkEvaluationPossible } from '../evaluate/holdout-evaluation.ts';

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
  throw new SystemError('ERR_CONFIG', msg`--positive ${rule}, got "${requested}"`);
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
  from?.facts.positiveClass;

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

/**
 * Checks that a classifier can have a threshold, and returns the function that finds it after the training. Costs are
 * tuned on held-out rows; too few rows get the threshold that is best for calibrated probabilities. @throws ERR_CONFIG
 */
export function prepareThreshold(
  session: Session,
  trial: { readonly model: Model<Samples>; readonly request: TrainRequest<Samples> },
  spec: ThresholdSpec,
): (settings: Settings | undefined) => Promise<OperatingPoint> {
  const { data } = trial.request;
  const wish = { ...spec, ...(data.wanted !== undefined && { label: data.wanted }) };
  const isTiny = session.world.size === 1 && data.rows < limits.holdoutRowsMin;
  const how = spec.costs && !isTiny ? { asked: true } : undefined;
  const request = trial.request as unknown as TrainRequest<never>;
  checkEvaluationPossible(session, { model: trial.model, request, holdout: how }, wish);
  return async (settings) =>
    (how && (await tuneThreshold(session, { ...trial, how }, { spec: wish, settings }))) ??
    toOperatingPoint(data.classes, wish);
}
