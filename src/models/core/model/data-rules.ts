// How a model wants its data to be read.
import type { SamplesOptions } from '../../../data/load/sample-options.ts';
import type { Dataset, Labelling, Samples } from '../../../engine/dataset/dataset.ts';
import type { ModelOptions } from '../options/options.ts';

/**
 * The options that make the default penalty `factor` times as strong, for a trial (src/jobs/resolve/penalty.ts). Undefined if
 * the options set the penalty, or the table has rows enough for the default.
 */
export type PenaltyScaler = (
  training: {
    readonly data: Samples;
    readonly options: ModelOptions;
    readonly isWarmStart: boolean;
    /** A matrix has been standardized, and needs the default of a table whatever its number of rows. */
    readonly isRescaled?: boolean;
  },
  factor: number,
) => ModelOptions | undefined;

export type DataRules<Data extends Dataset> = {
  readonly input: Data['kind'];
  /** Kind of the samples' labels; classes when absent. `none`: labels are not used. */
  readonly labels?: Labelling;
  /**
   * Kind of the labels, if it depends on options. `settings`: the training options, or the facts of a trained model.
   * `either`: classes, or numbers if there are many distinct labels.
   */
  labelsBy?(settings: Readonly<Record<string, unknown>>): Labelling | 'either';
  /** True if the model supports several targets (jointly or one model each), or several labels per document. */
  readonly several?: boolean;
  /** For models that rank rows in groups: name of the column with the groups, from the options or the model's facts. */
  groupBy?(settings: Readonly<Record<string, unknown>>): string | undefined;
  /**
   * Turns off one-hot encoding and imputation: a category is stored as its index, and a missing cell as NaN.
   * The value 'numbers' turns off only imputation, unless --missing asks for it.
   */
  readonly coded?: SamplesOptions['coded'];
  /**
   * True if columns with thousands of categories cost the model little: trees encode them by the label, and linear models
   * read them as sparse rows. Other models leave them out. Default: true with `coded` or `perColumn`.
   * `pooled`: the model takes one code for all but the most frequent.
   */
  takesManyCategories?(options: ModelOptions): boolean | 'pooled';
  /** Set if the model takes sample weights. */
  readonly weightRules?: SamplesOptions['weightRules'];
  /** Why subtracting a constant from a column would change what the model means. Columns then get no offsets. */
  readonly needsOrigin?:
    | string
    | ((options: Readonly<Record<string, unknown>>) => string | undefined);
  /** The model reads its files itself: its data consists of file names. */
  readonly readsFiles?: boolean;
  /** True if the training needs the names (ids) of the rows, too. */
  readonly ids?: boolean;
  /** True if words may be weighted by rarity. A trial decides whether to weight them (src/jobs/resolve/word-weights.ts). */
  readonly weighsWords?: boolean;
  /**
   * Set if a trial decides whether to keep a column of texts, tags or many categories (src/jobs/resolve/columns.ts). The judge is
   * the model itself, or a linear model, which is quicker.
   */
  readonly columnJudge?: 'self' | 'linear';
  /** True if the model learns from the ids of users and items. */
  readonly hasRatingIds?: boolean;
  /** True if results depend on the distance between two close rows, and so on the last digits of a column. */
  readonly comparesRows?: boolean;
  /** True if a warm start cannot add columns, so that it reads none that the saved model lacks. */
  readonly hasFixedColumns?: boolean;
  /** See `PenaltyScaler`. */
  readonly scalePenalty?: PenaltyScaler;
  /** True if the default penalty is a fraction of λmax, with an L1 part unless the L1 ratio is 0. */
  readonly hasRelativePenalty?: boolean;
  /** True if a regression with these options estimates the median, although it reports no loss of its own. */
  predictsMedian?(options: ModelOptions): boolean;
  /** For models of ratings: true if the options ask for user–item counts as input. Undefined: the files decide. */
  takesPairs?(options: ModelOptions): boolean | undefined;
};
