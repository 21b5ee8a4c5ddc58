// How samples are read from files, and what the reading returns.
import type { Labelling, Samples } from '../dataset.ts';
import type { FileForm, Format } from '../probe/shapes.ts';
import type { Housing } from './housing.ts';
import type { Watch } from './session.ts';

/** Facts of the training set that a test set is read with. */
export type SamplesFacts = Pick<
  Samples,
  'storage' | 'columns' | 'base' | 'classes' | 'scale' | 'schema' | 'image'
>;

/** Facts of a saved model about the samples that it was trained on. */
export const samplesFacts = (facts: Readonly<Record<string, unknown>>): SamplesFacts =>
  ({ ...facts, columns: facts['features'] }) as unknown as SamplesFacts;

export type SamplesOptions = Watch &
  FileForm & {
    /** CSV: name or 0-based number of the label column, or 'last' (default). */
    readonly label?: string | undefined;
    /**
     * CSV: several columns to predict. True: the label may name some, separated by commas. `kindOf` decides whether
     * each has classes if `labels` does not.
     */
    readonly several?: boolean | readonly string[] | undefined;
    /** CSV: with `kindOf`, a label with fractions is a number to predict, not a class. */
    readonly kindOf?: KindOf | undefined;
    /**
     * 'class' (default): labels are texts, targets are i32 indices into `classes`.
     * 'number': labels are numbers to predict, targets are f32 and there are no classes.
     * 'none': there is no label column unless `label` names one, which is left out then.
     */
    readonly labels?: Labelling | undefined;
    /** CSV, with `like`: predictions are compared with the labels, so rows without one are left out. */
    readonly compared?: boolean | undefined;
    /**
     * CSV, with `like`: lines below the table are left out, too. By default there is a row for each line, to predict
     * it.
     */
    readonly tableAlone?: boolean | undefined;
    /** CSV: kinds of columns that the file itself does not show. */
    readonly table?: TableOptions | undefined;
    /**
     * CSV: a category becomes one number, not a column of its own, and a missing cell is NaN. 'numbers': only missing
     * cells in columns of numbers are NaN.
     */
    readonly coded?: boolean | 'numbers' | undefined;
    /** Width and height that images of other sizes are scaled to; detected when absent. */
    readonly imageSize?: { readonly width: number; readonly height: number } | undefined;
    /** CSV: whether a column that names the rows is kept as their ids. */
    readonly ids?: boolean | undefined;
    /**
     * Rows are ranked in groups: the column that names the group of each, in libsvm `qid`. Every host reads all rows.
     */
    readonly group?: string | undefined;
    /**
     * CSV: columns that describe the rows, such as weights, and are not learnt from, by the options that name them.
     * Their missing cells are NaN.
     */
    readonly rowColumns?: Readonly<Record<string, string>> | undefined;
    /** The training set, for data that a model trained on it is applied to. */
    readonly like?: SamplesFacts | undefined;
    /** Decides where rows of libsvm and tables are stored; in memory when absent. */
    readonly housing?: Housing | undefined;
  };

export type LoadedSamples = Samples & {
  readonly format: Format;
  readonly labels: Labelling;
  /** Notes on changes to the data. */
  readonly notes?: readonly string[];
  /** Warnings about data that was left out or not understood. */
  readonly warnings: readonly string[];
};

/** Options about the columns of a table: names, or positions from 0. */
export type TableOptions = {
  /** The only columns to use, besides the label. */
  readonly columns?: readonly string[];
  readonly drop?: readonly string[];
  readonly categorical?: readonly string[];
  readonly numeric?: readonly string[];
  /** Columns whose words count. */
  readonly text?: readonly string[];
  /** Words are weighted by their rarity, and texts are normalized by their length. */
  readonly tfIdf?: boolean;
  /** Words side by side count, too: "not good". */
  readonly phrases?: boolean;
  /** Missing numbers: the mean; the mean and a column that marks them; rows left out; an error. */
  readonly missing?: 'mean' | 'category' | 'drop' | 'error';
  /** Codes that stand for missing values in any column: 99, -999. */
  readonly missingValues?: readonly (string | number)[];
  /** The sign that separates fractions, where numbers could be read either way. */
  readonly decimal?: ',' | '.';
  /** 04/03/2001 is the 4th of March, where dates could be read either way. */
  readonly dayFirst?: boolean;
  /** Labels that differ by capitals alone are one class. */
  readonly joinCase?: boolean;
};

/** Decides whether a column has classes or numbers, by its distinct texts and their rows. */
export type KindOf = (
  name: string,
  texts: ReadonlyMap<string, number>,
) => { readonly kind: 'class' | 'number'; readonly why: string };
