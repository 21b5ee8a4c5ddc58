// Sums without rounding errors, so that a result depends neither on the order of the rows nor on their hosts. A sum is
// a floating-point expansion (Shewchuk 1997): a short list of numbers, each of which collects the errors of the one before.

export type ExactSum = number[];

/** The rounding error of `sum` = a + b, by Knuth's two-sum. */
export function findRoundingError(a: number, b: number, sum: number): number {
  const added = sum - a;
  return a - (sum - added) + (b - added);
}

export function addExactly(terms: ExactSum, value: number): void {
  for (let i = 0, carry = value; carry !== 0; i++) {
    if (i === terms.length) return void terms.push(carry);
    const term = terms[i]!;
    const sum = (terms[i] = term + carry);
    carry = Number.isFinite(sum) ? findRoundingError(term, carry, sum) : 0;
  }
}

export function mergeSums(sums: readonly ExactSum[]): ExactSum {
  const merged: ExactSum = [];
  for (const terms of sums) for (const term of terms) addExactly(merged, term);
  return merged;
}

/** The number nearest to the sum. */
export function roundSum(terms: ExactSum): number {
  if (terms.length <= 2 || !Number.isFinite(terms[0])) return (terms[0] ?? 0) + (terms[1] ?? 0);
  // Renormalizes, until no term changes the one before it.
  for (let i = terms.length - 1; i > 0; i--) {
    const [high, low] = [terms[i - 1]!, terms[i]!];
    const sum = high + low;
    if (sum === high) continue;
    if (!Number.isFinite(sum)) return sum;
    terms[i - 1] = sum;
    terms[i] = findRoundingError(high, low, sum);
    i = terms.length;
  }
  const [first = 0, second = 0, third = 0] = terms;
  // If the second term is exactly half a unit in the last place, the third breaks the tie.
  const neighbor = first + 2 * second;
  return Math.sign(third) === Math.sign(second) && neighbor - first === 2 * second
    ? neighbor
    : first;
}
