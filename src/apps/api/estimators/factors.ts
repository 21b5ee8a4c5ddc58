// Models that represent each row by a few numbers.
//
//     const model = await new PCA({ nComponents: 2 }).fit(rows); // objects, arrays, typed arrays
//     const scores = await model.transform(rows);                   // two numbers a row
// oxlint-disable typescript/no-unsafe-declaration-merging -- addFittedMembers adds the merged members
import { addFittedMembers, type FittedModel } from '../fitted/fitted-model.ts';
import type { Metrics } from '../../../models/core/options/options.ts';
import { sumOuterProducts } from '#node/models/core/predict/outer-products';
import { dml } from '../../../models/factors/dml/model.ts';
import { sparseCoding } from '../../../models/factors/dictionary/model.ts';
import { nmf } from '../../../models/factors/nmf/model.ts';
import {
  createDensityScorer,
  isSingular,
  pca,
  raiseCovariance,
  truncatedSvd,
  type PcaFacts,
} from '../../../models/factors/pca/model.ts';
import { createRowExpander } from '../../../models/explain/raw-scores.ts';
import { createTensorLookup } from '../../../models/store/tensors.ts';
import { createEstimatorClass } from './estimator-class.ts';
import { copyCodes, type CommonOptions, type FitOptions } from './estimator.ts';
import { fitRows } from './fit-rows.ts';
import { nameOutputs } from '../fitted/fitted-params.ts';
import type { Fitted, FitSummary } from '../fitted/fitted.ts';
import { defineUnsupervised } from './estimator-factories.ts';
import type { SupervisedTransformer, Transformer } from './estimator-types.ts';
import type { InputData } from '../inputs/input-data.ts';
import type { LabelList } from '../inputs/labels.ts';
import { splitRows, toFloat32, type Numbers } from '../inputs/matrix.ts';
import { Predictor } from '../fitted/predictor.ts';
import { checkTarget, type AnyRow, type Data } from '../inputs/rows.ts';
import { declareNoOptions, resolveOptions } from '../options/resolve-options.ts';
import { resolveMetadata } from './fit-roles.ts';
import type { MetadataOptions } from '../inputs/row-values.ts';
import { metadataKeys } from '../inputs/roles.ts';
import type { NaturalSettings } from '../options/option-values.ts';
import { fitAndApply } from './fit-and-apply.ts';
import { countIterations, throwMissingMember } from '../fitted/attributes.ts';
import { addOffsets } from '../../../data/offsets/saved.ts';
import type { AnyPredictOptions, WithNulls, PredictOptions } from '../options/predict-options.ts';
import type { FixedOptions } from '../options/fixed-options.ts';
import { type AbortOptions } from '../options/abort-options.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { mapInSteps, cellCost } from '../../../base/steps.ts';
import type { CheckedData, CheckedRow, FittedOn, Noted } from '../fitted/row-types.ts';
import { handleInvalidKeys } from '../options/handle-invalid.ts';
import { declareCalls } from '../calls/declare-calls.ts';

/** Options of `MetricLearning`. */
export type MetricLearningOptions = CommonOptions & NaturalSettings<typeof dml>;
/** Options of `NMF`. */
export type NMFOptions = CommonOptions & NaturalSettings<typeof nmf> & FixedOptions<'nmf'>;
/** Options of `DictionaryLearning`. */
export type DictionaryLearningOptions = CommonOptions &
  NaturalSettings<typeof sparseCoding> &
  FixedOptions<'sparse-coding'>;
/** Options of `PCA`. */
export type PCAOptions = CommonOptions & NaturalSettings<typeof pca> & FixedOptions<'pca'>;
/** Options of `TruncatedSVD`. */
export type TruncatedSVDOptions = CommonOptions &
  NaturalSettings<typeof truncatedSvd> &
  FixedOptions<'truncated-svd'>;

/**
 * A fitted decomposition, such as `PCA` or `NMF`, or a learned metric. `transform` maps rows to their embeddings, and
 * `components` has the directions.
 *
 * Manual: Decomposition, in `perpetuum/docs/reference/decomposition.md`.
 */
export class FactorModel {
  /** Results of the training: objective, metrics, convergence and notes. */
  readonly summary: FitSummary;
  readonly #predictor: Predictor<Float32Array>;

  constructor(fitted: Fitted, options: FitOptions) {
    this.summary = fitted.summary;
    this.#predictor = new Predictor(this, fitted, options, {
      labels: 'none',
      read: copyCodes,
    });
  }

  /** The principal axes, NMF components, dictionary atoms, or rows of a learned metric. Each has one number per column. */
  get components(): Float32Array[] {
    const { facts } = this.#predictor.fitted;
    return splitRows(this.#predictor.findFloatTensor(this.#predictor.factors), facts.features);
  }

  /** Number of components. */
  get nComponents(): number {
    return this.components.length;
  }

  /** The variance along each component. @throws ERR_CONFIG unless this is a PCA or a truncated SVD */
  get explainedVariance(): number[] {
    return [...this.#readPca('explainedVariance').variances];
  }

  /** Each component's share of the total variance. @throws ERR_CONFIG unless this is a PCA or a truncated SVD */
  get explainedVarianceRatio(): number[] {
    return [...this.#readPca('explainedVarianceRatio').shares];
  }

  /** The singular values of the training data, which PCA centers. @throws ERR_CONFIG unless this is a PCA or a truncated SVD */
  get singularValues(): number[] {
    const { variances, rows, singularValues } = this.#readPca('singularValues');
    if (singularValues !== undefined) return [...singularValues];
    if (rows !== undefined) return variances.map((variance) => Math.sqrt(variance * (rows - 1)));
    const remedy = 'it was saved without its row count; use explainedVariance, or fit it again';
    return throwMissingMember(this.#predictor.fitted, 'singularValues', remedy);
  }

  /** The training mean of each column. @throws ERR_CONFIG unless this is a PCA */
  get mean(): number[] {
    const { features } = this.#readPca('mean', true);
    return Array.from(
      addOffsets(this.#predictor.findFloatTensor('means'), features, this.#predictor.offsets),
    );
  }

  /** The mean variance along the directions that the components leave out; 0 if there are none. @throws ERR_CONFIG unless this is a PCA */
  get noiseVariance(): number {
    const { features, nComponents, rows = Infinity } = this.#readPca('noiseVariance', true);
    const others = Math.min(features, rows) - nComponents;
    // The objective is the remaining variance, without Bessel's correction.
    return others > 0 ? this.summary.objective / (1 - 1 / rows) / others : 0;
  }

  /** The covariance matrix of `columns` that the components and `noiseVariance` imply. @throws ERR_CONFIG unless this is a PCA */
  getCovariance(): number[][] {
    return raiseCovariance(this.#readDistribution('getCovariance', false), 1, sumOuterProducts);
  }

  /** The inverse of `getCovariance`. @throws ERR_CONFIG unless this is a PCA with variance in every direction */
  getPrecision(): number[][] {
    return raiseCovariance(this.#readDistribution('getPrecision', true), -1, sumOuterProducts);
  }

  /** With `handleInvalid: 'null'`, a row that the model cannot read gets null. */
  scoreSamples<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    checks: WithNulls,
  ): Promise<(number | null)[]>;
  /**
   * The log density of every row under probabilistic PCA. The lower, the more unusual the row; on a test set, the best
   * `nComponents` has the highest mean. @throws ERR_CONFIG as `getPrecision` does
   */
  scoreSamples<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    checks?: PredictOptions,
  ): Promise<number[]>;
  async scoreSamples<R extends AnyRow>(
    X: Data<R>,
    checks: AnyPredictOptions = {},
  ): Promise<(number | null)[]> {
    const score = createDensityScorer(this.#readDistribution('scoreSamples', true));
    const expand = createRowExpander(this.#predictor.fitted.facts);
    return this.#predictor.mapRows(X, checks, (row) => score(expand(row)));
  }

  #readDistribution(member: string, needsInverse: boolean) {
    const [{ variances }, { fitted }] = [this.#readPca(member, true), this.#predictor];
    const tensors = createTensorLookup(fitted.tensors);
    const distribution = { variances, noiseVariance: this.noiseVariance, tensors };
    if (!needsInverse || !isSingular(distribution)) return distribution;
    return throwMissingMember(fitted, member, 'a direction has no variance; lower nComponents');
  }

  /** ‖X − W H‖ of the training rows, or the root of twice their divergence. @throws ERR_CONFIG unless this is an NMF without `lambda` */
  get reconstructionErr(): number {
    const { fitted } = this.#predictor;
    if (fitted.model === nmf.name && !fitted.facts['lambda'])
      return Math.sqrt(2 * Math.max(0, this.summary.objective));
    return throwMissingMember(
      fitted,
      'reconstructionErr',
      'it is for NMF without lambda; use score(X)',
    );
  }

  #readPca(member: string, needsCentering = false): PcaFacts {
    const { fitted } = this.#predictor;
    if (fitted.model === pca.name || (fitted.model === truncatedSvd.name && !needsCentering))
      return fitted.facts as PcaFacts;
    return throwMissingMember(
      fitted,
      member,
      'it is for PCA; use components, or score(X) for the reconstruction error',
    );
  }

  /** Names for the columns of `transform`, such as `pca0` and `pca1`. */
  getFeatureNamesOut(): string[] {
    return nameOutputs(this, this.nComponents);
  }

  /** Number of iterations, epochs or boosting rounds of the fit. */
  get nIter(): number {
    return countIterations(this.#predictor.fitted);
  }

  /** Names of the features of `components`, such as `age` or `city=Paris`. Empty if fitted to a matrix. */
  get columns(): readonly string[] {
    return this.#predictor.columns;
  }

  /** With `handleInvalid: 'null'`, a row that the model cannot read gets null. */
  transform<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    options: WithNulls<AbortOptions>,
  ): Promise<(Float32Array | null)[]>;
  /** Encodes each row as one number per factor. @throws ERR_CONFIG when X lacks columns */
  transform<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    options?: AbortOptions,
  ): Promise<Float32Array[]>;
  transform<R extends AnyRow>(
    X: Data<R>,
    options: AbortOptions | WithNulls<AbortOptions> = {},
  ): Promise<(Float32Array | null)[]> {
    return this.#predictor.predict(X, options);
  }

  /** Encodes one row synchronously, in the caller's thread. */
  transformOne<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    row: CheckedRow<R, Columns> | ArrayLike<number>,
  ): Float32Array;
  transformOne<R extends AnyRow>(row: R | ArrayLike<number>): Float32Array {
    return Float32Array.from(this.#predictor.prepareRowModel(row, {}).predict(row) as number[]);
  }

  /**
   * Approximately reconstructs rows from their codes, with a number for each of `columns`.
   * @throws ERR_CONFIG for a learned distance, which cannot be inverted
   */
  inverseTransform(
    codes: Numbers,
    options: AbortOptions & { readonly dtype: 'float64' },
  ): Promise<Float64Array[]>;
  /** The default, float32, rounds a column that is far from zero. */
  inverseTransform(
    codes: Numbers,
    options?: AbortOptions & { readonly dtype?: 'float32' },
  ): Promise<Float32Array[]>;
  async inverseTransform(
    codes: Numbers,
    options?: AbortOptions & { readonly dtype?: string },
  ): Promise<(Float32Array | Float64Array)[]> {
    const { dtype, signal } =
      resolveOptions('inverseTransform', options, { dtype: true, signal: true }) ?? {};
    const rows = await this.#predictor.restore(codes, { signal });
    const convert = (i: number) =>
      dtype === 'float64' ? Float64Array.from(rows[i]!) : toFloat32(rows[i]!);
    return runCooperatively(mapInSteps(rows.length, cellCost * this.nFeaturesIn, convert), signal);
  }

  /** Evaluates the reconstruction error, like `perpetuum evaluate`. A learned distance needs the labels y. */
  async score<R extends AnyRow>(
    X: Data<R>,
    y?: string | LabelList,
    options: AbortOptions = {},
  ): Promise<Metrics> {
    return (await this.#predictor.evaluate(X, y, options)).metrics;
  }
}

export interface FactorModel extends FittedModel {}
addFittedMembers(FactorModel);
declareNoOptions(FactorModel, ['transformOne']);
declareCalls(FactorModel, {
  transform: handleInvalidKeys,
  score: metadataKeys,
  scoreSamples: true,
  inverseTransform: true,
});

/**
 * Principal component analysis: projects rows onto the directions of greatest variance. Use it to reduce many correlated
 * numeric columns to a few, for a plot or as input to another model.
 *
 * Main options: `nComponents`, `whiten`, `standardize`.
 *
 * Manual: Decomposition, in `perpetuum/docs/reference/decomposition.md`.
 * @example const model = await new PCA({ nComponents: 2 }).fit(rows);
 */
export const PCA = defineUnsupervised<Transformer<PCAOptions, FactorModel>>(pca, FactorModel, {
  name: 'PCA',
});
export type PCA = InstanceType<typeof PCA>;

/**
 * Truncated singular value decomposition: PCA without centering. Use it to reduce word counts or other sparse matrices,
 * as in latent semantic analysis.
 *
 * Main options: `nComponents`.
 *
 * Manual: Decomposition, in `perpetuum/docs/reference/decomposition.md`.
 * @example const codes = await new TruncatedSVD({ nComponents: 2 }).fitTransform(X);
 */
export const TruncatedSVD = defineUnsupervised<Transformer<TruncatedSVDOptions, FactorModel>>(
  truncatedSvd,
  FactorModel,
  { name: 'TruncatedSVD' },
);
export type TruncatedSVD = InstanceType<typeof TruncatedSVD>;

/**
 * Non-negative matrix factorization: represents each row as a sum of non-negative parts. Use it for counts, spectra or
 * pixels, when the components should be easy to interpret.
 *
 * Main options: `nComponents`, `betaLoss`, `lambda`, `l1Ratio`.
 *
 * Manual: Decomposition, in `perpetuum/docs/reference/decomposition.md`.
 * @example const model = await new NMF({ nComponents: 10 }).fit(rows);
 */
export const NMF = defineUnsupervised<Transformer<NMFOptions, FactorModel>>(nmf, FactorModel, {
  name: 'NMF',
});
export type NMF = InstanceType<typeof NMF>;

/**
 * Dictionary learning: represents each row as a sparse combination of learned atoms. Use it for sparse codes of signals
 * or image patches.
 *
 * Main options: `nComponents`, `alpha`, `transformAlgorithm`.
 *
 * Manual: Decomposition, in `perpetuum/docs/reference/decomposition.md`.
 * @example const model = await new DictionaryLearning().fit(rows);
 */
export const DictionaryLearning = defineUnsupervised<
  Transformer<DictionaryLearningOptions, FactorModel>
>(sparseCoding, FactorModel, { name: 'DictionaryLearning' });
export type DictionaryLearning = InstanceType<typeof DictionaryLearning>;

/**
 * Distance metric learning: a linear map that moves rows of the same class close together. Use it before a nearest
 * neighbour search or a clustering, when you have labels that say which rows are similar.
 *
 * Main options: `nComponents`, `margin`, `pairs`.
 *
 * Manual: Decomposition, in `perpetuum/docs/reference/decomposition.md`.
 * @example const model = await new MetricLearning({ nComponents: 2 }).fit(flowers, 'species');
 */
export const MetricLearning = createEstimatorClass<
  SupervisedTransformer<MetricLearningOptions, FactorModel>
>(
  dml,
  { name: 'MetricLearning' },
  {
    createMembers(options: FitOptions, check) {
      async function fit(X: InputData['X'], y?: InputData['y'], call?: MetadataOptions) {
        checkTarget(y);
        check(call, metadataKeys);
        const roles = resolveMetadata(call);
        return new FactorModel(await fitRows(dml, options, { X, y, roles }, 'class'), options);
      }
      return { fit, fitTransform: fitAndApply(fit, 'transform', options) };
    },
    open: (fitted) => new FactorModel(fitted, {}),
  },
);
export type MetricLearning = InstanceType<typeof MetricLearning>;
