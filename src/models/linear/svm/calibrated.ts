// Probabilities of a support vector machine: the parts that need no WebAssembly. calibrate.ts fits the map from scores
// to probabilities.
import type { TrainedModel } from '../../core/model.ts';
import { msg, type Message } from '../../../base/message.ts';
import { traits } from '../../traits/by-model.ts';

/** Says why a machine has no probabilities, given its metadata or its training options. Undefined if it has them. */
export function explainUncalibrated({
  model,
  facts,
}: Pick<TrainedModel, 'model' | 'facts'>): Message | undefined {
  if (!traits[model]?.needsCalibration) return undefined;
  if (facts['calibrated'] === true || Number(facts['calibration-folds']) > 0) return undefined;
  return msg`its scores are not calibrated; train it with --calibration-folds 5`;
}

/** Maps a row's scores to logits, whose softmax gives the probabilities. */
export function calibrateScores(scores: readonly number[], map: Float32Array): readonly number[] {
  // With two classes the map has one score, for the second class.
  if (map.length === 2) return [0, scores[1]! * map[0]! + map[1]!];
  const width = scores.length;
  return scores.map((_, k) =>
    scores.reduce((sum, score, i) => sum + score * map[i * width + k]!, map[width * width + k]!),
  );
}
