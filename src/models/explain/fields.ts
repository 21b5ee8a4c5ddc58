// Columns of a file, called fields, for explanations. A field may be several columns of the data, one per category.
import { memoize } from '../../base/memoize.ts';
import { formatDay, monthNames } from '../../base/format-day.ts';
import { upTo } from '../../base/lists.ts';
import type { FeatureColumn } from '../../engine/dataset/schema.ts';
import type { SampleFacts } from '../core/model/facts.ts';

/** Statistics from the training of a linear model, for the regression target or for one class. */
export type Estimate = {
  /** The mean prediction in display units, such as a probability instead of log odds. */
  readonly mean: number;
  /**
   * Standard error of each column's weight; 0 if the column has no weight.
   * For a category, it is the standard error of the difference from the other categories.
   */
  readonly errors: readonly number[];
};

export type Field = {
  readonly name: string;
  /** Columns of the data that belong to the field. */
  readonly columns: readonly number[];
  readonly feature?: FeatureColumn;
};

function listDataColumns(feature: FeatureColumn): readonly number[] {
  const { kind, to, missing } = feature;
  const count =
    kind === 'category' ? feature.categories.length : kind === 'words' ? feature.words.length : 1;
  const columns = Array.from({ length: count }, (_, i) => to + i);
  return missing === undefined ? columns : [...columns, missing];
}

/** `eachWord`: each word of a text is a field of its own. `only`: the columns of the data whose fields are wanted, ascending. */
export function listFields(
  {
    schema,
    columnOffsets,
    columnNames,
    features,
    base,
  }: Pick<SampleFacts, 'schema' | 'columnNames' | 'features' | 'base' | 'columnOffsets'>,
  eachWord: boolean,
  only?: readonly number[],
): readonly Field[] {
  if (schema === undefined) {
    const offsets = new Map(columnOffsets?.map(({ column, offset }) => [column, offset]));
    return (only ?? upTo(features)).map((column): Field => {
      const [name, offset] = [columnNames[column] ?? String(column + base), offsets.get(column)];
      if (offset === undefined) return { name, columns: [column] };
      return {
        name,
        columns: [column],
        feature: { kind: 'number', name, at: column, to: column, offset },
      };
    });
  }
  const wanted = only && new Set(only);
  return schema.features
    .filter(({ aside }) => !aside)
    .flatMap((feature): readonly Field[] => {
      const name = schema.named && feature.name !== '' ? feature.name : String(feature.at);
      const { to } = feature;
      if (feature.kind !== 'words' || !eachWord) {
        const columns = listDataColumns(feature);
        return wanted && !columns.some((column) => wanted.has(column))
          ? []
          : [{ name, columns, feature }];
      }
      const { words } = feature;
      const columns = only?.filter((column) => column >= to && column < to + words.length);
      return (columns ?? listDataColumns(feature).slice(0, words.length)).map((column) => ({
        name: `${name}:${words[column - to]}`,
        columns: [column],
        feature,
      }));
    });
}

/** The indices of `fields`, in the order of the data's columns. */
export const orderByColumn = memoize((fields: readonly Field[]): readonly number[] =>
  [...fields.keys()].sort((a, b) => fields[a]!.columns[0]! - fields[b]!.columns[0]!),
);

export const formatShort = (x: number, moreDigits = 0) =>
  String(Number(x.toPrecision(4 + moreDigits)));

/** What was subtracted from a feature's values; 0 for most. */
export const getOffset = (feature: FeatureColumn | undefined): number =>
  feature !== undefined && 'offset' in feature ? feature.offset : 0;

/** Formats offset + x, with as many digits as x alone would get. */
function formatSum(offset: number, x: number): string {
  if (offset === 0) return formatShort(x);
  if (Math.abs(offset) >= 1e15) return String(BigInt(Math.round(offset)) + BigInt(Math.round(x)));
  return String(Number((offset + Number(formatShort(x))).toPrecision(15)));
}

/** Formats a difference of two values of a numeric column. */
export const formatChange = (feature: FeatureColumn | undefined, change: number): string =>
  formatValue(feature?.kind === 'number' ? { ...feature, offset: 0 } : feature, change);

/** Formats a column's stored value as the data file would write it. */
export function formatValue(feature: FeatureColumn | undefined, x: number): string {
  if (Number.isNaN(x)) return 'missing';
  const kind = feature?.kind;
  if (kind === 'code') return feature?.categories[x] ?? String(x);
  if (kind === 'truth') return x > 0.5 ? 'yes' : 'no';
  if (kind === 'date') return formatDay(x + getOffset(feature));
  // For trees, months and hours are encoded as zero-based numbers.
  if (feature?.part?.of === 'month') return monthNames[Math.round(x)] ?? formatShort(x);
  if (feature?.part?.of === 'hour') return `${Math.round(x)}:00`;
  const unit = kind === 'number' ? feature?.form?.unit : undefined;
  const text = formatSum(getOffset(feature), x);
  return unit === undefined ? text : `${text} ${unit}`;
}

/** Labels for the two values of a word column: absent and present. */
export const wordTexts = ['not in the text', 'in the text'] as const;

export function formatCell({ feature, columns }: Field, row: ArrayLike<number>): string {
  const x = row[columns[0]!]!;
  if (feature?.missing !== undefined && row[feature.missing]! > 0.5) return 'missing';
  if (feature?.kind === 'category') {
    const index = feature.categories.findIndex((_, i) => row[feature.to + i]! > 0.5);
    return feature.categories[index] ?? 'another';
  }
  if (feature?.kind !== 'words') return formatValue(feature, x);
  if (columns.length === 1) return wordTexts[x === 0 ? 0 : 1];
  return `${columns.filter((column) => row[column]! > 0).length} known words`;
}

/** `churned = yes`, or only the class if the label has no name. */
export function formatSubject({ classes, schema }: SampleFacts, classIndex: number): string {
  const label = schema?.label?.name ?? '';
  if (classes.length === 0) return label === '' ? 'the target' : label;
  return label === '' ? `"${classes[classIndex]}"` : `${label} = ${classes[classIndex]}`;
}
