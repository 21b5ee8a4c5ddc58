// Checks and copies the ids and vectors of a call to `VectorIndex`, before the call returns.
import { isUint8Array, readArrayTag } from '../../../base/built-ins.ts';
import { configError, formatExcerpt, SystemError } from '../../../base/errors.ts';
import { freeBuffer } from '../../../base/free.ts';
import { createPrng } from '../../../base/prng.ts';
import { cellCost, forEachInSteps, mapInSteps, type Steps } from '../../../base/steps.ts';
import type { Id } from '../../../models/factors/mf/ids.ts';
import { batchNodes, type IndexSettings } from '../../../models/vector-index/storage.ts';
import type { Batch } from '../../../models/vector-index/vectors.ts';
import { isFlatMatrix } from '../inputs/matrix.ts';
import { bytesRemedy } from '../inputs/rows.ts';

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
  return (areMany(given) ? [...given] : [given]).map((id, i) => {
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
  // A driver returns a BLOB as a Buffer, or as node:sqlite does, as a plain Uint8Array.
  if (isUint8Array(vector)) refuse(id, `must be numbers, got bytes\n${bytesRemedy}`);
  const isList = Array.isArray(vector) || readArrayTag(vector) !== undefined;
  if (isList && (vector as unknown[]).length > 0) return vector as unknown[];
  return refuse(id, `must be an array or a typed array of numbers, got ${formatExcerpt(vector)}`);
}

/** `at`: the position in `values`. */
type Place = {
  readonly values: Float32Array;
  at: number;
  readonly dimensions: number;
  id: Id | undefined;
  readonly metric: Metric;
};

/** Copies the values from `first` on, and returns their norm. @throws ERR_DATA */
function copyVector(from: ArrayLike<unknown>, first: number, place: Place): number {
  const { values, at, dimensions, id, metric } = place;
  let squares = 0;
  for (let j = 0; j < dimensions; j++) {
    const value = from[first + j];
    const rounded = typeof value === 'number' ? Math.fround(value) : NaN;
    values[at + j] = rounded;
    squares += rounded * rounded;
  }
  const norm = Math.sqrt(squares);
  const [min, max] = normLimits[metric === 'cosine' ? metric : 'other'];
  if (norm === 0 || (norm >= min && norm <= max)) return norm;
  const j = values.subarray(at, at + dimensions).findIndex((value) => !Number.isFinite(value));
  const rule = 'must have only numbers that are finite as 32-bit floats';
  if (j >= 0) refuse(id, `${rule}, got ${formatExcerpt(from[first + j])} at position ${j}`);
  const range = `must have a norm from ${min} to ${max}, got ${norm.toPrecision(2)}`;
  return refuse(id, `${range}\nmultiply all vectors by a constant`);
}

/** @throws ERR_DATA */
export function captureQuery(query: unknown, metric: Metric): Omit<Batch, 'ids'> {
  const list = requireList(undefined, query);
  const values = new Float32Array(list.length);
  const place = { values, at: 0, dimensions: list.length, id: undefined, metric };
  return { values, norms: [copyVector(list, 0, place)] };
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
    return { dimensions, locate: (row: number) => ({ list: data, first: row * dimensions }) };
  }
  const dimensions = known ?? (rows === 0 ? 1 : requireList(ids[0], vectors[0]).length);
  const locate = (row: number) => {
    const list = requireList(ids[row], vectors[row]);
    requireDimensions(ids[row], list.length, dimensions);
    return { list, first: 0 };
  };
  return { dimensions, locate };
}

/** The vectors of a call, in its order. All blocks but the last have `blockRows` of them. */
export type CapturedVectors = {
  readonly ids: Id[];
  readonly norms: Float64Array;
  readonly dimensions: number;
  readonly blockRows: number;
  readonly blocks: readonly Float32Array[];
};

type Target = { readonly metric: Metric; readonly dimensions: number | undefined };

/** This blocks the event loop, so it only checks and copies. @throws ERR_CONFIG; ERR_DATA for the first invalid vector */
export function captureVectors(ids: Id[], vectors: unknown, target: Target): CapturedVectors {
  const [{ dimensions, locate }, { metric }] = [openRows(ids, vectors, target.dimensions), target];
  const blockRows = batchNodes * Math.ceil(blockValues / (batchNodes * dimensions));
  const [norms, blocks] = [new Float64Array(ids.length), [] as Float32Array[]];
  for (let start = 0; start < ids.length; start += blockRows) {
    const end = Math.min(ids.length, start + blockRows);
    const values = new Float32Array((end - start) * dimensions);
    const place: Place = { values, at: 0, dimensions, id: undefined, metric };
    for (let row = start; row < end; row++, place.at += dimensions) {
      const { list, first } = locate(row);
      place.id = ids[row];
      norms[row] = copyVector(list, first, place);
    }
    blocks.push(values);
  }
  return { ids, norms, dimensions, blockRows, blocks };
}

/** Keeps the last vector of each id, and shuffles these in place: sorted vectors would give a worse graph. */
export function* shuffleVectors(captured: CapturedVectors): Steps<Batch[]> {
  const { ids, norms, dimensions, blockRows, blocks } = captured;
  const lastRows = new Map<Id, number>();
  yield* forEachInSteps(ids.length, 2 * cellCost, (row) => lastRows.set(ids[row]!, row));
  const view = (row: number) => {
    const first = (row % blockRows) * dimensions;
    return blocks[Math.floor(row / blockRows)]!.subarray(first, first + dimensions);
  };
  const [prng, held] = [createPrng(1), new Float32Array(dimensions)];
  let count = 0;
  yield* forEachInSteps(ids.length, 8 * cellCost + dimensions, (row) => {
    const [id, norm] = [ids[row]!, norms[row]!];
    if (lastRows.get(id) !== row) return;
    const place = prng.below(count + 1);
    held.set(view(row));
    view(count).set(view(place));
    view(place).set(held);
    [ids[count], norms[count]] = [ids[place]!, norms[place]!];
    [ids[place], norms[place]] = [id, norm];
    count += 1;
  });
  return yield* mapInSteps(Math.ceil(count / blockRows), blockRows, (i) => {
    const [first, last] = [i * blockRows, Math.min(count, (i + 1) * blockRows)];
    const values = blocks[i]!.subarray(0, (last - first) * dimensions);
    return { ids: ids.slice(first, last), norms: norms.subarray(first, last), values };
  });
}

/** Frees each block after its last batch, so that a large call does not hold its vectors twice. */
export function* iterateBatches(blocks: readonly Batch[], dimensions: number): Generator<Batch> {
  for (const { ids, values, norms } of blocks) {
    for (let first = 0; first < ids.length; first += batchNodes) {
      const last = first + batchNodes;
      const part = values.subarray(first * dimensions, last * dimensions);
      yield { ids: ids.slice(first, last), values: part, norms: norms.slice(first, last) };
    }
    if (ids.length > batchNodes) freeBuffer(new Uint8Array(values.buffer));
  }
}
