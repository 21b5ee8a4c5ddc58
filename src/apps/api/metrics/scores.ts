// The metrics that `score` returns, with named fields for editors. Each type also has a string index. Fields that some
// models lack are not marked optional, so that `scores['auc']` stays a number for programs that index by string.
import type { Metrics } from '../../../models/core/options/options.ts';

/** Metrics of a classifier. Those that need probabilities or two classes in the data are absent without them. */
export type ClassificationScores = Metrics & {
  /** Fraction of rows that are classified correctly. */
  readonly accuracy: number;
  /** Mean recall of the classes. */
  readonly balancedAccuracy: number;
  /** Unweighted mean of the F1 scores of the classes. */
  readonly macroF1: number;
  /** Area under the ROC curve; with more than two classes, the one-vs-rest mean. Absent if all rows have one class. */
  readonly auc: number;
  /** Area under the precision-recall curve, as a step function. Absent if all rows have one class. */
  readonly averagePrecision: number;
  /** Mean cross-entropy; lower is better. Absent if the model has no probabilities. */
  readonly logLoss: number;
  /** Mean squared error of the probabilities; lower is better. Absent if the model has no probabilities. */
  readonly brier: number;
};

/** Metrics of a regressor. A ranker reports only `ndcg`. */
export type RegressionScores = Metrics & {
  /** Root mean squared error. */
  readonly rmse: number;
  /** Coefficient of determination. Absent if all targets are equal. */
  readonly r2: number;
  /** Mean absolute error. */
  readonly meanAbsoluteError: number;
  /** Median absolute error. */
  readonly medianAbsoluteError: number;
  /** Mean deviance. Only for the Poisson, gamma and Tweedie losses. */
  readonly deviance: number;
  /** Mean Huber loss. Only for models that were trained with it. */
  readonly huberLoss: number;
  /** Mean pinball loss. Only for quantile regression. */
  readonly quantileLoss: number;
  /** Normalized discounted cumulative gain. Only for rankers. */
  readonly ndcg: number;
};

/** Metrics of a clustering. */
export type ClusteringScores = Metrics & {
  /** Sum of the squared distances of the rows to their nearest centre. */
  readonly inertia: number;
  /** `inertia` divided by the number of rows. */
  readonly meanDistance: number;
};

/** Metrics of a topic model. */
export type TopicScores = Metrics & {
  /** Perplexity per token; lower is better. */
  readonly perplexity: number;
  /** Mean normalized pointwise mutual information (NPMI) of the top words of each topic, from −1 to 1. */
  readonly coherence: number;
};

/** Metrics of predicted ratings. A model of implicit feedback reports only ranking metrics, such as `ndcg10`. */
export type RatingScores = Metrics & {
  /** Root mean squared error of the predicted ratings. */
  readonly rmse: number;
};
