// Exact or approximate search for the most similar rows.
//
//     const index = await new NearestNeighbors({ metric: 'cosine', algorithm: 'approximate' }).fit(embeddings);
//     const { indices } = index.kneighborsOne(query, { nNeighbors: 3, filter: (row) => isPublic[row] });
// oxlint-disable typescript/no-unsafe-declaration-merging -- addFittedMembers adds the merged members
import { configError } from '../../../base/errors.ts';
import { neighbourSearch, type NeighboursFacts } from '../../../models/neighbours/unsupervised.ts';
import { addFittedMembers, type FittedModel } from '../fitted/fitted-model.ts';
import type { Fitted } from '../fitted/fitted.ts';
import { PointQueries, type CheckedQuery } from '../fitted/point-queries.ts';
import { Predictor } from '../fitted/predictor.ts';
import type { RowChecks } from '../fitted/strict.ts';
import { toPredicate, type RowFilter } from '../inputs/row-filter.ts';
import type { AnyData, AnyRow, Data } from '../inputs/rows.ts';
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
import { isOptionsObject, rejectUnknownOptions } from '../options/resolve-options.ts';
import { throwWithoutRemedy } from '../options/handle-invalid.ts';
import { declareCalls } from '../calls/declare-calls.ts';

/** Options of `NearestNeighbors`. */
export type NearestNeighborsOptions = CommonOptions &
  NaturalSettings<typeof neighbourSearch> &
  FixedOptions<'neighbour-search'>;

/** Options that all queries have. */
type QueryOptions = RowChecks & {
  /**
   * The training rows that may be returned: a function of a row's index, a list of indices, or a mask, which is a list
   * of booleans or a `Uint8Array`. Default: all.
   */
  readonly filter?: RowFilter;
  /** Candidates that an approximate search keeps. Default: the model's. */
  readonly efSearch?: number;
};

/** Options of `kneighbors`. A number is `nNeighbors`. */
export type NeighborsQuery = QueryOptions & {
  /** Default: the model's. */
  readonly nNeighbors?: number;
};

/** Options of `radiusNeighbors`. A number is `radius`. */
export type RadiusQuery = QueryOptions & {
  /** The largest distance that is returned. */
  readonly radius: number;
};

/** Distances and indices of training rows, the nearest first; by name, or as a pair. */
export type Neighbors<List> = { distances: List; indices: List } & readonly [List, List];

function checkCount(name: string, count: number, max: number, where = ''): void {
  if (!Number.isInteger(count) || count < 1 || count > max)
    throw configError(`${name} must be an integer from 1 to ${max}${where}`, count);
}

const queryKeys = { filter: true, efSearch: true, strict: true, copy: true, signal: true } as const;

/** A filter in a third argument would be ignored, and the query would return what it forbids. */
function refuseThirdArgument(count: number): void {
  const rule = 'a query takes its options in one object, as in { nNeighbors, filter }';
  if (count > 2) throw configError(rule, 'a third argument');
}

/** What a query asks for, and its other options. */
type Request = readonly [goal: CheckedQuery, options: QueryOptions & AbortOptions];

/**
 * The fitted rows of `NearestNeighbors`. `kneighbors` finds the nearest ones of each query, and `radiusNeighbors` those
 * within a distance. Ties go to the earlier row.
 *
 * Manual: Vector search, in `perpetuum/docs/guide/vector-search.md`.
 */
export class NearestNeighborsModel {
  readonly #predictor: Predictor<number>;
  readonly #queries: PointQueries;
  readonly #facts: NeighboursFacts;

  constructor(fitted: Fitted, options: FitOptions) {
    this.#facts = fitted.facts as NeighboursFacts;
    this.#predictor = new Predictor(this, fitted, options, { labels: 'none', read: copyNumbers });
    this.#queries = new PointQueries(this.#predictor);
  }

  /**
   * The nearest training rows of every row. A training row finds itself. A list is shorter if the `filter` allows fewer rows.
   * @throws ERR_CONFIG if there are fewer training rows than `nNeighbors`
   */
  async kneighbors<R extends AnyRow>(
    X: Data<R>,
    query: (NeighborsQuery & AbortOptions) | number = {},
  ): Promise<Neighbors<number[][]>> {
    if (typeof X !== 'object' || X === null)
      throw configError('kneighbors needs the rows whose neighbours it finds', X);
    refuseThirdArgument(arguments.length);
    return this.#findMany(X, this.#readCount(query));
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
    refuseThirdArgument(arguments.length);
    return this.#findOne(row, this.#readCount(query));
  }

  /** The training rows within a radius of every row, its boundary included. @throws ERR_LIMIT if they are too many */
  async radiusNeighbors<R extends AnyRow>(
    X: Data<R>,
    query: (RadiusQuery & AbortOptions) | number,
  ): Promise<Neighbors<number[][]>> {
    if (typeof X !== 'object' || X === null)
      throw configError('radiusNeighbors needs the rows whose neighbours it finds', X);
    refuseThirdArgument(arguments.length);
    return this.#findMany(X, this.#readRadius(query));
  }

  /** `radiusNeighbors` for one row, computed synchronously in the caller's thread. */
  radiusNeighborsOne<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    row: CheckedRow<R, Columns> | ArrayLike<number>,
    query: RadiusQuery | number,
  ): Neighbors<number[]>;
  radiusNeighborsOne<R extends AnyRow>(
    row: R | ArrayLike<number>,
    query: RadiusQuery | number,
  ): Neighbors<number[]> {
    refuseThirdArgument(arguments.length);
    return this.#findOne(row, this.#readRadius(query));
  }

  #readCount(query: NeighborsQuery | number): Request {
    if (typeof query !== 'number')
      rejectUnknownOptions('kneighbors', query, { nNeighbors: true, ...queryKeys });
    const { nNeighbors: k = this.#facts.nNeighbors, ...options } =
      typeof query === 'number' ? { nNeighbors: query } : query;
    const max = Math.min(this.#facts.rows, neighbourSearch.table.nNeighbors.maximum!);
    checkCount('nNeighbors', k, max, ' here');
    return [{ k }, options];
  }

  #readRadius(query: RadiusQuery | number): Request {
    if (isOptionsObject(query))
      rejectUnknownOptions('radiusNeighbors', query, { radius: true, ...queryKeys });
    const { radius, ...options } =
      typeof query === 'object' && query !== null ? query : { radius: query };
    const isSigned = this.#facts.metric === 'inner-product';
    if (typeof radius === 'number' && radius >= (isSigned ? -Infinity : 0))
      return [{ radius }, options];
    throw configError(`radius must be a number${isSigned ? '' : ' of at least 0'}`, radius);
  }

  #resolveQuery([goal, { filter, efSearch, ...checks }]: Request, isAsynchronous: boolean) {
    if (efSearch !== undefined)
      checkCount('efSearch', efSearch, neighbourSearch.table.efSearch.maximum!);
    const allows =
      filter === undefined || filter === null
        ? undefined
        : toPredicate(filter, this.#facts.rows, isAsynchronous);
    return { query: { ...goal, efSearch, allows }, checks };
  }

  #findOne(row: object, request: Request): Neighbors<number[]> {
    const { query, checks } = this.#resolveQuery(request, false);
    return toNamedTuple(this.#queries.findOne(this.#predictor.encodeRow(row, checks), query));
  }

  async #findMany<R extends AnyRow>(X: Data<R>, request: Request): Promise<Neighbors<number[][]>> {
    const { query, checks } = this.#resolveQuery(request, true);
    const lists = await this.#queries.findMany(X, query, checks).catch(throwWithoutRemedy);
    const pick = (name: 'distances' | 'indices') =>
      runCooperatively(
        mapInSteps(lists.length, cellCost, (row) => lists[row]![name]),
        checks.signal,
      );
    return toNamedTuple({ distances: await pick('distances'), indices: await pick('indices') });
  }

  /** Number of training rows. */
  get nSamplesFit(): number {
    return this.#facts.rows;
  }

  /** For `await using`: frees the WebAssembly memory in which an approximate model searches for single rows. */
  [Symbol.asyncDispose](): Promise<void> {
    return Promise.resolve(this.#queries.close());
  }
}

export interface NearestNeighborsModel extends FittedModel {}
addFittedMembers(NearestNeighborsModel);
declareCalls(NearestNeighborsModel, { kneighbors: true, radiusNeighbors: true });

interface NearestNeighborsEstimator extends UnsupervisedEstimator<
  NearestNeighborsOptions,
  NearestNeighborsModel
> {
  /**
   * Adds rows, and returns the model of all rows so far. They are numbered in the order of the calls. A graph index is
   * extended, not rebuilt. To continue a loaded model, pass it as `warmStart`.
   */
  partialFit(X: AnyData): Promise<NearestNeighborsModel>;
}

/**
 * Nearest neighbour search without labels, by the Euclidean, Manhattan, cosine or inner-product distance. Use it to find
 * similar rows or embeddings. The search is exact, unless `algorithm: 'approximate'` builds a graph index, which is
 * faster on many rows.
 *
 * Main options: `nNeighbors`, `metric`, `algorithm`, `efSearch`.
 *
 * Manual: Vector search, in `perpetuum/docs/guide/vector-search.md`.
 * @example const { distances, indices } = await (await new NearestNeighbors({ nNeighbors: 3 }).fit(X)).kneighbors(X);
 */
export const NearestNeighbors = defineUnsupervised<NearestNeighborsEstimator>(
  neighbourSearch,
  NearestNeighborsModel,
  { name: 'NearestNeighbors', batchOptions: (options) => options },
);
export type NearestNeighbors = InstanceType<typeof NearestNeighbors>;
