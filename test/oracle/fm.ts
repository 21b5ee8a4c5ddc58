// A factorization machine from its definition, in float64: a sum over all pairs, and derivatives by differences.
export type Entries = readonly (readonly [feature: number, value: number])[];

/** `width`: floats from one feature's row to the next. */
export type Machine = {
  readonly rank: number;
  readonly width: number;
  readonly table: Float64Array;
  readonly intercept: ArrayLike<number>;
};

export function scoreByPairs(
  { rank, width, table, intercept }: Machine,
  entries: Entries,
): number[] {
  return Array.from(intercept, (bias, output) => {
    const read = (feature: number, f: number) => table[feature * width + output * (rank + 1) + f]!;
    let score = bias;
    entries.forEach(([a, x], i) => {
      score += read(a, rank) * x;
      for (const [b, z] of entries.slice(0, i)) {
        for (let f = 0; f < rank; f++) score += read(a, f) * read(b, f) * x * z;
      }
    });
    return score;
  });
}

/** A row's loss, and its derivatives by the scores. `classes` is 0 for regression. */
export function measureLoss(classes: number, scores: readonly number[], label: number) {
  if (classes === 0)
    return { loss: (scores[0]! - label) ** 2 / 2, residuals: [scores[0]! - label] };
  const odds = (classes === 2 ? [0, ...scores] : scores).map(Math.exp);
  const sum = odds.reduce((a, b) => a + b);
  const residuals = odds.map((odd, k) => odd / sum - Number(k === label)).slice(-scores.length);
  return { loss: -Math.log(odds[label]! / sum), residuals };
}

/** The derivatives of the scores by one parameter. They are linear in it, so a difference is exact. */
export function differentiateScores(machine: Machine, entries: Entries, at: number): number[] {
  const scoreAt = (value: number) =>
    scoreByPairs({ ...machine, table: machine.table.with(at, value) }, entries);
  const base = scoreAt(0);
  return scoreAt(1).map((score, k) => score - base[k]!);
}
