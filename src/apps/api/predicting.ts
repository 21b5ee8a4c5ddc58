// The estimator classes that predict a column: classifiers and regressors.
//
//     const model = await new Logistic({ lambda: 1e-3, l1Ratio: 1 }).fit(people, 'churned');   // rows as objects
//     const line = await new Lasso({ lambda: 0.1 }).fit(X, y);              // rows of numbers, or sparse; y: a list
//     const prices = await new RandomForestRegressor().fit(houses, 'price');
//     const order = await new BoostingRanker({ group: 'query' }).fit(found, 'grade');          // scores
//     const digits = await new Cnn({ layers: 'conv 16, pool, 64' }).fit(pixels, labels);
import { auto } from '../../models/auto/model.ts';
import type { OptionTable, Settings } from '../../models/core/options.ts';
import { elasticNet, lasso } from '../../models/linear/lasso/model.ts';
import { logistic } from '../../models/linear/logistic/model.ts';
import { mlr } from '../../models/linear/mlr/model.ts';
import { svm } from '../../models/linear/svm/model.ts';
import { svr } from '../../models/linear/svm/svr.ts';
import { neighbours } from '../../models/neighbours/model.ts';
import { cnn } from '../../models/nets/cnn.ts';
import { dnn } from '../../models/nets/dnn.ts';
import { boosting } from '../../models/trees/boosting/model.ts';
import { randomForest } from '../../models/trees/forest/model.ts';
import type { FitOptions } from './estimator.ts';
import { defineClassifier, defineRegressor } from './estimator-factories.ts';

/** Options of a class; the class itself selects the task. */
type Options<Model extends { readonly table: OptionTable }> = FitOptions &
  Omit<Settings<Model>, 'task'>;

export type AutoFitOptions = Options<typeof auto>;
export type LogisticFitOptions = Options<typeof logistic>;
export type MlrOptions = Options<typeof mlr>;
export type LassoFitOptions = Options<typeof lasso>;
export type ElasticNetOptions = Options<typeof elasticNet>;
export type SvmFitOptions = Options<typeof svm>;
export type SvrFitOptions = Options<typeof svr>;
export type ForestFitOptions = Options<typeof randomForest>;
export type BoostingFitOptions = Options<typeof boosting>;
export type NeighboursFitOptions = Options<typeof neighbours>;
export type DnnFitOptions = Options<typeof dnn>;
export type CnnFitOptions = Options<typeof cnn>;

/** Tries classifiers that suit the data and keeps the best: see docs/reference/commands.md. */
export const Auto = defineClassifier<AutoFitOptions>(auto);
export type Auto = InstanceType<typeof Auto>;

/** Tries models that predict numbers, and keeps the best. */
export const AutoRegressor = defineRegressor<AutoFitOptions>(auto);
export type AutoRegressor = InstanceType<typeof AutoRegressor>;

/**
 * Binary logistic regression: see docs/reference/linear.md. The positive label is the second in order: by value if both are
 * numbers, else by text.
 */
export const Logistic = defineClassifier<LogisticFitOptions>(logistic);
export type Logistic = InstanceType<typeof Logistic>;

/** Multinomial logistic regression: see docs/reference/linear.md. */
export const Mlr = defineClassifier<MlrOptions>(mlr);
export type Mlr = InstanceType<typeof Mlr>;

/** Least squares with an L1 penalty: see docs/reference/linear.md. */
export const Lasso = defineRegressor<LassoFitOptions>(lasso, {});
export type Lasso = InstanceType<typeof Lasso>;

/** Least squares with L1 and L2 penalties: see docs/reference/linear.md. */
export const ElasticNet = defineRegressor<ElasticNetOptions>(elasticNet, {});
export type ElasticNet = InstanceType<typeof ElasticNet>;

/** Support vector machines: see docs/reference/linear.md. Probabilities need `calibrationFolds`. */
export const Svm = defineClassifier<SvmFitOptions>(svm);
export type Svm = InstanceType<typeof Svm>;

/** Support vector regression: see docs/reference/linear.md. */
export const Svr = defineRegressor<SvrFitOptions>(svr, {});
export type Svr = InstanceType<typeof Svr>;

/** Many trees that vote for a class: see docs/reference/trees.md. */
export const RandomForest = defineClassifier<ForestFitOptions>(randomForest);
export type RandomForest = InstanceType<typeof RandomForest>;

/** The mean of many trees that predict a number. */
export const RandomForestRegressor = defineRegressor<ForestFitOptions>(randomForest);
export type RandomForestRegressor = InstanceType<typeof RandomForestRegressor>;

/** Gradient-boosted trees for classification: see docs/reference/trees.md. */
export const Boosting = defineClassifier<BoostingFitOptions>(boosting);
export type Boosting = InstanceType<typeof Boosting>;

/** Gradient-boosted trees for regression. */
export const BoostingRegressor = defineRegressor<BoostingFitOptions>(boosting);
export type BoostingRegressor = InstanceType<typeof BoostingRegressor>;

/** Trees whose scores rank the rows of a group, such as the results of a query: the best first. */
export const BoostingRanker = defineRegressor<BoostingFitOptions>(boosting, { task: 'ranking' });
export type BoostingRanker = InstanceType<typeof BoostingRanker>;

/** k-nearest-neighbours classification: see docs/reference/neighbours.md. */
export const Neighbours = defineClassifier<NeighboursFitOptions>(neighbours);
export type Neighbours = InstanceType<typeof Neighbours>;

/** k-nearest-neighbours regression: the mean target of the most similar rows. */
export const NeighboursRegressor = defineRegressor<NeighboursFitOptions>(neighbours);
export type NeighboursRegressor = InstanceType<typeof NeighboursRegressor>;

/** A neural network for classification: see docs/reference/nets.md. */
export const Dnn = defineClassifier<DnnFitOptions>(dnn);
export type Dnn = InstanceType<typeof Dnn>;

/** A neural network for regression. */
export const DnnRegressor = defineRegressor<DnnFitOptions>(dnn);
export type DnnRegressor = InstanceType<typeof DnnRegressor>;

/** A convolutional network that classifies images, given as rows of pixels: see docs/reference/nets.md. */
export const Cnn = defineClassifier<CnnFitOptions>(cnn);
export type Cnn = InstanceType<typeof Cnn>;

/** A convolutional network that predicts a number from an image, given as a row of pixels. */
export const CnnRegressor = defineRegressor<CnnFitOptions>(cnn);
export type CnnRegressor = InstanceType<typeof CnnRegressor>;
