// Clusters of any shape and density, with noise.
//
//     const { labels, probabilities } = await new HDBSCAN({ minClusterSize: 20 }).fit(vectors);
// oxlint-disable typescript/no-unsafe-declaration-merging -- addFittedMembers adds the merged members
import { copyFloats, copyIndices } from '../../../base/lists.ts';
import { assert } from '../../../base/assert.ts';
import { configError, throwConfigError } from '../../../base/errors.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { cellCost, forEachInSteps, mapInSteps } from '../../../base/steps.ts';
import { addOffsets } from '../../../data/offsets/saved.ts';
import type { Predictions } from '../../../models/core/predict/predictions.ts';
import { cutTree, hdbscan } from '../../../models/hdbscan/model.ts';
import { createTensorLookup } from '../../../models/store/tensors.ts';
import { cachePerModel, throwMissingMember } from '../fitted/attributes.ts';
import { readClusterLabels } from '../fitted/cluster-labels.ts';
import { addFittedMembers, type FittedModel } from '../fitted/fitted-model.ts';
import type { Fitted } from '../fitted/fitted.ts';
import { Predictor } from '../fitted/predictor.ts';
import type { CheckedData, CheckedRow, FittedOn, Noted } from '../fitted/row-types.ts';
import type { RowChecks } from '../fitted/strict.ts';
import { splitRows } from '../inputs/matrix.ts';
import type { AnyRow, Data } from '../inputs/rows.ts';
import { type AbortOptions } from '../options/abort-options.ts';
import type { FixedOptions } from '../options/fixed-options.ts';
import type { NaturalSettings } from '../options/option-values.ts';
import type { AnyPredictOptions, WithNulls, PredictOptions } from '../options/predict-options.ts';
import { rejectUnknownOptions } from '../options/resolve-options.ts';
import { defineUnsupervised } from './estimator-factories.ts';
import type { Clusterer } from './estimator-types.ts';
import type { CommonOptions, FitOptions } from './estimator.ts';
import { trainingLabels } from './fit-and-apply.ts';
import { withoutNulls } from '../options/handle-invalid.ts';
import { declareCalls } from '../calls/declare-calls.ts';
import { metadataKeys } from '../inputs/roles.ts';

/** Options of `HDBSCAN`. */
export type HDBSCANOptions = CommonOptions &
  NaturalSettings<typeof hdbscan> &
  FixedOptions<'hdbscan'>;

function readMemberships(found: Predictions) {
  assert(found.kind === 'classes', 'the model predicts clusters');
  const { best, classes, beside } = found;
  return mapInSteps(best.length, 4 * cellCost, (row) => ({
    label: Number(classes[best[row]!]),
    strength: Number(beside![0]!.of(row)),
  }));
}

const readStrengths = cachePerModel(({ tensors }) =>
  copyFloats(createTensorLookup(tensors).floats('strengths')),
);

/**
 * A fitted `HDBSCAN`. `labels` has the cluster of each training row. The model keeps these rows, so `predict` can label
 * new ones.
 *
 * Manual: HDBSCAN, in `perpetuum/docs/reference/hdbscan.md`.
 */
export class HDBSCANModel {
  readonly #predictor: Predictor<number>;

  constructor(fitted: Fitted, options: FitOptions) {
    const spec = { labels: 'none', read: readClusterLabels } as const;
    this.#predictor = new Predictor(this, fitted, options, spec);
    trainingLabels.set(this, copyIndices(createTensorLookup(fitted.tensors).integers('labels')));
  }

  /** The cluster of each training row, from 0; −1 for noise. */
  get labels(): number[] {
    return trainingLabels.get(this)!;
  }

  /** How strongly each training row belongs to its cluster: 1 in the densest part, and 0 for noise. */
  get probabilities(): number[] {
    return readStrengths(this.#predictor.fitted);
  }

  /** Number of clusters, without noise. */
  get nClusters(): number {
    return this.#predictor.fitted.facts['nClusters'] as number;
  }

  /** The mean of each cluster's rows, weighted by `probabilities`. @throws ERR_CONFIG without `storeCenters` */
  get centroids(): Float64Array[] {
    return this.#readCenters('centroid');
  }

  /** The row of each cluster with the least weighted distance from the others. @throws ERR_CONFIG without `storeCenters` */
  get medoids(): Float64Array[] {
    return this.#readCenters('medoid');
  }

  #readCenters(kind: string): Float64Array[] {
    const { fitted, offsets } = this.#predictor;
    if (!fitted.tensors.some(({ name }) => name === `${kind}s`))
      throwMissingMember(fitted, `${kind}s`, `fit it with storeCenters: '${kind}' or 'both'`);
    const { features } = fitted.facts;
    const centers = this.#predictor.findFloatTensor(`${kind}s`);
    return splitRows(Float64Array.from(addOffsets(centers, features, offsets)), features);
  }

  /**
   * Labels the training rows as DBSCAN would with `eps: cutDistance`, except that border points are noise, and that rows
   * exactly `cutDistance` apart are no neighbours. It cuts the fitted hierarchy, and needs no search.
   * With `minClusterSize: 1` no row is noise: as in scikit-learn, each border point and outlier is a cluster by itself.
   * @param options `minClusterSize`: smaller clusters are noise. Default 5.
   * @throws ERR_CONFIG if the columns of a table were standardized by default: set `standardize`
   */
  dbscanClustering(
    cutDistance: number,
    options: { readonly minClusterSize?: number | undefined } = {},
  ): number[] {
    if (!(typeof cutDistance === 'number' && cutDistance >= 0))
      throw configError('cutDistance must be a number of at least 0', cutDistance);
    if (typeof options !== 'object' || options === null)
      throw configError('the options must be an object, such as { minClusterSize: 5 }', options);
    rejectUnknownOptions('dbscanClustering', options, { minClusterSize: true });
    const minClusterSize = options.minClusterSize ?? 5;
    if (!(Number.isInteger(minClusterSize) && minClusterSize >= 1))
      throw configError('minClusterSize must be a positive integer', minClusterSize);
    // Only the caller knows whether the radius is in the columns' units.
    if (
      this.#predictor.fitted.summary.settings?.options['standardize']?.by === 'standardize' &&
      this.#predictor.fitted.options['standardize'] === true
    )
      throwConfigError(
        "cutDistance has no unit, since the columns were standardized by default\nfit with standardize: false for the columns' units, or with standardize: true for standard deviations",
      );
    const { floats, integers } = createTensorLookup(this.#predictor.fitted.tensors);
    const tree = { ends: integers('ends'), heights: floats('heights') };
    const rangeFactor = Number(this.#predictor.fitted.facts['rangeFactor'] ?? 1);
    return cutTree(tree, rangeFactor * cutDistance, minClusterSize);
  }

  /** With `handleInvalid: 'null'`, a row that the model cannot read gets null. */
  predict<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    checks: WithNulls,
  ): Promise<(number | null)[]>;
  /** For every row, the cluster that it would join if the hierarchy stayed as it is, or −1. */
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

  /** The labels of `predict`, with the strength of each row's membership. */
  async approximatePredict<R extends AnyRow>(
    X: Data<R>,
    checks: PredictOptions = {},
  ): Promise<{ readonly labels: number[]; readonly probabilities: number[] }> {
    const call = { probabilities: false, checks };
    const found = await withoutNulls('approximatePredict', checks, () =>
      this.#predictor.predictWith(X, call, readMemberships),
    );
    const [labels, probabilities]: [number[], number[]] = [[], []];
    const split = (row: number) => {
      labels.push(found[row]!.label);
      probabilities.push(found[row]!.strength);
    };
    await runCooperatively(forEachInSteps(found.length, cellCost, split), checks.signal);
    return { labels, probabilities };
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

export interface HDBSCANModel extends FittedModel {}
addFittedMembers(HDBSCANModel);
declareCalls(HDBSCANModel, { score: metadataKeys, predict: true, approximatePredict: true });

/**
 * Density-based clustering that needs neither a number of clusters nor a radius, and leaves out noise. Use it to explore
 * data whose clusters differ in shape and density.
 *
 * Main options: `minClusterSize`, `minSamples`, `clusterSelectionMethod`, `metric`.
 *
 * Manual: HDBSCAN, in `perpetuum/docs/reference/hdbscan.md`.
 * @example const labels = await new HDBSCAN({ minClusterSize: 5 }).fitPredict(X);
 */
export const HDBSCAN = defineUnsupervised<Clusterer<HDBSCANOptions, HDBSCANModel>>(
  hdbscan,
  HDBSCANModel,
  { name: 'HDBSCAN' },
);
export type HDBSCAN = InstanceType<typeof HDBSCAN>;
