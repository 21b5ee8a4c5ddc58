// Limits the harm that a warm start does to a network's absent classes. Their output weights are restored
// (keep-absent.ts), but the hidden layers beneath them were trained without regard to them.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { findTensor, viewFloats, type Axes } from './axes.ts';
import { maskAbsentClasses } from './keep-absent.ts';
import type { Session, TrainedModel } from '../model.ts';

/** `trained` is changed in place. */
type Update = { readonly from: TrainedModel; readonly trained: TrainedModel };

/** `rows`: by class. */
type Batch = { readonly data: Samples; readonly rows: readonly number[]; readonly axes: Axes };

/** Takes back `share` of the update of every parameter. */
export function averageWithSaved(arena: Arena, { from, trained }: Update, share: number): void {
  for (const tensor of trained.tensors) {
    const before = viewFloats(arena, findTensor(from, tensor.name)!);
    const after = viewFloats(arena, tensor);
    for (let at = 0; at < after.length; at++) after[at]! += share * (before[at]! - after[at]!);
  }
}

/** Biases move by multiples of this, because the last digits of a loss depend on the number of hosts. */
const biasStep = 1 / 32;
/** Each round is a forward pass over the batch. */
const maxRounds = 12;

/** Lowers the biases of the absent classes until they add no more to the batch's loss than in the saved model. */
export async function calibrateAbsentClasses(
  session: Session,
  { from, trained }: Update,
  { data, rows, axes }: Batch,
): Promise<void> {
  const { arena } = session.host;
  const totalWeight = data.weights?.total ?? data.rows;
  const measure = async ({ tensors }: TrainedModel) => {
    const mark = arena.mark();
    const loss = await axes.measureLoss!(session, { ...trained, tensors }, data);
    arena.release(mark);
    return (loss * data.rows) / totalWeight;
  };
  const measureMasked = (model: TrainedModel) =>
    measure(maskAbsentClasses(arena, model, { rows, axes }));
  // The batch cannot tell a smaller probability than that of one row from 0.
  const allowed = Math.max((await measure(from)) - (await measureMasked(from)), 1 / totalWeight);
  const maskedLoss = await measureMasked(trained);
  const tensor = trained.tensors.find(({ name }) => axes.tensors?.[name]?.masksAbsent)!;
  const biases = viewFloats(arena, tensor);
  for (let round = 0; round < maxRounds; round++) {
    const added = (await measure(trained)) - maskedLoss;
    // The slope of `added` in the biases is at most min(added, 1), so neither step overshoots.
    const steps = Math.floor(Math.max(Math.log(added / allowed), added - allowed) / biasStep);
    if (!(steps > 0 && steps < Infinity)) return;
    biases.set(biases.map((bias, k) => (rows[k] === 0 ? bias - steps * biasStep : bias)));
  }
}
