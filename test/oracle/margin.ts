// Models with a margin in float64, the slow way: their duals two at a time, so that their sum stays.
//
//   classes   max over β with β_i y_i in [0, c]       Σ β_i y_i − ½ ‖Σ β_i x_i‖²/l2        Σ β = 0 with an intercept
//   numbers   |β_i| ≤ c, and less ε Σ |β_i|           of squared losses no bound, and less Σ β_i²/4c
import type { Pairs } from './softmax.ts';

export type MarginProblem = {
  readonly rows: readonly Pairs[];
  readonly columns: number;
  /** ±1, or numbers. */
  readonly labels: readonly number[];
  /** Weight of each row. */
  readonly costs: readonly number[];
  readonly numbers: boolean;
  readonly squared: boolean;
  readonly epsilon: number;
  readonly intercept: boolean;
  readonly lambda: number;
};

/** The objective of weights with the intercept behind them. */
export function objective(problem: MarginProblem, w: ArrayLike<number>): number {
  const { rows, columns, labels, costs, numbers, squared, epsilon, lambda } = problem;
  let loss = 0;
  rows.forEach((row, i) => {
    const z = row.reduce((sum, [j, x]) => sum + x * w[j]!, w[columns] ?? 0);
    const y = labels[i]!;
    const over = numbers ? Math.abs(y - z) - epsilon : 1 - y * z;
    if (over > 0) loss += costs[i]! * (squared ? over ** 2 : over);
  });
  const penalty = Array.from({ length: columns }, (_, j) => w[j]! ** 2);
  return loss / rows.length + (lambda / 2) * penalty.reduce((sum, square) => sum + square, 0);
}

function products(rows: readonly Pairs[], columns: number): number[][] {
  const dense = rows.map((row) => {
    const x = new Array<number>(columns).fill(0);
    for (const [j, value] of row) x[j] = value;
    return x;
  });
  return rows.map((a) => dense.map((b) => a.reduce((sum, [j, x]) => sum + x * b[j]!, 0)));
}

/** The least objective there is: the largest dual value. */
export function optimum(problem: MarginProblem): number {
  const { rows, labels, costs, numbers, squared, epsilon, intercept, lambda } = problem;
  const n = rows.length;
  const l2 = lambda * n;
  const Q = products(rows, problem.columns);
  const beta = new Array<number>(n).fill(0);
  const z = new Array<number>(n).fill(0);
  const dualTerm = (i: number, b: number) =>
    b * labels[i]! - epsilon * Math.abs(b) - (squared ? b ** 2 / (4 * costs[i]!) : 0);
  const cap = (i: number) => (squared ? 1e3 : costs[i]!);
  const high = (i: number) => (numbers || labels[i]! > 0 ? cap(i) : 0);
  const low = (i: number) => (numbers || labels[i]! < 0 ? -cap(i) : 0);
  /** Moves β_i by t and β_j by −t, to the best t; j = i: β_i alone. */
  const move = (i: number, j: number): number => {
    const alone = i === j;
    const h = (Q[i]![i]! + (alone ? 0 : Q[j]![j]! - 2 * Q[i]![j]!)) / l2;
    const g = (z[i]! - (alone ? 0 : z[j]!)) / l2;
    const gain = (t: number) =>
      dualTerm(i, beta[i]! + t) + (alone ? 0 : dualTerm(j, beta[j]! - t)) - g * t - (h / 2) * t * t;
    let [from, to] = [low(i) - beta[i]!, high(i) - beta[i]!];
    if (!alone) [from, to] = [Math.max(from, beta[j]! - high(j)), Math.min(to, beta[j]! - low(j))];
    for (let step = 0; step < 60; step++) {
      const [a, b] = [from + (to - from) / 3, to - (to - from) / 3];
      if (gain(a) < gain(b)) from = a;
      else to = b;
    }
    const t = (from + to) / 2;
    const won = gain(t) - gain(0);
    if (!(won > 0)) return 0;
    beta[i]! += t;
    if (!alone) beta[j]! -= t;
    for (let k = 0; k < n; k++) z[k]! += t * (Q[k]![i]! - (alone ? 0 : Q[k]![j]!));
    return won;
  };
  for (let sweep = 0; sweep < 1000; sweep++) {
    let won = 0;
    for (let i = 0; i < n; i++) {
      if (!intercept) won += move(i, i);
      else for (let j = 0; j < i; j++) won += move(i, j);
    }
    if (won < 1e-14 * n) break;
  }
  const squares = beta.reduce((sum, b, i) => sum + b * z[i]!, 0) / l2;
  return (beta.reduce((sum, b, i) => sum + dualTerm(i, b), 0) - squares / 2) / n;
}

/** The objective of Crammer and Singer's margin, for weights of each class and intercepts. */
export function crammerSingerObjective(
  { rows, lambda }: Pick<MarginProblem, 'rows' | 'lambda'>,
  targets: readonly number[],
  weights: readonly (readonly number[])[],
  intercepts: readonly number[],
): number {
  let loss = 0;
  rows.forEach((row, i) => {
    const z = weights.map((w, k) =>
      row.reduce((sum, [j, x]) => sum + x * w[j]!, intercepts[k] ?? 0),
    );
    loss += Math.max(...z.map((own, k) => own + (k === targets[i]! ? 0 : 1))) - z[targets[i]!]!;
  });
  const squares = weights.flat().reduce((sum, w) => sum + w * w, 0);
  return loss / rows.length + (lambda / 2) * squares;
}
