// A map of the rows in a few dimensions.
//
//     const { embedding } = await new UMAP({ metric: 'cosine' }).fit(vectors); // two numbers a row
// oxlint-disable typescript/no-unsafe-declaration-merging -- addFittedMembers adds the merged members
import { runTable } from '../../../models/core/options/run-options.ts';
import { umap } from '../../../models/umap/model.ts';
import { cachePerModel } from '../fitted/attributes.ts';
import { addFittedMembers, type FittedModel } from '../fitted/fitted-model.ts';
import { nameOutputs } from '../fitted/fitted-params.ts';
import { readFloatTensor, type Fitted } from '../fitted/fitted.ts';
import { Predictor } from '../fitted/predictor.ts';
import type { CheckedRow, FittedOn, Noted } from '../fitted/row-types.ts';
import { splitRows } from '../inputs/matrix.ts';
import type { AnyRow, Data } from '../inputs/rows.ts';
import { declareAbortable, type AbortOptions } from '../options/abort-options.ts';
import type { FixedOptions } from '../options/fixed-options.ts';
import type { NaturalSettings } from '../options/option-values.ts';
import { declareNoOptions } from '../options/resolve-options.ts';
import { defineUnsupervised } from './estimator-factories.ts';
import type { Transformer } from './estimator-types.ts';
import { copyCodes, type CommonOptions, type FitOptions } from './estimator.ts';

/** Options of `UMAP`. With a `randomState`, the default `consistency` is `bsp`, so that the result is reproducible. */
export type UMAPOptions = CommonOptions &
  NaturalSettings<typeof umap> &
  FixedOptions<'umap'> & {
    /** Number of epochs; the same as `maxIter`. Default: 500 up to 10,000 rows, falling to 200 at 25,000. */
    readonly nEpochs?: number;
  };

const readEmbedding = cachePerModel((fitted) =>
  splitRows(readFloatTensor(fitted, 'embedding')!.slice(), fitted.facts['components'] as number),
);

/** A fitted UMAP. It keeps its training rows, and places new rows among them. */
export class UMAPModel {
  readonly #predictor: Predictor<Float32Array>;

  constructor(fitted: Fitted, options: FitOptions) {
    this.#predictor = new Predictor(this, fitted, options, { labels: 'none', read: copyCodes });
  }

  /** The place of each training row. */
  get embedding(): Float32Array[] {
    return readEmbedding(this.#predictor.fitted);
  }

  /** Number of dimensions of the embedding. */
  get nComponents(): number {
    return this.#predictor.fitted.facts['components'] as number;
  }

  /** `a` in the similarity 1 / (1 + a d^2b) of embedded rows. */
  get a(): number {
    return this.#predictor.fitted.facts['a'] as number;
  }

  /** `b` in that similarity. */
  get b(): number {
    return this.#predictor.fitted.facts['b'] as number;
  }

  /** Names for the columns of `transform`: `umap0`, `umap1`, … */
  getFeatureNamesOut(): string[] {
    return nameOutputs(this, this.nComponents);
  }

  /** The place of every row, which does not depend on the other rows of X. A training row gets its place in `embedding`. */
  transform<R extends AnyRow>(X: Data<R>, options: AbortOptions = {}): Promise<Float32Array[]> {
    return this.#predictor.predict(X, options);
  }

  /** `transform` for one row, computed synchronously in the caller's thread. */
  transformOne<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    row: CheckedRow<R, Columns> | ArrayLike<number>,
  ): Float32Array;
  transformOne<R extends AnyRow>(row: R | ArrayLike<number>): Float32Array {
    return Float32Array.from(this.#predictor.prepareRowModel(row, {}).predict(row) as number[]);
  }

  /** The share of a row's `nNeighbors` nearest training rows that are also its nearest in the embedding, averaged over the rows. */
  async score<R extends AnyRow>(
    X: Data<R>,
    options: AbortOptions = {},
  ): Promise<{ readonly neighbourRecall: number }> {
    return (await this.#predictor.evaluate(X, undefined, options)).metrics as {
      readonly neighbourRecall: number;
    };
  }
}

export interface UMAPModel extends FittedModel {}
addFittedMembers(UMAPModel);
declareNoOptions(UMAPModel, ['transformOne']);
declareAbortable(UMAPModel, ['transform', 'score']);

function toModelOptions({ nEpochs, ...options }: UMAPOptions) {
  const { randomState, consistency, staleness, maxIter = nEpochs } = options;
  const isReproducible = randomState !== undefined && (consistency ?? staleness) === undefined;
  return {
    ...options,
    ...(maxIter !== undefined && { maxIter }),
    ...(isReproducible && { consistency: 'bsp' }),
  };
}

/**
 * Uniform manifold approximation and projection: an embedding in a few dimensions that keeps neighbours together.
 * @example const points = await new UMAP({ metric: 'cosine', randomState: 42 }).fitTransform(vectors);
 */
export const UMAP = defineUnsupervised<Transformer<UMAPOptions, UMAPModel>>(umap, UMAPModel, {
  name: 'UMAP',
  options: { nEpochs: runTable.maxIter },
  counterparts: { maxIter: 'nEpochs' },
  toModelOptions,
});
export type UMAP = InstanceType<typeof UMAP>;
