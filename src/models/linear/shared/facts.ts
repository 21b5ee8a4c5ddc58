// The facts of saved linear models.
import type { PathPoint } from '../../core/options/options.ts';
import type { Estimate } from '../../explain/fields.ts';
import type { ErrorInterval } from '../../core/predict/error-interval.ts';
import type { RegressionLoss } from '../../metrics/losses.ts';

export type LinearFacts = {
  /** One estimate per class. Regression has a single one, and so do two classes (for the second class). */
  readonly estimates?: readonly Estimate[];
  /** The factors of --standardize, which a warm start keeps. */
  readonly columnScales?: readonly number[];
  /** The training loss of a regression, if it is not the squared error. */
  readonly loss?: RegressionLoss;
};

export type ClassifierFacts = LinearFacts & {
  /** True if the tensor `intercept` was fitted. */
  readonly intercept: boolean;
  /** Every λ of a path. */
  readonly path?: readonly PathPoint[];
};

export type RegressionFacts = LinearFacts & {
  readonly intercept: number;
  readonly lambda: number;
  /** For lasso and elastic-net: the L1 ratio, and the number of nonzero weights. */
  readonly l1Ratio?: number;
  readonly nonzeros?: number;
  /** For svr: errors up to this size have no loss. */
  readonly epsilon?: number;
  /** Every λ of a path; with folds also its error and the standard error of this mean. */
  readonly path: readonly PathPoint[];
  readonly interval?: ErrorInterval;
};

/** The facts of a regression while its intercept is still a tensor: see `storeInterceptAsMetadata`. */
export type UnsavedRegressionFacts = Omit<RegressionFacts, 'intercept'> & {
  readonly intercept: boolean;
};

export type SvmFacts = ClassifierFacts & {
  /** The classes were trained together, by the method of Crammer and Singer. */
  readonly together: boolean;
  /** The tensor `calibration` maps the scores to log odds. */
  readonly calibrated: boolean;
  /** Set if `--multi-class coupled` has left the one-vs-rest scores as they are, because they made few errors. */
  readonly isUncoupled?: true;
};

/** The further facts of an SVM with an RBF kernel. `landmarks`: their number. */
export type KernelFacts = {
  readonly kernel: 'rbf';
  readonly gamma: number;
  readonly landmarks: number;
  /** Number of their nonzero entries, if only these are stored. */
  readonly entries?: number;
};
