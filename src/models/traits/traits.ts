// Facts about a model that code without the catalogue needs, such as pages. The build copies them to by-model.ts.

/**
 * The form of a saved model's tensors. It selects the code for `decisionFunction`, exports, and the members of fitted models.
 * `linear`: the tensors `weights` and `intercept`. `centers`: a row belongs to its nearest center.
 */
export type Family =
  | 'linear'
  | 'tree'
  | 'forest'
  | 'boosting'
  | 'network'
  | 'centers'
  | 'factorization'
  | 'bayes';

export type Traits = {
  readonly family?: Family;
  /** It has probabilities only if it was trained with `--calibration-folds`. */
  readonly needsCalibration?: true;
  /** Its loss grows linearly with the error, so its best constant is the median. */
  readonly isRobust?: true;
  /** What one of its `--max-iter` is called. Default: iteration. */
  readonly stepUnit?: 'round' | 'tree' | 'epoch';
  /** `short`: it needs few passes over the rows. `long`: it may compute for minutes on a small file. */
  readonly duration?: 'short' | 'long';
  /** The saved model contains rows of its training data. */
  readonly containsRows?: true;
  /** It has no loss to report. Its objective is 0 in results, and is not shown to people. */
  readonly hasNoObjective?: true;
  /** A prediction uses each parameter many times, so their number understates its work. */
  readonly reusesParameters?: true;
  /** Only predictions for rows can show which features matter. */
  readonly isBlackBox?: true;
};
