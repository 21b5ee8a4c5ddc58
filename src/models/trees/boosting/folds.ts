// Repeats a finished training of boosting without one fold of its rows, with the same settings and rounds.
import type { CalibrationFold } from '../../core/holdout/calibration.ts';
import type { Session } from '../../core/model.ts';
import { predictNumbers } from '../score.ts';
import type { TreesMetadata } from '../stored.ts';
import type { Loss } from './loss.ts';
import type { BoostSettings } from './options.ts';
import { configureTrees, prepareBoosting, type BoostRequest, type BoostTable } from './prepare.ts';
import { createTrainer } from './trainer.ts';

type Training = {
  readonly table: BoostTable;
  readonly loss: Loss;
  readonly fitted: { readonly facts: TreesMetadata };
};

/** Returns a function that predicts this host's rows. All hosts must call both. */
export async function createFoldPredictor(
  session: Session,
  request: BoostRequest & { readonly options: BoostSettings },
  { table: shared, loss, fitted: { facts } }: Training,
) {
  const options = { ...request.options, task: shared.task };
  // The folds are those of the training rows alone.
  const table = request.validation
    ? await prepareBoosting(session, { ...request, validation: undefined }, options)
    : shared;
  const trees = {
    ...configureTrees(table, loss, options),
    turns: facts.trees,
    earlyStoppingRounds: 0,
    evalMetric: undefined,
  };
  return async (own: Session, { held, fold }: CalibrationFold) => {
    const grown = await createTrainer(own, request, table)({ ...trees, held, fold });
    const model = {
      model: 'boosting',
      facts: { ...facts, ...grown.facts },
      tensors: grown.tensors,
    };
    return [await predictNumbers(own, model, request.data)];
  };
}
