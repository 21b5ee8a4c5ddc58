// The defaults of a forest that its out-of-bag error decides.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../../core/model.ts';
import { countClassRows } from '../../core/prepare/label-values.ts';
import { countWeights, weightOf } from '../../core/prepare/sample-weights.ts';
import { runCheckpointedTrial } from '../../core/train/checkpoint-hooks.ts';
import { sumBy } from '../../../base/lists.ts';
import { evaluateAllOutOfBag, type OutOfBag, type TargetForest } from './out-of-bag.ts';
import type { GrowOptions } from './program.ts';

/** Above `tuningMinTrees` trees, small trial forests are grown first: `trialTrees` trees on at most `maxTrialRows` rows. */
export const [tuningMinTrees, maxTrialRows] = [30, 10_000];
const trialTrees = 12;

type Shape = Pick<GrowOptions, 'tries' | 'minLeaf'>;

type Forest = { readonly grown: readonly TargetForest[]; readonly bags: number };

/** Minimum relative drop in error that justifies trying all columns, which is far slower. Smaller drops are noise. */
const minImprovement = 0.06;

/**
 * Tunes regression trees by out-of-bag error: first `minLeaf` (5 or 2), then `tries` (a third of the columns, or all).
 * On a large table, each trial tree is grown on a subsample. `isOpen`: the user has not set it.
 */
export async function tuneShape(
  session: Session,
  trainerFor: (trialSession: Session) => (options: GrowOptions) => Promise<Forest>,
  {
    isOpen,
    options,
    rows,
  }: {
    readonly isOpen: Readonly<Record<keyof Shape, boolean>>;
    readonly options: GrowOptions;
    readonly rows: number;
  },
): Promise<Shape> {
  const { arena } = session.host;
  const measure = async (own: Session, shape: Shape) => {
    const mark = arena.mark();
    const sample = rows > maxTrialRows && { draws: Math.min(options.draws, maxTrialRows) };
    const grow = trainerFor(own);
    const { grown, bags } = await grow({ ...options, ...shape, ...sample, trees: trialTrees });
    let error = 0;
    for (const [t, target] of grown.entries()) {
      const scale = options.several?.scales[t] ?? 1;
      error += (await evaluateAllOutOfBag(session, [target], bags)).error / scale ** 2;
    }
    arena.release(mark);
    return error;
  };
  const trialError = (shape: Shape) => {
    const trial = { name: `${shape.tries} ${shape.minLeaf}`, isInSeries: rows <= maxTrialRows };
    return runCheckpointedTrial(session, trial, (own) => measure(own, shape));
  };
  const shape = { tries: options.tries, minLeaf: options.minLeaf };
  const all = Math.max(1, options.columns.length);
  const others = [
    ...(isOpen.minLeaf ? [{ change: { minLeaf: 2 }, minGain: 0 }] : []),
    ...(isOpen.tries ? [{ change: { tries: all }, minGain: minImprovement }] : []),
  ];
  let best = { shape, error: others.length > 0 ? await trialError(shape) : 0 };
  for (const { change, minGain } of others) {
    const candidate = { ...best.shape, ...change };
    const error = await trialError(candidate);
    if (error < (1 - minGain) * best.error) best = { shape: candidate, error };
  }
  return best.shape;
}

/** True if a forest's out-of-bag squared error, or log loss, is above that of the mean or the class shares. */
export async function losesToBaseline(
  { host: { arena }, world }: Session,
  data: Samples,
  { metrics: { outOfBagR2 = 0, outOfBagLogLoss } }: OutOfBag,
): Promise<boolean> {
  if (outOfBagLogLoss === undefined) return outOfBagR2 < 0;
  const counts = await countClassRows(data, { arena, world }, countWeights(arena, data));
  const shares = counts.filter((count) => count > 0).map((count) => count / weightOf(data));
  return outOfBagLogLoss > -sumBy(shares, (share) => share * Math.log(share));
}
