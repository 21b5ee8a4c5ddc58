// Trains a linear regression model on a part of the rows and predicts the held-out rest. Used for intervals and to
// choose λ.
import { SystemError } from '../../../base/errors.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Split } from '../../metrics/splits.ts';
import type { Train } from '../../core/learnt.ts';
import { truthOf } from '../../core/evaluate.ts';
import type { Session, TrainRequest } from '../../core/model.ts';
import type { NumberPredictions } from '../../core/predictions.ts';
import { takeSamples } from '../../core/subset.ts';
import { numbersHere } from './numbers.ts';

/** @throws ERR_CONFIG unless all rows are in the memory of this host */
export function checkParts({ world }: Session, { spill }: Samples, option: string): void {
  if (world.size === 1 && spill === undefined) return;
  const rule = `${option} holds out rows, so all rows must be in the memory of one host`;
  throw new SystemError('ERR_CONFIG', `${rule}: leave it out`);
}

const quietly = (session: Session): Session => ({
  ...session,
  keeping: undefined,
  onProgress: () => undefined,
  warn: () => undefined,
  say: () => undefined,
});

/** The labels of the held-out rows, and the predictions for them. */
export type Tried = { readonly truth: Float32Array; readonly found: NumberPredictions };

/** Trains on a part of the rows; `use` gets the result before its memory is used again. */
export async function tryPart<Options, T>(
  session: Session,
  { request, train }: { request: TrainRequest<Samples, Options>; train: Train<Options> },
  { split, use }: { readonly split: Split; use(tried: Tried): T },
): Promise<T> {
  const { arena } = session.host;
  const mark = arena.mark();
  try {
    const { from: _, ...asked } = request;
    const data = takeSamples(arena, request.data, split.train);
    const learnt = await train(quietly(session), { ...asked, data, test: undefined });
    const { weights = 0 } = learnt.tensors as Readonly<Record<string, number>>;
    const tensors = [{ name: 'weights', shape: [data.columns], at: weights }];
    const held = takeSamples(arena, request.data, split.held);
    const found = await numbersHere(session, { model: '', facts: learnt.facts, tensors }, held);
    return use({ truth: truthOf(arena, held) as Float32Array, found });
  } finally {
    arena.release(mark);
  }
}
