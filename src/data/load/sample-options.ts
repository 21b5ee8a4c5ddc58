// How samples are read from files, and what the reading returns.
import type { Labelling, Samples } from '../../engine/dataset/dataset.ts';
import type { FileFormatOptions, Format } from '../probe/shapes.ts';
import type { OffsetRules } from '../offsets/fit.ts';
import type { SizePreview } from './size-preview.ts';
import type { SpillPolicy } from './spill-policy.ts';
import type { LoadOptions } from './session.ts';
import type { Preprocessing } from '../preprocessing.ts';
import type { RowCounts } from '../../base/row-counts.ts';
import type { Message } from '../../base/message.ts';

export type SamplesOptions = LoadOptions &
  FileFormatOptions &
  OffsetRules & {
    /** CSV: name or 0-based number of the label column, or 'last' (default). */
    readonly label?: string | undefined;
    /**
     * CSV: several columns to predict. If true, `label` may be a comma-separated list. Unless `labels` is set, `inferTargetKind`
     * decides for each column between classes and numbers.
     */
    readonly several?: boolean | readonly string[] | undefined;
    /** CSV: with `inferTargetKind`, a label with fractions is a number to predict, not a class. */
    readonly inferTargetKind?: InferTargetKind | undefined;
    /** CSV: called with the extremes of a label that has over 100 distinct integers. True reads it as a number. */
    readonly isNumericLabel?: ((least: number, largest: number) => boolean) | undefined;
    /**
     * 'class' (default): labels are texts, targets are i32 indices into `classes`.
     * 'number': labels are numbers to predict, targets are f32 and there are no classes.
     * 'none': there are no labels. A column that `label` names is dropped.
     */
    readonly labels?: Labelling | undefined;
    /** CSV, with `like`: predictions are compared with the labels, so rows without one are left out. */
    readonly compared?: boolean | undefined;
    /** CSV, with `like`: the predictions are part of an evaluation, so cells are read as in training (../table/strays.ts). */
    readonly isEvaluation?: boolean | undefined;
    /** CSV, with `like`: a row that the model cannot predict is listed in `invalidRows`. By default it is an error. */
    readonly keepsInvalidRows?: boolean | undefined;
    /** CSV, with `like`: also drop notes and totals below the table. By default every line gets a prediction. */
    readonly dropsFooter?: boolean | undefined;
    /** CSV: column types and other settings that cannot be inferred from the file. */
    readonly table?: TableOptions | undefined;
    /**
     * CSV: a category is encoded as one number instead of one-hot, and a missing cell is NaN. With 'numbers', the only
     * change is that missing cells of numeric columns are NaN.
     */
    readonly coded?: boolean | 'numbers' | undefined;
    /**
     * CSV: use columns with thousands of recurring values as categories (table/many-categories.ts). With
     * `recurring`, other coded columns keep only their 254 most frequent categories. With `pooled`, all do, and
     * the other categories share a code.
     */
    readonly manyCategories?: boolean | 'recurring' | 'pooled' | undefined;
    /** CSV: a column that seems to have more values is left out. Default: no limit. */
    readonly distinctValuesMax?: number | undefined;
    /** For libsvm and tables. */
    readonly preview?: SizePreview | undefined;
    /** CSV: integers in the columns that ratings have as user and item are ids, not amounts. */
    readonly hasRatingIds?: boolean | undefined;
    /** CSV: a column with many different tags is read as words. */
    readonly splitsTagsIntoWords?: boolean | undefined;
    /** Width and height that images of other sizes are scaled to; detected when absent. */
    readonly imageSize?: { readonly width: number; readonly height: number } | undefined;
    /** CSV: whether a column that names the rows is kept as their ids. */
    readonly ids?: boolean | undefined;
    /** The column that names each row's group (`qid` in libsvm). */
    readonly group?: string | undefined;
    /**
     * By default groups are the queries of a ranking, and every row needs one. 'split': they only keep rows together,
     * and a row without one stands alone. 'number': the cells are the group ids themselves.
     */
    readonly groupRole?: 'split' | 'number' | undefined;
    /**
     * CSV: per-row metadata columns that are not features, such as weights, keyed by the option that names them. Their
     * missing cells are NaN. They are taken out of the data: see row-columns.ts. A test set keeps its exposures, and
     * may lack the weights.
     */
    readonly rowColumns?: Readonly<Record<string, string>> | undefined;
    readonly weightRules?: WeightRules | undefined;
    /** For a program's table whose weights are no column: a byte for each row, 1 if it weighs 0. */
    readonly zeroWeights?: SharedArrayBuffer | undefined;
    /** Rows without a label, or with a missing value, count for column types, categories and means. */
    readonly examinesSkippedRows?: boolean | undefined;
    /** Each spelling of yes and no is a class, and no label NA is. */
    readonly keepsLabelTexts?: boolean | undefined;
    /** A numeric column reads amounts with any currency or percent sign. */
    readonly ignoresSigns?: boolean | undefined;
    /** Without a header, derived features do not name their columns, and days are counted from the first feature. */
    readonly keepsUnnamedParts?: boolean | undefined;
    /** An unreadable cell is imputed, even if missing values drop their row or are an error. The items of a vector are separate columns. */
    readonly imputesUnreadable?: boolean | undefined;
    /** Unix times are numbers, not dates. Default: if the model compares rows, and has no labels. */
    readonly keepsUnixTimes?: boolean | undefined;
    /** Markers such as NA are no categories of a feature, even in a source with types. */
    readonly mergesMarkers?: boolean | undefined;
    /** With `extend`: new classes follow the known ones. */
    readonly appendsClasses?: boolean | undefined;
    /** Rows of weight 0 stay, the weights' column stays as zeros, and the weights keep their scale. */
    readonly keepsWeightLayout?: boolean | undefined;
    /** The training set, when loading data for a trained model. */
    readonly like?: Preprocessing<'samples'> | undefined;
    /** For a training set: the model whose label and column types it takes (../table/template.ts). */
    readonly template?:
      | (Pick<Preprocessing<'samples'>, 'schema' | 'classes'> & { readonly features?: number })
      | undefined;
    /** With `like`: the rows are the batch of a warm start. Their new columns, categories, words and classes are added. */
    readonly extend?: boolean | undefined;
    /** With `extend`: no column is added, and no word that occurs in a single row. */
    readonly keepsColumns?: boolean | undefined;
    /** More batches will follow, so nothing is left out only because these rows are few. */
    readonly isIncremental?: boolean | undefined;
    /** Sparse values that are all 1 are not stored. The caller follows the rules of engine/dataset/shared-ones.ts. */
    readonly sharesOnes?: boolean | undefined;
    /** Decides where rows of libsvm and tables are stored; in memory when absent. */
    readonly spillPolicy?: SpillPolicy | undefined;
  };

export type WeightRules = {
  /** Rows with a missing or negative weight are dropped with a warning; by default they are an error. */
  readonly dropsInvalid?: boolean;
};

/** True if the rows are read to be trained on: a training set, or the batch of a warm start. */
export const isForTraining = ({ like, extend }: Pick<SamplesOptions, 'like' | 'extend'>): boolean =>
  like === undefined || extend === true;

/** True if each row must be readable. Rows that are scored or trained on may be as untidy as a training set. */
export const isForPrediction = (
  options: Pick<SamplesOptions, 'like' | 'extend' | 'compared' | 'isEvaluation'>,
): boolean => !isForTraining(options) && !options.compared && !options.isEvaluation;

export type LoadedSamples = Samples & {
  readonly format: Format;
  readonly rowCounts: RowCounts;
  readonly labels: Labelling;
  /** Notes on changes to the data. */
  readonly notes?: readonly Message[];
  /** Warnings about data that was left out or not understood. */
  readonly warnings: readonly Message[];
};

/** Options about the columns of a table: names, or positions from 0. */
export type TableOptions = {
  /** The only columns to use, besides the label. Default: all. */
  readonly columns?: readonly string[];
  /** Columns to exclude. Default: none. */
  readonly drop?: readonly string[];
  /** Columns to treat as categorical, even if they hold numbers. Default: inferred. */
  readonly categorical?: readonly string[];
  /** Columns to treat as numeric, even if they look like identifiers. Default: inferred. */
  readonly numeric?: readonly string[];
  /** Free-text columns, encoded as word counts. Other free text is dropped, unless a trial keeps it. Default: none. */
  readonly text?: readonly string[];
  /** Columns with lists of tags, separated by commas, semicolons or bars. Each tag that recurs is a feature. Default: none. */
  readonly tags?: readonly string[];
  /** Applies TF-IDF weighting to text columns, with length normalization. Default: false; in logistic regression, true if that validates better. */
  readonly tfIdf?: boolean;
  /** Adds word bigrams, such as "not good". Default: false. */
  readonly phrases?: boolean;
  /**
   * What to do with a missing number. `'mean'`: impute the mean. `'category'`: impute it, and add an indicator column.
   * `'drop'`: drop the row. `'error'`: fail. Default: `'mean'`; trees need no imputation.
   */
  readonly missing?: 'mean' | 'category' | 'drop' | 'error';
  /** Further codes that stand for missing values in any column, as in `[99, -999]`. Default: none. */
  readonly missingValues?: readonly (string | number)[];
  /** The decimal separator, for numbers that are ambiguous. Default: detected. */
  readonly decimal?: ',' | '.';
  /** Read ambiguous dates day-first: 04/03/2001 is the 4th of March. Default: detected. */
  readonly dayFirst?: boolean;
  /**
   * The zone in which weekdays and hours are taken, and in which times without an offset are written: `'Europe/Berlin'`,
   * `'+05:30'` or `'UTC'`. `'as-written'` takes each time in its own offset. Default: the zone of the column's offsets, else UTC.
   */
  readonly timeZone?: string;
  /** Labels that differ only in case are one class. Default: only spellings of yes and no are. */
  readonly ignoreCase?: boolean;
};

/** Decides whether a column holds classes or numbers, given the row count of each distinct text. */
export type InferTargetKind = (
  name: string,
  texts: ReadonlyMap<string, number>,
) => { readonly kind: 'class' | 'number'; readonly why: string };

/** The columns that options use as one value, by name or position. */
export function listScalarColumns({
  table = {},
  label,
  group,
}: Pick<SamplesOptions, 'table' | 'label' | 'group'>): string[] {
  const lists = [table.categorical, table.text, table.tags, label, group]
    .flatMap((names) => names ?? [])
    .map(String);
  return lists.flatMap((list) => [list, ...splitColumnNames(list)]);
}

/** The columns that a text such as `a,b,c` names. A column whose own name is the whole text comes first. */
export const splitColumnNames = (text: string, isColumn?: (name: string) => boolean): string[] =>
  isColumn?.(text) ? [text] : text.split(',').map((name) => name.trim());

/** All names that `rowColumns` may refer to, where the columns are not known yet. */
export const listRowColumnNames = ({
  rowColumns = {},
}: Pick<SamplesOptions, 'rowColumns'>): string[] =>
  Object.entries(rowColumns).flatMap(([option, text]) =>
    option === 'base-margin' ? [text, ...splitColumnNames(text)] : [text],
  );
