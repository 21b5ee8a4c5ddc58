// Early stopping: its options, its metric, and the rows of a validation set, which are appended to the training set.
// Without one, inner-splits.ts holds out some of the training rows.
import { SystemError } from '../../../base/errors.ts';
import { findIndices, maxBy } from '../../../base/lists.ts';
import { msg } from '../../../base/message.ts';
import { concatArrays } from '../../../base/concat.ts';
import { softmax } from '../../../base/softmax.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { readOffsets } from '../../../data/load/row-columns.ts';
import { allocateRowValues } from '../../../engine/dataset/rows/row-values.ts';
import { extractMetrics } from '../../metrics/report.ts';
import { readPositiveClass } from '../../metrics/positive-class.ts';
import { signedScore } from '../../metrics/compare.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { takeSamples } from './subset.ts';
import { evaluatePredictions } from '../evaluate/evaluator.ts';
import { metricWords, resolveMetricKey, metricNames, type MetricName } from '../options/metrics.ts';
import { withForm, withWords, choice, text } from '../options/options.ts';
import { perRun } from '../options/per-run.ts';
import { countLocalRows } from '../parallel/rows.ts';
import type { Predictions } from '../predict/predictions.ts';
import { readLabels } from '../prepare/read-labels.ts';
import type { Holdout } from './inner-splits.ts';
import { viewOffsets } from '../prepare/row-columns.ts';
import { countWeights } from '../prepare/sample-weights.ts';
import type { RowWeights } from '../../metrics/weights.ts';
import { checkRowLimit } from '../../../base/row-counts.ts';

export const validationOption = {
  validation: perRun(
    text('validation set for early stopping, instead of a held-out fraction', {
      placeholder: 'FILE',
    }),
  ),
};

export const evalMetricOption = {
  evalMetric: perRun(
    withForm(
      withWords(
        choice('validation metric for early stopping', ['loss', ...metricNames]),
        metricWords,
      ),
      'last',
    ),
  ),
};

/** The metric's key in evaluations, or undefined for the loss. @throws ERR_CONFIG if it does not fit the task */
export const stopMetric = (evalMetric: MetricName | 'loss', task: string) =>
  evalMetric === 'loss'
    ? undefined
    : resolveMetricKey('eval-metric', evalMetric, { task, more: ['loss'] });

/** True if the rows count by their weights in --eval-metric. Class weights alone, which have no unit, do not change a metric. */
export const weighsStopMetric = ({ weights }: Samples): boolean =>
  weights?.unit !== undefined && weights.scope === undefined;

/** The rows of this host whose label occurs in the training data, too. */
export function keepKnownLabels(arena: Arena, data: Samples): Samples {
  if (data.classes.length === 0) return data;
  const truth = readLabels(arena, data);
  const isKnown = (label: number) => label >= 0;
  return truth.every(isKnown) ? data : takeSamples(arena, data, findIndices(truth, isKnown));
}

/** The weights of the training rows, followed by those of the validation rows: 1, unless they have their own. */
function joinWeights(
  { f64, allocate }: Arena,
  data: Samples,
  validation: Samples,
): Pick<Samples, 'weights'> {
  const { weights } = data;
  if (weights === undefined) return {};
  const [rows, end] = [countLocalRows(data), countLocalRows(data) + countLocalRows(validation)];
  const more = validation.weights?.total ?? validation.rows;
  const at = allocate(end * 8 + 16);
  f64.copyWithin(at / 8, weights.at / 8, weights.at / 8 + rows);
  const own = countWeights({ f64 }, validation);
  if (own === undefined) f64.fill(1, at / 8 + rows, at / 8 + end);
  else f64.set(own, at / 8 + rows);
  return {
    weights: {
      ...weights,
      at,
      ...(validation.weights?.areWhole === false && { areWhole: false }),
      total: weights.total + more,
      sum: weights.sum * (1 + more / weights.total),
    },
  };
}

/** The offsets of the training rows, followed by those of the validation rows: their base margins, or from their exposures. */
function joinOffsets(arena: Arena, data: Samples, validation: Samples): Pick<Samples, 'offsets'> {
  const train = viewOffsets(arena, data);
  if (train === undefined) return {};
  const more =
    viewOffsets(arena, validation) ?? readOffsets(arena, validation, data.exposureColumn!);
  const all = concatArrays([train, more], Float64Array);
  return { offsets: allocateRowValues(arena, all) };
}

/** A number above all ids of this host's groups. */
export const findGroupLimit = ({ groups }: Samples): number =>
  groups?.reduce((max, group) => Math.max(max, group + 1), 0) ?? 0;

/** Concatenates the group ids of training and validation rows. Validation ids start at `limit`, to stay distinct. */
function joinGroups({ groups: train }: Samples, { groups: more }: Samples, limit: number) {
  return train && more && concatArrays([train, more.map((group) => limit + group)], Int32Array);
}

/**
 * Appends the rows of a validation file to the data. On several hosts each appends its share to its own rows, and
 * all validation rows must have known labels.
 * @throws ERR_CONFIG if --validation-fraction is also given; ERR_DATA if no validation row has a known label
 */
export function joinValidation(
  arena: Arena,
  data: Samples,
  {
    validation,
    validationFraction = 0,
    groupLimit,
  }: {
    readonly validation?: Samples | undefined;
    readonly validationFraction?: number | undefined;
    /** `findGroupLimit` of all hosts. */
    readonly groupLimit?: number | undefined;
  },
): { readonly data: Samples } & Holdout {
  if (validation === undefined) return { data, held: validationFraction, heldFrom: undefined };
  if (validationFraction > 0) {
    const rule = msg`--validation and --validation-fraction are mutually exclusive`;
    throw new SystemError('ERR_CONFIG', msg`${rule}: remove one of them`);
  }
  const labelled = keepKnownLabels(arena, validation);
  if (labelled.rows === 0) {
    throw new SystemError(
      'ERR_DATA',
      msg`--validation: none of its labels occur in the training set`,
    );
  }
  const groups = joinGroups(data, labelled, groupLimit ?? findGroupLimit(data));
  const rows = data.rows + labelled.rows;
  checkRowLimit('training and validation sets', rows);
  const both: Samples = {
    ...data,
    rows,
    nonzeros: data.nonzeros + labelled.nonzeros,
    blocks: [...data.blocks, ...labelled.blocks],
    ...(groups && { groups }),
    ...joinWeights(arena, data, labelled),
    ...joinOffsets(arena, data, labelled),
  };
  return { data: both, held: labelled.rows / rows, heldFrom: data.rows };
}

/** A row's scores. Multiclass: one per class. Binary: the second class's log odds. Regression: the prediction. */
export type Scores = (row: number) => ArrayLike<number>;

type Labels = Pick<Samples, 'classes' | 'wanted'>;

function scoresToPredictions(labels: Labels, rows: number, scores: Scores): Predictions {
  const { classes } = labels;
  const K = classes.length;
  if (K === 0) {
    return {
      kind: 'numbers',
      values: Float64Array.from({ length: rows }, (_, i) => scores(i)[0]!),
    };
  }
  const probabilities = new Float32Array(rows * K);
  const best = Int32Array.from({ length: rows }, (_, row) => {
    const raw = Array.from(scores(row));
    const all = raw.length === 1 ? [0, raw[0]!] : raw;
    probabilities.set(softmax(all), row * K);
    return all.indexOf(maxBy(all));
  });
  return {
    kind: 'classes',
    classes,
    positiveIndex: readPositiveClass(labels),
    best,
    probabilities,
  };
}

/** Computes the metric `name`, signed so that larger is better. */
export function computeStoppingScore(
  labels: Labels,
  truth: Int32Array | Float32Array,
  {
    name,
    scores,
    weights,
  }: { readonly name: string; readonly scores: Scores; readonly weights: RowWeights },
): number {
  const report = evaluatePredictions(
    scoresToPredictions(labels, truth.length, scores),
    truth,
    weights,
  );
  return report === undefined ? -Infinity : signedScore(extractMetrics(report), name);
}

/** The labels of `count` rows of a row index (assembly/data.ts). */
export function readIndexedLabels(
  { i32, f32 }: Arena,
  { classes }: Pick<Samples, 'classes'>,
  { directory, count }: { readonly directory: number; readonly count: number },
): Int32Array | Float32Array {
  const at = (row: number) => directory / 4 + 4 * row + 3;
  if (classes.length > 0) return Int32Array.from({ length: count }, (_, row) => i32[at(row)]!);
  return Float32Array.from({ length: count }, (_, row) => f32[at(row)]!);
}
