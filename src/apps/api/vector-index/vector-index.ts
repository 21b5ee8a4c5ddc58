// A graph index of vectors with ids, which changes in place.
//
//     const index = new VectorIndex({ metric: 'cosine' });
//     await index.upsert('doc-17', vector);
//     const hits = await index.search(query, { k: 10 });
import {
  applyWording,
  configError,
  formatExcerpt,
  throwConfigError,
} from '../../../base/errors.ts';
import { runCooperatively, startSlice } from '../../../base/run-cooperatively.ts';
import { checkThreads } from '../../../base/threads.ts';
import { checkOptions } from '../../../models/core/options/check-option.ts';
import type { Id } from '../../../models/factors/mf/ids.ts';
import { neighbourSearch } from '../../../models/neighbours/unsupervised.ts';
import { closeFile } from '../../../models/store/safetensors.ts';
import { indexDefaults, type IndexSettings } from '../../../models/vector-index/storage.ts';
import { restoreIndex, type IndexFacts } from '../../../models/vector-index/stored.ts';
import type { Fitted } from '../fitted/fitted.ts';
import type { FlatMatrix } from '../inputs/matrix.ts';
import { refusePromises } from '../inputs/row-filter.ts';
import { readAbortOptions, type AbortOptions } from '../options/abort-options.ts';
import { libraryWording } from '../options/option-names.ts';
import { toOptionValues } from '../options/option-values.ts';
import { toPath } from '../options/paths.ts';
import { checkExtraArguments, resolveOptions } from '../options/resolve-options.ts';
import { areMany, captureQuery, captureVectors, readIds } from './inputs.ts';
import { SharedIndex } from './shared-index.ts';
import { declareCalls } from '../calls/declare-calls.ts';
import { sharedHostPool } from '#node/apps/api/hosts/shared-hosts';

/** Options of `VectorIndex`. */
export type VectorIndexOptions = {
  /** The distance between vectors. Default: `'euclidean'`. */
  readonly metric?: 'euclidean' | 'cosine' | 'inner-product' | 'manhattan' | undefined;
  /** Links that a vector gets in the graph, from 2 to 256. Default: 16. */
  readonly m?: number | undefined;
  /** Candidates for the links of a vector; more give a better graph, and take longer. Default: 200. */
  readonly efConstruction?: number | undefined;
  /** Candidates that a search keeps; more give a higher recall, and take longer. Default: 64. */
  readonly efSearch?: number | undefined;
  /** The most threads for an `upsert` of many vectors. It is not saved. Default: one for each core. */
  readonly threads?: number | undefined;
};

/** Options of `VectorIndex.upsert`. */
export type UpsertOptions = AbortOptions & {
  /** The most threads. Default: those of the index. */
  readonly threads?: number | undefined;
};

/** Options of `VectorIndex.search`. A number is `k`. */
export type VectorSearchOptions<Key extends Id = string> = AbortOptions & {
  /** The most results. Default: 10. */
  readonly k?: number | undefined;
  /** Returns true for the ids that may be found. Default: all. */
  readonly filter?: ((id: Key) => unknown) | undefined;
  /** Candidates that the search keeps. `Infinity` makes it exact. Default: those of the index. */
  readonly efSearch?: number | undefined;
};

/** A result of `VectorIndex.search`. */
export type VectorHit<Key extends Id = string> = { id: Key; distance: number };

const indexKeys = {
  metric: true,
  m: true,
  efConstruction: true,
  efSearch: true,
  threads: true,
} as const;
const searchKeys = { k: true, filter: 'function', efSearch: true, signal: 'signal' } as const;

function throwReworded(thrown: unknown): never {
  throw applyWording(thrown, libraryWording);
}

function readThreads(threads: number | null | undefined): number | undefined {
  try {
    return threads === undefined || threads === null ? undefined : checkThreads(threads);
  } catch (thrown) {
    return throwReworded(thrown);
  }
}

/** What `load` passes to the constructor. */
const restoredIndexes = new WeakMap<VectorIndexOptions, SharedIndex>();

/**
 * An index of vectors with ids, for approximate nearest neighbour search. Use it if documents change. Calls may overlap.
 * Changes apply in the order of their calls, and a search sees every change that has resolved. Ids are strings, unless
 * you write `new VectorIndex<number>()`.
 *
 * Main options: `metric`, `efSearch`.
 *
 * Manual: Vector search, in `perpetuum/docs/guide/vector-search.md`.
 * @example const index = new VectorIndex({ metric: 'cosine' });
 * await index.upsert('doc-17', [0.1, 0.9, 0]);
 * const hits = await index.search([0, 1, 0], { k: 10 });
 */
export class VectorIndex<Key extends Id = string> {
  readonly #index: SharedIndex;
  readonly #threads: number | undefined;
  #isDisposed = false;

  /** @throws ERR_CONFIG for an unknown option or an invalid value */
  constructor(options?: VectorIndexOptions);
  constructor(options: VectorIndexOptions = {}, ...extra: unknown[]) {
    const { threads, ...given } = resolveOptions('VectorIndex', options, indexKeys) ?? {};
    checkExtraArguments('VectorIndex', extra);
    const values = toOptionValues(neighbourSearch.options, given, { caller: 'VectorIndex' });
    checkOptions(neighbourSearch.options, values);
    const settings: IndexSettings = { metric: 'euclidean', ...indexDefaults, ...values };
    this.#index = restoredIndexes.get(options) ?? new SharedIndex(settings);
    this.#threads = readThreads(threads);
  }

  /** An index that went on as an empty one could replace its saved copy. */
  get #open(): SharedIndex {
    if (!this.#isDisposed) return this.#index;
    return throwConfigError(
      'this index was disposed of: use it only in the block of its await using',
    );
  }

  /** The number of ids. */
  get size(): number {
    return this.#open.vectors?.slots.size ?? 0;
  }

  /** The length of the vectors, which the first one fixes. Undefined until then. */
  get dimensions(): number | undefined {
    return this.#open.vectors?.storage.dimensions;
  }

  /** The metric and the options of the graph, with their defaults. */
  get params(): Required<Omit<VectorIndexOptions, 'threads'>> {
    return { ...this.#index.settings };
  }

  /** True if the index has this id. The number 1 and the string `'1'` are different ids. */
  has(id: Key): boolean {
    return this.#open.vectors?.slots.has(id) ?? false;
  }

  /** A copy of an id's vector, as it was given but in 32-bit floats. Undefined for an unknown id. */
  get(id: Key): Float32Array | undefined {
    return this.#open.vectors?.get(id);
  }

  /** A list of all ids, in no particular order. */
  keys(): Key[] {
    return [...(this.#open.vectors?.slots.keys() ?? [])] as Key[];
  }

  /**
   * Adds a vector, or replaces that of its id. The vector is copied before the call returns.
   * @throws ERR_DATA for another length than the first vector's, or a value that is not finite; ERR_LIMIT if the index is full
   */
  upsert(id: Key, vector: ArrayLike<number>, options?: UpsertOptions): Promise<void>;
  /** Adds or replaces many vectors, on all cores. If one is invalid, nothing changes. After an abort, some may have been added. */
  upsert(
    ids: readonly Key[],
    vectors: readonly ArrayLike<number>[] | FlatMatrix,
    options?: UpsertOptions,
  ): Promise<void>;
  async upsert(ids: unknown, vectors: unknown, ...extra: unknown[]): Promise<void> {
    const { signal } = readAbortOptions('upsert', extra, { threads: true });
    const threads = readThreads((extra[0] as UpsertOptions | undefined)?.threads) ?? this.#threads;
    startSlice();
    const target = { metric: this.#open.settings.metric, dimensions: this.dimensions };
    const captured = captureVectors(readIds(ids), areMany(ids) ? vectors : [vectors], target);
    return this.#open.upsert(captured, { signal, threads });
  }

  /** Removes an id and its vector. Resolves to false if the index did not have it. */
  delete(id: Key, options?: AbortOptions): Promise<boolean>;
  /** Removes many ids, and resolves to the number of those that the index had. */
  delete(ids: Iterable<Key>, options?: AbortOptions): Promise<number>;
  async delete(ids: unknown, ...extra: unknown[]): Promise<boolean | number> {
    const call = readAbortOptions('delete', extra);
    const count = await this.#open.delete(readIds(ids), call);
    return areMany(ids) ? count : count > 0;
  }

  /**
   * The `k` ids whose vectors are nearest to the query, the nearest first. There are fewer only if the index has fewer,
   * or the filter allows fewer.
   * @throws ERR_DATA for a query of another length, or with a value that is not finite
   */
  search(
    query: ArrayLike<number>,
    options?: VectorSearchOptions<Key> | number,
  ): Promise<VectorHit<Key>[]>;
  async search(query: unknown, given?: VectorSearchOptions<Key> | number, ...extra: unknown[]) {
    if (extra.some((argument) => argument !== undefined))
      throw configError(
        'search takes its options in one object, as in { k, filter }',
        'a third argument',
      );
    const options = typeof given === 'number' ? { k: given } : (given ?? {});
    const { k, filter, efSearch, signal } = resolveOptions(
      'search',
      options as VectorSearchOptions<Id>,
      searchKeys,
    );
    const { settings } = this.#index;
    const goal = { k: k ?? 10, efSearch: efSearch ?? settings.efSearch };
    for (const [name, count] of Object.entries(goal))
      if (count !== Infinity && !(Number.isInteger(count) && count >= 1))
        throw configError(`${name} must be an integer of at least 1`, formatExcerpt(count));
    const allows = filter ? refusePromises(filter) : undefined;
    const { values, norms } = captureQuery(query, settings.metric);
    const request = { values, norms, k: goal.k, efSearch: goal.efSearch, allows };
    return this.#open.search(request, { signal: signal ?? undefined });
  }

  /**
   * Writes the index to a folder, with all changes that were called before. An older one there is replaced atomically.
   * Searches go on meanwhile, and later changes wait. `load(directory, VectorIndex)` opens it.
   */
  save(directory: string | URL, options?: AbortOptions): Promise<void>;
  async save(directory: string | URL, ...extra: unknown[]): Promise<void> {
    const path = toPath(directory, 'save takes the path or URL of a folder');
    return this.#open.save(path, readAbortOptions('save', extra)).catch(throwReworded);
  }

  /** For `await using`: waits for the calls that were made before, and frees the index's memory. Later calls fail with ERR_CONFIG. */
  [Symbol.asyncDispose](): Promise<void> {
    this.#isDisposed = true;
    return this.#index.dispose();
  }
}

declareCalls(VectorIndex, { upsert: true, delete: true, search: true, save: true });

/** Opens a saved index. Its vectors may still be on disk. */
export async function openVectorIndex({ facts, tensors }: Fitted, signal: AbortSignal | undefined) {
  try {
    const restore = () =>
      runCooperatively(restoreIndex(facts as unknown as IndexFacts, tensors), signal);
    const { settings, vectors } = await sharedHostPool.reserve(restore, signal);
    const options = {};
    restoredIndexes.set(options, new SharedIndex(settings, vectors));
    return new VectorIndex(options);
  } finally {
    new Set(tensors.flatMap(({ files = [] }) => files.map(({ file }) => file))).forEach(closeFile);
  }
}
