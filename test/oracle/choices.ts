// Scores of assembly/models/mf-choices.ts in float64, from dense matrices: the directions are those of a power iteration
// until nothing changes.
import type { Triple } from './factorization.ts';

type Shape = { readonly users: number; readonly items: number; readonly rank: number };

const dot = (a: readonly number[], b: readonly number[]) =>
  a.reduce((sum, value, k) => sum + value * b[k]!, 0);

/** The largest eigenvalues of a symmetric matrix, and their vectors. */
function directions(matrix: readonly (readonly number[])[], count: number) {
  const found: { readonly value: number; readonly vector: readonly number[] }[] = [];
  for (let t = 0; t < count; t++) {
    let vector = matrix.map((_, i) => Math.cos(i * i + t));
    let value = 0;
    for (let turn = 0; turn < 3000; turn++) {
      let next = matrix.map((row) => dot(row, vector));
      for (const other of found) {
        const along = dot(next, other.vector);
        next = next.map((cell, i) => cell - along * other.vector[i]!);
      }
      value = Math.sqrt(dot(next, next));
      vector = next.map((cell) => cell / value);
    }
    found.push({ value, vector });
  }
  return found;
}

/** Scores of all items for each user. */
export function choiceScores({ users, items, rank }: Shape, ratings: readonly Triple[]) {
  const mean = ratings.reduce((sum, [, , r]) => sum + r, 0) / ratings.length;
  const squares = ratings.reduce((sum, [, , r]) => sum + (r - mean) ** 2, 0) / ratings.length;
  const x = Array.from({ length: users }, () => new Array<number>(items).fill(0));
  const y = x.map((row) => [...row]);
  const lowest = Math.min(...ratings.map(([, , r]) => r));
  const unit = Math.min(Math.sqrt(squares), (0.4 * (mean - lowest)) / 1.05);
  for (const [user, item, rating] of ratings) {
    const v = (rating - mean) / (Math.sqrt(squares) || 1);
    x[user]![item] = 0.5 + v / (1 + 2 * Math.abs(v));
    y[user]![item] = Math.min(x[user]![item], Math.max(-0.05, 1 + (rating - mean) / unit));
  }
  const moments = Array.from({ length: items }, (_, i) =>
    Array.from({ length: items }, (__, j) => x.reduce((sum, row) => sum + row[i]! * row[j]!, 0)),
  );
  const found = directions(moments, rank + 1);
  const noise = found[rank]!.value;
  const rows = moments.map((_, i) =>
    found.slice(0, rank).map(({ value, vector }) => vector[i]! * Math.sqrt(1 - noise / value)),
  );
  return y.map((row) => {
    const own = rows[0]!.map((_, k) =>
      row.reduce((sum, cell, j) => sum + (k === 0 ? Math.abs(cell) : cell) * rows[j]![k]!, 0),
    );
    return rows.map((a) => dot(own, a) / (1 - dot(a, a)));
  });
}
