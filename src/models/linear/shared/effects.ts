// How each column of a linear model affects the score: for a typical change of the column, and for each of its values.
import { sumBy } from '../../../base/lists.ts';
import { lastItem } from '../../../base/assert.ts';
import type { FeatureColumn } from '../../../engine/dataset/schema.ts';
import { Z_95 } from '../../metrics/margins.ts';
import type { Effects, CurvePoint } from '../../explain/explanation.ts';
import { formatChange, formatValue, wordTexts, type Field } from '../../explain/fields.ts';
import {
  getColumnMoments,
  createFieldSetter,
  type ColumnMoments,
  type ExplainedModel,
} from './linear-model.ts';

/** A power of ten near the standard deviation: a change that is neither tiny nor outside the data's range. */
function chooseStep(deviation: number): number {
  return deviation > 0 ? 10 ** Math.floor(Math.log10(2 * deviation)) : 1;
}

const dateSteps = [
  [365.25, '1 year later'],
  [30, '30 days later'],
  [1, '1 day later'],
] as const;

/** A typical change of a numeric column: its description, and its size. */
function chooseTypicalChange(
  feature: FeatureColumn | undefined,
  { mean, deviation }: ColumnMoments,
) {
  const kind = feature?.kind;
  if (kind === 'truth') return ['yes, not no', 1] as const;
  if (kind === 'date') {
    const [size, words] = dateSteps.find(([length]) => deviation >= length / 2) ?? dateSteps[2];
    return [words, size] as const;
  }
  // Mean value of the column in rows that have the word.
  if (kind === 'words') {
    return [wordTexts[1], mean > 0 ? (mean ** 2 + deviation ** 2) / mean : 1] as const;
  }
  // A variance of mean × (1 − mean) indicates a column of 0 and 1.
  const isFlag = Math.abs(deviation ** 2 - mean * (1 - mean)) < 1e-4 * deviation ** 2;
  const size = isFlag ? 1 : Number(chooseStep(deviation).toPrecision(1));
  return [`${formatChange(feature, size)} more`, size] as const;
}

/** The columns with the highest and the lowest weight. */
function findExtremeColumns({ getSensitivity }: ExplainedModel, columns: readonly number[]) {
  const order = columns.toSorted((a, b) => getSensitivity(b) - getSensitivity(a));
  return [order[0]!, lastItem(order)] as const;
}

/** Margin of error of a sum of columns times their weights; undefined if the errors of the weights are unknown. */
function computeMargin({ errors }: ExplainedModel, columns: readonly number[], size = 1) {
  const columnErrors = columns.map((column) => errors[column] ?? 0);
  return (
    columnErrors.every((error) => error > 0) && {
      margin: size * Z_95 * Math.sqrt(sumBy(columnErrors, (error) => error ** 2)),
    }
  );
}

/** Effects of a categorical field: each category's coefficient, and the contrast between the two extremes. */
function computeCategoryEffects(
  model: ExplainedModel,
  field: Field,
  categories: readonly string[],
): Effects {
  const { getSensitivity, scoreChange } = model;
  const setValue = createFieldSetter(model, field);
  const categoryName = (column: number) => categories[field.columns.indexOf(column)] ?? 'missing';
  const setColumn = (column: number) => setValue(field.columns.indexOf(column));
  const extremes = findExtremeColumns(model, field.columns);
  const adds = scoreChange(setColumn(extremes[1]), setColumn(extremes[0]));
  const [high, low] = adds < 0 ? extremes.toReversed() : extremes;
  return {
    categories: field.columns
      .map((column, i) => {
        const coefficient = getSensitivity(column);
        return {
          value: categories[i] ?? 'missing',
          coefficient,
          ...computeMargin(model, [column]),
        };
      })
      .sort((a, b) => b.coefficient - a.coefficient),
    effect: {
      change: `${categoryName(high)}, not ${categoryName(low)}`,
      scoreChange: Math.abs(adds),
      ...computeMargin(model, extremes),
    },
  };
}

export function computeLinearEffects(model: ExplainedModel, field: Field): Effects {
  const { feature, columns } = field;
  const { lines, getSensitivity, scoreChange } = model;
  if (feature?.kind === 'category') {
    return computeCategoryEffects(model, field, feature.categories);
  }
  const [column] = columns as readonly [number];
  const [change, size] = chooseTypicalChange(feature, getColumnMoments(model, column));
  const isFlag = feature?.kind === 'truth' || feature?.kind === 'words';
  const adds = isFlag
    ? scoreChange(createFieldSetter(model, field)(0, 0), createFieldSetter(model, field)(0, size))
    : scoreChange(
        () => 0,
        (_cells, output) => size * lines.getWeight(column, output),
      );
  const missing = feature?.missing;
  return {
    coefficient: adds / size,
    effect: { change, scoreChange: adds, ...computeMargin(model, [column], size) },
    ...(missing !== undefined && {
      categories: [{ value: 'missing', coefficient: getSensitivity(missing) }],
    }),
  };
}

/** Partial dependence: the mean score as a function of one field's value, with all other fields unchanged. */
export function computePartialDependence(
  model: ExplainedModel,
  field: Field,
): readonly CurvePoint[] {
  const { feature, columns } = field;
  const { seen, meanScoreAfter } = model;
  const setValue = createFieldSetter(model, field);
  if (feature?.kind === 'category') {
    return feature.categories
      .map((value, i) => ({ value, score: meanScoreAfter(setValue(i)) }))
      .sort((a, b) => a.score - b.score);
  }
  const scoreFor = (x: number) => meanScoreAfter(setValue(0, x));
  if (feature?.kind === 'truth') {
    return [0, 1].map((x) => ({ value: formatValue(feature, x), score: scoreFor(x) }));
  }
  const [column] = columns as readonly [number];
  const moments = getColumnMoments(model, column);
  if (feature?.kind === 'words') {
    const [, size] = chooseTypicalChange(feature, moments);
    return [0, size].map((x, i) => ({ value: wordTexts[i]!, score: scoreFor(x) }));
  }
  const { mean, deviation } = moments;
  const stdDev = seen === undefined ? 1 : deviation;
  const first = Math.max(seen?.least[column] ?? -Infinity, mean - 2 * stdDev);
  const last = Math.min(seen?.most[column] ?? Infinity, mean + 2 * stdDev);
  // A column whose minimum and maximum are integers is taken as a count: nobody has 4.2 tickets.
  const isInteger = Number.isInteger(seen?.least[column]) && Number.isInteger(seen?.most[column]);
  const grain = Math.max(chooseStep(stdDev) / 10, isInteger && stdDev >= 1 ? 1 : 0);
  const values = Array.from({ length: 5 }, (_, i) => {
    const x = first + (i * (last - first)) / 4;
    return Number((Math.round(x / grain) * grain).toPrecision(12));
  });
  return [...new Set(values)].map((x) => ({
    value: formatValue(feature, x),
    score: scoreFor(x),
    x,
  }));
}
