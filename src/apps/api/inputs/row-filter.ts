// The filter of a neighbour query: which training rows it may return.
import { isPromise, isUint8Array } from '../../../base/built-ins.ts';
import { configError } from '../../../base/errors.ts';

/**
 * The training rows that a query may return: a function of a row's index, a list of indices, or a mask. A mask has an
 * element for each row, and is a list of booleans or a `Uint8Array`.
 */
export type RowFilter = ((index: number) => unknown) | Iterable<number> | readonly boolean[];

type Predicate = (index: number) => unknown;

const isMask = (filter: unknown): filter is Uint8Array | readonly boolean[] =>
  isUint8Array(filter) || (Array.isArray(filter) && typeof filter[0] === 'boolean');

function markIndices(indices: Iterable<unknown>, rows: number): Uint8Array {
  const mask = new Uint8Array(rows);
  let [count, largest] = [0, 0];
  for (const index of indices as Iterable<number>) {
    if (!Number.isInteger(index) || index < 0 || index >= rows)
      throw configError(
        `filter[${count}] must be the index of a row, from 0 to ${rows - 1}`,
        index,
      );
    mask[index] = 1;
    count++;
    largest = Math.max(largest, index);
  }
  if (count < rows || rows <= 2 || largest > 1) return mask;
  throw configError('a mask as filter must be a list of booleans, or a Uint8Array', 'numbers');
}

/** A promise is truthy, so an asynchronous filter would allow everything. */
export const refusePromises =
  <Key>(filter: (key: Key) => unknown) =>
  (key: Key): unknown => {
    const answer = filter(key);
    if (isPromise(answer)) throw configError('filter must return true or false', 'a promise');
    return answer;
  };

/** `isKept`: it is used after the call has returned, so a mask is copied. @throws ERR_CONFIG */
export function toPredicate(filter: RowFilter, rows: number, isKept: boolean): Predicate {
  if (typeof filter === 'function') return refusePromises(filter);
  if (typeof filter !== 'object' || !(Symbol.iterator in filter))
    throw configError('filter must be a function, a list of row indices, or a mask', filter);
  if (isMask(filter) && filter.length !== rows)
    throw configError(
      `a mask as filter must have ${rows} elements, one for each row`,
      filter.length,
    );
  // A Buffer's `slice` would not copy.
  const copy = (mask: Uint8Array | readonly boolean[]) =>
    isUint8Array(mask) ? new Uint8Array(mask) : mask.slice();
  const mask = !isMask(filter) ? markIndices(filter, rows) : isKept ? copy(filter) : filter;
  return (index) => mask[index];
}
