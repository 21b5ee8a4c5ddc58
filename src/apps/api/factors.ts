// Models that represent each row by a few numbers.
//
//     const model = await new Pca({ components: 2 }).fit(rows);     // objects, arrays, typed arrays
//     const scores = await model.transform(rows);                   // two numbers a row
import { declareAsFloat32 } from './matrix-offsets.ts';
import { assert } from '../../base/assert.ts';
import type { Metrics, Settings } from '../../models/core/options.ts';
import type { Predictions } from '../../models/core/predictions.ts';
import { dml } from '../../models/factors/dml/model.ts';
import { sparseCoding } from '../../models/factors/dictionary/model.ts';
import { nmf } from '../../models/factors/nmf/model.ts';
import { pca } from '../../models/factors/pca/model.ts';
import { createEstimatorClass } from './estimator-class.ts';
import type { FitOptions } from './estimator.ts';
import { fitRows } from './fit-rows.ts';
import type { Fitted, FitSummary } from './fitted.ts';
import { defineUnsupervised, type FitLabelled } from './estimator-factories.ts';
import type { InputData } from './input-data.ts';
import type { LabelList } from './labels.ts';
import type { Numbers } from './matrix.ts';
import { Predictor } from './predictor.ts';
import { checkTarget, type AnyRow } from './rows.ts';

export type DmlFitOptions = FitOptions & Settings<typeof dml>;
export type NmfFitOptions = FitOptions & Settings<typeof nmf>;
export type SparseCodingFitOptions = FitOptions & Settings<typeof sparseCoding>;
export type PcaFitOptions = FitOptions & Settings<typeof pca>;

/** Splits a flat array into rows of `columns` numbers, without copying. */
function splitRows<Row extends Float32Array | Float64Array>(values: Row, columns: number): Row[] {
  return Array.from(
    { length: values.length / columns },
    (_, i) => values.subarray(i * columns, (i + 1) * columns) as Row,
  );
}

/** Copies the numbers of each row out of the host's memory. */
function copyCodes(predictions: Predictions): Float32Array[] {
  assert(predictions.kind === 'codes', 'the model turns rows into numbers');
  return splitRows(predictions.values.slice() as Float32Array, predictions.columns);
}

/** A fitted model. It is plain data. */
export class FactorModel {
  readonly summary: FitSummary;
  readonly #predictor: Predictor<Float32Array>;

  constructor(fitted: Fitted, options: FitOptions) {
    this.summary = fitted.summary;
    this.#predictor = new Predictor(this, fitted, options, {
      labels: 'none',
      read: copyCodes,
    });
  }

  /** The factors, such as principal components or NMF parts. Each has one number per column. */
  get factors(): Float32Array[] {
    const { facts } = this.#predictor.fitted;
    return splitRows(
      this.#predictor.findFloatTensor(this.#predictor.factors),
      facts['features'] as number,
    );
  }

  /** Names of the columns of `factors`: `age`, `city=Paris`. Empty if it was trained on rows of numbers. */
  get columns(): readonly string[] {
    return this.#predictor.columns;
  }

  /** Encodes each row as one number per factor. @throws ERR_CONFIG when X lacks columns */
  transform<R extends AnyRow>(X: Numbers | readonly R[]): Promise<Float32Array[]> {
    return this.#predictor.predict(X);
  }

  /**
   * Approximately reconstructs rows from their codes, with a number for each of `columns`. Float64 if a column is far from zero.
   * @throws ERR_CONFIG for a learned distance, which cannot be inverted
   */
  async inverseTransform(codes: Numbers): Promise<Float32Array[]> {
    return (await this.#predictor.restore(codes)).map(declareAsFloat32);
  }

  /** Evaluates the reconstruction error, like `perpetuum evaluate`. A learned distance needs the labels y. */
  async score<R extends AnyRow>(
    X: Numbers | readonly R[],
    y?: string | LabelList,
  ): Promise<Metrics> {
    return (await this.#predictor.evaluate(X, y)).metrics;
  }

  /** Saves the model like `perpetuum train --out`; `load` and the command line read it. */
  save(directory: string): Promise<void> {
    return this.#predictor.save(directory);
  }
}

/** Principal components: see docs/reference/factors.md. */
export const Pca = defineUnsupervised<PcaFitOptions, FactorModel>(pca, FactorModel);
export type Pca = InstanceType<typeof Pca>;

/** Non-negative factors: see docs/reference/factors.md. */
export const Nmf = defineUnsupervised<NmfFitOptions, FactorModel>(nmf, FactorModel);
export type Nmf = InstanceType<typeof Nmf>;

/** Dictionary learning: see docs/reference/factors.md. */
export const SparseCoding = defineUnsupervised<SparseCodingFitOptions, FactorModel>(
  sparseCoding,
  FactorModel,
);
export type SparseCoding = InstanceType<typeof SparseCoding>;

/** A learned distance: see docs/reference/factors.md. */
export const Dml = createEstimatorClass(
  dml,
  (params: DmlFitOptions) => {
    const fit: FitLabelled<LabelList, FactorModel> = async (
      X: InputData['X'],
      y?: InputData['y'],
    ) => {
      checkTarget(y);
      return new FactorModel(await fitRows(dml, params, { X, y }, 'class'), params);
    };
    return { fit };
  },
  { open: (fitted) => new FactorModel(fitted, {}) },
);
export type Dml = InstanceType<typeof Dml>;
