// Types of holdout evaluation: the request and the result.
import type { Evaluation } from '../../models/core/evaluate/evaluate.ts';
import type { OperatingPoint } from '../../models/metrics/positive-class.ts';
import type { Report } from '../../models/metrics/report.ts';

/** How rows are held out. Without `share` and `folds`, the number of rows decides. */
export type HoldoutSpec = {
  /** Fraction of the rows to hold out in a single split. */
  readonly share?: number;
  /** Number of cross-validation folds. */
  readonly folds?: number;
  /** With times: the number of rows before each test period that are not trained on. */
  readonly gap?: number;
  /** True if the user asked for the evaluation. It then has no time limit, and its errors are reported. */
  readonly asked: boolean;
  /** The scores only choose a setting, so the split adapts to few groups or times. */
  readonly isTuning?: true;
  /** The rows are the training set of another split. */
  readonly isNested?: true;
};

/** The evaluation of a model on unseen rows, and where these came from. */
export type HoldoutEvaluation = Evaluation & {
  /** Where the test rows came from. */
  readonly source: 'files' | 'holdout';
  /** Names of the test files, if they were found in a folder. */
  readonly files?: readonly string[];
  /** For held-out rows: the number of folds, the main metric, and its value on each fold. */
  readonly folds?: number;
  readonly metric?: string;
  readonly scores?: readonly number[];
  /** That of the model. If costs have tuned it, the scores are at thresholds that were tuned without the scored rows. */
  readonly operatingPoint?: OperatingPoint;
  /** Number of test rows that are also in the training set, if there are many. */
  readonly overlapRows?: number;
  /** A numeric target that is so far from all others that it dominates the squared error. */
  readonly extremeTarget?: number;
  /**
   * Evaluation on later rows, or on rows of new groups. Present if the table suggests that new rows will be of that
   * kind, and the model is worse on them.
   */
  readonly harderSplit?: HarderSplitResult;
};

export type HoldoutResult = Omit<HoldoutEvaluation, 'source' | 'files' | 'overlapRows'> & {
  readonly folds: number;
};

/** Evaluation on rows that were not drawn at random. */
export type HarderSplitResult = {
  /** Held out: the latest rows, or whole groups. */
  readonly by: 'time' | 'group';
  /** The column with times or groups. */
  readonly column: string;
  readonly report: Report;
};
