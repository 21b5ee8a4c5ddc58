// What fitted classifiers and regressors share.
import type { Fitted, FitSummary } from './fitted.ts';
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
import { addFittedMembers, type FittedModel } from './fitted-model.ts';
import type { ColumnFacts } from '../../../models/core/model/facts.ts';

/** The members that fitted classifiers and regressors share. */
export abstract class SupervisedModel {
  /** Results of the training: objective, metrics, convergence and notes. */
  readonly summary: FitSummary;
  readonly #fitted: Fitted<ColumnFacts>;

  constructor(fitted: Fitted) {
    this.summary = fitted.summary;
    this.#fitted = fitted as Fitted<ColumnFacts>;
  }

  /**
   * The training and validation loss after each boosting round, epoch or iteration. Empty for models without
   * iterations. A loaded model has it only if `fit` had a validation set or held-out rows.
   */
  get history(): TrainingHistory {
    return this.#fitted.history ?? emptyHistory;
  }

  /** The training loss by epoch or round. A network without a validation set does not record its last epoch. @throws ERR_CONFIG if `history` is empty */
  get lossCurve(): number[] {
    return readLossCurve(this.#fitted);
  }

  /** The validation `evalMetric`, or else the loss of `evalsResult`, at `bestIteration`. @throws ERR_CONFIG as `evalsResult` does */
  get bestScore(): number {
    return readBestScore(this.#fitted);
  }

  /**
   * Curves by set and metric, as in XGBoost: `validation_0.logloss` or `.rmse`. The last pair of `evalSet` has the loss and
   * `evalMetric`, and a pair that is the training set has the loss.
   * @throws ERR_CONFIG unless this is gradient boosting with a validation set
   */
  evalsResult(): Record<string, Record<string, number[]>> {
    return readEvalsResult(this.#fitted);
  }

  /** The share of the split gain for each of `featureNamesIn`; they sum to 1. @throws ERR_CONFIG unless this is a tree model */
  get featureImportances(): number[] {
    return [...computeFeatureImportances(this.#fitted)];
  }

  /** Number of iterations, epochs or boosting rounds of the fit. */
  get nIter(): number {
    return countIterations(this.#fitted);
  }

  /** The number of trees of a forest, or of boosting rounds after early stopping. @throws ERR_CONFIG unless this is a tree model */
  get nEstimators(): number {
    return countEstimators(this.#fitted);
  }

  /** The last boosting round in the model, from 0: with early stopping, the best one. @throws ERR_CONFIG for other models */
  get bestIteration(): number {
    return findBestIteration(this.#fitted);
  }

  /** The out-of-bag accuracy or R² of a random forest; after a warm start on other rows, of the added trees. @throws ERR_CONFIG for other models */
  get oobScore(): number {
    return readOobScore(this.#fitted);
  }

  /** The weights of each layer of a multilayer perceptron, as inputs × units, for unscaled features. @throws ERR_CONFIG for other models */
  get coefs(): number[][][] {
    return readLayers(this.#fitted).coefs;
  }

  /** The biases of each layer of `coefs`. @throws ERR_CONFIG for other models */
  get intercepts(): number[][] {
    return readLayers(this.#fitted).intercepts;
  }

  /**
   * The factors of a factorization machine: `nComponents` numbers for each of `columns`. The dot product of two columns'
   * factors is the coefficient of their product. Undefined for other models.
   */
  get factors(): Float32Array[] | undefined {
    return readFactors(this.#fitted);
  }
}

export interface SupervisedModel extends FittedModel {}
addFittedMembers(SupervisedModel);
