// The order in which a pass visits rows: a new permutation for each pass, computed without an array.
import { gcd } from '../../../base/gcd.ts';
import type { Prng } from '../../../base/prng.ts';

/** Returns a and c of an order i = (a·j + c) mod n. a is coprime to n, and large: successive rows are far apart. */
export function drawOrder(prng: Prng, n: number): { a: number; c: number } {
  let a = Math.floor(n * (0.25 + 0.5 * prng.uniform())) || 1;
  while (gcd(a, n) !== 1) a += 1;
  return { a, c: prng.below(n) };
}
