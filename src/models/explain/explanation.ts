// The types of a model's explanation, shared by the terminal, JSON and the page. `Explainer` is the part that a model
// computes from its own parameters.
import type { Range } from '../../base/ranges.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Cluster, Factor } from '../core/predict/listings.ts';
import type { Field } from './fields.ts';

/** The score for a value of a column. */
export type CurvePoint = {
  /** The value as written in the data file. */
  readonly value: string;
  readonly score: number;
  /** Position of a number or date on the axis; absent for categories. */
  readonly x?: number;
};

export type ColumnExplanation = {
  readonly name: string;
  /** The column's share of the total importance: by split gain for trees, otherwise by changes of the score. */
  readonly gain: number;
  /**
   * Permutation importance: the column's share of the total loss increase when each column is shuffled in turn.
   * `margin` is half the width of its 95 % interval. Both are absent without labelled data.
   */
  readonly share?: number;
  readonly margin?: number;
  /** How much worse `metric` (accuracy, RMSE or NDCG) gets when the column is shuffled: mean of several shuffles, and standard deviation. */
  readonly importanceMean?: number;
  readonly importanceStd?: number;
  /** The same change for the first shuffle alone. */
  readonly firstImportance?: number;
  /** True if the column may have no influence at all, or a tiny effect compared with other columns. */
  readonly minor?: true;
  /** The mean score for each value of the column: numbers in ascending order, categories by ascending score. */
  readonly partialDependence: readonly CurvePoint[];
  /** For each point of the curve, the share of the given rows whose value is nearest to it. */
  readonly rows?: readonly number[];
  /** For linear models: change of the score when the column increases by 1. */
  readonly coefficient?: number;
  /** For linear models: contribution of each category, and of a missing cell. */
  readonly categories?: readonly {
    readonly value: string;
    readonly coefficient: number;
    readonly margin?: number;
  }[];
  /**
   * For linear models: a typical change of the column, its effect on the score, and half the width of the effect's
   * 95 % interval. The relative uncertainty of the coefficient is the same.
   */
  readonly effect?: {
    readonly change: string;
    readonly scoreChange: number;
    readonly margin?: number;
  };
};

export type RowExplanation = {
  /** Number of the row in the data, from 1. */
  readonly number: number;
  readonly prediction: string;
  /** Score of the mean row, and score of this row. */
  readonly baseValue: number;
  readonly score: number;
  /** Contributions of the row's cells, the largest first. */
  readonly shapValues: readonly {
    readonly name: string;
    readonly featureValue: string;
    readonly value: number;
  }[];
};

/** Unit of scores: probability, log odds, the predicted number or its logarithm, or distance from 0. */
export type ScoreUnit = 'share' | 'log odds' | 'number' | 'logarithm' | 'distance';

/** Feature importances and partial dependence of a model, and optionally the SHAP values of one row. */
export type Explanation = {
  /** One tree as text, if the command `explain` was asked for it. */
  readonly rules?: string;
  /** Description of the scores. */
  readonly score: string;
  /** The unit of the explained scores, such as log odds. */
  readonly unit?: ScoreUnit;
  /** The explained prediction: `churned = yes`, or the predicted number. */
  readonly subject?: string;
  /** The mean score; for linear models the score of a row of zeros. */
  readonly baseValue?: number;
  /** The intercept of a linear model. */
  readonly intercept?: number;
  /** For labels far from 0: a difference of scores that printed numbers must show. */
  readonly resolution?: number;
  /**
   * What feature importance measures: with labelled rows the increase in a loss (log loss for classifiers) when the
   * feature is shuffled, otherwise a quantity of the model such as split gain.
   */
  readonly importanceMeasure?: string;
  /** The metric of `baselineScore` and of the columns' `importanceMean`. Importance (`share`) is not measured in it: see `importanceMeasure`. */
  readonly metric?: string;
  /** The value of `metric` without any permutation. */
  readonly baselineScore?: number;
  /** Number of rows on which `metric` was measured. */
  readonly nSamples?: number;
  /** Columns, the most important first. */
  readonly columns: readonly ColumnExplanation[];
  /** The contributions of the features to the prediction for the requested row. */
  readonly row?: RowExplanation;
  /** Present for clustering models. */
  readonly clusters?: readonly Cluster[];
  /** Present for factor models. `score` is then the name of their vectors. */
  readonly factors?: readonly Factor[];
  /** Path of the HTML page, if one was written. */
  readonly page?: string;
  /** Path of the CSV file of SHAP values, if one was written. */
  readonly shapFile?: string;
};

export type PageTexts = {
  /** Heading of the page; by default the predicted column. */
  readonly title?: string | undefined;
  /** The command that creates the page, which the page shows. */
  readonly command?: string | undefined;
};

export type ExplainRequest<Data> = {
  readonly data: Data | undefined;
  /** Number of a row of the data to explain, from 1. */
  readonly row: number | undefined;
  /** The class whose score is explained. */
  readonly label: string | undefined;
  /** Largest number of columns; 20 when undefined. */
  readonly show: number | undefined;
  readonly page: (PageTexts & { readonly file: string }) | undefined;
  /** File for the contribution of each cell of every row. */
  readonly rows?: string | undefined;
  readonly rowsFormat?: RowsFormat | undefined;
  /** The sample weights that `data` must have: the name of their column, or '' for a list. */
  readonly weights?: string | undefined;
  /** Index of a tree to print as rules. */
  readonly tree?: number | undefined;
};

/** What a job decides about the CSV file of contributions. */
export type RowsFormat = {
  /** The cells of the header, from the names of the file's own columns. */
  readonly formatHeader: (names: readonly string[]) => readonly string[];
  /** The formatted columns that precede `count` rows, in batches. Their ranges count from `first`. */
  readonly readLeading?: (first: number, count: number) => AsyncIterable<LeadingCells>;
};

export type LeadingCells = Range & { readonly columns: readonly (readonly string[])[] };

export type RankedField = Field & Pick<ColumnExplanation, 'gain'>;

/** Effects of a change of a column. */
export type Effects = Pick<ColumnExplanation, 'coefficient' | 'categories'> &
  Required<Pick<ColumnExplanation, 'effect'>>;

/** A row's score as `mean` plus one contribution per field, in the order of `fields`. */
export type Contributions = { readonly mean: number; readonly adds: readonly number[] };

export type Explainer = {
  /** The base margin is part of a row's score, and counts as one more feature. `load` gives its SHAP values. */
  readonly margin?: { readonly name: string; load(rows: Samples): Promise<Float64Array> };
  /** For a model that takes a base margin for each class: the rows' raw scores without them, and how they give the explained score. */
  readonly rawScores?: {
    forEach(rows: Samples, visit: (row: number, scores: number[]) => void): Promise<void>;
    toExplained(scores: readonly number[]): number;
  };
  /** Kind of scores, as a phrase before the name of a class: `log odds of`. Empty if numbers are predicted. */
  readonly what: string;
  readonly unit: ScoreUnit;
  readonly mean: number;
  readonly intercept?: number;
  /** What the fields' `gain` measures, as a noun phrase. */
  readonly gainMeasure: string;
  /** Fields, by descending gain. */
  readonly fields: readonly RankedField[];
  /** Effects of a field, for linear models. */
  effectsOf?(field: RankedField): Effects & { readonly minor: boolean };
  /** The curve of a field, if the model can compute it without rows. */
  curveOf?(field: RankedField): readonly CurvePoint[];
  /** Contributions for one row, given as a dense array of its encoded values. */
  sharesOf(row: Float32Array): Contributions | Promise<Contributions>;
  /** The contributions of many rows, relative to `mean`: row-major, with the fields in the order of their columns. */
  explainRows?(data: Samples): Promise<Float64Array>;
  /** True if contributions are estimated, by many predictions for each row. */
  readonly isSampled?: true;
};
