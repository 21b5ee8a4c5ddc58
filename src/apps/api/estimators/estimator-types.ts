// The public types of estimators that fit rows. They are interfaces, so that editors show their names, not their
// expansion. TypeScript can call `fit` on a union such as `LogisticRegression | Lasso` only if every member has a single
// signature with the same type parameters.
import type { ClassificationModel } from '../fitted/classification-model.ts';
import type { BuiltInEstimator } from './estimator-class.ts';
import type { FitTargets } from './fit-targets.ts';
import type { AnyLabel, ClassLabel, Label, LabelList } from '../inputs/labels.ts';
import type { MultiOutputModel } from '../fitted/multi-output-model.ts';
import type { RegressionModel } from '../fitted/regression-model.ts';
import type { AnyData, AnyRow, ColumnOf, Data, InferredData } from '../inputs/rows.ts';
import type { FitCallOptions } from './validation-rows.ts';
import type { WeightOptions, MetadataOptions } from '../inputs/row-values.ts';
import type { FittedOn, NamedIn } from '../fitted/row-types.ts';

/** Several labels or targets for each row. */
type LabelRows<Cell> = readonly (readonly Cell[])[];

/** The label type of column T in rows of type R. */
type ColumnLabel<R, T> = R extends unknown ? Extract<R[T & keyof R], ClassLabel> : never;

/** Type of predicted labels: the label column's type if it is known; `Label` for a list of numbers or strings. */
type Predicted<R, T extends string, Y> = AnyRow extends R
  ? Y extends ArrayLike<Label>
    ? Label
    : Y extends ArrayLike<bigint>
      ? bigint
      : AnyLabel
  : [ColumnLabel<R, T>] extends [never]
    ? AnyLabel
    : ColumnLabel<R, T>;

/** `Y` is inferred only if the labels are a list. */
type TargetName<T, Y> = LabelList extends Y ? T : never;

/** `Cell` is inferred only from a two-dimensional `y`. */
type ByShape<Cell, Single, Multi> = unknown extends Cell
  ? Single
  : [Cell] extends [never]
    ? Single
    : Multi;

/** A classification estimator. */
export interface Classifier<Params, Extra = unknown>
  extends BuiltInEstimator<Params>, FitTargets<ClassificationModel<AnyLabel>> {
  /**
   * Fits a classifier and returns it as a new object. `y` is the name of the label column, or a label for each row.
   * Rows without a label are skipped. With a list of labels for each row, the result is a `MultiOutputModel`.
   * @example const model = await new GradientBoostingClassifier().fit(customers, 'churned');
   * @throws ERR_CONFIG for invalid arguments, ERR_DATA for unusable labels, ERR_ABORTED when the signal fires
   */
  fit<R extends AnyRow, const T extends string, Y extends LabelList, Cell = unknown>(
    this: NamedIn<R>,
    X: Data<R>,
    y: ColumnOf<R, T> | Y | LabelRows<Cell>,
    options?: FitCallOptions,
  ): Promise<
    ByShape<
      Cell,
      ClassificationModel<Predicted<R, T, Y>> & Extra & FittedOn<Omit<R, TargetName<T, Y>>>,
      MultiOutputModel<Cell>
    >
  >;
}

/** A regression estimator. */
export interface Regressor<Params, Extra = unknown>
  extends BuiltInEstimator<Params>, FitTargets<RegressionModel> {
  /**
   * Fits a regressor and returns it as a new object. `y` is the name of the target column, or a number for each row.
   * Rows without a target are skipped. With a list of numbers for each row, the result is a `MultiOutputModel`.
   * @example const model = await new GradientBoostingRegressor().fit(houses, 'price');
   * @throws ERR_CONFIG for invalid arguments, ERR_ABORTED when the signal fires
   */
  fit<R extends AnyRow, const T extends string, Y extends LabelList, Cell = unknown>(
    this: NamedIn<R>,
    X: Data<R>,
    y: ColumnOf<R, T> | Y | LabelRows<Cell>,
    options?: FitCallOptions,
  ): Promise<
    ByShape<Cell, RegressionModel & Extra & FittedOn<Omit<R, TargetName<T, Y>>>, MultiOutputModel>
  >;
}

/** An estimator that learns a transformation from labelled rows. */
export interface SupervisedTransformer<Params, Model> extends BuiltInEstimator<Params> {
  /**
   * Fits the transformation and returns it as a new object. `y` is the name of the label column, or a label for each row.
   * @example const model = await new MetricLearning({ nComponents: 2 }).fit(flowers, 'species');
   * @throws ERR_CONFIG for invalid arguments, ERR_ABORTED when the signal fires
   */
  fit<R extends AnyRow, const T extends string, Y extends LabelList, _Cell = unknown>(
    this: NamedIn<R>,
    X: Data<R>,
    y: ColumnOf<R, T> | Y,
    options?: MetadataOptions,
  ): Promise<Model & FittedOn<Omit<R, TargetName<T, Y>>>>;
  /** Fits the transformation, and returns the transformed rows. */
  fitTransform(
    X: AnyData,
    y: string | LabelList,
    options?: MetadataOptions,
  ): Promise<Float32Array[]>;
}

/** An unsupervised estimator. */
export interface UnsupervisedEstimator<Params, Model> extends BuiltInEstimator<Params> {
  /**
   * Fits a model to the rows and returns it as a new object. `y` is ignored, as in scikit-learn.
   * @example const model = await new KMeans({ nClusters: 4 }).fit(rows);
   * @throws ERR_CONFIG for invalid arguments, ERR_ABORTED when the signal fires
   */
  fit<R extends AnyRow, const _T extends string, _Y extends LabelList, _Cell = unknown>(
    this: NamedIn<R>,
    X: InferredData<R>,
    y?: unknown,
    options?: MetadataOptions,
  ): Promise<Model & FittedOn<R>>;
}

/** An unsupervised estimator whose models have `transform`. */
export interface Transformer<Params, Model> extends UnsupervisedEstimator<Params, Model> {
  /**
   * Fits a model, and returns the transformed rows. To keep the model, call `fit`.
   * @example const points = await new PCA({ nComponents: 2 }).fitTransform(rows);
   */
  fitTransform(X: AnyData, y?: unknown, options?: MetadataOptions): Promise<Float32Array[]>;
}

/** A clustering estimator. */
export interface Clusterer<Params, Model> extends UnsupervisedEstimator<Params, Model> {
  /**
   * Fits a model, and returns the cluster of each row. To keep the model, call `fit`.
   * @example const labels = await new KMeans({ nClusters: 4 }).fitPredict(rows);
   */
  fitPredict(X: AnyData, y?: unknown, options?: MetadataOptions): Promise<number[]>;
}

/** Options of one call of `partialFit`. */
export type PartialFitOptions = WeightOptions & {
  /** All labels, for the first call. Without it, the labels that later batches bring follow the others in `classes`. */
  readonly classes?: ArrayLike<ClassLabel>;
};

/** A classifier that can also learn batch by batch. */
export interface IncrementalClassifier<Params, Extra = unknown> extends Classifier<Params, Extra> {
  /**
   * Learns from one more batch, and returns the model so far. The estimator keeps it for the next call; `fit` and `clone`
   * start afresh. To continue a loaded model, pass it as `warmStart`. `L` is the type of the labels of all batches.
   * @example const model = await new GaussianNB().partialFit(X, y, { classes: [0, 1] });
   */
  partialFit<L extends ClassLabel = AnyLabel>(
    X: AnyData,
    y: string | LabelList,
    options?: PartialFitOptions,
  ): Promise<ClassificationModel<L> & Extra>;
}

/** A regressor that can also learn batch by batch. */
export interface IncrementalRegressor<Params> extends Regressor<Params> {
  /** Learns from one more batch, and returns the model so far. The estimator keeps it for the next call. */
  partialFit(
    X: AnyData,
    y: string | LabelList,
    options?: MetadataOptions,
  ): Promise<RegressionModel>;
}
