// How each column of a linear model affects the score: for a typical change of the column, and for each of its values.
import { lastItem } from '../../../base/assert.ts';
import type { FeatureColumn } from '../../../engine/dataset/schema.ts';
import { normalWidth } from '../../metrics/margins.ts';
import type { Effects, Point } from '../../explain/explanation.ts';
import { formatChange, valueText, wordTexts, type Field } from '../../explain/fields.ts';
import { momentsOf, puts, type Moments, type Opened } from './lines.ts';

/** A power of ten near the standard deviation: a change that is neither tiny nor outside the data's range. */
function stepOf(deviation: number): number {
  return deviation > 0 ? 10 ** Math.floor(Math.log10(2 * deviation)) : 1;
}

const days = [
  [365.25, '1 year later'],
  [30, '30 days later'],
  [1, '1 day later'],
] as const;

/** A typical change of a numeric column: its description, and its size. */
function changeOf(feature: FeatureColumn | undefined, { mean, deviation }: Moments) {
  const kind = feature?.kind;
  if (kind === 'truth') return ['yes, not no', 1] as const;
  if (kind === 'date') {
    const [size, words] = days.find(([least]) => deviation >= least / 2) ?? days[2];
    return [words, size] as const;
  }
  // Mean value of the column in rows that have the word.
  if (kind === 'words') {
    return [wordTexts[1], mean > 0 ? (mean ** 2 + deviation ** 2) / mean : 1] as const;
  }
  // A variance of mean × (1 − mean) indicates a column of 0 and 1.
  const isFlag = Math.abs(deviation ** 2 - mean * (1 - mean)) < 1e-4 * deviation ** 2;
  const size = isFlag ? 1 : Number(stepOf(deviation).toPrecision(1));
  return [`${formatChange(feature, size)} more`, size] as const;
}

/** The columns with the highest and the lowest weight. */
function endsOf({ weightOf }: Opened, columns: readonly number[]) {
  const order = columns.toSorted((a, b) => weightOf(b) - weightOf(a));
  return [order[0]!, lastItem(order)] as const;
}

/** Margin of error of a sum of columns times their weights; undefined if the errors of the weights are unknown. */
function marginOf({ errors }: Opened, columns: readonly number[], size = 1) {
  const own = columns.map((column) => errors[column] ?? 0);
  return own.every((error) => error > 0) && { margin: size * normalWidth * Math.hypot(...own) };
}

/** Effects of a categorical field: each category's coefficient, and the contrast between the two extremes. */
function effectsOfCategories(opened: Opened, field: Field, categories: readonly string[]): Effects {
  const { weightOf, addsBetween } = opened;
  const valueOf = (column: number) => categories[field.columns.indexOf(column)] ?? 'missing';
  const put = (column: number) => puts(opened, field, field.columns.indexOf(column));
  const ends = endsOf(opened, field.columns);
  const adds = addsBetween(put(ends[1]), put(ends[0]));
  const [one, other] = adds < 0 ? ends.toReversed() : ends;
  return {
    categories: field.columns
      .map((column) => {
        const coefficient = weightOf(column);
        return { value: valueOf(column), coefficient, ...marginOf(opened, [column]) };
      })
      .sort((a, b) => b.coefficient - a.coefficient),
    effect: {
      change: `${valueOf(one)}, not ${valueOf(other)}`,
      adds: Math.abs(adds),
      ...marginOf(opened, ends),
    },
  };
}

export function effectsOf(opened: Opened, field: Field): Effects {
  const { feature, columns } = field;
  const { lines, weightOf, addsBetween } = opened;
  if (feature?.kind === 'category') {
    return effectsOfCategories(opened, field, feature.categories);
  }
  const [column] = columns as readonly [number];
  const [change, size] = changeOf(feature, momentsOf(opened, column));
  const isFlag = feature?.kind === 'truth' || feature?.kind === 'words';
  const adds = isFlag
    ? addsBetween(puts(opened, field, 0, 0), puts(opened, field, 0, size))
    : addsBetween(
        () => 0,
        (_cells, output) => size * lines.weightOf(column, output),
      );
  const missing = feature?.missing;
  return {
    coefficient: adds / size,
    effect: { change, adds, ...marginOf(opened, [column], size) },
    ...(missing !== undefined && {
      categories: [{ value: 'missing', coefficient: weightOf(missing) }],
    }),
  };
}

/** Partial dependence: the mean score as a function of one field's value, with all other fields unchanged. */
export function curveOf(opened: Opened, field: Field): readonly Point[] {
  const { feature, columns } = field;
  const { seen, meanAfter } = opened;
  if (feature?.kind === 'category') {
    return feature.categories
      .map((at, i) => ({ at, score: meanAfter(puts(opened, field, i)) }))
      .sort((a, b) => a.score - b.score);
  }
  const scoreAt = (x: number) => meanAfter(puts(opened, field, 0, x));
  if (feature?.kind === 'truth') {
    return [0, 1].map((x) => ({ at: valueText(feature, x), score: scoreAt(x) }));
  }
  const [column] = columns as readonly [number];
  const moments = momentsOf(opened, column);
  if (feature?.kind === 'words') {
    const [, size] = changeOf(feature, moments);
    return [0, size].map((x, i) => ({ at: wordTexts[i]!, score: scoreAt(x) }));
  }
  const { mean, deviation } = moments;
  const spread = seen === undefined ? 1 : deviation;
  const first = Math.max(seen?.least[column] ?? -Infinity, mean - 2 * spread);
  const last = Math.min(seen?.most[column] ?? Infinity, mean + 2 * spread);
  // A column whose minimum and maximum are integers is taken as a count: nobody has 4.2 tickets.
  const isWhole = Number.isInteger(seen?.least[column]) && Number.isInteger(seen?.most[column]);
  const grain = Math.max(stepOf(spread) / 10, isWhole && spread >= 1 ? 1 : 0);
  const values = Array.from({ length: 5 }, (_, i) => {
    const x = first + (i * (last - first)) / 4;
    return Number((Math.round(x / grain) * grain).toPrecision(12));
  });
  return [...new Set(values)].map((x) => ({ at: valueText(feature, x), score: scoreAt(x), x }));
}
