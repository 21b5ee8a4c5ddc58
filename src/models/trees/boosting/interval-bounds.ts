// Trains the bounds of a prediction interval (../interval.ts): trees for a low and a high quantile. Held-out rows are
// used for early stopping. They also determine how far both bounds must move outwards to reach the requested coverage
// (conformalized quantile regression, Romano, Patterson and Candès 2019).
import { sortWeightedInSteps } from '../../../base/weighted-quantile.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session, Tensor, TrainedModel } from '../../core/model.ts';
import { concatHosts } from '../../core/parallel/host-scan.ts';
import { sides, type Interval } from '../interval.ts';
import { prefixTensors, type MemberTrees } from '../members.ts';
import { predictNumbers } from '../score.ts';
import { readWeight } from '../bins.ts';
import { gatherLabelSample, resampleLabels } from './labels.ts';
import { quantileLoss } from './loss.ts';
import type { BoostOptions } from './worker-group.ts';
import { readLabels } from '../../core/prepare/read-labels.ts';
import {
  encodeHoldout,
  planHoldout,
  type HoldoutRule,
  isHeldOut,
} from '../../core/holdout/inner-splits.ts';
import type { TreesMetadata } from '../stored.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { cellCost, forEachInSteps } from '../../../base/steps.ts';

/** Held-out share of the rows, unless --validation-fraction or --validation is given. */
const defaultHoldout = 0.2;

/** A trained regression model. */
type BoundModel = { readonly facts: MemberTrees; readonly tensors: readonly Tensor[] };

type BoundsRequest = {
  readonly data: Samples;
  readonly options: BoostOptions;
  readonly percent: number;
  readonly randomState: number;
  /** `loss`: name of the objective in reports. */
  grow(options: BoostOptions, loss: string): Promise<BoundModel>;
  /** Wraps the trees of one bound as a separate model. */
  toModel(end: BoundModel): TrainedModel<TreesMetadata>;
};

/** Distance by which both bounds must move outwards to reach the requested coverage. */
async function conformalWidth(
  session: Session,
  { data, options, percent, toModel }: BoundsRequest,
  { bounds, rule }: { readonly bounds: readonly BoundModel[]; readonly rule: HoldoutRule },
): Promise<number> {
  const { arena } = session.host;
  const mark = arena.mark();
  const predicted: Float64Array[] = [];
  for (const end of bounds)
    predicted.push((await predictNumbers(session, toModel(end), data)).slice());
  arena.release(mark);
  const labels = readLabels(arena, data);
  const [errors, weights] = [new Float64Array(labels.length), new Float64Array(labels.length)];
  let count = 0;
  const measuring = forEachInSteps(labels.length, cellCost, (row) => {
    if (!isHeldOut(arena, rule, row)) return;
    errors[count] = Math.max(
      predicted[0]![row]! - labels[row]!,
      labels[row]! - predicted[1]![row]!,
    );
    weights[count++] = readWeight(arena, options.weights, row);
  });
  await runCooperatively(measuring, undefined);
  const gather = (values: Float64Array) => concatHosts(session.world, values.slice(0, count));
  const scores = await runCooperatively(
    sortWeightedInSteps(await gather(errors), await gather(weights)),
    undefined,
  );
  return scores.at(Math.ceil((percent / 100) * (scores.count + 1)) - 1) || 0;
}

export async function trainIntervalBounds(
  session: Session,
  request: BoundsRequest,
): Promise<{ readonly interval: Interval; readonly tensors: readonly Tensor[] }> {
  const { options, percent, grow } = request;
  const outside = (1 - percent / 100) / 2;
  const held = options.held || defaultHoldout;
  const boundOptions = {
    ...options,
    held,
    evalMetric: undefined,
    // It may be in the unit of a log link.
    maxDeltaStep: undefined,
    from: 0,
    first: undefined,
    offset: 0,
    exposure: 1,
  };
  const shard = await resampleLabels(session, request.data, options);
  const labels = await gatherLabelSample(session.world, shard);
  const bounds: BoundModel[] = [];
  for (const [i, quantile] of [outside, 1 - outside].entries()) {
    const loss = await quantileLoss(labels, quantile);
    bounds.push(await grow({ ...boundOptions, loss }, `${sides[i]!}EndLoss`));
  }
  const { data, randomState } = request;
  const holdout = await planHoldout(session, data, { ...boundOptions, randomState });
  const rule = encodeHoldout(holdout, randomState, data.first);
  const width = await conformalWidth(session, request, { bounds, rule });
  const [low, high] = bounds.map(({ facts: { trees, offset } }, i) => {
    return { trees, offset: offset + (i === 0 ? -width : width) };
  });
  const tensors = bounds.flatMap((end, i) => prefixTensors(`${sides[i]!}.`, end.tensors));
  return { interval: { percent, ends: { low: low!, high: high! } }, tensors };
}
