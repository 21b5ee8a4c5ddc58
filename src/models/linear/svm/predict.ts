// Predicts samples with a support vector machine: the class with the largest score wins. A calibrated
// machine also gives probabilities (calibrate.ts).
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { tensorAt } from '../../core/begin.ts';
import type { Session, TrainedModel } from '../../core/model.ts';
import { assert } from '../../../base/assert.ts';
import { joinPredictions, type ClassPredictions } from '../../core/predictions.ts';
import { isKernel, onLikeness } from './kernel/machine.ts';
import type { Explainer } from '../../explain/explanation.ts';
import { explainLines } from '../shared/explain.ts';
import { linesOfClasses } from '../shared/lines.ts';
import {
  predictWith,
  evaluateAt,
  placeSoftmax,
  placesOf,
  placeWeights,
  type ClassFacts,
  type Places,
  type Softmax,
} from '../mlr/predict.ts';

type SvmFacts = ClassFacts & { readonly calibrated: boolean };

const factsOf = ({ facts }: TrainedModel) => facts as SvmFacts;

/** Folds the calibration map into a copy of the weights; returns its addresses. */
function calibratedPlaces(session: Session, trained: TrainedModel): Places {
  const { arena, kernels } = session.host;
  const { features } = factsOf(trained);
  const { weights, intercept, width } = placesOf(trained);
  const at = arena.allocate((features + 1) * width * 4);
  const map = tensorAt(trained, 'calibration');
  kernels.weights_map(features, width, weights, intercept, map, at);
  return { weights: at, intercept: at + features * width * 4, width };
}

function calibratedOf(session: Session, trained: TrainedModel): Softmax {
  const facts = { ...factsOf(trained), intercept: true };
  return placeWeights(session, calibratedPlaces(session, trained), facts);
}

/** Explains the log odds if the model was calibrated, else the distance from the boundary. */
export function explainSvm(
  session: Session,
  trained: TrainedModel,
  { one, data }: { readonly one: number; readonly data: Samples | undefined },
): Explainer | undefined {
  if (isKernel(trained)) return undefined;
  const facts = factsOf(trained);
  const places = facts.calibrated ? calibratedPlaces(session, trained) : placesOf(trained);
  const words = facts.calibrated
    ? ({ what: 'log odds of', unit: 'log odds' } as const)
    : ({ what: 'score of', unit: 'distance' } as const);
  const lines = linesOfClasses(session, places, words);
  return explainLines(session, trained, { lines, one, data });
}

/** The share of rows whose own class has the largest score. */
export async function accuracyAt(
  session: Session,
  data: Samples,
  { hasIntercept, ...places }: Places & { readonly hasIntercept: boolean },
): Promise<number> {
  const { columns: features, classes } = data;
  const softmax = placeWeights(session, places, { features, classes, intercept: hasIntercept });
  const { wrong } = await evaluateAt(session, data, softmax);
  return 1 - wrong / data.rows;
}

/** Predicts with an RBF machine, in batches of rows. */
async function predictKernel(
  session: Session,
  trained: TrainedModel,
  data: Samples,
  asked: { readonly probabilities: boolean },
): Promise<ClassPredictions> {
  const parts = await onLikeness(session, trained, data, async (linear, near) =>
    // Copy the predictions: the next batch reuses their memory.
    joinPredictions([await predictSvm(session, linear, near, asked)]),
  );
  const all = joinPredictions(parts.flatMap((part) => part ?? []));
  assert(all?.kind === 'classes', 'a machine predicts classes');
  return all;
}

export async function predictSvm(
  session: Session,
  trained: TrainedModel,
  data: Samples,
  { probabilities }: { readonly probabilities: boolean },
): Promise<ClassPredictions> {
  if (isKernel(trained)) return predictKernel(session, trained, data, { probabilities });
  const facts = factsOf(trained);
  const softmax = placeSoftmax(session, trained);
  const found = await predictWith(session, data, { ...softmax, probabilities });
  const { probabilities: scores, ...labels } = found;
  if (scores === undefined) return labels;
  if (!facts.calibrated) return { ...labels, scores };
  const calibrated = { ...calibratedOf(session, trained), probabilities };
  const { probabilities: shares } = await predictWith(session, data, calibrated);
  return { ...labels, ...(shares && { probabilities: shares }) };
}
