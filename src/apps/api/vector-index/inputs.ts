// Checks and copies the ids and vectors of a call to `VectorIndex`, before the call returns.
import { listIndices } from '../../../base/lists.ts';
import { readArrayTag } from '../../../base/built-ins.ts';
import { configError, formatExcerpt, SystemError } from '../../../base/errors.ts';
import { freeBuffer } from '../../../base/free.ts';
import { createPrng, shuffle } from '../../../base/prng.ts';
import type { Id } from '../../../models/factors/mf/ids.ts';
import { batchNodes, type IndexSettings } from '../../../models/vector-index/storage.ts';
import type { Batch } from '../../../models/vector-index/vectors.ts';
import { isFlatMatrix } from '../inputs/matrix.ts';

type Metric = IndexSettings['metric'];

/** Values of a block. The allocator returns blocks of this size to the system when they are freed, but may keep smaller ones. */
const blockValues = 2 ** 23;
/** Float32 must hold the inverse of a norm for the cosine, and else the squares of distances. */
const normLimits = { cosine: [1e-37, 1e37], other: [0, 1e18] } as const;

/** True for the many ids of a call, as opposed to one. */
export const areMany = (ids: unknown): ids is Iterable<unknown> =>
  typeof ids === 'object' && ids !== null && Symbol.iterator in ids;

/** @throws ERR_CONFIG */
export function readIds(given: unknown): Id[] {
  return Array.from(areMany(given) ? given : [given], (id, i) => {
    if (typeof id === 'string') return id;
    // Adding 0 turns −0 into 0, as a Map does.
    if (Number.isFinite(id)) return (id as number) + 0;
    const name = areMany(given) ? `ids[${i}]` : 'an id';
    const found = typeof id === 'bigint' ? `the bigint ${id}: pass String(id)` : id;
    throw configError(`${name} must be a string or a finite number`, found);
  });
}

const nameVector = (id: Id | undefined) =>
  id === undefined ? 'the query' : `the vector of ${formatExcerpt(id)}`;

function refuse(id: Id | undefined, rule: string): never {
  throw new SystemError('ERR_DATA', `${nameVector(id)} ${rule}`);
}

/** `id`: undefined for a query. @throws ERR_DATA */
export function requireDimensions(id: Id | undefined, found: number, wanted: number): void {
  if (found === wanted) return;
  const remedy = 'embed everything in one index with the same model';
  refuse(id, `has ${found} values, but the other vectors have ${wanted}\n${remedy}`);
}

function requireList(id: Id | undefined, vector: unknown): ArrayLike<unknown> {
  const isList = Array.isArray(vector) || readArrayTag(vector) !== undefined;
  if (isList && (vector as unknown[]).length > 0) return vector as unknown[];
  return refuse(id, `must be an array or a typed array of numbers, got ${formatExcerpt(vector)}`);
}

type Place = { readonly id: Id | undefined; readonly metric: Metric };

/** Fills `into` with the values from `first` on, and returns their norm. @throws ERR_DATA */
function copyVector(from: ArrayLike<unknown>, first: number, into: Float32Array, place: Place) {
  let squares = 0;
  for (let j = 0; j < into.length; j++) {
    const value = from[first + j];
    const rounded = typeof value === 'number' ? Math.fround(value) : NaN;
    into[j] = rounded;
    squares += rounded * rounded;
  }
  const [norm, { id, metric }] = [Math.sqrt(squares), place];
  const [min, max] = normLimits[metric === 'cosine' ? metric : 'other'];
  if (norm === 0 || (norm >= min && norm <= max)) return norm;
  const j = into.findIndex((value) => !Number.isFinite(value));
  const rule = 'must have only numbers that are finite as 32-bit floats';
  if (j >= 0) refuse(id, `${rule}, got ${formatExcerpt(from[first + j])} at position ${j}`);
  const range = `must have a norm from ${min} to ${max}, got ${norm.toPrecision(2)}`;
  return refuse(id, `${range}\nmultiply all vectors by a constant`);
}

/** @throws ERR_DATA */
export function captureQuery(query: unknown, metric: Metric): Omit<Batch, 'ids'> {
  const list = requireList(undefined, query);
  const values = new Float32Array(list.length);
  return { values, norms: [copyVector(list, 0, values, { id: undefined, metric })] };
}

/** Returns the length of the first vector, and a function for where a row's values are. */
function openRows(ids: readonly Id[], vectors: unknown, known: number | undefined) {
  const isFlat = isFlatMatrix(vectors);
  if (!isFlat && !Array.isArray(vectors))
    throw configError(
      'vectors must be a list with a vector for each id, or { data, shape }',
      vectors,
    );
  const rows = isFlat ? vectors.shape[0] : vectors.length;
  if (rows !== ids.length) throw configError(`${ids.length} ids need as many vectors`, rows);
  if (isFlat) {
    const [{ data }, [, dimensions]] = [vectors, vectors.shape];
    if (!Number.isInteger(dimensions) || dimensions < 1 || data.length !== rows * dimensions)
      throw configError(`shape must fit the ${data.length} values of data`, vectors.shape);
    return { dimensions, locate: (row: number) => [data, row * dimensions] as const };
  }
  const dimensions = known ?? (rows === 0 ? 1 : requireList(ids[0], vectors[0]).length);
  const locate = (row: number) => {
    const list = requireList(ids[row], vectors[row]);
    requireDimensions(ids[row], list.length, dimensions);
    return [list, 0] as const;
  };
  return { dimensions, locate };
}

export type CapturedVectors = { readonly dimensions: number; readonly blocks: readonly Batch[] };

type Target = { readonly metric: Metric; readonly dimensions: number | undefined };

/**
 * Of an id's vectors, the last one counts. The order is random, because sorted vectors would give a worse graph.
 * @throws ERR_CONFIG; ERR_DATA for the first invalid vector
 */
export function captureVectors(
  ids: readonly Id[],
  vectors: unknown,
  target: Target,
): CapturedVectors {
  const [{ dimensions, locate }, { metric }] = [openRows(ids, vectors, target.dimensions), target];
  const lastRows = new Map<Id, number>();
  ids.forEach((id, row) => lastRows.set(id, row));
  const places = listIndices(lastRows.size);
  shuffle(createPrng(1), places);
  const size = batchNodes * Math.ceil(blockValues / (batchNodes * dimensions));
  const blocks = Array.from({ length: Math.ceil(places.length / size) }, (_, i) => {
    const length = Math.min(size, places.length - i * size);
    const values = new Float32Array(length * dimensions);
    return { ids: new Array<Id>(length), values, norms: new Array<number>(length) };
  });
  let next = 0;
  ids.forEach((id, row) => {
    const [list, first] = locate(row);
    if (lastRows.get(id) !== row)
      return void copyVector(list, first, new Float32Array(dimensions), { id, metric });
    const place = places[next++]!;
    const [block, i] = [blocks[Math.floor(place / size)]!, place % size];
    const into = block.values.subarray(i * dimensions, (i + 1) * dimensions);
    [block.ids[i], block.norms[i]] = [id, copyVector(list, first, into, { id, metric })];
  });
  return { dimensions, blocks };
}

/** Frees each block after its last batch, so that a large call does not hold its vectors twice. */
export function* iterateBatches({ dimensions, blocks }: CapturedVectors): Generator<Batch> {
  for (const { ids, values, norms } of blocks) {
    for (let first = 0; first < ids.length; first += batchNodes) {
      const last = first + batchNodes;
      const part = values.subarray(first * dimensions, last * dimensions);
      yield { ids: ids.slice(first, last), values: part, norms: norms.slice(first, last) };
    }
    if (ids.length > batchNodes) freeBuffer(new Uint8Array(values.buffer));
  }
}
