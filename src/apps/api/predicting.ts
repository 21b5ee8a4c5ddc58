// The estimator classes that predict a column: classifiers and regressors.
//
//     const model = await new Logistic({ lambda: 1e-3, l1Ratio: 1 }).fit(people, 'churned');   // rows as objects
//     const line = await new Lasso({ lambda: 0.1 }).fit(X, y);              // rows of numbers, or sparse; y: a list
//     const prices = await new RandomForestRegressor().fit(houses, 'price');
//     const order = await new BoostingRanker({ group: 'query' }).fit(found, 'grade');          // scores
//     const digits = await new Cnn({ layers: 'conv 16, pool, 64' }).fit(pixels, labels);
import { auto } from '../../models/auto/model.ts';
import type { OptionTable, Settings } from '../../models/core/options.ts';
import { fm } from '../../models/factors/fm/model.ts';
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
import type { ThresholdOptions } from './threshold.ts';

/** Options of a class; the class itself selects the task. */
type Options<Model extends { readonly table: OptionTable }> = FitOptions &
  Omit<Settings<Model>, 'task'>;

/** Options of `Auto` and `AutoRegressor`. */
export type AutoFitOptions = Options<typeof auto> & ThresholdOptions;
/** Options of `Logistic`. */
export type LogisticFitOptions = Options<typeof logistic> & ThresholdOptions;
/** Options of `Mlr`. */
export type MlrOptions = Options<typeof mlr> & ThresholdOptions;
/** Options of `Lasso`. */
export type LassoFitOptions = Options<typeof lasso>;
/** Options of `ElasticNet`. */
export type ElasticNetOptions = Options<typeof elasticNet>;
/** Options of `Svm`. */
export type SvmFitOptions = Options<typeof svm> & ThresholdOptions;
/** Options of `Svr`. */
export type SvrFitOptions = Options<typeof svr>;
/** Options of `RandomForest` and `RandomForestRegressor`. */
export type ForestFitOptions = Options<typeof randomForest> & ThresholdOptions;
/** Options of `Boosting`, `BoostingRegressor` and `BoostingRanker`. */
export type BoostingFitOptions = Options<typeof boosting> & ThresholdOptions;
/** Options of `Neighbours` and `NeighboursRegressor`. */
export type NeighboursFitOptions = Options<typeof neighbours> & ThresholdOptions;
/** Options of `Fm` and `FmRegressor`. */
export type FmFitOptions = Options<typeof fm> & ThresholdOptions;
/** Options of `Dnn`, `DnnRegressor` and `Autoencoder`. */
export type DnnFitOptions = Options<typeof dnn> & ThresholdOptions;
/** Options of `Cnn` and `CnnRegressor`. */
export type CnnFitOptions = Options<typeof cnn> & ThresholdOptions;

/**
 * Automatic model selection: cross-validates several classifiers and fits the best one.
 * @example const model = await new Auto({ budget: '30s' }).fit(customers, 'churned');
 */
export const Auto = defineClassifier<AutoFitOptions>(auto);
export type Auto = InstanceType<typeof Auto>;

/**
 * Automatic model selection: cross-validates several regressors and fits the best one.
 * @example const model = await new AutoRegressor({ budget: '30s' }).fit(houses, 'price');
 */
export const AutoRegressor = defineRegressor<AutoFitOptions>(auto);
export type AutoRegressor = InstanceType<typeof AutoRegressor>;

/**
 * Binary logistic regression with an L1, L2 or elastic-net penalty. The weights are those of the second class, in
 * numeric or alphabetical order.
 * @example const model = await new Logistic({ lambda: 1e-3 }).fit(customers, 'churned');
 */
export const Logistic = defineClassifier<LogisticFitOptions>(logistic);
export type Logistic = InstanceType<typeof Logistic>;

/**
 * Multinomial logistic regression (softmax regression).
 * @example const model = await new Mlr().fit(flowers, 'species');
 */
export const Mlr = defineClassifier<MlrOptions>(mlr);
export type Mlr = InstanceType<typeof Mlr>;

/**
 * Linear regression with an L1 penalty.
 * @example const model = await new Lasso({ lambda: 0.1 }).fit(houses, 'price');
 */
export const Lasso = defineRegressor<LassoFitOptions>(lasso, {});
export type Lasso = InstanceType<typeof Lasso>;

/**
 * Linear regression with combined L1 and L2 penalties, and generalized linear models.
 * @example const model = await new ElasticNet({ l1Ratio: 0.5 }).fit(houses, 'price');
 */
export const ElasticNet = defineRegressor<ElasticNetOptions>(elasticNet, {});
export type ElasticNet = InstanceType<typeof ElasticNet>;

/**
 * Support vector classification. Probabilities need `calibrationFolds`.
 * @example const model = await new Svm().fit(customers, 'churned');
 */
export const Svm = defineClassifier<SvmFitOptions>(svm);
export type Svm = InstanceType<typeof Svm>;

/**
 * Support vector regression.
 * @example const model = await new Svr().fit(houses, 'price');
 */
export const Svr = defineRegressor<SvrFitOptions>(svr, {});
export type Svr = InstanceType<typeof Svr>;

/**
 * A random forest classifier.
 * @example const model = await new RandomForest({ trees: 200 }).fit(customers, 'churned');
 */
export const RandomForest = defineClassifier<ForestFitOptions>(randomForest);
export type RandomForest = InstanceType<typeof RandomForest>;

/**
 * A random forest regressor.
 * @example const model = await new RandomForestRegressor({ trees: 200 }).fit(houses, 'price');
 */
export const RandomForestRegressor = defineRegressor<ForestFitOptions>(randomForest);
export type RandomForestRegressor = InstanceType<typeof RandomForestRegressor>;

/**
 * Gradient-boosted decision trees for classification.
 * @example const model = await new Boosting({ trees: 300, depth: 6 }).fit(customers, 'churned');
 */
export const Boosting = defineClassifier<BoostingFitOptions>(boosting);
export type Boosting = InstanceType<typeof Boosting>;

/**
 * Gradient-boosted decision trees for regression.
 * @example const model = await new BoostingRegressor({ trees: 300, depth: 6 }).fit(houses, 'price');
 */
export const BoostingRegressor = defineRegressor<BoostingFitOptions>(boosting);
export type BoostingRegressor = InstanceType<typeof BoostingRegressor>;

/**
 * Gradient-boosted decision trees for learning to rank. Within a group, rows with higher scores rank first.
 * @example const model = await new BoostingRanker({ group: 'query' }).fit(results, 'relevance');
 */
export const BoostingRanker = defineRegressor<BoostingFitOptions>(boosting, { task: 'ranking' });
export type BoostingRanker = InstanceType<typeof BoostingRanker>;

/**
 * k-nearest-neighbours classification.
 * @example const model = await new Neighbours({ neighbours: 5 }).fit(customers, 'churned');
 */
export const Neighbours = defineClassifier<NeighboursFitOptions>(neighbours);
export type Neighbours = InstanceType<typeof Neighbours>;

/**
 * k-nearest-neighbours regression.
 * @example const model = await new NeighboursRegressor({ neighbours: 5 }).fit(houses, 'price');
 */
export const NeighboursRegressor = defineRegressor<NeighboursFitOptions>(neighbours);
export type NeighboursRegressor = InstanceType<typeof NeighboursRegressor>;

/**
 * A factorization machine for classification: a linear model with low-rank pairwise interactions.
 * @example const model = await new Fm({ rank: 8 }).fit(customers, 'churned');
 */
export const Fm = defineClassifier<FmFitOptions>(fm);
export type Fm = InstanceType<typeof Fm>;

/**
 * A factorization machine for regression.
 * @example const model = await new FmRegressor({ rank: 8 }).fit(houses, 'price');
 */
export const FmRegressor = defineRegressor<FmFitOptions>(fm);
export type FmRegressor = InstanceType<typeof FmRegressor>;

/**
 * A multilayer perceptron for classification.
 * @example const model = await new Dnn({ layers: '64,32' }).fit(customers, 'churned');
 */
export const Dnn = defineClassifier<DnnFitOptions>(dnn);
export type Dnn = InstanceType<typeof Dnn>;

/**
 * A multilayer perceptron for regression.
 * @example const model = await new DnnRegressor({ layers: '64,32' }).fit(houses, 'price');
 */
export const DnnRegressor = defineRegressor<DnnFitOptions>(dnn);
export type DnnRegressor = InstanceType<typeof DnnRegressor>;

/**
 * A convolutional neural network for image classification. Each row holds the pixels of one image.
 * @example const model = await new Cnn({ layers: 'conv 16, pool, 64' }).fit(pixels, labels);
 */
export const Cnn = defineClassifier<CnnFitOptions>(cnn);
export type Cnn = InstanceType<typeof Cnn>;

/**
 * A convolutional neural network for regression on images. Each row holds the pixels of one image.
 * @example const model = await new CnnRegressor({ layers: 'conv 16, pool, 64' }).fit(pixels, ages);
 */
export const CnnRegressor = defineRegressor<CnnFitOptions>(cnn);
export type CnnRegressor = InstanceType<typeof CnnRegressor>;
