// Clusters of any shape, with noise.
//
//     const { labels } = await new DBSCAN({ eps: 0.3 }).fit(points); // from 0; −1 for noise
// oxlint-disable typescript/no-unsafe-declaration-merging -- addFittedMembers adds the merged members
import { dbscan } from '../../../models/dbscan/model.ts';
import { createTensorLookup } from '../../../models/store/tensors.ts';
import { cachePerModel, throwMissingMember } from '../fitted/attributes.ts';
import { readClusterLabels } from '../fitted/cluster-labels.ts';
import { addFittedMembers, type FittedModel } from '../fitted/fitted-model.ts';
import type { Fitted } from '../fitted/fitted.ts';
import { Predictor } from '../fitted/predictor.ts';
import type { RowChecks } from '../fitted/strict.ts';
import type { AnyRow, Data } from '../inputs/rows.ts';
import type { FixedOptions } from '../options/fixed-options.ts';
import type { NaturalSettings } from '../options/option-values.ts';
import type { AnyPredictOptions, WithNulls, PredictOptions } from '../options/predict-options.ts';
import { defineUnsupervised } from './estimator-factories.ts';
import type { Clusterer } from './estimator-types.ts';
import type { CommonOptions, FitOptions } from './estimator.ts';
import { trainingLabels } from './fit-and-apply.ts';
import { type AbortOptions } from '../options/abort-options.ts';
import type { CheckedData, CheckedRow, FittedOn, Noted } from '../fitted/row-types.ts';
import { declareCalls } from '../calls/declare-calls.ts';
import { metadataKeys } from '../inputs/roles.ts';

/** Options of `DBSCAN`. */
export type DBSCANOptions = CommonOptions & NaturalSettings<typeof dbscan> & FixedOptions<'dbscan'>;

const readLists = cachePerModel(({ tensors }) => {
  const { integers } = createTensorLookup(tensors);
  return { labels: Array.from(integers('labels')), indices: Array.from(integers('indices')) };
});

/**
 * A fitted `DBSCAN`. `labels` has the cluster of each training row. The model keeps its core points, so `predict` can
 * label new rows.
 *
 * Manual: DBSCAN, in `perpetuum/docs/reference/dbscan.md`.
 */
export class DBSCANModel {
  readonly #predictor: Predictor<number>;

  constructor(fitted: Fitted, options: FitOptions) {
    this.#predictor = new Predictor(this, fitted, options, {
      labels: 'none',
      read: readClusterLabels,
    });
    const { labels } = readLists(this.#predictor.fitted);
    if (labels.length > 0) trainingLabels.set(this, labels);
  }

  /** The cluster of each training row, from 0; −1 for noise. @throws ERR_CONFIG if `fit` dropped rows of weight 0 */
  get labels(): number[] {
    const { fitted } = this.#predictor;
    return (
      trainingLabels.get(this) ??
      throwMissingMember(fitted, 'labels of its training rows', 'use predict(X)')
    );
  }

  /** The indices of the training rows that are core points. */
  get coreSampleIndices(): number[] {
    return readLists(this.#predictor.fitted).indices;
  }

  /** Number of clusters, without noise. */
  get nClusters(): number {
    return this.#predictor.fitted.facts['nClusters'] as number;
  }

  /** With `handleInvalid: 'null'`, a row that the model cannot read gets null. */
  predict<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    checks: WithNulls,
  ): Promise<(number | null)[]>;
  /** For every row, the cluster of the nearest core point within `eps`, or −1. */
  predict<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    checks?: PredictOptions,
  ): Promise<number[]>;
  predict<R extends AnyRow>(
    X: Data<R>,
    checks: AnyPredictOptions = {},
  ): Promise<(number | null)[]> {
    return this.#predictor.predict(X, checks);
  }

  /** `predict` for one row, computed synchronously in the caller's thread. */
  predictOne<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    row: CheckedRow<R, Columns> | ArrayLike<number>,
    checks?: RowChecks,
  ): number;
  predictOne<R extends AnyRow>(row: R | ArrayLike<number>, checks: RowChecks = {}): number {
    return Number(this.#predictor.prepareRowModel(row, checks).predict(row));
  }

  /** The fraction of the rows that are noise. To judge the clusters, use `silhouetteScore`. */
  async score<R extends AnyRow>(
    X: Data<R>,
    options: AbortOptions = {},
  ): Promise<{ readonly noiseRate: number }> {
    return (await this.#predictor.evaluate(X, undefined, options)).metrics as {
      readonly noiseRate: number;
    };
  }
}

export interface DBSCANModel extends FittedModel {}
addFittedMembers(DBSCANModel);
declareCalls(DBSCANModel, { score: metadataKeys, predict: true });

/**
 * Density-based clustering, which needs no number of clusters and leaves out noise. Use it for clusters of any shape and
 * of similar density, when you know the distance `eps` within which rows are neighbours. Otherwise use `HDBSCAN`.
 *
 * Main options: `eps`, `minSamples`, `metric`.
 *
 * Manual: DBSCAN, in `perpetuum/docs/reference/dbscan.md`.
 * @example const labels = await new DBSCAN({ eps: 0.5, minSamples: 5 }).fitPredict(X);
 */
export const DBSCAN = defineUnsupervised<Clusterer<DBSCANOptions, DBSCANModel>>(
  dbscan,
  DBSCANModel,
  {
    name: 'DBSCAN',
  },
);
export type DBSCAN = InstanceType<typeof DBSCAN>;
