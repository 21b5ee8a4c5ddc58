// Soft clusters and densities.
//
//     const model = await new GaussianMixture({ nComponents: 3 }).fit(rows);
//     const shares = await model.predictProba(rows);
// oxlint-disable typescript/no-unsafe-declaration-merging -- addFittedMembers adds the merged members
import { assert } from '../../../base/assert.ts';
import { configError } from '../../../base/errors.ts';
import { copyFloats, maxBy, sumBy } from '../../../base/lists.ts';
import { drawIndex } from '../../../base/prng.ts';
import { addOffsets } from '../../../data/offsets/saved.ts';
import type { ClassPredictions, Predictions } from '../../../models/core/predict/predictions.ts';
import {
  createMixtureScorer,
  drawDeviation,
  gaussianMixture,
  invertFactor,
  isFull,
  squareFactor,
  type MixtureFacts,
} from '../../../models/mixture/model.ts';
import { createTensorLookup } from '../../../models/store/tensors.ts';
import type { Dataset } from '../datasets.ts';
import { resolveDatasetOptions } from '../options/dataset-options.ts';
import { toNamedTuple } from '../named-tuple.ts';
import { cachePerModel } from '../fitted/attributes.ts';
import { addFittedMembers, type FittedModel } from '../fitted/fitted-model.ts';
import type { Fitted } from '../fitted/fitted.ts';
import { Predictor } from '../fitted/predictor.ts';
import type { RowChecks } from '../fitted/strict.ts';
import { splitRows } from '../inputs/matrix.ts';
import type { AnyRow, Data } from '../inputs/rows.ts';
import type { Explanation } from '../../../models/explain/explanation.ts';
import type { FixedOptions } from '../options/fixed-options.ts';
import type { NaturalSettings } from '../options/option-values.ts';
import type { AnyPredictOptions, WithNulls, PredictOptions } from '../options/predict-options.ts';
import { rejectUnknownOptions } from '../options/resolve-options.ts';
import { defineUnsupervised } from './estimator-factories.ts';
import type { Clusterer } from './estimator-types.ts';
import type { CommonOptions, FitOptions } from './estimator.ts';
import { type AbortOptions } from '../options/abort-options.ts';
import { mapInSteps, cellCost, type Steps } from '../../../base/steps.ts';
import type { CheckedData, CheckedRow, FittedOn, Noted } from '../fitted/row-types.ts';
import { declareCalls } from '../calls/declare-calls.ts';
import { metadataKeys } from '../inputs/roles.ts';

/** Options of `GaussianMixture`. */
export type GaussianMixtureOptions = CommonOptions &
  NaturalSettings<typeof gaussianMixture> &
  FixedOptions<'gaussian-mixture'>;

/** The result of `GaussianMixtureModel.score`. */
export type MixtureScores = {
  /** The mean of `scoreSamples`. */
  readonly logLikelihood: number;
  /** Akaike's information criterion; lower is better. */
  readonly aic: number;
  /** The Bayesian information criterion; lower is better. */
  readonly bic: number;
};

const createReader =
  <T>(read: (found: ClassPredictions, row: number) => T) =>
  (found: Predictions): Steps<T[]> => {
    assert(found.kind === 'classes', 'the model predicts components');
    return mapInSteps(found.best.length, cellCost * found.classes.length, (row) =>
      read(found, row),
    );
  };

const getScorer = cachePerModel(({ facts, tensors }) =>
  createMixtureScorer(facts as never, createTensorLookup(tensors)),
);

/**
 * A fitted `GaussianMixture`. `predictProba` gives the probability of each component, and `scoreSamples` the log density
 * of each row.
 *
 * Manual: Gaussian mixtures, in `perpetuum/docs/reference/gaussian-mixtures.md`.
 */
export class GaussianMixtureModel {
  readonly #predictor: Predictor<number>;
  readonly #facts: MixtureFacts;

  constructor(fitted: Fitted, options: FitOptions) {
    this.#facts = fitted.facts as MixtureFacts;
    const read = createReader(({ best }, row) => best[row]!);
    this.#predictor = new Predictor(this, fitted, options, { labels: 'none', read });
  }

  /** With `handleInvalid: 'null'`, a row that the model cannot read gets null. */
  predict<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    checks: WithNulls,
  ): Promise<(number | null)[]>;
  /** The likeliest component of every row, from 0. */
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

  /** With `handleInvalid: 'null'`, a row that the model cannot read gets null. */
  predictProba<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    checks: WithNulls,
  ): Promise<(number[] | null)[]>;
  /** For every row, the probability of each component. */
  predictProba<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    checks?: PredictOptions,
  ): Promise<number[][]>;
  predictProba<R extends AnyRow>(
    X: Data<R>,
    checks: AnyPredictOptions = {},
  ): Promise<(number[] | null)[]> {
    const read = createReader(({ probabilities, classes: { length } }, row) =>
      copyFloats(probabilities!, row * length, length),
    );
    return this.#predictor.predictWith(X, { probabilities: true, checks }, read);
  }

  /** With `handleInvalid: 'null'`, a row that the model cannot read gets null. */
  scoreSamples<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    checks: WithNulls,
  ): Promise<(number | null)[]>;
  /** The log density of every row. The lower, the more unusual the row. */
  scoreSamples<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    checks?: PredictOptions,
  ): Promise<number[]>;
  scoreSamples<R extends AnyRow>(
    X: Data<R>,
    checks: AnyPredictOptions = {},
  ): Promise<(number | null)[]> {
    const read = createReader(({ beside }, row) => Number(beside![0]!.of(row)));
    return this.#predictor.predictWith(X, { probabilities: false, checks }, read);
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

  /** `predictProba` for one row, computed synchronously in the caller's thread. */
  predictProbaOne<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    row: CheckedRow<R, Columns> | ArrayLike<number>,
    checks?: RowChecks,
  ): number[];
  predictProbaOne<R extends AnyRow>(row: R | ArrayLike<number>, checks: RowChecks = {}): number[] {
    return this.#predictor.prepareRowModel(row, checks).predictProba(row);
  }

  /** `scoreSamples` for one row, computed synchronously in the caller's thread. */
  scoreSampleOne<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    row: CheckedRow<R, Columns> | ArrayLike<number>,
    checks?: RowChecks,
  ): number;
  scoreSampleOne<R extends AnyRow>(row: R | ArrayLike<number>, checks: RowChecks = {}): number {
    const scores = getScorer(this.#predictor.fitted)(this.#predictor.encodeRow(row, checks));
    const highest = maxBy(scores);
    return highest + Math.log(sumBy(scores, (score) => Math.exp(score - highest)));
  }

  /** The mean log-likelihood of the rows, and both information criteria. */
  async score<R extends AnyRow>(X: Data<R>, options: AbortOptions = {}): Promise<MixtureScores> {
    return (await this.#predictor.evaluate(X, undefined, options)).metrics as MixtureScores;
  }

  /** The `aic` of `score`. */
  async aic<R extends AnyRow>(X: Data<R>, options: AbortOptions = {}): Promise<number> {
    return (await this.score(X, options)).aic;
  }

  /** The `bic` of `score`, by which to choose `nComponents`. */
  async bic<R extends AnyRow>(X: Data<R>, options: AbortOptions = {}): Promise<number> {
    return (await this.score(X, options)).bic;
  }

  /** Describes each component: its mean in the columns' units, and its size in `X` or in the training data. */
  explain<R extends AnyRow>(X?: Data<R>, options: AbortOptions = {}): Promise<Explanation> {
    return this.#predictor.explain(X, options);
  }

  /** The weight of each component; they sum to 1. */
  get weights(): number[] {
    return [...this.#facts.mixingWeights];
  }

  /** The mean of each component, with a number for each of `columns`. */
  get means(): number[][] {
    const [{ features }, { offsets }] = [this.#facts, this.#predictor];
    const means = addOffsets(this.#predictor.findFloatTensor('means'), features, offsets);
    return splitRows(means, features).map((mean) => Array.from(mean));
  }

  /** The covariance matrix of each component, whatever its `covarianceType`. */
  get covariances(): number[][][] {
    return this.#listMatrices(invertFactor, -2);
  }

  /** The inverses of `covariances`. */
  get precisions(): number[][][] {
    return this.#listMatrices(squareFactor, 2);
  }

  #listFactors(): Float32Array[] {
    const { features: d, covarianceType: type } = this.#facts;
    return splitRows(this.#predictor.findFloatTensor('factors'), isFull(type) ? d * d : d);
  }

  /** `fromFull` converts a full factor, and a diagonal one is raised to `power`. */
  #listMatrices(fromFull: typeof invertFactor, power: number): number[][][] {
    const { features: d, covarianceType: type } = this.#facts;
    return this.#listFactors().map((factor) =>
      isFull(type)
        ? fromFull(factor, d)
        : Array.from(factor, (w, j) => new Array<number>(d).fill(0).with(j, w ** power)),
    );
  }

  /** Draws rows from the mixture, with a number for each of `columns`. `y` is the component of each. The default seed is 1. */
  sample(nSamples = 1, options: { readonly randomState?: number } = {}): Dataset {
    const { features: d, mixingWeights } = this.#facts;
    if (typeof nSamples !== 'number' || typeof options !== 'object')
      throw configError('sample takes a number of rows, and then { randomState }', [
        nSamples,
        options,
      ]);
    rejectUnknownOptions('sample', options, { randomState: true });
    const { prng } = resolveDatasetOptions(
      'sample',
      { ...options, nSamples },
      { nSamples, nFeatures: d },
    );
    const [weights, means, factors] = [
      Float64Array.from(mixingWeights),
      this.means,
      this.#listFactors(),
    ];
    const y = Array.from({ length: nSamples }, () => drawIndex(prng, weights));
    const X = y.map((k) => drawDeviation(prng, factors[k]!, d).map((x, j) => means[k]![j]! + x));
    return toNamedTuple({ X, y });
  }

  /** Names of the features of `means`, such as `age` or `city=Paris`. Empty if fitted to a matrix. */
  get columns(): readonly string[] {
    return this.#predictor.columns;
  }

  /** True if the last iteration changed the mean log-likelihood by at most `tol`. */
  get converged(): boolean {
    return this.summary.converged === true;
  }

  /** The mean log-likelihood of the training rows before the last iteration. */
  get lowerBound(): number {
    return -this.summary.objective;
  }

  /** Number of iterations of the best run. */
  get nIter(): number {
    return this.summary.nIter;
  }
}

export interface GaussianMixtureModel extends FittedModel {}
addFittedMembers(GaussianMixtureModel);

declareCalls(GaussianMixtureModel, {
  score: metadataKeys,
  aic: {},
  bic: {},
  explain: {},
  predict: true,
  predictProba: true,
  scoreSamples: true,
});

/**
 * A mixture of normal distributions. Use it for elliptical or overlapping clusters, when you need the probability of each
 * cluster, or a density for the rows.
 *
 * Main options: `nComponents`, `covarianceType`, `nInit`.
 *
 * Manual: Gaussian mixtures, in `perpetuum/docs/reference/gaussian-mixtures.md`.
 * @example const model = await new GaussianMixture({ nComponents: 3 }).fit(rows);
 */
export const GaussianMixture = defineUnsupervised<
  Clusterer<GaussianMixtureOptions, GaussianMixtureModel>
>(gaussianMixture, GaussianMixtureModel, { name: 'GaussianMixture' });
export type GaussianMixture = InstanceType<typeof GaussianMixture>;
