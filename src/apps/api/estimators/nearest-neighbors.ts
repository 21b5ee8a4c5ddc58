// Exact search for the most similar rows.
//
//     const index = await new NearestNeighbors({ metric: 'cosine' }).fit(embeddings);
//     const { indices } = index.kneighborsOne(query, { nNeighbors: 3 });
// oxlint-disable typescript/no-unsafe-declaration-merging -- addFittedMembers adds the merged members
import { configError } from '../../../base/errors.ts';
import type { TrainedModel } from '../../../models/core/model.ts';
import {
  createPointFinder,
  findNearestPoints,
  neighbourSearch,
  type NeighboursFacts,
} from '../../../models/neighbours/unsupervised.ts';
import { scanDensePoints } from '#node/models/core/predict/scan-points';
import { createTensorLookup } from '../../../models/store/tensors.ts';
import { cachePerModel } from '../fitted/attributes.ts';
import { addFittedMembers, type FittedModel } from '../fitted/fitted-model.ts';
import type { Fitted } from '../fitted/fitted.ts';
import { Predictor } from '../fitted/predictor.ts';
import type { RowChecks } from '../fitted/strict.ts';
import type { AnyRow, Data } from '../inputs/rows.ts';
import { toNamedTuple } from '../named-tuple.ts';
import type { FixedOptions } from '../options/fixed-options.ts';
import type { NaturalSettings } from '../options/option-values.ts';
import { defineUnsupervised } from './estimator-factories.ts';
import type { UnsupervisedEstimator } from './estimator-types.ts';
import { copyNumbers, type CommonOptions, type FitOptions } from './estimator.ts';
import type { AbortOptions } from '../options/abort-options.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { mapInSteps, cellCost } from '../../../base/steps.ts';
import type { CheckedRow, FittedOn, Noted } from '../fitted/row-types.ts';

/** Options of `NearestNeighbors`. */
export type NearestNeighborsOptions = CommonOptions &
  NaturalSettings<typeof neighbourSearch> &
  FixedOptions<'neighbour-search'>;

/** Options of `kneighbors`. A number is `nNeighbors`. */
export type NeighborsQuery = RowChecks & {
  /** Default: the model's. */
  readonly nNeighbors?: number;
};

/** Distances and indices of training rows, the nearest first; by name, or as a pair. */
export type Neighbors<List> = { distances: List; indices: List } & readonly [List, List];

const getFinder = cachePerModel(({ facts, tensors }) =>
  createPointFinder(facts as never, createTensorLookup(tensors), scanDensePoints),
);

/** Fitted rows, among which the nearest ones of a query are found. Ties go to the earlier row. */
export class NearestNeighborsModel {
  readonly #predictor: Predictor<number>;
  readonly #facts: NeighboursFacts;

  constructor(fitted: Fitted, options: FitOptions) {
    this.#facts = fitted.facts as NeighboursFacts;
    this.#predictor = new Predictor(this, fitted, options, { labels: 'none', read: copyNumbers });
  }

  /** The nearest training rows of every row. A training row finds itself. @throws ERR_CONFIG if there are fewer than `nNeighbors` */
  async kneighbors<R extends AnyRow>(
    X: Data<R>,
    query: (NeighborsQuery & AbortOptions) | number = {},
  ): Promise<Neighbors<number[][]>> {
    if (typeof X !== 'object' || X === null)
      throw configError('kneighbors needs the rows whose neighbours it finds', X);
    const { kept, checks } = this.#resolveQuery(query);
    const lists = await this.#predictor.mapParts(X, checks, async (session, trained, data) => {
      const read = await findNearestPoints(session, trained as TrainedModel<NeighboursFacts>, {
        data,
        kept,
      });
      return runCooperatively(mapInSteps(data.rows, 2 * cellCost * kept, read), session.signal);
    });
    const pick = (name: 'distances' | 'indices') =>
      runCooperatively(
        mapInSteps(lists.length, cellCost, (row) => lists[row]![name]),
        (checks as AbortOptions).signal,
      );
    return toNamedTuple({ distances: await pick('distances'), indices: await pick('indices') });
  }

  /** `kneighbors` for one row, computed synchronously in the caller's thread. */
  kneighborsOne<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    row: CheckedRow<R, Columns> | ArrayLike<number>,
    query?: NeighborsQuery | number,
  ): Neighbors<number[]>;
  kneighborsOne<R extends AnyRow>(
    row: R | ArrayLike<number>,
    query: NeighborsQuery | number = {},
  ): Neighbors<number[]> {
    const { kept, checks } = this.#resolveQuery(query);
    const find = getFinder(this.#predictor.fitted);
    return toNamedTuple(find(this.#predictor.encodeRow(row, checks), kept));
  }

  #resolveQuery(query: NeighborsQuery | number) {
    const { nNeighbors: kept = this.#facts.neighbours, ...checks } =
      typeof query === 'number' ? { nNeighbors: query } : query;
    const max = Math.min(this.#facts.rows, neighbourSearch.table.nNeighbors.maximum!);
    if (Number.isInteger(kept) && kept >= 1 && kept <= max) return { kept, checks };
    throw configError(`nNeighbors must be an integer from 1 to ${max} here`, kept);
  }

  /** Number of training rows. */
  get nSamplesFit(): number {
    return this.#facts.rows;
  }
}

export interface NearestNeighborsModel extends FittedModel {}
addFittedMembers(NearestNeighborsModel);

/**
 * Nearest neighbour search without labels, by the Euclidean, Manhattan or cosine distance.
 * @example const { distances, indices } = await (await new NearestNeighbors({ nNeighbors: 3 }).fit(X)).kneighbors(X);
 */
export const NearestNeighbors = defineUnsupervised<
  UnsupervisedEstimator<NearestNeighborsOptions, NearestNeighborsModel>
>(neighbourSearch, NearestNeighborsModel, { name: 'NearestNeighbors' });
export type NearestNeighbors = InstanceType<typeof NearestNeighbors>;
