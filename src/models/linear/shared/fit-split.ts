// Trains a linear regression model on the training rows of a split and predicts its holdout. Used for intervals and to
// choose λ.
import { SystemError } from '../../../base/errors.ts';
import { msg, type Message } from '../../../base/message.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Train } from '../../core/train/fit-result.ts';
import type { Session, TrainRequest } from '../../core/model.ts';
import type { NumberPredictions } from '../../core/predict/predictions.ts';
import { takeSubsetOnThreads } from '../../core/holdout/subset.ts';
import { predictRegression } from './regression.ts';
import { readLabels } from '../../core/prepare/read-labels.ts';
import type { Split } from '../../splits/attributes.ts';
import type { RegressionFacts } from './facts.ts';

/** @throws ERR_CONFIG unless all rows are in the memory of this host */
export function checkCanSplit({ world }: Session, { spill }: Samples, option: Message): void {
  if (world.size === 1 && spill === undefined) return;
  const rule = msg`${option} holds out rows, so all rows must be in the memory of one host`;
  throw new SystemError('ERR_CONFIG', msg`${rule}: remove it`);
}

/** The labels of the held-out rows, and the predictions for them. */
export type SplitResult = { readonly truth: Float32Array; readonly predictions: NumberPredictions };

/** Trains on the split's training rows, in the session of a trial; `use` gets the result before its memory is released. */
export async function fitSplit<Options, T>(
  session: Session,
  {
    request,
    train,
  }: { request: TrainRequest<Samples, Options>; train: Train<Options, RegressionFacts> },
  { split, use }: { readonly split: Split; use(result: SplitResult): T },
): Promise<T> {
  const { arena } = session.host;
  const mark = arena.mark();
  try {
    const { from: _, ...coldRequest } = request;
    const data = await takeSubsetOnThreads(session, request.data, split.train);
    const fitResult = await train(session, {
      ...coldRequest,
      data,
      test: undefined,
    });
    const { weights = 0 } = fitResult.tensors as Readonly<Record<string, number>>;
    const tensors = [{ name: 'weights', shape: [data.columns], at: weights }];
    const holdout = await takeSubsetOnThreads(session, request.data, split.holdout);
    const predictions = await predictRegression(
      session,
      { model: '', facts: fitResult.facts, tensors },
      holdout,
    );
    return use({ truth: readLabels(arena, holdout) as Float32Array, predictions });
  } finally {
    arena.release(mark);
  }
}
