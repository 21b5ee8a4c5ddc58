// Splits a sequence into contiguous ranges of nearly equal length: rows over partitions, partitions over workers,
// table rows over hosts. One rule, so that all agree.
import { assert } from './assert.ts';

/** The half-open range [first, last). */
export type Range = { readonly first: number; readonly last: number };

/** Part `part` of `parts` of the range 0 … count. */
export function splitRange(count: number, parts: number, part: number): Range {
  return {
    first: Math.floor((count * part) / parts),
    last: Math.floor((count * (part + 1)) / parts),
  };
}

/** The part that contains `item`: the inverse of splitRange. */
export function findPartIndex(count: number, parts: number, item: number): number {
  assert(item >= 0 && item < count, 'the item is one of them');
  let part = Math.min(parts - 1, Math.floor((item * parts) / count));
  while (splitRange(count, parts, part).last <= item) part += 1;
  while (splitRange(count, parts, part).first > item) part -= 1;
  return part;
}
