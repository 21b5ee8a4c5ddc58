// Random data sets for examples and tests. They have scikit-learn's options and distributions, but not its random numbers.
import { configError } from '../../base/errors.ts';
import { sumBy, upTo } from '../../base/lists.ts';
import { drawNormal, shuffle, type Prng } from '../../base/prng.ts';
import { toNamedTuple } from './named-tuple.ts';
import { resolveDatasetOptions } from './options/dataset-options.ts';

/** Rows and their labels; by name, or as a pair. */
export type Dataset = { X: number[][]; y: number[] } & readonly [X: number[][], y: number[]];

type CommonOptions = {
  /** Number of rows. Default: 100. */
  readonly nSamples?: number;
  /** Number of columns. Default: 20 for classification, 100 for regression, and 2 for blobs. */
  readonly nFeatures?: number;
  /** `false` keeps the rows in the order of their clusters, and the informative columns first. Default: true. */
  readonly shuffle?: boolean;
  /** Random seed. Default: 1. */
  readonly randomState?: number;
};

/** Options of `makeClassification`. */
export type MakeClassificationOptions = CommonOptions & {
  /** Columns in which the clusters differ. Default: 2. */
  readonly nInformative?: number;
  /** Linear combinations of these. Default: 2. */
  readonly nRedundant?: number;
  /** Copies of both kinds. The other columns are noise. Default: 0. */
  readonly nRepeated?: number;
  /** Number of classes. Default: 2. */
  readonly nClasses?: number;
  /** Number of clusters in each class. Default: 2. */
  readonly nClustersPerClass?: number;
  /** The share of each class; the last may be left out. Default: equal shares. */
  readonly weights?: readonly number[];
  /** The fraction of rows that get a random class. Default: 0.01. */
  readonly flipY?: number;
  /** Half the side of the hypercube at whose vertices the clusters lie. Default: 1. */
  readonly classSep?: number;
};

/** Options of `makeRegression`. */
export type MakeRegressionOptions = CommonOptions & {
  /** Columns with a coefficient, which is between 0 and 100. Default: 10. */
  readonly nInformative?: number;
  /** The intercept. Default: 0. */
  readonly bias?: number;
  /** The standard deviation of the noise. Default: 0. */
  readonly noise?: number;
  /** Accepted and ignored: the result always has `coef`. */
  readonly coef?: boolean;
};

/** Options of `makeBlobs`. */
export type MakeBlobsOptions = Omit<CommonOptions, 'nSamples'> & {
  /** Number of rows, or that of each blob. Default: 100. */
  readonly nSamples?: number | readonly number[];
  /** The centers, or their number. Default: 3. */
  readonly centers?: number | readonly (readonly number[])[];
  /** The standard deviation, or that of each blob. Default: 1. */
  readonly clusterStd?: number | readonly number[];
  /** The range from which centers are drawn. Default: `[-10, 10]`. */
  readonly centerBox?: readonly [min: number, max: number];
};

/** Options of `makeMoons`. */
export type MakeMoonsOptions = Omit<CommonOptions, 'nFeatures'> &
  Pick<MakeRegressionOptions, 'noise'>;

/** Options of `makeCircles`. */
export type MakeCirclesOptions = MakeMoonsOptions & {
  /** The radius of the inner circle. Default: 0.8. */
  readonly factor?: number;
};

type BlobSettings = Required<Omit<MakeBlobsOptions, 'shuffle' | 'randomState'>>;

/** Adds normal noise to a row, in place. */
function addNoise(prng: Prng, row: number[], deviation: number): number[] {
  for (let j = 0; j < row.length; j++) row[j]! += deviation * drawNormal(prng);
  return row;
}

function drawRow(prng: Prng, length: number): number[] {
  const row = new Array<number>(length);
  for (let j = 0; j < length; j++) row[j] = drawNormal(prng);
  return row;
}

const drawMatrix = (prng: Prng, rows: number, length: number) =>
  upTo(rows).map(() => Array.from({ length }, () => 2 * prng.uniform() - 1));

function dot(a: readonly number[], b: readonly number[]): number {
  let sum = 0;
  for (let j = 0; j < a.length; j++) sum += a[j]! * b[j]!;
  return sum;
}

const order = (prng: Prng, count: number, isShuffled: boolean) =>
  isShuffled ? shuffle(prng, upTo(count)) : upTo(count);

/** The sizes of groups that have so many rows in all, in proportion to their shares. */
function divideRows(rows: number, shares: readonly number[]): number[] {
  const total = sumBy(shares);
  let [sum, before] = [0, 0];
  return shares.map((share) => {
    const count = Math.round((rows * (sum += share)) / total) - before;
    before += count;
    return count;
  });
}

/** The group of each row. */
function listGroups(sizes: readonly number[]): number[] {
  const groups = new Array<number>(sumBy(sizes));
  let end = 0;
  sizes.forEach((size, group) => groups.fill(group, end, (end += size)));
  return groups;
}

/** Distinct vertices of the hypercube from −1 to 1. */
function drawVertices(prng: Prng, count: number, dimensions: number): number[][] {
  const vertices = new Map<string, number[]>();
  while (vertices.size < count) {
    const vertex = upTo(dimensions).map(() => 2 * prng.below(2) - 1);
    vertices.set(vertex.join(), vertex);
  }
  return [...vertices.values()];
}

/**
 * A classification problem: normal clusters at the vertices of a hypercube, with redundant and useless columns (Guyon 2003).
 * @example const { X, y } = makeClassification({ nSamples: 500, nClasses: 3, nInformative: 4 });
 */
export function makeClassification(options: MakeClassificationOptions = {}): Dataset {
  const { prng, nFeatures, nInformative, nRedundant, nClasses, ...rest } = resolveDatasetOptions(
    'makeClassification',
    options,
    {
      nSamples: 100,
      nFeatures: 20,
      nInformative: 2,
      nRedundant: 2,
      nRepeated: 0,
      nClasses: 2,
      nClustersPerClass: 2,
      weights: [] as number[],
      flipY: 0.01,
      classSep: 1,
    },
  );
  const [clusters, useful] = [nClasses * rest.nClustersPerClass, nInformative + nRedundant];
  if (useful + rest.nRepeated > nFeatures)
    throw configError(
      `nFeatures must be at least nInformative + nRedundant + nRepeated, ${useful + rest.nRepeated}`,
      nFeatures,
    );
  if (clusters > Math.min(2 ** nInformative, 2 ** 16))
    throw configError(
      `nClasses × nClustersPerClass, ${clusters}, must be at most 2 ** nInformative and 65536`,
      nInformative,
    );
  const shares = options.weights
    ? [...rest.weights, 1 - sumBy(rest.weights)].slice(0, nClasses)
    : upTo(nClasses).fill(1);
  if (
    shares.length < nClasses ||
    rest.weights.length > nClasses ||
    shares.some((share) => share < 0)
  )
    throw configError(`weights must have the shares of the ${nClasses} classes`, rest.weights);
  const centers = drawVertices(prng, clusters, nInformative);
  const shapes = centers.map(() => drawMatrix(prng, nInformative, nInformative));
  const mixes = drawMatrix(prng, nRedundant, nInformative);
  const copied = upTo(rest.nRepeated).map(() => prng.below(useful));
  // Classes are rounded first, because the rounding errors of their clusters would add up.
  const evenShares = upTo(rest.nClustersPerClass).fill(1);
  const sizes = divideRows(rest.nSamples, shares).map((rows) => divideRows(rows, evenShares));
  const groups = listGroups(centers.map((_, c) => sizes[c % nClasses]![Math.floor(c / nClasses)]!));
  const columns = order(prng, nFeatures, rest.shuffle);
  const drawn = order(prng, groups.length, rest.shuffle).map((row) => groups[row]!);
  const X = drawn.map((cluster) => {
    const noise = drawRow(prng, nInformative);
    const known = shapes[cluster]!.map(
      (shape, j) => dot(shape, noise) + rest.classSep * centers[cluster]![j]!,
    );
    for (const mix of mixes) known.push(dot(mix, known));
    for (const j of copied) known.push(known[j]!);
    const row = new Array<number>(nFeatures);
    for (let j = 0; j < nFeatures; j++)
      row[j] = columns[j]! < known.length ? known[columns[j]!]! : drawNormal(prng);
    return row;
  });
  const y = drawn.map((cluster) =>
    prng.uniform() < rest.flipY ? prng.below(nClasses) : cluster % nClasses,
  );
  return toNamedTuple({ X, y });
}

/**
 * A linear regression problem on standard normal columns. The result also has the true coefficients, as `coef`.
 * @example const { X, y, coef } = makeRegression({ nFeatures: 5, noise: 10 });
 */
export function makeRegression(options: MakeRegressionOptions = {}): Dataset & { coef: number[] } {
  const defaults = {
    nSamples: 100,
    nFeatures: 100,
    nInformative: 10,
    bias: 0,
    noise: 0,
    coef: true,
  };
  const { prng, nSamples, nFeatures, nInformative, bias, noise, ...rest } = resolveDatasetOptions(
    'makeRegression',
    options,
    defaults,
  );
  const coef = order(prng, nFeatures, rest.shuffle).map((j) =>
    j < nInformative ? 100 * prng.uniform() : 0,
  );
  const X = upTo(nSamples).map(() => drawRow(prng, nFeatures));
  return toNamedTuple({
    X,
    y: X.map((row) => dot(row, coef) + bias + noise * drawNormal(prng)),
    coef,
  });
}

/**
 * Round normal clusters, with the cluster of each row as its label. The result also has their `centers`.
 * @example const { X, y } = makeBlobs({ nSamples: 300, centers: 4, clusterStd: 0.5 });
 */
export function makeBlobs(options: MakeBlobsOptions = {}): Dataset & { centers: number[][] } {
  const {
    prng,
    nSamples,
    nFeatures,
    centers: given,
    clusterStd,
    centerBox,
    ...rest
  } = resolveDatasetOptions<BlobSettings, MakeBlobsOptions>('makeBlobs', options, {
    nSamples: 100,
    nFeatures: 2,
    centers: Array.isArray(options.nSamples) ? options.nSamples.length : 3,
    clusterStd: 1,
    centerBox: [-10, 10] as const,
  });
  if (typeof given !== 'number' && given.some((center) => typeof center === 'number'))
    throw configError('centers must be a number, or a list of points', given);
  const drawCenter = () =>
    upTo(nFeatures).map(() => centerBox[0] + (centerBox[1] - centerBox[0]) * prng.uniform());
  const centers =
    typeof given === 'number'
      ? upTo(Math.max(0, given)).map(drawCenter)
      : given.map((center) => [...center]);
  const [sizes, deviations] = [nSamples, clusterStd].map((value): readonly number[] =>
    typeof value === 'number' ? centers.map(() => value) : value,
  );
  if (
    centers.length === 0 ||
    sizes!.length !== centers.length ||
    deviations!.length !== centers.length
  )
    throw configError(
      'makeBlobs needs a center, and for each center one item in a list of nSamples or clusterStd',
      centers.length,
    );
  const groups = listGroups(divideRows(sumBy([nSamples].flat()), sizes!));
  const y = order(prng, groups.length, rest.shuffle).map((row) => groups[row]!);
  const X = y.map((k) => addNoise(prng, centers[k]!.slice(), deviations![k]!));
  return toNamedTuple({ X, y, centers });
}

type CurveSettings = Readonly<{ prng: Prng; nSamples: number; noise: number; shuffle: boolean }>;

/** Noisy points of two curves, whose numbers are the labels. `locate` returns point `i` of a curve's `count`. */
function sampleCurves(
  { prng, nSamples, noise, ...rest }: CurveSettings,
  locate: (curve: number, i: number, count: number) => number[],
): Dataset {
  if (typeof nSamples !== 'number') throw configError('nSamples must be one number', nSamples);
  const half = Math.floor(nSamples / 2);
  const rows = order(prng, nSamples, rest.shuffle);
  // Sines and cosines are faster along a curve than in random order.
  const points = upTo(nSamples).map((row) =>
    row < half ? locate(0, row, half) : locate(1, row - half, nSamples - half),
  );
  return toNamedTuple({
    X: rows.map((row) => (noise === 0 ? points[row]! : addNoise(prng, points[row]!, noise))),
    y: rows.map((row) => Number(row >= half)),
  });
}

/**
 * Two interleaving half circles in the plane, which no line separates.
 * @example const { X, y } = makeMoons({ nSamples: 200, noise: 0.05 });
 */
export function makeMoons(options: MakeMoonsOptions = {}): Dataset {
  const settings = resolveDatasetOptions('makeMoons', options, { nSamples: 100, noise: 0 });
  return sampleCurves(settings, (curve, i, count) => {
    const angle = (Math.PI * i) / Math.max(1, count - 1);
    const x = Math.cos(angle);
    const y = Math.sin(angle);
    return curve === 0 ? [x, y] : [1 - x, 0.5 - y];
  });
}

/**
 * The unit circle, with the label 0, around a smaller circle.
 * @example const { X, y } = makeCircles({ nSamples: 200, factor: 0.5, noise: 0.05 });
 */
export function makeCircles(options: MakeCirclesOptions = {}): Dataset {
  const defaults = { nSamples: 100, noise: 0, factor: 0.8 };
  const { factor, ...settings } = resolveDatasetOptions('makeCircles', options, defaults);
  if (!(factor >= 0 && factor < 1))
    throw configError('factor must be at least 0 and below 1', factor);
  return sampleCurves(settings, (curve, i, count) => {
    const angle = (2 * Math.PI * i) / count;
    const radius = curve === 0 ? 1 : factor;
    return [radius * Math.cos(angle), radius * Math.sin(angle)];
  });
}
