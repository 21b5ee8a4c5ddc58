// Prediction intervals for linear regression models. Each fold repeats the whole training, with its choice of λ.
import { msg } from '../../../base/message.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { checkInterval } from '../../core/options/regression-loss.ts';
import type { FitResult, Train } from '../../core/train/fit-result.ts';
import type { Session, TrainRequest } from '../../core/model.ts';
import {
  areLabelsNonNegative,
  calibrateInterval,
  isSplitByTime,
  measureErrors,
  planCalibration,
} from '../../core/holdout/calibration.ts';
import { supportsLevel } from '../../core/holdout/conformal.ts';
import { runMutedTrial } from '../../core/holdout/fold-model.ts';
import type { ErrorInterval } from '../../core/predict/error-interval.ts';
import { countEqualRows } from '../../core/prepare/sample-weights.ts';
import { splitAt } from '../../splits/splitter.ts';
import { checkCanSplit, fitSplit, type SplitResult } from './fit-split.ts';
import type { RegressionFacts } from './facts.ts';

/** The held-out rows that give two quantiles precisely enough. */
const minCalibrationRows = 1000;

const copyValues = ({ predictions }: SplitResult) => predictions.values.slice();

/** The prediction of each row by a model that was trained without it; NaN if it is not needed. */
async function predictHeldOut<Options>(
  session: Session,
  request: TrainRequest<Samples, Options>,
  { train, percent }: { readonly train: Train<Options, RegressionFacts>; readonly percent: number },
): Promise<Float64Array> {
  const { data, randomState } = request;
  const minRows = isSplitByTime(data) ? 0 : minCalibrationRows;
  const folds = await planCalibration(session, data, { percent, minRows, randomState });
  const values = new Float64Array(data.rows).fill(NaN);
  for (const { fold, rows } of folds) {
    const marks = new Int32Array(data.rows);
    for (const row of rows) marks[row] = 1;
    const own = await runMutedTrial(session, `calibration ${fold}`, (muted) =>
      fitSplit(muted, { request, train }, { split: splitAt(marks, 1), use: copyValues }),
    );
    rows.forEach((row, i) => (values[row] = own[i]!));
  }
  return values;
}

/** Trains on all rows, and adds to the model's metadata an interval estimated from held-out rows. */
export async function trainWithInterval<Options extends { readonly exposure?: string | undefined }>(
  session: Session,
  request: TrainRequest<Samples, Options>,
  { train, percent }: { readonly train: Train<Options, RegressionFacts>; readonly percent: number },
): Promise<FitResult<RegressionFacts>> {
  checkInterval({ ...request.options, interval: percent, task: 'regression' });
  checkCanSplit(session, request.data, msg`--interval`);
  const { data, from } = request;
  const saved = from?.facts['interval'] as ErrorInterval | undefined;
  // The batch of an update may be too small to say anything about the level.
  const isKept =
    saved?.percent === percent && !supportsLevel(percent, await countEqualRows(session, data));
  const values = isKept ? undefined : await predictHeldOut(session, request, { train, percent });
  const fitResult = await train(session, request);
  const { facts } = fitResult;
  const errors = values && measureErrors(session, data, { values, loss: facts.loss });
  const isNonNegative = await areLabelsNonNegative(session, data);
  const interval = errors
    ? await calibrateInterval(session, data, { errors, percent, isNonNegative })
    : saved!;
  return { ...fitResult, facts: { ...facts, interval } };
}
