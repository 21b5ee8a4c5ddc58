// Adds a prediction interval to a training of boosting, if its options ask for one.
import { fitIntervals } from '../fit-interval.ts';
import { createFoldPredictor } from './folds.ts';
import { trainBoosting } from './train.ts';

/** In checkpoints of earlier releases, two runs for the bounds follow each training. Later targets keep their run numbers. */
const reservedRuns = 2;

export async function trainWithInterval(...args: Parameters<typeof trainBoosting>) {
  const [session, request, shared] = args;
  const fitted = await trainBoosting(...args);
  const { interval: percent } = request.options;
  if (percent === undefined) return fitted;
  for (let run = 0; run < reservedRuns; run++) session.checkpointer?.begin('');
  const predict = await createFoldPredictor(session, request, { ...shared, fitted });
  const targets = [{ data: request.data, facts: fitted.facts }];
  const [own] = await fitIntervals(session, { ...request, percent }, { targets, predict });
  const { interval, tensors } = own!;
  return {
    ...fitted,
    facts: { ...fitted.facts, interval },
    tensors: [...fitted.tensors, ...tensors],
  };
}
