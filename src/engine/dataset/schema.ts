// The schema of a model's training table: column names and types, the label, the categories, and the fill values for
// missing cells. It is saved with the model, and every later file is read according to it.

export type ColumnRef = {
  readonly name: string;
  /** The name as written in the file. Set only if several columns share it, so that `name` had to be numbered. */
  readonly heading?: string;
  /** Position in the training file, from 0. */
  readonly at: number;
};

/** Source of a feature that is not the plain value of its column. */
export type DerivedPart = {
  /** Name of the source column in the file; the feature has a different name. */
  readonly column: string;
} &
  /** `form`: how the dates are written. */
  (
    | { readonly of: 'weekday' | 'month' | 'hour'; readonly form: CellFormat }
    /** Days since the date of another column, which is a feature, too. `since`: its name, or without a header its position. */
    | { readonly of: 'days'; readonly form: CellFormat; readonly since: string }
    /** One of several numbers in a cell: 120/80. */
    | { readonly of: 'number'; readonly nth: number }
    /** Whether a multiple-choice cell contains `choice`. The cell is split at `separator`. `list`: the cells were lists, so a missing one has no choice. */
    | {
        readonly of: 'choice';
        readonly choice: string;
        readonly separator: string;
        readonly list?: true;
      }
  );

/** Where a feature comes from in the file, and which columns of the encoded data it takes. */
type FeatureBase = ColumnRef & {
  readonly part?: DerivedPart;
  /** The feature's first column in the data. */
  readonly to: number;
  /** Indicator column that is 1 where the cell is missing, if the feature has one. */
  readonly missing?: number;
  /** No model learns from it. Later files may lack it, unless it is `required`, as the column of base margins is. */
  readonly aside?: true | 'required';
  /** For categories: the training data spelled one of them in several ways, such as 7 and 7.0. */
  readonly merged?: true;
  /** An item of a list that some lists of the training data were too short for: a single row may lack it. */
  readonly ragged?: true;
  /** Some training row lacked the column, so later rows may: see data/table/optional-columns.ts. */
  readonly optional?: true;
  /** The first item of a vector. What a row may lack of it: nothing, the `whole` vector, or `any` item. */
  readonly vector?: 'none' | 'whole' | 'any';
  /** The number of cells so far, if later batches go on fitting the feature: its mean, or the rarity of new words. */
  readonly cells?: number;
};

/**
 * The format of the cells in a number or date column. It only matters for ambiguous cells. A model that lacks it uses
 * the conventions of the whole table.
 */
export type CellFormat = {
  /** For numbers: the decimal separator. */
  readonly decimal?: ',' | '.';
  /** Unit of the measurements, as in 8.2 kg. */
  readonly unit?: string;
  /** The currency or percent sign of the numbers, or '' for none. A cell with another one is unreadable. */
  readonly sign?: string;
  /** The cells are times. 'hours': 14:30 is 14.5 hours. 'minutes': 59:30 is mm:ss, as the column also has 1:02:15. */
  readonly times?: 'hours' | 'minutes';
  /** Markers for missing cells in this column, in addition to the universal ones. */
  readonly missing?: readonly string[];
  /** The numbers are parsed in TypeScript; they may have a multiplier, a flag or several parts: 1.2M, 11.0 H, 7 1/2. */
  readonly amounts?: true;
  /** The suffix that makes an amount negative: S (debit; H is credit), or O (west; E is east). */
  readonly negative?: string;
  /** The dates are parsed in TypeScript: 2023Q2. */
  readonly written?: true;
  /** A label that is a date, as days since 1970. */
  readonly date?: true;
  /** For dates: 04/03/2001 is the 4th of March. */
  readonly dayFirst?: boolean;
  /** For dates: 01/03/04 is the 4th of March 2001. */
  readonly yearFirst?: true;
  /**
   * For dates: instants are converted to wall-clock time in this zone, such as UTC, -05:00 or Europe/Berlin. Without
   * it, dates are in UTC, and their weekday and hour are taken in the offset of each text.
   */
  readonly zone?: string;
  /** For dates: the training data had no times of day, so midnight in any zone stands for that day. */
  readonly calendar?: true;
};

/** Stands for a missing cell of an optional column that is `aside`. Unlike NaN it leaves a dot product alone, and unlike 0 no table has it. */
export const absentValue = 2 ** -100;

/** What a missing cell of the feature becomes; NaN if it stays missing. */
export function getImputedValue(feature: FeatureColumn): number {
  const { mean = NaN, aside } = feature as NumberColumn;
  return aside === true && mean === 0 ? absentValue : mean;
}

/** A column that becomes one number. Missing cells get its mean, or stay NaN without a mean. */
export type NumberColumn = FeatureBase & {
  readonly kind: 'number' | 'date' | 'truth';
  /** For dates: the last date of the training data, in days since 1970. */
  readonly last?: number;
  /** Subtracted from each value before it is rounded to 32 bits (../offsets). `mean` is that of the differences. */
  readonly offset?: number;
  readonly mean?: number;
  /** Imported trees compare the column in float64 with these ascending numbers, and take infinite values: see data/cells/thresholds.ts. */
  readonly thresholds?: readonly number[];
  /** An imported model has no mean, and cannot take NaN either: a missing cell is an error. */
  readonly unimputed?: true;
  readonly form?: CellFormat;
  /** Hashes of the unreadable texts in the training data, or 'any' if these were too many: see data/cells/unreadable.ts. */
  readonly strays?: readonly number[] | 'any';
};

/** True if enough of a column's cells repeat a value for categories to predict new rows. */
export const hasRecurringValues = (distinct: number, cells: number): boolean =>
  distinct <= cells / 1.5;

/** A one-hot encoded column: each category is a column of the data, from `to` on. */
export type CategoryColumn = FeatureBase & {
  readonly kind: 'category';
  readonly categories: readonly string[];
};

/**
 * Maximum categories that trees split on directly: their codes and a marker for missing cells fit a byte. A coded
 * column with more is target-encoded.
 */
export const MAX_CODES = 254;

/** A column that is encoded as its category's index; NaN if the cell is missing, or its category is too rare. */
export type CodeColumn = FeatureBase & {
  readonly kind: 'code';
  readonly categories: readonly string[];
  /** In place of NaN for rare and unknown categories, if the model tells them from missing cells. */
  readonly otherCode?: number;
};

/**
 * A column of texts: each word is a column of the data, with its count in the cell. With the rarity of each word
 * (tf-idf) the value is (1 + ln count) · rarity, divided by the Euclidean norm of the cell's values.
 */
export type WordsColumn = FeatureBase & {
  readonly kind: 'words';
  readonly words: readonly string[];
  readonly rarity?: readonly number[];
  /** The indices of the words that batches have added, and that have been in only one row so far. */
  readonly singletons?: readonly number[];
  /** The texts are in scripts without blanks between words. */
  readonly cut?: true;
  /** Set if the cells are lists of tags. Its `words` are then whole tags, which this character separates. */
  readonly separator?: string;
};

export type Vocabulary = Omit<WordsColumn, keyof FeatureBase | 'kind'>;

export type FeatureColumn = NumberColumn | CategoryColumn | CodeColumn | WordsColumn;

/** One of several columns that are predicted: classes, or numbers. */
export type TargetColumn = (
  | CodeColumn
  | (NumberColumn & { readonly categories?: undefined })
  /** Numeric classes: 1 and 1.0 are the same class. */
  | (NumberColumn & { readonly categories: readonly string[] })
) & {
  /** Why it was taken as classes or as numbers, if neither the model nor the user decided. */
  readonly why?: string;
};

/** The reason why a column is not part of the data. */
export type IgnoreReason =
  | 'index'
  | 'identifier'
  | 'text'
  | 'part'
  | 'empty'
  | 'constant'
  | 'asked';
/** The table options that make features of a column with many distinct values. */
export type Encoding = 'text' | 'tags' | 'categorical';
export type IgnoredColumn = ColumnRef & {
  readonly why: IgnoreReason;
  /** Set if its words, tags or values recur, so that a model may learn from them. */
  readonly usableAs?: Encoding;
  /** For an empty column: the type that an option gave it. It applies when a warm start finds values. */
  readonly declaredAs?: Encoding | 'numeric';
  /** See `FeatureColumn.optional`. */
  readonly optional?: true;
};

export type Schema = {
  /** The training file had a header, so later files are matched by column name. */
  readonly named: boolean;
  /** The names come from another library, which may have changed them: see rewritten-names.ts. */
  readonly rewritten?: true;
  /** An entry that a sparse row lacks is a missing value, as in XGBoost, and not 0. */
  readonly absentIsMissing?: true;
  /** Typed values are read as data/cells/logical-types.ts maps them. Older models keep the reading of each source. */
  readonly logicalTypes?: true;
  /** The features list their `strays`. Older models take any unreadable cell as missing. */
  readonly recordsStrays?: true;
  /** The features say whether they are `optional`. For other models it is enough that one row of a batch has a column. */
  readonly recordsOptional?: true;
  readonly fields: number;
  readonly features: readonly FeatureColumn[];
  readonly leftOut: readonly IgnoredColumn[];
  /** The label column, with its form if numbers are predicted. */
  readonly label: (ColumnRef & { readonly form?: CellFormat }) | null;
  /** Several target columns, instead of a label. They are loaded after the features: see table/targets.ts. */
  readonly targets?: readonly TargetColumn[];
  /** Codes that stand for missing values in any column. */
  readonly missingValues?: readonly string[];
  /** The file's conventions for numbers and dates, used for ambiguous cells. */
  readonly decimal: ',' | '.';
  readonly dayFirst: boolean;
};

export const hasLegacyTypes = (schema: Schema | undefined): boolean =>
  schema !== undefined && schema.logicalTypes !== true;

/** A stub date column with only a format, which is all that `readerOf` needs. */
export const dateColumn = (form: CellFormat): NumberColumn => {
  return { kind: 'date', name: '', at: 0, to: 0, form };
};

/** The reference to a file column that a schema stores. */
export function toColumnRef({ name, heading, at }: Required<ColumnRef>): ColumnRef {
  return heading === name ? { name, at } : { name, heading, at };
}

export const predictsDates = ({ schema }: { readonly schema?: unknown }): boolean =>
  (schema as Schema | undefined)?.label?.form?.date === true;

/** Name of the file column that a feature is computed from. */
export const sourceColumnName = ({ name, part }: Pick<FeatureColumn, 'name' | 'part'>): string =>
  part?.column ?? name;

/** True if a row need not have the feature's column. */
export const mayBeAbsent = ({ aside, ragged, optional }: FeatureColumn): boolean =>
  (aside ?? ragged ?? optional) !== undefined;

/** Keeps only the first feature of each file column. */
export function uniqueBySourceColumn(features: readonly FeatureColumn[]): readonly FeatureColumn[] {
  const seen = new Set<number>();
  return features.filter(({ at }) => seen.size < seen.add(at).size);
}

/** The cell format of a column. Falls back to the conventions of the whole table. */
export function getCellFormat(
  column: FeatureColumn | Schema['label'] | undefined,
  { decimal, dayFirst, recordsStrays }: Pick<Schema, 'decimal' | 'dayFirst' | 'recordsStrays'>,
): CellFormat {
  const form = column && 'form' in column ? column.form : undefined;
  return form ?? { decimal, dayFirst, ...(recordsStrays && { sign: '' }) };
}

export const getDecimalSeparator = (...column: Parameters<typeof getCellFormat>): ',' | '.' =>
  getCellFormat(...column).decimal ?? '.';

/** Number of data columns that a feature takes. */
export function featureWidth(feature: FeatureColumn): number {
  if (feature.kind === 'words') return feature.words.length;
  const values = feature.kind === 'category' ? feature.categories.length : 1;
  return values + (feature.missing === undefined ? 0 : 1);
}

/** Names of the columns of the data: `age`, `city=Paris`, `city missing`. */
export function columnNames({ features, named }: Schema): string[] {
  const names: string[] = [];
  for (const feature of features) {
    const name = named && feature.name !== '' ? feature.name : String(feature.at);
    if (feature.kind === 'category') {
      feature.categories.forEach((text, i) => (names[feature.to + i] = `${name}=${text}`));
    } else if (feature.kind === 'words') {
      feature.words.forEach((word, i) => (names[feature.to + i] = `${name}:${word}`));
    } else names[feature.to] = name;
    if (feature.missing !== undefined) names[feature.missing] = `${name} missing`;
  }
  return names;
}

/** Each feature of a saved schema, with what it has become in the extended one (extend-schema.ts). Their order is the same. */
export function pairFeatures(saved: Schema, { features }: Schema) {
  let next = 0;
  return saved.features.map((feature) => {
    while (features[next]!.at !== feature.at) next += 1;
    return [feature, features[next++]!] as const;
  });
}

/** Maps each data column of a saved schema to its column in the extended one. */
export function mapColumns(saved: Schema, extended: Schema, columns: number): Int32Array {
  const mapping = Int32Array.from({ length: columns }, (_, column) => column);
  for (const [feature, { to, missing }] of pairFeatures(saved, extended)) {
    for (let k = 0; k < featureWidth(feature); k++) mapping[feature.to + k] = to + k;
    if (feature.missing !== undefined) mapping[feature.missing] = missing!;
  }
  return mapping;
}

function nameFeature(feature: FeatureColumn, first: FeatureColumn): FeatureColumn {
  const { part } = feature;
  const column = String(feature.at);
  if (part === undefined) return { ...feature, name: column };
  // Before format 9, days were counted from the first feature, and were 0 if that is no date.
  const since = part.of === 'days' && {
    since: part.since || (first.kind === 'date' ? String(first.at) : column),
  };
  return { ...feature, part: { ...part, column, ...since } };
}

/** The schema by which row objects are read. The columns of a file without a header are named by their positions. */
export function nameByPosition(schema: Schema): Schema {
  const { named, features, label, leftOut } = schema;
  if (named || features.every(({ name }) => name !== '')) return schema;
  return {
    ...schema,
    features: features.map((feature) => nameFeature(feature, features[0]!)),
    leftOut: leftOut.map((column) => ({ ...column, name: String(column.at) })),
    label: label && { ...label, name: String(label.at) },
  };
}
