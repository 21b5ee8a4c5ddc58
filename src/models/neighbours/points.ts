// The stored points of a model and a query among them, for the searches that run without kernels.
import type { Tensors } from '../store/tensors.ts';
import type { PointFacts } from './stored.ts';

export type RowFacts = PointFacts & { readonly scale: number };

/** The `k` nearest of the points that a filter `allows`, and that rank at most `limit`. `efSearch` is for a graph. */
export type RowQuery = {
  readonly k: number;
  readonly limit?: number;
  /** The distance that `limit` stands for, in the units of the data. */
  readonly radius?: number;
  readonly efSearch?: number;
  readonly allows?: ((point: number) => unknown) | undefined;
};

type Points = {
  readonly points: Float32Array;
  /** Start offset of each point's entries if the points are sparse; empty if they are dense. */
  readonly starts: Int32Array;
  readonly columns: Int32Array;
};

export const readPoints = (
  { rows, features, entries }: PointFacts,
  { floats, integers }: Pick<Tensors, 'floats' | 'integers'>,
): Points => ({
  // A DBSCAN model may have no core point.
  points: floats('points', rows === 0 ? undefined : entries ? 1 : features),
  starts: integers('starts'),
  columns: integers('columns'),
});

/** Returns a function for what the points are ranked by. */
export function createDistanceFunction(
  query: Float32Array | Float64Array,
  { points, starts, columns }: Points,
  addTerm: (sum: number, x: number, y: number) => number,
) {
  const { length } = query;
  if (!starts.length) {
    return (point: number) => {
      let sum = 0;
      for (let j = 0; j < length; j++) {
        sum = addTerm(sum, query[j]!, points[point * length + j]!);
      }
      return sum;
    };
  }
  const nonzero = [...query.keys()].filter((j) => query[j]);
  return (point: number) => {
    let sum = 0;
    let i = 0;
    for (let at = starts[point]!; ; at++) {
      const column = at < starts[point + 1]! ? columns[at]! : length;
      // Skip columns that are 0 in both the row and the point: they add nothing.
      for (; nonzero[i]! <= column; i++) {
        if (nonzero[i]! < column) sum = addTerm(sum, query[nonzero[i]!]!, 0);
      }
      if (column === length) return sum;
      sum = addTerm(sum, query[column]!, points[at]!);
    }
  };
}
