// Early stopping by a user's metric. It need not be a sum over rows, so the scheduler gathers all held-out rows for it.
import { maxBy } from '../../../base/lists.ts';
import { SystemError } from '../../../base/errors.ts';
import { softmax } from '../../../base/softmax.ts';
import { cellCost, mapInSteps, type Steps } from '../../../base/steps.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { weighsStopMetric } from '../../core/holdout/holdout.ts';
import { getLabelOffset } from '../../core/prepare/label-offset.ts';
import type { CustomMetric } from '../../metrics/custom-metric.ts';
import { readPositiveClass } from '../../metrics/positive-class.ts';
import { callUserCode } from './user-code.ts';
import type { BoostOptions, CustomStop } from './worker-group.ts';

/** For each row: its label, its weight, and its prediction or the scores of the classes. */
export const countRowCells = ({ classes }: Samples): number => 2 + Math.max(1, classes.length);

/** `result`: the address of an f64. */
export type MetricCall = {
  readonly kind: 'metric';
  readonly rows: Float64Array;
  readonly result: number;
};

/** @throws ERR_PROGRAM if the metric fails; ERR_NOT_FINITE if it is NaN */
export function* applyMetric(
  {
    arena,
    data,
    options,
  }: { readonly arena: Arena; readonly data: Samples; readonly options: BoostOptions },
  metric: CustomMetric,
  { rows, result }: MetricCall,
): Steps {
  const stop = options.evalMetric as CustomStop;
  const [{ labels }, width, offset] = [stop, countRowCells(data), getLabelOffset(data)];
  const list = <T>(read: (at: number) => T) =>
    mapInSteps(rows.length / width, cellCost * width, (row) => read(row * width));
  const respond = (at: number) => {
    if (labels.length === 0) return rows[at + 2]! + offset;
    const scores = Array.from(rows.subarray(at + 2, at + width));
    if (metric.responseMethod === 'predict') return labels[scores.indexOf(maxBy(scores))];
    if (metric.responseMethod === 'predictProba') return softmax(scores);
    return labels.length === 2 ? scores[1] : scores;
  };
  const actual = yield* list((at) => (labels.length > 0 ? labels[rows[at]!] : rows[at]! + offset));
  const predicted = yield* list(respond);
  const unit = data.weights?.unit ?? 1;
  const weights = weighsStopMetric(data) ? yield* list((at) => unit * rows[at + 1]!) : undefined;
  const context = {
    sampleWeight: weights,
    classes: labels,
    positive: labels[readPositiveClass(data)],
  };
  const value = callUserCode('metric', stop, () => metric.score(actual, predicted, context));
  if (Number.isNaN(value))
    throw new SystemError(
      'ERR_NOT_FINITE',
      `the custom metric "${stop.name}" returned NaN; it must return a number for all predictions`,
    );
  arena.f64[result / 8] = value;
}
