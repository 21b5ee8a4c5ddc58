// Clusters of rows.
//
//     const model = await new KMeans({ nClusters: 4 }).fit(rows); // objects, arrays, typed arrays
//     const numbers = await model.predict(rows);                    // 0 to 3
// oxlint-disable typescript/no-unsafe-declaration-merging -- addFittedMembers adds the merged members
import { addFittedMembers, type FittedModel } from '../fitted/fitted-model.ts';
import { kmeans } from '../../../models/clusters/kmeans.ts';
import type { CommonOptions, FitOptions } from './estimator.ts';
import type { ExplainOptions } from '../fitted/explain-request.ts';
import { nameOutputs } from '../fitted/fitted-params.ts';
import type { Fitted, FitSummary } from '../fitted/fitted.ts';
import { defineUnsupervised } from './estimator-factories.ts';
import { Predictor } from '../fitted/predictor.ts';
import type { AnyRow, Data } from '../inputs/rows.ts';
import type { ClusteringScores } from '../metrics/scores.ts';
import { addOffsets } from '../../../data/offsets/saved.ts';
import { declareNoOptions } from '../options/resolve-options.ts';
import { splitRows } from '../inputs/matrix.ts';
import type { NaturalSettings } from '../options/option-values.ts';
import type { Clusterer } from './estimator-types.ts';
import { countIterations, throwMissingMember } from '../fitted/attributes.ts';
import { createDistanceScorer } from '../../../models/explain/raw-scores.ts';
import type { Explanation } from '../../../models/explain/explanation.ts';
import type { FixedOptions } from '../options/fixed-options.ts';
import { type AbortOptions } from '../options/abort-options.ts';
import { mapInSteps } from '../../../base/steps.ts';
import type { CheckedData, CheckedRow, FittedOn, Noted } from '../fitted/row-types.ts';
import { declareCalls } from '../calls/declare-calls.ts';
import { metadataKeys } from '../inputs/roles.ts';
import type { WithNulls } from '../options/predict-options.ts';
import { handleInvalidKeys } from '../options/handle-invalid.ts';

/** Options of `KMeans`. */
export type KMeansOptions = CommonOptions & NaturalSettings<typeof kmeans> & FixedOptions<'kmeans'>;

/**
 * A fitted `KMeans` or `MiniBatchKMeans`. It has the `clusterCenters`, and `predict` assigns rows to the nearest one.
 *
 * Manual: k-means, in `perpetuum/docs/reference/k-means.md`.
 */
export class KMeansModel {
  /** Results of the training: objective, metrics, convergence and notes. */
  readonly summary: FitSummary;
  readonly #predictor: Predictor<number>;
  #labels: number[] | undefined;

  constructor(fitted: Fitted, options: FitOptions) {
    this.summary = fitted.summary;
    this.#predictor = new Predictor(this, fitted, options, {
      labels: 'none',
      read: (predictions) =>
        predictions.kind === 'classes'
          ? mapInSteps(predictions.best.length, 4, (row) => predictions.best[row]!)
          : [],
    });
  }

  /** The center of each cluster, with a number for each column. */
  get clusterCenters(): Float64Array[] {
    const [centers, columns] = [this.#restoreCenters(), this.#predictor.fitted.facts.features];
    return splitRows(Float64Array.from(centers), columns);
  }

  #restoreCenters(): Float32Array | Float64Array {
    const { fitted, offsets } = this.#predictor;
    return addOffsets(this.#predictor.findFloatTensor('centres'), fitted.facts.features, offsets);
  }

  /** Names of the features of `clusterCenters`, such as `age` or `city=Paris`. Empty if fitted to a matrix. */
  get columns(): readonly string[] {
    return this.#predictor.columns;
  }

  /** With `handleInvalid: 'null'`, a row that the model cannot read gets null. */
  predict<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    options: WithNulls<AbortOptions>,
  ): Promise<(number | null)[]>;
  /** The cluster of every row, from 0. @throws ERR_CONFIG when X lacks columns. */
  predict<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    options?: AbortOptions,
  ): Promise<number[]>;
  predict<R extends AnyRow>(
    X: Data<R>,
    options: AbortOptions | WithNulls<AbortOptions> = {},
  ): Promise<(number | null)[]> {
    return this.#predictor.predict(X, options);
  }

  /** The cluster of one row, computed synchronously in the caller's thread. */
  predictOne<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    row: CheckedRow<R, Columns> | ArrayLike<number>,
  ): number;
  predictOne<R extends AnyRow>(row: R | ArrayLike<number>): number {
    return Number(this.#predictor.prepareRowModel(row, {}).predict(row));
  }

  /** With `handleInvalid: 'null'`, a row that the model cannot read gets null. */
  transform<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    options: WithNulls<AbortOptions>,
  ): Promise<(number[] | null)[]>;
  /** The distance of every row to each center; between standardized rows if the model standardizes. */
  transform<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    options?: AbortOptions,
  ): Promise<number[][]>;
  transform<R extends AnyRow>(
    X: Data<R>,
    options: AbortOptions | WithNulls<AbortOptions> = {},
  ): Promise<(number[] | null)[]> {
    return this.#predictor.mapRows(X, options, createDistanceScorer(this.#predictor.fitted));
  }

  /** Evaluates the clusters. `inertia` is the sum of squared distances to the centres; `meanDistance` is their mean. */
  async score<R extends AnyRow>(X: Data<R>, options: AbortOptions = {}): Promise<ClusteringScores> {
    return (await this.#predictor.evaluate(X, undefined, options)).metrics as ClusteringScores;
  }

  /** Describes each cluster: its centre in the columns' units, and its size in `X` or in the training data. */
  explain<R extends AnyRow>(
    X?: Data<R>,
    options: Pick<ExplainOptions, 'show' | 'page' | 'signal'> = {},
  ): Promise<Explanation> {
    return this.#predictor.explain(X, options);
  }

  /** The cluster of each training row. @throws ERR_CONFIG after `load`, or if `fit` dropped rows */
  get labels(): number[] {
    const { fitted } = this.#predictor;
    return (this.#labels ??= Array.from(
      fitted.assignments ??
        throwMissingMember(fitted, 'labels of its training rows', 'use predict(X)'),
    ));
  }

  /** The weighted sum of squared distances of the training rows to their centers. */
  get inertia(): number {
    return this.summary.objective;
  }

  /** Names for the columns of `transform`, such as `kmeans0`. */
  getFeatureNamesOut(): string[] {
    return nameOutputs(this, this.clusterCenters.length);
  }

  /** Number of iterations, epochs or boosting rounds of the fit. */
  get nIter(): number {
    return countIterations(this.#predictor.fitted);
  }
}

export interface KMeansModel extends FittedModel {}
addFittedMembers(KMeansModel);
declareNoOptions(KMeansModel, ['predictOne']);
declareCalls(KMeansModel, {
  predict: handleInvalidKeys,
  transform: handleInvalidKeys,
  score: metadataKeys,
  explain: true,
});

/**
 * k-means clustering: assigns each row to the nearest of `nClusters` centers. Use it to divide rows into compact groups
 * of similar spread, such as customer segments. With `nClusters: 'auto'`, it chooses their number.
 *
 * Main options: `nClusters`, `nInit`, `init`, `standardize`.
 *
 * Manual: k-means, in `perpetuum/docs/reference/k-means.md`.
 * @example const model = await new KMeans({ nClusters: 4 }).fit(rows);
 */
export const KMeans = defineUnsupervised<Clusterer<KMeansOptions, KMeansModel>>(
  kmeans,
  KMeansModel,
  { name: 'KMeans' },
);
export type KMeans = InstanceType<typeof KMeans>;

/**
 * k-means clustering on mini-batches, of 1024 rows by default. Use it when `KMeans` is too slow for the number of rows or
 * clusters. Its clusters are usually a little worse.
 *
 * Main options: `nClusters`, `batchSize`, `maxIter`.
 *
 * Manual: k-means, in `perpetuum/docs/reference/k-means.md`.
 * @example const model = await new MiniBatchKMeans({ nClusters: 100 }).fit(rows);
 */
export const MiniBatchKMeans = defineUnsupervised<Clusterer<KMeansOptions, KMeansModel>>(
  kmeans,
  KMeansModel,
  {
    name: 'MiniBatchKMeans',
    toModelOptions: (options) => ({ batchSize: 1024, ...options }),
  },
);
export type MiniBatchKMeans = InstanceType<typeof MiniBatchKMeans>;
