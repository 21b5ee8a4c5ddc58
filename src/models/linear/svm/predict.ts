// Predicts samples with a support vector machine: the class with the largest score wins. A calibrated
// machine also gives probabilities (calibrate.ts).
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { tensorAddress } from '../../core/warm-start/warm-start-checks.ts';
import type { Session, TrainedModel, ColumnFacts } from '../../core/model.ts';
import { assert } from '../../../base/assert.ts';
import { joinPredictions, type ClassPredictions } from '../../core/predict/predictions.ts';
import { isKernelModel, mapRbfBatches } from './kernel/machine.ts';
import type { Explainer } from '../../explain/explanation.ts';
import { explainLinearModel } from '../shared/explain.ts';
import { createClassifierModel } from '../shared/linear-model.ts';
import {
  predictSoftmax,
  loadSoftmax,
  locateWeights,
  layOutWeights,
  type WeightAddresses,
  type Softmax,
} from '../shared/predict.ts';
import type { SvmFacts, KernelFacts } from '../shared/facts.ts';

/** Folds the calibration map into a copy of the weights; returns its addresses. */
function foldCalibration(
  session: Session,
  trained: TrainedModel<ColumnFacts & SvmFacts>,
): WeightAddresses {
  const { arena, kernels } = session.host;
  const { features } = trained.facts;
  const { weights, intercept, width } = locateWeights(trained);
  const at = arena.allocate((features + 1) * width * 4);
  const map = tensorAddress(trained, 'calibration');
  kernels.weights_map(features, width, weights, intercept, map, at);
  return { weights: at, intercept: at + features * width * 4, width };
}

function loadCalibratedSoftmax(
  session: Session,
  trained: TrainedModel<ColumnFacts & SvmFacts>,
): Softmax {
  const facts = { ...trained.facts, intercept: true };
  return layOutWeights(session, foldCalibration(session, trained), facts);
}

/** Explains the log odds if the model was calibrated, else the distance from the boundary. */
export function explainSvm(
  session: Session,
  trained: TrainedModel<ColumnFacts & SvmFacts>,
  { one: classIndex, data }: { readonly one: number; readonly data: Samples | undefined },
): Explainer | undefined {
  if (isKernelModel(trained)) return undefined;
  const { facts } = trained;
  const addresses = facts.calibrated ? foldCalibration(session, trained) : locateWeights(trained);
  const labels = facts.calibrated
    ? ({ scoreLabel: 'log odds of', unit: 'log odds' } as const)
    : ({ scoreLabel: 'score of', unit: 'distance' } as const);
  const linear = createClassifierModel(session, addresses, labels);
  return explainLinearModel(session, trained, { linear, classIndex, data });
}

/** Predicts with an RBF machine, in batches of rows. */
async function predictKernel(
  session: Session,
  trained: TrainedModel<ColumnFacts & SvmFacts & KernelFacts>,
  data: Samples,
  options: { readonly probabilities: boolean },
): Promise<ClassPredictions> {
  const parts = await mapRbfBatches(session, trained, data, async (linear, rbfFeatures) =>
    // Copy the predictions: the next batch reuses their memory.
    joinPredictions([await predictSvm(session, linear, rbfFeatures, options)]),
  );
  const joined = joinPredictions(parts.flatMap((part) => part ?? []));
  assert(joined?.kind === 'classes', 'a machine predicts classes');
  return joined;
}

export async function predictSvm(
  session: Session,
  trained: TrainedModel<ColumnFacts & SvmFacts>,
  data: Samples,
  { probabilities }: { readonly probabilities: boolean },
): Promise<ClassPredictions> {
  if (isKernelModel(trained)) return predictKernel(session, trained, data, { probabilities });
  const { facts } = trained;
  const softmax = loadSoftmax(session, trained);
  const predictions = await predictSoftmax(session, data, { ...softmax, probabilities });
  const { probabilities: scores, ...labels } = predictions;
  if (scores === undefined) return labels;
  if (!facts.calibrated) return { ...labels, scores };
  const calibrated = { ...loadCalibratedSoftmax(session, trained), probabilities };
  const { probabilities: calibratedProbabilities } = await predictSoftmax(
    session,
    data,
    calibrated,
  );
  return { ...labels, ...(calibratedProbabilities && { probabilities: calibratedProbabilities }) };
}
