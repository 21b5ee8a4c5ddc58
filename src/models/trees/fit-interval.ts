// Fits the prediction intervals (interval.ts) of boosting and forests. The errors of held-out rows are the labels of a few
// small boosted trees, which learn where the noise is large (locally weighted conformal prediction, Lei et al. 2018).
// These trees are cross-validated too, so no row is calibrated by a model that has seen it. All hosts must call this.
//
//   folds of the model ─▶ errors ─▶ folds of the spread ─▶ errors / spread ─▶ core/holdout/conformal.ts
import type { Samples } from '../../engine/dataset/dataset.ts';
import { withLabelsAt } from '../../engine/dataset/targets.ts';
import { allocateIntegers } from '../../engine/memory/integer-arrays.ts';
import {
  areLabelsNonNegative,
  calibrateInterval,
  findHeldOut,
  isSplitByTime,
  measureErrors,
  planCalibration,
  type CalibrationFold,
} from '../core/holdout/calibration.ts';
import { openDivision } from '../core/holdout/division.ts';
import { runMutedTrial } from '../core/holdout/fold-model.ts';
import { createSplitUnits } from '../core/holdout/subset.ts';
import type { Session, Tensor, TrainRequest } from '../core/model.ts';
import { resolveOptions } from '../core/options/options.ts';
import { sumInOrder } from '../core/parallel/host-scan.ts';
import { countLocalRows } from '../core/parallel/rows.ts';
import { readLabels } from '../core/prepare/read-labels.ts';
import { storeFloats } from '../core/prepare/row-columns.ts';
import { sumGivenWeights } from '../core/prepare/sample-weights.ts';
import { resolveThenTrain } from '../core/settings/resolver.ts';
import { copyTensor } from '../store/windows.ts';
import { createFoldPredictor } from './boosting/folds.ts';
import { options as boostOptions } from './boosting/options.ts';
import { resolveBoosting } from './boosting/resolve.ts';
import { trainBoosting } from './boosting/train.ts';
import { inferErrorLoss, type TreeInterval } from './interval.ts';
import { prefixTensors } from './members.ts';
import type { TreesMetadata } from './stored.ts';

/** The held-out rows that the spread learns from, and those on which it is calibrated, if there are so many. */
const minCalibrationRows = 4000;
/** A leaf of the spread has about this many rows. */
const spreadLeafRows = 25;
/** Added to the sizes of the errors, in units of their mean: where the spread is near 0, any error would be huge. */
const minSpread = 0.02;

type Request = TrainRequest<Samples, unknown>;

/** For each target, the predictions of this host's rows by a model that was trained without the fold. */
export type FoldPredictor = (session: Session, fold: CalibrationFold) => Promise<Float64Array[]>;

/** The predictions of each fold's own rows; NaN for the others. */
async function predictHeldOut(
  session: Session,
  folds: readonly CalibrationFold[],
  predict: FoldPredictor,
): Promise<readonly Float64Array[]> {
  const all: Float64Array[] = [];
  for (const fold of folds) {
    const mark = session.host.arena.mark();
    for (const [t, values] of (await predict(session, fold)).entries()) {
      const own = (all[t] ??= new Float64Array(values.length).fill(NaN));
      for (const row of fold.rows) own[row] = values[row]!;
    }
    session.host.arena.release(mark);
  }
  return all;
}

function replaceLabels({ host }: Session, data: Samples, labels: Float32Array): Samples {
  const { labelOffset: _, labelScale: __, hasResidualLabels: ___, offsets: ____, ...rows } = data;
  return { ...rows, blocks: withLabelsAt(data.blocks, storeFloats(host.arena, labels)) };
}

/** The held-out rows, with their errors as labels. */
async function takeHeldOut(session: Session, request: Request, errors: Float64Array) {
  const data = replaceLabels(session, request.data, new Float32Array(errors));
  const training = {
    model: {},
    request: { ...request, data, options: {} },
  };
  const { take } = await openDivision(session, training, (rows) =>
    createSplitUnits(session.host.arena, rows),
  );
  return take(await findHeldOut(errors));
}

/** The trees of the spread, and its held-out predictions. Undefined if they are no better than a constant. */
async function fitSpread(session: Session, request: Request, percent: number) {
  const { data: rows, randomState } = request;
  const sizes = (readLabels(session.host.arena, rows) as Float32Array).map(Math.abs);
  const mean = (await sumInOrder(session.world, sizes)) / rows.rows;
  if (rows.rows < 4 * spreadLeafRows || !(mean > 0)) return undefined;
  const data = replaceLabels(
    session,
    rows,
    sizes.map((size) => size / mean + minSpread),
  );
  const options = resolveOptions(boostOptions, {
    task: 'regression',
    loss: 'gamma',
    'max-depth': 3,
    'min-child-weight': (spreadLeafRows * sumGivenWeights(data)) / data.rows,
    'learning-rate': 0.15,
    'n-estimators': 100,
    'early-stopping-rounds': 10,
  });
  let values: Float64Array | undefined;
  const train = resolveThenTrain(resolveBoosting, async (own, resolved, shared) => {
    const fitted = await trainBoosting(own, resolved, shared);
    if (resolved.options.rounds === 0) return fitted;
    const plan = { percent, minRows: minCalibrationRows, randomState };
    const predict = await createFoldPredictor(own, resolved, { ...shared, fitted });
    [values] = await predictHeldOut(own, await planCalibration(own, data, plan), predict);
    return fitted;
  });
  const { from: _, ...cold } = request;
  const own = { data, options, validation: undefined, replayed: undefined, maxIter: undefined };
  // Its trial is part of the calibration, and chooses none of the model's settings.
  const { facts, tensors } = await train(
    { ...session, onTrial: () => undefined },
    { ...cold, ...own },
  );
  return values && { values, facts, tensors: tensors as readonly Tensor[] };
}

type Target = { readonly data: Samples; readonly facts: TreesMetadata };

/** `values`: the held-out predictions. The tensors are copies, since a checkpoint keeps the result. */
async function fitInterval(
  session: Session,
  request: Request & { readonly percent: number },
  { data, facts, values }: Target & { readonly values: Float64Array },
) {
  const [{ arena }, { percent }] = [session.host, request];
  const mark = arena.mark();
  const scaled = measureErrors(session, data, { values, loss: inferErrorLoss(facts) });
  const held = await takeHeldOut(session, { ...request, data }, scaled);
  const spread = await fitSpread(session, { ...request, data: held }, percent);
  const own = readLabels(arena, held);
  const errors = new Float64Array(countLocalRows(held)).map(
    (_, row) => own[row]! / (spread?.values[row] ?? 1),
  );
  const isNonNegative = await areLabelsNonNegative(session, data);
  const interval: TreeInterval = {
    ...(await calibrateInterval(session, held, { errors, percent, isNonNegative })),
    ...(spread && { spread: { trees: spread.facts.trees, offset: spread.facts.offset } }),
  };
  const tensors = prefixTensors('spread.', spread?.tensors ?? []).map((tensor) => {
    const { buffer } = copyTensor(arena, tensor);
    return { ...tensor, cells: new Int32Array(buffer) };
  });
  arena.release(mark);
  return { interval, tensors };
}

/** The interval of each target, and its tensors. @throws ERR_CONFIG if the rows are too few for the level */
export async function fitIntervals(
  session: Session,
  request: Request & { readonly percent: number },
  { targets, predict }: { readonly targets: readonly Target[]; readonly predict: FoldPredictor },
): Promise<readonly { interval: TreeInterval; tensors: readonly Tensor[] }[]> {
  const { data, percent, randomState } = request;
  const fitted = await runMutedTrial(session, 'intervals', async (muted) => {
    const minRows = isSplitByTime(data) ? 0 : minCalibrationRows;
    const folds = await planCalibration(muted, data, { percent, minRows, randomState });
    const all = [];
    for (const [t, values] of (await predictHeldOut(muted, folds, predict)).entries())
      all.push(await fitInterval(muted, request, { ...targets[t]!, values }));
    return all;
  });
  return fitted.map(({ interval, tensors }) => ({
    interval,
    tensors: tensors.map(({ cells, ...tensor }) => {
      return { ...tensor, at: allocateIntegers(session.host.arena, cells) };
    }),
  }));
}
