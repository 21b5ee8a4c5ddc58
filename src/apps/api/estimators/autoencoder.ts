// Autoencoders: networks that compress each row to a short code of numbers.
//
//     const codes = await new Autoencoder({ hiddenLayerSizes: [64, 8, 64] }).fit(rows);
//     await codes.transform(rows);                                                  // 8 numbers for each row
// oxlint-disable typescript/no-unsafe-declaration-merging -- addFittedMembers adds the merged members
import { addFittedMembers, type FittedModel } from '../fitted/fitted-model.ts';
import { copyFloats } from '../../../base/lists.ts';
import { assert } from '../../../base/assert.ts';
import type { Metrics } from '../../../models/core/options/options.ts';
import type { Predictions } from '../../../models/core/predict/predictions.ts';
import { dnn } from '../../../models/nets/dnn.ts';
import type { FitOptions } from './estimator.ts';
import type { Fitted, FitSummary } from '../fitted/fitted.ts';
import { defineUnsupervised } from './estimator-factories.ts';
import type { Numbers } from '../inputs/matrix.ts';
import type { MLPOptions } from './predicting.ts';
import { Predictor } from '../fitted/predictor.ts';
import type { AnyRow, Data } from '../inputs/rows.ts';
import type { RowChecks } from '../fitted/strict.ts';
import type { Transformer } from './estimator-types.ts';
import { countIterations } from '../fitted/attributes.ts';
import { type AbortOptions } from '../options/abort-options.ts';
import { mapInSteps, cellCost, type Steps } from '../../../base/steps.ts';
import type { CheckedData, CheckedRow, FittedOn, Noted } from '../fitted/row-types.ts';
import { declareCalls } from '../calls/declare-calls.ts';
import { metadataKeys } from '../inputs/roles.ts';
import type { WithNulls } from '../options/predict-options.ts';
import { handleInvalidKeys } from '../options/handle-invalid.ts';

/** Copies the numbers of each row out of the host's memory. */
function copyCodes(predictions: Predictions): Steps<number[][]> {
  assert(predictions.kind === 'codes', 'an autoencoder turns rows into numbers');
  const { columns, values } = predictions;
  return mapInSteps(values.length / columns, cellCost * (1 + columns), (row) =>
    copyFloats(values, row * columns, columns),
  );
}

/**
 * A fitted `Autoencoder`. `transform` encodes rows, and `inverseTransform` reconstructs them.
 *
 * Manual: Neural networks, in `perpetuum/docs/reference/neural-networks.md`.
 */
export class AutoencoderModel {
  /** Results of the training: objective, metrics, convergence and notes. */
  readonly summary: FitSummary;
  readonly #predictor: Predictor<number[]>;

  constructor(fitted: Fitted, options: FitOptions) {
    this.summary = fitted.summary;
    const kind = { labels: 'none', read: copyCodes } as const;
    this.#predictor = new Predictor(this, fitted, options, kind);
  }

  /** With `handleInvalid: 'null'`, a row that the model cannot read gets null. */
  transform<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    options: WithNulls<AbortOptions>,
  ): Promise<(number[] | null)[]>;
  /** Encodes every row as its latent vector. @throws ERR_CONFIG when X lacks columns. */
  transform<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    options?: AbortOptions,
  ): Promise<number[][]>;
  transform<R extends AnyRow>(
    X: Data<R>,
    options: AbortOptions | WithNulls<AbortOptions> = {},
  ): Promise<(number[] | null)[]> {
    return this.#predictor.predict(X, options);
  }

  /** Encodes one row as its latent vector, synchronously in the caller's thread. */
  transformOne<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    row: CheckedRow<R, Columns> | ArrayLike<number>,
    checks?: RowChecks,
  ): readonly number[];
  transformOne<R extends AnyRow>(
    row: R | ArrayLike<number>,
    checks: RowChecks = {},
  ): readonly number[] {
    return this.#predictor.prepareRowModel(row, checks).predict(row) as readonly number[];
  }

  /** Reconstructs rows from their codes, with a number for each column. */
  inverseTransform(codes: Numbers, options: AbortOptions = {}): Promise<number[][]> {
    return this.#predictor.restore(codes, options);
  }

  /** Computes the reconstruction `loss`: 0 for a perfect reconstruction, and 0.5 for predicting the mean. */
  async score<R extends AnyRow>(X: Data<R>, options: AbortOptions = {}): Promise<Metrics> {
    return (await this.#predictor.evaluate(X, undefined, options)).metrics;
  }

  /** Number of iterations, epochs or boosting rounds of the fit. */
  get nIter(): number {
    return countIterations(this.#predictor.fitted);
  }
}

export interface AutoencoderModel extends FittedModel {}
addFittedMembers(AutoencoderModel);
declareCalls(AutoencoderModel, {
  transform: handleInvalidKeys,
  inverseTransform: {},
  score: metadataKeys,
});

/**
 * A neural network that encodes each row as a short latent vector, from which it reconstructs the row. Use it for
 * dimensionality reduction where `PCA` misses nonlinear structure.
 *
 * Main options: `hiddenLayerSizes`, `maxIter`, `learningRate`.
 *
 * Manual: Neural networks, in `perpetuum/docs/reference/neural-networks.md`.
 * @example const model = await new Autoencoder({ hiddenLayerSizes: [64, 8, 64] }).fit(rows);
 */
export const Autoencoder = defineUnsupervised<Transformer<MLPOptions, AutoencoderModel>>(
  dnn,
  AutoencoderModel,
  {
    name: 'Autoencoder',
    task: 'autoencoder',
  },
);
export type Autoencoder = InstanceType<typeof Autoencoder>;
