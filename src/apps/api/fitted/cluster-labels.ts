// Reads the predictions of DBSCAN and HDBSCAN as numbers: clusters from 0, and −1 for noise.
import { assert } from '../../../base/assert.ts';
import { mapInSteps, type Steps } from '../../../base/steps.ts';
import type { Predictions } from '../../../models/core/predict/predictions.ts';

export function readClusterLabels(found: Predictions): Steps<number[]> {
  assert(found.kind === 'classes', 'the model predicts clusters');
  const labels = found.classes.map(Number);
  return mapInSteps(found.best.length, 4, (row) => labels[found.best[row]!]!);
}
