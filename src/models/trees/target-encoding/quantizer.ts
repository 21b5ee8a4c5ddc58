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
  /** Points above it go to the second child. */
  threshold: number;
  children: readonly [Cell, Cell] | undefined;
  bin: number;
};

function createCell({ values, weights, dimensions }: Points, members: readonly number[]): Cell {
  let best = { error: 0, axis: 0, threshold: 0 };
  for (let axis = 0; axis < dimensions; axis++) {
    let [total, sum, error] = [0, 0, 0];
    for (const point of members) {
      total += weights[point]!;
      sum += weights[point]! * values[point * dimensions + axis]!;
    }
    const mean = sum / total;
    for (const point of members)
      error += weights[point]! * (values[point * dimensions + axis]! - mean) ** 2;
    if (error > best.error) best = { error, axis, threshold: mean };
  }
  return { members, ...best, children: undefined, bin: 0 };
}

const lloydSteps = 8;

/**
 * Moves a cell's threshold halfway between the means of its sides (2-means). The share of one of many classes has a
 * mean near 0, where a single mislabelled row would put a category on the wrong side.
 */
function refineThreshold({ values, weights, dimensions }: Points, cell: Cell): void {
  for (let step = 0; step < lloydSteps; step++) {
    const [sums, totals] = [new Float64Array(2), new Float64Array(2)];
    for (const point of cell.members) {
      const x = values[point * dimensions + cell.axis]!;
      const side = Number(x > cell.threshold);
      sums[side]! += weights[point]! * x;
      totals[side]! += weights[point]!;
    }
    if (totals.includes(0)) return;
    cell.threshold = (sums[0]! / totals[0]! + sums[1]! / totals[1]!) / 2;
  }
}

/** Cells with less than this share of the first cell's error differ only by rounding. */
const minErrorShare = 1e-12;

export type Quantizer = {
  readonly bins: number;
  findBin(point: Float64Array): number;
};

/** Fits at most `maxBins` bins to the points with a positive weight. `refines`: see `refineThreshold`. */
export function fitQuantizer(points: Points, maxBins: number, refines = false): Quantizer {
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
    if (refines) refineThreshold(points, cell);
    const sides: [number[], number[]] = [[], []];
    for (const point of cell.members)
      sides[values[point * dimensions + cell.axis]! > cell.threshold ? 1 : 0].push(point);
    cell.error = 0;
    if (sides[0].length === 0 || sides[1].length === 0) continue;
    cell.children = [createCell(points, sides[0]), createCell(points, sides[1])];
    leaves.splice(leaves.indexOf(cell), 1, cell.children[0], cell.children[1]);
  }
  leaves.forEach((leaf, bin) => (leaf.bin = bin));
  return {
    bins: leaves.length,
    findBin(point) {
      let cell = root;
      while (cell.children !== undefined)
        cell = cell.children[point[cell.axis]! > cell.threshold ? 1 : 0];
      return cell.bin;
    },
  };
}
