// Gives a trained model the schema of the table that it was trained on.
import type { Dataset } from '../../../engine/dataset/dataset.ts';
import type { TrainedModel } from '../model.ts';
import { addDeclaredLabels } from './label-types.ts';

/** The model with the schema of its table, and the types of its labels. */
export function attachSchema(trained: TrainedModel, data: Dataset): TrainedModel {
  if (data.kind !== 'samples' || data.schema === undefined) return trained;
  // The model's own schema takes precedence: it may say more about the columns than the file's schema.
  const { schema = data.schema } = trained.facts;
  return { ...trained, facts: { ...addDeclaredLabels(trained.facts, data), schema } };
}
