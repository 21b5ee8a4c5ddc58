// What fitted classifiers and regressors share.
import { findFitted, type Fitted } from './fitted.ts';
import { emptyHistory, type TrainingHistory } from '../estimators/history.ts';
import {
  computeFeatureImportances,
  countEstimators,
  countIterations,
  findBestIteration,
  readLayers,
  readFactors,
  readOobScore,
} from './attributes.ts';
import { readBestScore, readEvalsResult, readLossCurve } from './learning-curves.ts';
import { addFittedMembers, addMembers, type FittedModel } from './fitted-model.ts';
import type { ColumnFacts } from '../../../models/core/model/facts.ts';

/** The members that fitted classifiers and regressors share. */
export interface SupervisedModel extends FittedModel {
  /**
   * The training and validation loss after each boosting round, epoch or iteration. Empty for models without
   * iterations. A loaded model has it only if `fit` had a validation set or held-out rows.
   */
  readonly history: TrainingHistory;
  /** The training loss by epoch or round. A network without a validation set does not record its last epoch. @throws ERR_CONFIG if `history` is empty */
  readonly lossCurve: number[];
  /** The validation `evalMetric`, or else the loss of `evalsResult`, at `bestIteration`. @throws ERR_CONFIG as `evalsResult` does */
  readonly bestScore: number;
  /**
   * Curves by set and metric, as in XGBoost: `validation_0.logloss` or `.rmse`. The last pair of `evalSet` has the loss and
   * `evalMetric`, and a pair that is the training set has the loss.
   * @throws ERR_CONFIG unless this is gradient boosting with a validation set
   */
  evalsResult(): Record<string, Record<string, number[]>>;
  /** The share of the split gain for each of `featureNamesIn`; they sum to 1. @throws ERR_CONFIG unless this is a tree model */
  readonly featureImportances: number[];
  /** Number of iterations, epochs or boosting rounds of the fit. */
  readonly nIter: number;
  /** The number of trees of a forest, or of boosting rounds after early stopping. @throws ERR_CONFIG unless this is a tree model */
  readonly nEstimators: number;
  /** The last boosting round in the model, from 0: with early stopping, the best one. @throws ERR_CONFIG for other models */
  readonly bestIteration: number;
  /** The out-of-bag accuracy or R² of a random forest; after a warm start on other rows, of the added trees. @throws ERR_CONFIG for other models */
  readonly oobScore: number;
  /** The weights of each layer of a multilayer perceptron, as inputs × units, for unscaled features. @throws ERR_CONFIG for other models */
  readonly coefs: number[][][];
  /** The biases of each layer of `coefs`. @throws ERR_CONFIG for other models */
  readonly intercepts: number[][];
  /**
   * The factors of a factorization machine: `nComponents` numbers for each of `columns`. The dot product of two columns'
   * factors is the coefficient of their product. Undefined for other models.
   */
  readonly factors: Float32Array[] | undefined;
}

const read = (model: object) => findFitted(model) as Fitted<ColumnFacts>;

const members: Omit<SupervisedModel, keyof FittedModel> = {
  get history() {
    return read(this).history ?? emptyHistory;
  },
  get lossCurve() {
    return readLossCurve(read(this));
  },
  get bestScore() {
    return readBestScore(read(this));
  },
  evalsResult() {
    return readEvalsResult(read(this));
  },
  get featureImportances() {
    return [...computeFeatureImportances(read(this))];
  },
  get nIter() {
    return countIterations(read(this));
  },
  get nEstimators() {
    return countEstimators(read(this));
  },
  get bestIteration() {
    return findBestIteration(read(this));
  },
  get oobScore() {
    return readOobScore(read(this));
  },
  get coefs() {
    return readLayers(read(this)).coefs;
  },
  get intercepts() {
    return readLayers(read(this)).intercepts;
  },
  get factors() {
    return readFactors(read(this));
  },
};

export function addSupervisedMembers(Model: { readonly prototype: SupervisedModel }): void {
  addMembers(Model.prototype, members);
  addFittedMembers(Model);
}
