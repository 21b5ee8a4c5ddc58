// A map of the rows in a few dimensions.
//
//     const { embedding } = await new UMAP({ metric: 'cosine' }).fit(vectors); // two numbers a row
// oxlint-disable typescript/no-unsafe-declaration-merging -- addFittedMembers adds the merged members
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { runTable } from '../../../models/core/options/run-options.ts';
import { createTensorLookup } from '../../../models/store/tensors.ts';
import { createPlacer, umap, type UmapFacts } from '../../../models/umap/model.ts';
import { cachePerModel } from '../fitted/attributes.ts';
import { addFittedMembers, type FittedModel } from '../fitted/fitted-model.ts';
import { nameOutputs } from '../fitted/fitted-params.ts';
import { readFloatTensor, type Fitted } from '../fitted/fitted.ts';
import { PointQueries } from '../fitted/point-queries.ts';
import { Predictor } from '../fitted/predictor.ts';
import type { CheckedData, CheckedRow, FittedOn, Noted } from '../fitted/row-types.ts';
import { splitRows } from '../inputs/matrix.ts';
import type { AnyRow, Data } from '../inputs/rows.ts';
import { type AbortOptions } from '../options/abort-options.ts';
import type { FixedOptions } from '../options/fixed-options.ts';
import type { NaturalSettings } from '../options/option-values.ts';
import { declareNoOptions } from '../options/resolve-options.ts';
import { defineUnsupervised } from './estimator-factories.ts';
import type { Transformer } from './estimator-types.ts';
import { copyCodes, type CommonOptions, type FitOptions } from './estimator.ts';
import { trainingCodes } from './fit-and-apply.ts';
import { declareCalls } from '../calls/declare-calls.ts';
import { metadataKeys } from '../inputs/roles.ts';
import type { WithNulls } from '../options/predict-options.ts';
import { handleInvalidKeys } from '../options/handle-invalid.ts';

/** Options of `UMAP`. With a `randomState`, the default `consistency` is `bsp`, so that the result is reproducible. */
export type UMAPOptions = CommonOptions &
  NaturalSettings<typeof umap> &
  FixedOptions<'umap'> & {
    /** The same as `maxIter`: the number of epochs. Default: 500 up to 10,000 rows, falling to 200 at 25,000. */
    readonly nEpochs?: number;
  };

const readEmbedding = cachePerModel((fitted) =>
  splitRows(readFloatTensor(fitted, 'embedding')!.slice(), fitted.facts['nComponents'] as number),
);

const getPlacer = cachePerModel(({ facts, tensors }) =>
  createPlacer(facts as never, createTensorLookup(tensors)),
);

/**
 * A fitted `UMAP`. `embedding` has the places of the training rows. The model keeps these rows, so `transform` can place
 * new ones among them.
 *
 * Manual: UMAP, in `perpetuum/docs/reference/umap.md`.
 */
export class UMAPModel {
  readonly #predictor: Predictor<Float32Array>;
  readonly #queries: PointQueries;
  readonly #facts: UmapFacts;

  constructor(fitted: Fitted, options: FitOptions) {
    this.#predictor = new Predictor(this, fitted, options, { labels: 'none', read: copyCodes });
    this.#queries = new PointQueries(this.#predictor);
    this.#facts = fitted.facts as UmapFacts;
    trainingCodes.set(this, (signal) => {
      const [values, columns] = [readFloatTensor(fitted, 'embedding')!, this.#facts.nComponents];
      return runCooperatively(copyCodes({ kind: 'codes', name: '', columns, values }), signal);
    });
  }

  /** The place of each training row. */
  get embedding(): Float32Array[] {
    return readEmbedding(this.#predictor.fitted);
  }

  /** Number of dimensions of the embedding. */
  get nComponents(): number {
    return this.#facts.nComponents;
  }

  /** `a` in the similarity 1 / (1 + a d^2b) of embedded rows. */
  get a(): number {
    return this.#facts.a;
  }

  /** `b` in that similarity. */
  get b(): number {
    return this.#facts.b;
  }

  /** Names for the columns of `transform`: `umap0`, `umap1`, … */
  getFeatureNamesOut(): string[] {
    return nameOutputs(this, this.nComponents);
  }

  /** With `handleInvalid: 'null'`, a row that the model cannot read gets null. */
  transform<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    X: CheckedData<R, Columns>,
    options: WithNulls<AbortOptions>,
  ): Promise<(Float32Array | null)[]>;
  /** The place of every row, which does not depend on the other rows of X. A training row gets its place in `embedding`, if the search finds it. */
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

  /** `transform` for one row, computed synchronously in the caller's thread. */
  transformOne<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    row: CheckedRow<R, Columns> | ArrayLike<number>,
  ): Float32Array;
  transformOne<R extends AnyRow>(row: R | ArrayLike<number>): Float32Array {
    const x = this.#predictor.encodeRow(row, {});
    const near = this.#queries.findOne(x, {
      k: Math.min(this.#facts.nNeighbors, this.#facts.rows),
    });
    return Float32Array.from(getPlacer(this.#predictor.fitted)(near));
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

  /** For `await using`: frees the WebAssembly memory in which an approximate model searches for single rows. */
  [Symbol.asyncDispose](): Promise<void> {
    return Promise.resolve(this.#queries.close());
  }
}

export interface UMAPModel extends FittedModel {}
addFittedMembers(UMAPModel);
declareNoOptions(UMAPModel, ['transformOne']);
declareCalls(UMAPModel, { transform: handleInvalidKeys, score: metadataKeys });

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
 * Uniform manifold approximation and projection: an embedding in a few dimensions that keeps neighbours together. Use it
 * to plot high-dimensional rows, or before a density-based clustering. With a `randomState`, the result is reproducible.
 *
 * Main options: `nNeighbors`, `minDist`, `nComponents`, `metric`.
 *
 * Manual: UMAP, in `perpetuum/docs/reference/umap.md`.
 * @example const points = await new UMAP({ metric: 'cosine', randomState: 42 }).fitTransform(vectors);
 */
export const UMAP = defineUnsupervised<Transformer<UMAPOptions, UMAPModel>>(umap, UMAPModel, {
  name: 'UMAP',
  options: { nEpochs: runTable.maxIter },
  counterparts: { maxIter: 'nEpochs' },
  toModelOptions,
});
export type UMAP = InstanceType<typeof UMAP>;
