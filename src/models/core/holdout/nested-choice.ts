// A search or auto chooses among candidates by their scores, so the rows that it has seen cannot test its winner.
//
//   one split   choose on its training rows ─▶ test there ─▶ save that winner
//   folds       choose on each fold's training rows ─▶ test there; choose once more on all rows ─▶ save that winner
import type { Dataset } from '../../../engine/dataset/dataset.ts';
import type { Split } from '../../splits/attributes.ts';
import type { Model, Session, TrainRequest } from '../model.ts';
import { muteSession, type Fold } from './fold-model.ts';

export type TestSplits = {
  /** Empty if no rows are held out. */
  readonly splits: readonly Split[];
  /** A checkpoint has begun to choose the saved model on all rows. */
  readonly choosesOnAllRows: boolean;
};

/** One of a job's choices. Number 0 is that of the saved model. `rows`: those that take part; undefined for all. */
export type ChoiceScope = { readonly number: number; readonly rows: Int32Array | undefined };

/** A split, and the winner on its training rows. `changes`: how its request differs from the saved model's. */
export type ChosenFold<Data extends Dataset> = Fold<Data> & {
  readonly model: Model<Data>;
  readonly changes: Partial<TrainRequest<Data>>;
};

/** The winner to save, and the one for each split. */
export async function chooseForSplits<Winner>(
  session: Session,
  { splits, choosesOnAllRows }: TestSplits,
  choose: (session: Session, scope: ChoiceScope) => Promise<Winner>,
): Promise<{ readonly best: Winner; readonly winners: readonly Winner[] }> {
  const isShared = splits.length === 1 && !choosesOnAllRows;
  const best = await choose(session, { number: 0, rows: isShared ? splits[0]!.train : undefined });
  const winners = isShared ? [best] : [];
  for (const [fold, { train }] of isShared ? [] : splits.entries()) {
    session.say?.(`choosing again without the test rows of fold ${fold + 1} of ${splits.length}`);
    winners.push(await choose(muteSession(session), { number: fold + 1, rows: train }));
  }
  return { best, winners };
}
