// Evaluates coefficients, in float64, on the text's own decimals; one formula for
// everybody, apart from every solver's.
//
//   margin     F = (1/n) Σ max(0, 1 − y z) + λ/2 ‖w‖², of numbers max(0, |y − z| − ε), or squared; of classes that
//              share a margin max_k (z_k + [k ≠ y] − z_y)
import type { Problem } from './data.ts';

/** z += X b */
function scores({ rows, columns, values, places }: Problem, b: Float64Array): Float64Array {
  const z = new Float64Array(rows);
  for (let j = 0; j < columns; j++) {
    const weight = b[j] ?? 0;
    if (weight === 0) continue;
    const start = places.starts[j]!;
    const end = places.starts[j + 1]!;
    for (let k = start; k < end; k++) z[places.rows[k]!]! += weight * values[k]!;
  }
  return z;
}

/** Σ F of each class against the rest: W has a column for each class, row by row, and y counts from 0. */
export function restObjective(
  problem: Problem,
  w: Float64Array,
  loss: { readonly lambda: number; readonly squared: boolean },
): number {
  const { columns, y } = problem;
  const width = Math.round(w.length / columns);
  return Array.from({ length: width }, (_, k) => {
    const own = Float64Array.from({ length: columns }, (_, j) => w[j * width + k]!);
    const signs = y.map((label) => (label === k ? 1 : -1));
    return marginObjective({ ...problem, y: signs }, own, { ...loss, epsilon: undefined });
  }).reduce((sum, value) => sum + value, 0);
}

/** F of a support vector machine; `together`: W has a column for each class, row by row, and y counts from 0. */
export function marginObjective(
  problem: Problem,
  w: Float64Array,
  {
    lambda,
    squared,
    epsilon,
    together = false,
  }: {
    readonly lambda: number;
    readonly squared: boolean;
    /** For numbers; classes are ±1. */
    readonly epsilon: number | undefined;
    readonly together?: boolean;
  },
): number {
  const { rows: n, columns, y } = problem;
  const width = together ? Math.round(w.length / columns) : 1;
  const z = Array.from({ length: width }, (_, k) =>
    scores(
      problem,
      Float64Array.from({ length: columns }, (_, j) => w[j * width + k]!),
    ),
  );
  const excess = (label: number, i: number) => {
    if (!together) {
      const own = z[0]![i]!;
      return epsilon === undefined ? 1 - label * own : Math.abs(label - own) - epsilon;
    }
    return Math.max(...z.map((own, k) => own[i]! + (k === label ? 0 : 1))) - z[label]![i]!;
  };
  const loss = y.reduce((sum, label, i) => {
    const over = Math.max(0, excess(label, i));
    return sum + (squared ? over * over : over);
  }, 0);
  return loss / n + (lambda / 2) * w.reduce((sum, value) => sum + value * value, 0);
}
