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
function differentiateScores(machine: Machine, entries: Entries, at: number): number[] {
  const scoreAt = (value: number) =>
    scoreByPairs({ ...machine, table: machine.table.with(at, value) }, entries);
  const base = scoreAt(0);
  return scoreAt(1).map((score, k) => score - base[k]!);
}

/** Rounds a positive number to a bfloat16, as the tables store penalties. */
export function toBfloat16(x: number): number {
  const unit = 2 ** (Math.floor(Math.log2(x)) - 7);
  return Math.round(x / unit) * unit;
}

/** The factor on the weight of a row whose largest x² may exceed `limit`. */
export const discountOutlier = (entries: Entries, limit: number): number =>
  limit / Math.max(limit, ...entries.map(([, x]) => x ** 2));

type Rates = { readonly rate: number; readonly interceptRate: number; readonly peaks?: number[] };
type Penalty = (feature: number) => Readonly<Record<'factors' | 'weight', number>>;

/**
 * AdaGrad on a machine whose intercept is a Float64Array. A feature's factors share the mean of their squared gradients.
 * `peaks`: the largest x² of each feature, from which its accumulators start; factors also start smaller for it.
 */
export function createAdaGrad(machine: Machine, { rate, interceptRate, peaks = [] }: Rates) {
  const { rank, width, table } = machine;
  const intercept = machine.intercept as Float64Array;
  const start = (at: number) => {
    const curvature =
      (peaks[Math.floor(at / width)] ?? 0) * ((at % width) % (rank + 1) < rank ? 4 : 1);
    return Math.max(1, (rate * curvature) ** 2);
  };
  const [squares, interceptSquares] = [table.map((_, at) => start(at)), intercept.map(() => 1)];
  table.forEach((_, at) => (at % width) % (rank + 1) < rank && (table[at]! /= start(at) ** 0.25));
  return {
    /**
     * `slopes`: the weighted derivatives of the loss by the scores. `hasFactors`: the features whose factors are trained.
     * `cooldown`: a factor on both rates.
     */
    step(
      entries: Entries,
      slopes: number[],
      penalty: Penalty,
      { hasFactors = (_: number): boolean => true, cooldown = 1 } = {},
    ) {
      const before = { ...machine, table: table.slice() };
      slopes.forEach((slope, k) => {
        for (const [j, x] of entries) {
          const first = j * width + k * (rank + 1);
          const differentiate = (f: number, strength: number) =>
            slope * differentiateScores(before, entries, first + f)[k]! +
            strength * before.table[first + f]!;
          const g = differentiate(rank, penalty(j).weight);
          squares[first + rank]! += g ** 2 / Math.max(1, x ** 2);
          table[first + rank]! -= (cooldown * rate * g) / Math.sqrt(squares[first + rank]!);
          if (!hasFactors(j)) continue;
          const gradient = Array.from({ length: rank }, (_, f) =>
            differentiate(f, penalty(j).factors),
          );
          squares[first]! += Math.hypot(...gradient) ** 2 / rank;
          gradient.forEach(
            (d, f) => (table[first + f]! -= (cooldown * rate * d) / Math.sqrt(squares[first]!)),
          );
        }
      });
      slopes.forEach((slope, k) => {
        intercept[k]! -=
          (cooldown * interceptRate * slope) / Math.sqrt((interceptSquares[k]! += slope ** 2));
      });
    },
  };
}
