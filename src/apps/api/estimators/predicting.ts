// The estimator classes that predict a column: classifiers and regressors.
//
//     const model = await new LogisticRegression({ C: 0.1, l1Ratio: 1 }).fit(people, 'churned'); // rows as objects
//     const line = await new Lasso({ alpha: 0.1 }).fit(X, y); // rows of numbers, or sparse; y: a list
//     const prices = await new RandomForestRegressor().fit(houses, 'price');
//     const order = await new GradientBoostingRanker({ group: 'query' }).fit(found, 'grade'); // scores
//     const digits = await new CNNClassifier({ layers: 'conv 16, pool, 64' }).fit(pixels, labels);
import { auto } from '../../../models/auto/model.ts';
import type { OptionTable } from '../../../models/core/options/options.ts';
import { fm } from '../../../models/factors/fm/model.ts';
import { elasticNet, lasso } from '../../../models/linear/lasso/model.ts';
import { neighbours } from '../../../models/neighbours/model.ts';
import { cnn } from '../../../models/nets/cnn.ts';
import { dnn } from '../../../models/nets/dnn.ts';
import { boosting } from '../../../models/trees/boosting/model.ts';
import { decisionTree, extraTrees, randomForest } from '../../../models/trees/forest/model.ts';
import type { CommonOptions } from './estimator.ts';
import { defineClassifier, defineRegressor } from './estimator-factories.ts';
import type {
  Classifier,
  IncrementalClassifier,
  IncrementalRegressor,
  Regressor,
} from './estimator-types.ts';
import { trainOneEpoch } from './partial-fit.ts';
import { treeMembers, type TreeMembers } from '../fitted/tree-members.ts';
import type { ThresholdOptions } from '../options/threshold.ts';
import type { NaturalSettings } from '../options/option-values.ts';
import type { FixedOptions } from '../options/fixed-options.ts';

/** Options of a class; the class itself selects the task. */
type Options<Model extends { readonly table: OptionTable }> = CommonOptions &
  Omit<NaturalSettings<Model>, 'task'>;

/** Options of `AutoClassifier` and `AutoRegressor`. */
export type AutoOptions = Options<typeof auto> & ThresholdOptions;
/** Options of `Lasso`. */
export type LassoOptions = Options<typeof lasso> & FixedOptions<'lasso'>;
/** Options of `ElasticNet`. */
export type ElasticNetOptions = Options<typeof elasticNet> & FixedOptions<'elastic-net'>;
/** Options of `RandomForestClassifier` and `RandomForestRegressor`. */
export type RandomForestOptions = Options<typeof randomForest> &
  FixedOptions<'random-forest'> &
  ThresholdOptions;
/** Options of `ExtraTreesClassifier` and `ExtraTreesRegressor`. */
export type ExtraTreesOptions = Options<typeof extraTrees> &
  FixedOptions<'extra-trees'> &
  ThresholdOptions;
/** Options of `DecisionTreeClassifier` and `DecisionTreeRegressor`. */
export type DecisionTreeOptions = Options<typeof decisionTree> &
  FixedOptions<'decision-tree'> &
  ThresholdOptions;
/** Options of `GradientBoostingClassifier`, `GradientBoostingRegressor` and `GradientBoostingRanker`. */
export type GradientBoostingOptions = Options<typeof boosting> &
  FixedOptions<'boosting'> &
  ThresholdOptions;
/** Options of `KNeighborsClassifier` and `KNeighborsRegressor`. */
export type KNeighborsOptions = Options<typeof neighbours> &
  FixedOptions<'neighbours'> &
  ThresholdOptions;
/** Options of `FMClassifier` and `FMRegressor`. */
export type FMOptions = Options<typeof fm> & ThresholdOptions;
/** Options of `MLPClassifier`, `MLPRegressor` and `Autoencoder`. */
export type MLPOptions = Options<typeof dnn> & FixedOptions<'dnn'> & ThresholdOptions;
/** Options of `CNNClassifier` and `CNNRegressor`. */
export type CNNOptions = Options<typeof cnn> & ThresholdOptions;

/** In scikit-learn's histogram classes, `maxIter` is the number of rounds. Elsewhere it only caps them. */
const histogramSpec = {
  counterparts: { maxIter: 'nEstimators' },
  toModelOptions: (options: CommonOptions) => ({ nEstimators: options.maxIter, ...options }),
};

/**
 * Automatic model selection: cross-validates several classifiers within a time budget, and fits the best one. Use it when
 * you do not know which model suits a table.
 *
 * Main options: `budget`, `scoring`, `cv`, `ensemble`.
 *
 * Manual: Hyperparameter tuning, in `perpetuum/docs/guide/hyperparameter-tuning.md`.
 * @example const model = await new AutoClassifier({ budget: '30s' }).fit(customers, 'churned');
 */
export const AutoClassifier = defineClassifier<AutoOptions>(auto, { name: 'AutoClassifier' });
export type AutoClassifier = InstanceType<typeof AutoClassifier>;

/**
 * Automatic model selection: cross-validates several regressors within a time budget, and fits the best one. Use it when
 * you do not know which model suits a table.
 *
 * Main options: `budget`, `scoring`, `cv`, `ensemble`.
 *
 * Manual: Hyperparameter tuning, in `perpetuum/docs/guide/hyperparameter-tuning.md`.
 * @example const model = await new AutoRegressor({ budget: '30s' }).fit(houses, 'price');
 */
export const AutoRegressor = defineRegressor<AutoOptions>(auto, { name: 'AutoRegressor' });
export type AutoRegressor = InstanceType<typeof AutoRegressor>;

/**
 * Linear regression with an L1 penalty, which sets many coefficients to zero. Use it to select a few features among many.
 * A larger `alpha` keeps fewer.
 *
 * Main options: `alpha`, `cv`, `nonNegative`, `standardize`.
 *
 * Manual: Linear models, in `perpetuum/docs/reference/linear-models.md`.
 * @example const model = await new Lasso({ alpha: 0.1 }).fit(houses, 'price');
 */
export const Lasso = defineRegressor<LassoOptions>(lasso, { name: 'Lasso' });
export type Lasso = InstanceType<typeof Lasso>;

/**
 * Linear regression with both an L1 and an L2 penalty. Use it in place of `Lasso` when features are correlated. With
 * another `loss`, it is a generalized linear model or a robust regression.
 *
 * Main options: `alpha`, `l1Ratio`, `loss`, `cv`.
 *
 * Manual: Linear models, in `perpetuum/docs/reference/linear-models.md`.
 * @example const model = await new ElasticNet({ l1Ratio: 0.5 }).fit(houses, 'price');
 */
export const ElasticNet = defineRegressor<ElasticNetOptions>(elasticNet, { name: 'ElasticNet' });
export type ElasticNet = InstanceType<typeof ElasticNet>;

/**
 * A random forest for classification: the average of many decision trees, each grown on a bootstrap sample. Use it as a
 * robust first model for a table. It needs no feature scaling and little tuning, and takes categories and missing values
 * as they are.
 *
 * Main options: `nEstimators`, `maxDepth`, `minSamplesLeaf`, `maxFeatures`, `classWeight`.
 *
 * Manual: Tree ensembles, in `perpetuum/docs/reference/tree-ensembles.md`.
 * @example const model = await new RandomForestClassifier({ nEstimators: 200 }).fit(customers, 'churned');
 */
export const RandomForestClassifier = defineClassifier<RandomForestOptions>(randomForest, {
  name: 'RandomForestClassifier',
});
export type RandomForestClassifier = InstanceType<typeof RandomForestClassifier>;

/**
 * A random forest for regression: the average of many decision trees, each grown on a bootstrap sample. Use it as a
 * robust first model for a table. It needs no feature scaling and little tuning, but cannot predict beyond the range of
 * the training targets.
 *
 * Main options: `nEstimators`, `maxDepth`, `minSamplesLeaf`, `maxFeatures`, `interval`.
 *
 * Manual: Tree ensembles, in `perpetuum/docs/reference/tree-ensembles.md`.
 * @example const model = await new RandomForestRegressor({ nEstimators: 200 }).fit(houses, 'price');
 */
export const RandomForestRegressor = defineRegressor<RandomForestOptions>(randomForest, {
  name: 'RandomForestRegressor',
});
export type RandomForestRegressor = InstanceType<typeof RandomForestRegressor>;

/**
 * Extremely randomized trees for classification: a forest whose split thresholds are drawn at random. Use it as an
 * alternative to a random forest that overfits noisy features.
 *
 * Main options: `nEstimators`, `maxDepth`, `minSamplesLeaf`, `maxFeatures`, `classWeight`.
 *
 * Manual: Tree ensembles, in `perpetuum/docs/reference/tree-ensembles.md`.
 * @example const model = await new ExtraTreesClassifier({ nEstimators: 200 }).fit(customers, 'churned');
 */
export const ExtraTreesClassifier = defineClassifier<ExtraTreesOptions>(extraTrees, {
  name: 'ExtraTreesClassifier',
});
export type ExtraTreesClassifier = InstanceType<typeof ExtraTreesClassifier>;

/**
 * Extremely randomized trees for regression: a forest whose split thresholds are drawn at random. Use it as an
 * alternative to a random forest, for smoother predictions.
 *
 * Main options: `nEstimators`, `maxDepth`, `minSamplesLeaf`, `maxFeatures`.
 *
 * Manual: Tree ensembles, in `perpetuum/docs/reference/tree-ensembles.md`.
 * @example const model = await new ExtraTreesRegressor({ nEstimators: 200 }).fit(houses, 'price');
 */
export const ExtraTreesRegressor = defineRegressor<ExtraTreesOptions>(extraTrees, {
  name: 'ExtraTreesRegressor',
});
export type ExtraTreesRegressor = InstanceType<typeof ExtraTreesRegressor>;

/**
 * A single decision tree for classification. Use it when people must be able to read the model: `exportText` prints it as
 * rules. Limit its size, or it overfits. Forests and boosting are usually more accurate.
 *
 * Main options: `maxDepth`, `minSamplesLeaf`, `ccpAlpha`, `classWeight`.
 *
 * Manual: Tree ensembles, in `perpetuum/docs/reference/tree-ensembles.md`.
 * @example const model = await new DecisionTreeClassifier({ maxDepth: 3 }).fit(customers, 'churned');
 */
export const DecisionTreeClassifier = defineClassifier<
  DecisionTreeOptions,
  Classifier<DecisionTreeOptions, TreeMembers>
>(decisionTree, { name: 'DecisionTreeClassifier' }, treeMembers);
export type DecisionTreeClassifier = InstanceType<typeof DecisionTreeClassifier>;

/**
 * A single decision tree for regression. Use it when people must be able to read the model: `exportText` prints it as
 * rules. Limit its size, or it overfits. Forests and boosting are usually more accurate.
 *
 * Main options: `maxDepth`, `minSamplesLeaf`, `ccpAlpha`.
 *
 * Manual: Tree ensembles, in `perpetuum/docs/reference/tree-ensembles.md`.
 * @example const model = await new DecisionTreeRegressor({ maxDepth: 3 }).fit(houses, 'price');
 */
export const DecisionTreeRegressor = defineRegressor<
  DecisionTreeOptions,
  Regressor<DecisionTreeOptions, TreeMembers>
>(decisionTree, { name: 'DecisionTreeRegressor' }, treeMembers);
export type DecisionTreeRegressor = InstanceType<typeof DecisionTreeRegressor>;

/**
 * Gradient-boosted decision trees for classification, grown from histograms as in XGBoost and LightGBM. Use it when
 * accuracy on a table matters most. It takes categories and missing values as they are. Except on large data, it tunes
 * the number of rounds and the depth unless you set them.
 *
 * Main options: `nEstimators`, `learningRate`, `maxDepth`, `earlyStoppingRounds`, `classWeight`.
 *
 * Manual: Tree ensembles, in `perpetuum/docs/reference/tree-ensembles.md`.
 * @example const model = await new GradientBoostingClassifier({ nEstimators: 300, maxDepth: 6 }).fit(customers, 'churned');
 */
export const GradientBoostingClassifier = defineClassifier<GradientBoostingOptions>(boosting, {
  name: 'GradientBoostingClassifier',
});
export type GradientBoostingClassifier = InstanceType<typeof GradientBoostingClassifier>;

/**
 * Gradient-boosted decision trees for regression, grown from histograms as in XGBoost and LightGBM. Use it when accuracy
 * on a table matters most, or to predict counts or quantiles. Except on large data, it tunes the number of rounds and the
 * depth unless you set them.
 *
 * Main options: `nEstimators`, `learningRate`, `maxDepth`, `earlyStoppingRounds`, `loss`, `quantile`.
 *
 * Manual: Tree ensembles, in `perpetuum/docs/reference/tree-ensembles.md`.
 * @example const model = await new GradientBoostingRegressor({ nEstimators: 300, maxDepth: 6 }).fit(houses, 'price');
 */
export const GradientBoostingRegressor = defineRegressor<GradientBoostingOptions>(boosting, {
  name: 'GradientBoostingRegressor',
});
export type GradientBoostingRegressor = InstanceType<typeof GradientBoostingRegressor>;

/**
 * Gradient-boosted decision trees for learning to rank (LambdaMART). Use it to order the rows within each group, such as
 * the results of a query, from relevance grades. Rows with higher scores rank first.
 *
 * Main options: `group`, `top`, `nEstimators`, `learningRate`, `maxDepth`.
 *
 * Manual: Tree ensembles, in `perpetuum/docs/reference/tree-ensembles.md`.
 * @example const model = await new GradientBoostingRanker({ group: 'query' }).fit(results, 'relevance');
 */
export const GradientBoostingRanker = defineRegressor<GradientBoostingOptions>(boosting, {
  name: 'GradientBoostingRanker',
  task: 'ranking',
});
export type GradientBoostingRanker = InstanceType<typeof GradientBoostingRanker>;

/**
 * Another name for `GradientBoostingClassifier`. Use it in code that is ported from XGBoost. It has Perpetuum's algorithm
 * and defaults, not XGBoost's.
 *
 * Main options: `nEstimators`, `learningRate`, `maxDepth`, `subsample`, `colsampleBytree`, `scalePosWeight`.
 *
 * Manual: Tree ensembles, in `perpetuum/docs/reference/tree-ensembles.md`.
 * @example const model = await new XGBClassifier({ nEstimators: 300 }).fit(customers, 'churned');
 */
export const XGBClassifier = defineClassifier<GradientBoostingOptions>(boosting, {
  name: 'XGBClassifier',
});
export type XGBClassifier = InstanceType<typeof XGBClassifier>;

/**
 * Another name for `GradientBoostingRegressor`. Use it in code that is ported from XGBoost. It has Perpetuum's algorithm
 * and defaults, not XGBoost's.
 *
 * Main options: `nEstimators`, `learningRate`, `maxDepth`, `subsample`, `colsampleBytree`, `objective`.
 *
 * Manual: Tree ensembles, in `perpetuum/docs/reference/tree-ensembles.md`.
 * @example const model = await new XGBRegressor({ nEstimators: 300 }).fit(houses, 'price');
 */
export const XGBRegressor = defineRegressor<GradientBoostingOptions>(boosting, {
  name: 'XGBRegressor',
});
export type XGBRegressor = InstanceType<typeof XGBRegressor>;

/**
 * Another name for `GradientBoostingRanker`. Use it in code that is ported from XGBoost. It has Perpetuum's algorithm and
 * defaults, not XGBoost's.
 *
 * Main options: `group`, `top`, `nEstimators`, `learningRate`, `maxDepth`.
 *
 * Manual: Tree ensembles, in `perpetuum/docs/reference/tree-ensembles.md`.
 * @example const model = await new XGBRanker({ group: 'query' }).fit(results, 'relevance');
 */
export const XGBRanker = defineRegressor<GradientBoostingOptions>(boosting, {
  name: 'XGBRanker',
  task: 'ranking',
});
export type XGBRanker = InstanceType<typeof XGBRanker>;

/**
 * Another name for `GradientBoostingClassifier`, in which `maxIter` is `nEstimators`. Use it in code that is ported from
 * scikit-learn. It has Perpetuum's algorithm and defaults, not scikit-learn's.
 *
 * Main options: `maxIter`, `learningRate`, `maxLeafNodes`, `l2Regularization`, `classWeight`.
 *
 * Manual: Tree ensembles, in `perpetuum/docs/reference/tree-ensembles.md`.
 * @example const model = await new HistGradientBoostingClassifier({ maxIter: 300 }).fit(customers, 'churned');
 */
export const HistGradientBoostingClassifier = defineClassifier<GradientBoostingOptions>(boosting, {
  ...histogramSpec,
  name: 'HistGradientBoostingClassifier',
});
export type HistGradientBoostingClassifier = InstanceType<typeof HistGradientBoostingClassifier>;

/**
 * Another name for `GradientBoostingRegressor`, in which `maxIter` is `nEstimators`. Use it in code that is ported from
 * scikit-learn. It has Perpetuum's algorithm and defaults, not scikit-learn's.
 *
 * Main options: `maxIter`, `learningRate`, `maxLeafNodes`, `l2Regularization`, `loss`.
 *
 * Manual: Tree ensembles, in `perpetuum/docs/reference/tree-ensembles.md`.
 * @example const model = await new HistGradientBoostingRegressor({ maxIter: 300 }).fit(houses, 'price');
 */
export const HistGradientBoostingRegressor = defineRegressor<GradientBoostingOptions>(boosting, {
  ...histogramSpec,
  name: 'HistGradientBoostingRegressor',
});
export type HistGradientBoostingRegressor = InstanceType<typeof HistGradientBoostingRegressor>;

/**
 * Predicts the class by a vote of the nearest training rows. Use it when similar rows have the same class, as with
 * embeddings or a few numeric features. The model keeps all training rows, so fitting is fast and predicting is slower.
 *
 * Main options: `nNeighbors`, `weights`, `metric`, `standardize`.
 *
 * Manual: Nearest neighbours, in `perpetuum/docs/reference/nearest-neighbours.md`.
 * @example const model = await new KNeighborsClassifier({ nNeighbors: 5 }).fit(customers, 'churned');
 */
export const KNeighborsClassifier = defineClassifier<KNeighborsOptions>(neighbours, {
  name: 'KNeighborsClassifier',
});
export type KNeighborsClassifier = InstanceType<typeof KNeighborsClassifier>;

/**
 * Predicts the weighted mean target of the nearest training rows. Use it when similar rows have similar targets, as with
 * embeddings or a few numeric features. The model keeps all training rows, so fitting is fast and predicting is slower.
 *
 * Main options: `nNeighbors`, `weights`, `metric`, `standardize`.
 *
 * Manual: Nearest neighbours, in `perpetuum/docs/reference/nearest-neighbours.md`.
 * @example const model = await new KNeighborsRegressor({ nNeighbors: 5 }).fit(houses, 'price');
 */
export const KNeighborsRegressor = defineRegressor<KNeighborsOptions>(neighbours, {
  name: 'KNeighborsRegressor',
});
export type KNeighborsRegressor = InstanceType<typeof KNeighborsRegressor>;

/**
 * A factorization machine for classification: a linear model with a low-rank interaction for every pair of features. Use
 * it for sparse data with many categories, as in click prediction.
 *
 * Main options: `nComponents`, `lambda`, `learningRate`, `maxIter`.
 *
 * Manual: Factorization machines, in `perpetuum/docs/reference/factorization-machines.md`.
 * @example const model = await new FMClassifier({ nComponents: 8 }).fit(customers, 'churned');
 */
export const FMClassifier = defineClassifier<FMOptions>(fm, { name: 'FMClassifier' });
export type FMClassifier = InstanceType<typeof FMClassifier>;

/**
 * A factorization machine for regression: a linear model with a low-rank interaction for every pair of features. Use it
 * for sparse data with many categories, such as ratings with side features.
 *
 * Main options: `nComponents`, `lambda`, `learningRate`, `maxIter`.
 *
 * Manual: Factorization machines, in `perpetuum/docs/reference/factorization-machines.md`.
 * @example const model = await new FMRegressor({ nComponents: 8 }).fit(houses, 'price');
 */
export const FMRegressor = defineRegressor<FMOptions>(fm, { name: 'FMRegressor' });
export type FMRegressor = InstanceType<typeof FMRegressor>;

/**
 * A multilayer perceptron for classification: a neural network of dense layers. Use it for dense numeric features such as
 * embeddings, or to learn batch by batch with `partialFit`. On tables of mixed columns, try gradient boosting first.
 *
 * Main options: `hiddenLayerSizes`, `maxIter`, `learningRate`, `dropout`, `weightDecay`.
 *
 * Manual: Neural networks, in `perpetuum/docs/reference/neural-networks.md`.
 * @example const model = await new MLPClassifier({ hiddenLayerSizes: [64, 32] }).fit(customers, 'churned');
 */
export const MLPClassifier = defineClassifier<MLPOptions, IncrementalClassifier<MLPOptions>>(dnn, {
  name: 'MLPClassifier',
  batchOptions: trainOneEpoch,
});
export type MLPClassifier = InstanceType<typeof MLPClassifier>;

/**
 * A multilayer perceptron for regression: a neural network of dense layers. Use it for smooth functions of numeric
 * features, or to learn batch by batch with `partialFit`. On tables of mixed columns, try gradient boosting first.
 *
 * Main options: `hiddenLayerSizes`, `maxIter`, `learningRate`, `dropout`, `weightDecay`.
 *
 * Manual: Neural networks, in `perpetuum/docs/reference/neural-networks.md`.
 * @example const model = await new MLPRegressor({ hiddenLayerSizes: [64, 32] }).fit(houses, 'price');
 */
export const MLPRegressor = defineRegressor<MLPOptions, IncrementalRegressor<MLPOptions>>(dnn, {
  name: 'MLPRegressor',
  batchOptions: trainOneEpoch,
});
export type MLPRegressor = InstanceType<typeof MLPRegressor>;

/**
 * A convolutional neural network for classification. Use it for small images, such as digits. Each row holds the pixels
 * of one image.
 *
 * Main options: `layers`, `image`, `maxIter`, `shift`, `flip`.
 *
 * Manual: Neural networks, in `perpetuum/docs/reference/neural-networks.md`.
 * @example const model = await new CNNClassifier({ layers: 'conv 16, pool, 64' }).fit(pixels, labels);
 */
export const CNNClassifier = defineClassifier<CNNOptions>(cnn, { name: 'CNNClassifier' });
export type CNNClassifier = InstanceType<typeof CNNClassifier>;

/**
 * A convolutional neural network for regression. Use it to predict a number from small images. Each row holds the pixels
 * of one image.
 *
 * Main options: `layers`, `image`, `maxIter`, `shift`, `flip`.
 *
 * Manual: Neural networks, in `perpetuum/docs/reference/neural-networks.md`.
 * @example const model = await new CNNRegressor({ layers: 'conv 16, pool, 64' }).fit(pixels, ages);
 */
export const CNNRegressor = defineRegressor<CNNOptions>(cnn, { name: 'CNNRegressor' });
export type CNNRegressor = InstanceType<typeof CNNRegressor>;
