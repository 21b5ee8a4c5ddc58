// Adds prediction intervals to a forest, from forests that are grown without one fold of the rows. Out-of-bag errors
// would not do: a heavy row is in nearly every bag, and a bag has rows of every period.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session, TrainedModel, TrainRequest } from '../../core/model.ts';
import { concatHosts } from '../../core/parallel/host-scan.ts';
import { storeFloats } from '../../core/prepare/row-columns.ts';
import { fitIntervals, type FoldPredictor } from '../fit-interval.ts';
import { scoreRows } from '../score.ts';
import type { TreesMetadata } from '../stored.ts';
import type { TargetForest } from './out-of-bag.ts';
import type { GrowOptions } from './program.ts';

type Grown = { readonly grown: readonly TargetForest[] };

/** `grow` repeats the training with other options. */
type Forest = Grown & {
  readonly options: GrowOptions;
  readonly grow: (session: Session, changes: Partial<GrowOptions>) => Promise<Grown>;
};

/** The model of each target. All hosts must call this. */
export async function addIntervals(
  session: Session,
  request: TrainRequest<Samples, unknown> & { readonly percent: number },
  { grown, options, grow }: Forest,
): Promise<readonly TrainedModel<TreesMetadata>[]> {
  const [{ arena }, { rows, first }] = [session.host, request.data];
  const predict: FoldPredictor = async (own, fold) => {
    // Every host has the weights of all rows.
    const at = options.weights / 4;
    const weights = at === 0 ? new Float32Array(rows).fill(1) : arena.f32.slice(at, at + rows);
    const held = fold.rows.map((row) => first + row);
    for (const row of await concatHosts(own.world, held)) weights[row] = 0;
    const forest = await grow(own, { weights: storeFloats(arena, weights) });
    const all = [];
    for (const { trained, data, trainingBins } of forest.grown)
      all.push((await scoreRows(own, trained, { data, trainingBins })).buffers.numbers);
    return all;
  };
  const targets = grown.map(({ data, trained }) => ({ data, facts: trained.facts }));
  const intervals = await fitIntervals(session, request, { targets, predict });
  return intervals.map(({ interval, tensors }, t) => {
    const { trained } = grown[t]!;
    const facts = { ...trained.facts, interval };
    return { ...trained, facts, tensors: [...trained.tensors, ...tensors] };
  });
}
