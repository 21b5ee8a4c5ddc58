// Test losses by row, each with a baseline. Every model is judged by the loss that it is trained for.
import { countOccurrences, groupBy, sumBy, upTo } from '../../src/base/lists.ts';
import {
  findDenseClusters,
  findPersistentClusters,
  measureDistances,
  toPoints,
  type Problem,
} from './points.ts';
import { labelColumn, listNumeric, type Cell } from './table.ts';

/** The probabilities of the classes, or the cells of a reconstructed row. */
export type NamedValues = Readonly<Record<string, number>>;

/** A number, a cluster or a class; named values; or the indices of neighbours. */
export type Prediction = number | string | NamedValues | readonly number[];

export type Loss = {
  /** The losses of the test rows. They do not depend on the unit of the features. */
  ofRows(problem: Problem, predictions: readonly Prediction[]): number[];
  /** For a model with labels, the best constant. */
  predictBaseline(problem: Problem): Prediction[];
  /** A ratio of such losses means nothing, so a factor counts as a difference of its logarithm. */
  readonly isLogarithmic?: true;
};

const repeat = ({ table }: Problem, prediction: Prediction) => table.test.map(() => prediction);

const fitConstant = (fit: (labels: readonly Cell[]) => Prediction) => (problem: Problem) =>
  repeat(problem, fit(problem.table.train.map((row) => row[labelColumn]!)));

export const mean = (values: readonly number[]): number => sumBy(values) / values.length;

/** The standard error of the mean of `count` such values. */
export function standardError(values: readonly number[], count = values.length): number {
  const center = mean(values);
  return Math.sqrt(mean(values.map((value) => (value - center) ** 2)) / count);
}

const findQuantile = (labels: readonly Cell[], level: number) =>
  labels.map(Number).sort((a, b) => a - b)[Math.floor(level * (labels.length - 1))]!;

function defineRegressionLoss(loss: (y: number, p: number) => number, level?: number): Loss {
  return {
    ofRows: ({ table }, all) =>
      table.test.map((row, i) => loss(Number(row[labelColumn]), Number(all[i]))),
    predictBaseline: fitConstant((labels) =>
      level ? findQuantile(labels, level) : mean(labels.map(Number)),
    ),
  };
}

function defineClassLoss(loss: (y: string, p: NamedValues) => number): Loss {
  const toProbabilities = (p: Prediction) =>
    typeof p === 'object' ? (p as NamedValues) : { [p]: 1 };
  return {
    ofRows: ({ table }, all) =>
      table.test.map((row, i) => loss(String(row[labelColumn]), toProbabilities(all[i]!))),
    predictBaseline: fitConstant((labels) =>
      Object.fromEntries(
        [...countOccurrences(labels)].map(([y, n]) => [String(y), n / labels.length]),
      ),
    ),
  };
}

const findLikeliest = (p: NamedValues) =>
  Object.keys(p).reduce((best, name) => (p[name]! > p[best]! ? name : best));

/** The squared distance of each row from the mean of the rows in its cluster, over the total variance. Missing values add nothing. */
function measureInertia(problem: Problem, clusters: readonly Prediction[]): number[] {
  const [rows, variance] = [problem.table.test, sumBy(toPoints(problem).variances)];
  const losses = rows.map(() => 0);
  for (const members of groupBy(upTo(rows.length), (i) => clusters[i]).values()) {
    for (const name of Object.keys(rows[0]!)) {
      const known = members.filter((i) => rows[i]![name] !== null);
      const center = mean(known.map((i) => Number(rows[i]![name])));
      for (const i of known) losses[i]! += (Number(rows[i]![name]) - center) ** 2 / variance;
    }
  }
  return losses;
}

/** Twice the negative log density of the standardized row, per feature: the scale of a log variance. The baseline has independent normal features. */
const density: Loss = {
  isLogarithmic: true,
  ofRows(problem, logDensities) {
    const { variances } = toPoints(problem);
    const logVolume = sumBy(variances, (variance) => Math.log(variance || 1));
    return logDensities.map((value) => (-2 * Number(value) - logVolume) / variances.length);
  },
  predictBaseline(problem) {
    const { test, means, variances } = toPoints(problem);
    const measure = (x: number, j: number) =>
      (x - means[j]!) ** 2 / (variances[j] || 1) + Math.log(2 * Math.PI * (variances[j] || 1));
    return test.map((point) => -sumBy(point.map(measure)) / 2);
  },
};

/** A relative error that a few roundings in float32 explain. */
const rounding = 1e-6;

/** The squared error of a reconstructed row, over the total variance. An absent column counts as its mean. */
const reconstruction: Loss = {
  ofRows(problem, restored) {
    const { test, means, variances } = toPoints(problem);
    const names = listNumeric(problem.table);
    return test.map((point, i) => {
      const errors = point.map(
        (x, j) => (x - ((restored[i] as NamedValues)[names[j]!] ?? means[j]!)) ** 2,
      );
      return Math.max(sumBy(errors), (rounding * Math.hypot(...point)) ** 2) / sumBy(variances);
    });
  },
  predictBaseline: (problem) => repeat(problem, {}),
};

const countNeighbours = ({ options }: Problem) => Number(options['nNeighbors'] ?? 5);

/** One minus the recall of the nearest training rows. A row that ties with the last of them counts as one. */
const missedNeighbours: Loss = {
  ofRows(problem, found) {
    const [{ test }, count] = [measureDistances(problem), countNeighbours(problem)];
    return test.map((distances, i) => {
      const radius = distances.toSorted()[count - 1]! * (1 + rounding);
      const hits = (found[i] as readonly number[]).filter((row) => distances[row]! <= radius);
      return 1 - new Set(hits).size / count;
    });
  },
  predictBaseline: (problem) => repeat(problem, upTo(countNeighbours(problem))),
};

/** DBSCAN has no objective, so this is the error rate against its definition. The baseline calls every row noise. */
const wrongCluster: Loss = {
  ofRows: (problem, found) =>
    findDenseClusters(problem).map((cluster, i) => Number(cluster !== found[i])),
  predictBaseline: (problem) => repeat(problem, -1),
};

/**
 * For HDBSCAN, whose ties may renumber the clusters: the Jaccard distance between the rows of a row's cluster and those of
 * its cluster by the definition. Noise is right or wrong.
 */
const wrongCompanions: Loss = {
  ofRows(problem, found) {
    const expected = findPersistentClusters(problem);
    return expected.map((cluster, i) => {
      if (cluster === -1 || found[i] === -1) return Number(cluster !== found[i]);
      const shares = expected.map(
        (other, j) => Number(other === cluster) + Number(found[j] === found[i]),
      );
      return sumBy(shares, (share) => Number(share === 1)) / sumBy(shares, Math.sign);
    });
  },
  predictBaseline: (problem) => repeat(problem, -1),
};

export const quantileLevel = 0.8;

export const losses = {
  squared: defineRegressionLoss((y, p) => (y - p) ** 2),
  absolute: defineRegressionLoss((y, p) => Math.abs(y - p), 0.5),
  pinball: defineRegressionLoss((y, p) => (y - p) * (quantileLevel - Number(y < p)), quantileLevel),
  poisson: defineRegressionLoss((y, p) => y * Math.log(y / p) - y + p),
  gamma: defineRegressionLoss((y, p) => Math.log(p / y) + y / p - 1),
  /** Of power 1.5. */
  tweedie: defineRegressionLoss((y, p) => (Math.sqrt(y) - Math.sqrt(p)) ** 2 / Math.sqrt(p)),
  log: defineClassLoss((y, p) => -Math.log(Math.max(1e-7, p[y] ?? 0))),
  /** For models whose probabilities are votes, and often 0. */
  brier: defineClassLoss((y, p) => 1 - 2 * (p[y] ?? 0) + sumBy(Object.values(p), (q) => q * q)),
  error: defineClassLoss((y, p) => Number(findLikeliest(p) !== y)),
  inertia: { ofRows: measureInertia, predictBaseline: (problem) => repeat(problem, 0) },
  density,
  reconstruction,
  missedNeighbours,
  wrongCluster,
  wrongCompanions,
  /** The rows that are found are the nearest in an embedding. */
  missedOnMap: missedNeighbours,
} satisfies Record<string, Loss>;
