// Inputs and float64 references that the tests of assembly/primal share.
import { upTo } from '../../src/base/lists.ts';
import { noise, type Lab } from './lab.ts';
import { placeRows, randomRows, storages } from './samples.ts';
import { gamma, sum, U64 } from '../oracle/rounding.ts';

export type Cell = (i: number, j: number) => number;

export const widths = [1, 2, 6];
export const sumOver = (n: number, term: (i: number) => number) => sum(upTo(n).map(term));
export const tabulate = (rows: number, columns: number, cell: Cell) =>
  Float64Array.from({ length: rows * columns }, (_, at) =>
    cell(Math.floor(at / columns), at % columns),
  );
export const positive = (n: number, seed: number) => noise(n, seed).map(Math.abs);

/** Error of a sum of n terms of at most 1, each with up to 8 roundings of its own. */
export const boundSum = (n: number, u = U64) => n * gamma(n + 8, u);

/** Rows with values in [0, 1) that are exact in every storage. Column d of `x` is the intercept's. */
export function* listRows(
  lab: Lab,
  shapes = [0, 1, 4, 7, 10, 35].flatMap((count) => [0, 1, 4, 6, 19].map((d) => ({ count, d }))),
) {
  for (const { count, d } of shapes) {
    const drawn = { ...randomRows({ count, columns: d, classes: 2, seed: d }), scale: 2 ** -8 };
    const x: Cell = (i, j) => (j < d ? drawn.scale * drawn.pixels[i]![j]! : 1);
    for (const kind of storages) {
      lab.reset();
      const { code: storage, ...placed } = placeRows(lab, drawn, kind);
      const [work, label] = [lab.output(8 * (d + 16)), `${kind} ${count} × ${d}`];
      yield { rows: { storage, count, d, work, ...placed }, kind, count, d, x, label };
      lab.check(label);
    }
  }
}

export function* listFeatureShapes(lab: Lab) {
  for (const width of widths) {
    for (const columns of [0, 1, 2, 7, 67]) {
      lab.reset();
      const label = `${columns} × ${width}`;
      yield { columns, width, cells: columns * width, label };
      lab.check(label);
    }
  }
}

/** Element (k, l) of the Hessian of row i. */
export function readHessian(H: ArrayLike<number>, width: number, i: number): Cell {
  const h = (k: number) => H[i * width + k]!;
  return (k, l) => (k === l ? h(k) : 0) - (width > 1 ? (h(k) * h(l)) / sumOver(width, h) : 0);
}
