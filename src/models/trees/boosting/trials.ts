// Trial trainings on part of the rows, which choose the number and shape of the trees.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../../core/model.ts';
import { countEffectiveRows } from '../../core/sample-weights.ts';
import { maxTrialCells, smallRows, trialDepth, type Options } from './options.ts';
import type { createTrainer } from './trainer.ts';
import type { BoostOptions } from './worker-group.ts';

/** True if a trial training chooses the number of trees: for small tables, or if a metric decides when to stop. */
export const tunesRounds = (
  { earlyStopping, stopBy, task }: Pick<Options, 'earlyStopping' | 'stopBy' | 'task'>,
  data: Pick<Samples, 'rows' | 'weights'>,
): boolean =>
  earlyStopping === 'auto' &&
  task !== 'ranking' &&
  (countEffectiveRows(data) <= smallRows || stopBy !== 'loss');

/** Alternative shape options for the trials. They are tried in turn, each applied to the best options so far. */
export function listTrialShapes(
  { rows, columns, classes }: Samples,
  { depth, leaves, columnSample }: Options,
  baseOptions: BoostOptions,
): readonly Partial<BoostOptions>[] {
  if (rows * columns * Math.max(1, classes.length) > maxTrialCells) return [];
  const deeper = { depth: trialDepth, leaves: Math.min(2 ** trialDepth, rows + 1) };
  return [
    ...(depth === undefined && leaves === 0 ? [deeper] : []),
    ...(columnSample === undefined && baseOptions.columnSample < 1 ? [{ columnSample: 1 }] : []),
  ];
}

/** Finds the number and shape of trees with the lowest loss on 20 % held-out rows. Also returns that loss. */
export async function tuneTrees(
  session: Session,
  trainerFor: (session: Session) => ReturnType<typeof createTrainer>,
  {
    usual: baseOptions,
    alternatives,
  }: Readonly<{ usual: BoostOptions; alternatives: readonly Partial<BoostOptions>[] }>,
): Promise<{ readonly options: BoostOptions; readonly objective: number }> {
  const { arena } = session.host;
  const runTrial = async (candidate: BoostOptions, trialSession: Session) => {
    const mark = arena.mark();
    const tried = { ...candidate, turns: baseOptions.turns, held: 0.2 };
    const { passes: rounds, objective } = await trainerFor(trialSession)(tried, 'heldOutLoss');
    arena.release(mark);
    return { options: { ...candidate, turns: rounds }, objective };
  };
  const first = await runTrial(baseOptions, session);
  let best = first;
  for (const change of alternatives) {
    const trial = await runTrial(
      { ...best.options, ...change },
      { ...session, keeping: undefined },
    );
    if (trial.objective < best.objective) best = trial;
  }
  // Checkpoints are looked up by run number. Skip one number, so that a checkpoint with trees of the usual shape is
  // never resumed with a different shape.
  if (best !== first) session.keeping?.begin('');
  return best;
}
