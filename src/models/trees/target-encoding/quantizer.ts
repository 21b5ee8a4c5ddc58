// Quantizes points into bins with a k-d tree (tree-structured vector quantization; Gersho and Gray 1992, chapter 12).
// The cell with the largest squared error is split next, at its mean, along its axis of largest variance. Bins are
// numbered from left to right, so in one dimension they ascend.

/** `values`: `dimensions` numbers for each point. */
export type Points = {
  readonly values: Float64Array;
  readonly weights: Float64Array;
  readonly dimensions: number;
};

type Cell = {
  readonly members: readonly number[];
  /** The weighted squared error along `axis`; 0 if the cell cannot be split. */
  error: number;
  readonly axis: number;
  readonly mean: number;
  children: readonly [Cell, Cell] | undefined;
  bin: number;
};

function createCell({ values, weights, dimensions }: Points, members: readonly number[]): Cell {
  let best = { error: 0, axis: 0, mean: 0 };
  for (let axis = 0; axis < dimensions; axis++) {
    let [total, sum, error] = [0, 0, 0];
    for (const point of members) {
      total += weights[point]!;
      sum += weights[point]! * values[point * dimensions + axis]!;
    }
    const mean = sum / total;
    for (const point of members)
      error += weights[point]! * (values[point * dimensions + axis]! - mean) ** 2;
    if (error > best.error) best = { error, axis, mean };
  }
  return { members, ...best, children: undefined, bin: 0 };
}

/** Cells with less than this share of the first cell's error differ only by rounding. */
const minErrorShare = 1e-12;

export type Quantizer = {
  readonly bins: number;
  findBin(point: Float64Array): number;
};

/** Fits at most `maxBins` bins to the points with a positive weight. */
export function fitQuantizer(points: Points, maxBins: number): Quantizer {
  const { values, weights, dimensions } = points;
  const root = createCell(
    points,
    Array.from(weights.keys()).filter((point) => weights[point]! > 0),
  );
  const minError = minErrorShare * root.error;
  const leaves = [root];
  while (leaves.length < maxBins) {
    const cell = leaves.reduce((worst, leaf) => (leaf.error > worst.error ? leaf : worst));
    if (cell.error <= minError) break;
    const sides: [number[], number[]] = [[], []];
    for (const point of cell.members)
      sides[values[point * dimensions + cell.axis]! > cell.mean ? 1 : 0].push(point);
    cell.error = 0;
    if (sides[0].length === 0 || sides[1].length === 0) continue;
    cell.children = [createCell(points, sides[0]), createCell(points, sides[1])];
    leaves.splice(leaves.indexOf(cell), 1, ...cell.children);
  }
  leaves.forEach((leaf, bin) => (leaf.bin = bin));
  return {
    bins: leaves.length,
    findBin(point) {
      let cell = root;
      while (cell.children !== undefined)
        cell = cell.children[point[cell.axis]! > cell.mean ? 1 : 0];
      return cell.bin;
    },
  };
}
