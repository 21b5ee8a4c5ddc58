// Orders test files for a run with a time limit. Machines differ by up to half in speed, and a slow one must lose little.
import { sumSeconds } from './durations.mjs';

function listSetBits(bits = []) {
  const indexes = [];
  for (let index = 0; index < 8 * bits.length; index++)
    if (bits[index >> 3] & (1 << (index & 7))) indexes.push(index);
  return indexes;
}

/**
 * The files whose functions of `src` the remaining files run too, cheapest first. The slowest ones are tried first.
 * A file that runs no recorded function tests something else, and is never among them.
 */
export function listOverlapping(names, bitsByTest, isRequired = () => false) {
  const functions = new Map(names.map((name) => [name, listSetBits(bitsByTest.get(name))]));
  const counts = [];
  for (const indexes of functions.values())
    for (const index of indexes) counts[index] = (counts[index] ?? 0) + 1;
  const slowestFirst = names.toSorted((a, b) => sumSeconds([b]) - sumSeconds([a]));
  const overlapping = slowestFirst.filter((name) => {
    const indexes = functions.get(name);
    if (isRequired(name) || indexes.length === 0) return false;
    if (indexes.some((index) => counts[index] === 1)) return false;
    for (const index of indexes) counts[index] -= 1;
    return true;
  });
  return overlapping.reverse();
}
