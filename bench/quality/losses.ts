// Test losses by row, each with the best constant prediction. Every model is judged by the loss that it is trained for.
import { countOccurrences, groupBy, sumBy, upTo } from '../../src/base/lists.ts';
import { labelColumn, type Cell, type Row } from './table.ts';

/** A number, a cluster, a class, or the probabilities of the classes by their names. */
export type Prediction = number | string | Readonly<Record<string, number>>;

export type Loss = {
  ofRows(rows: readonly Row[], predictions: readonly Prediction[]): number[];
  fitConstant(labels: readonly Cell[]): Prediction;
};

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
    ofRows: (rows, all) => rows.map((row, i) => loss(Number(row[labelColumn]), Number(all[i]))),
    fitConstant: (labels) => (level ? findQuantile(labels, level) : mean(labels.map(Number))),
  };
}

type Probabilities = Exclude<Prediction, number | string>;

function defineClassLoss(loss: (y: string, p: Probabilities) => number): Loss {
  const toProbabilities = (p: Prediction) => (typeof p === 'object' ? p : { [p]: 1 });
  return {
    ofRows: (rows, all) =>
      rows.map((row, i) => loss(String(row[labelColumn]), toProbabilities(all[i]!))),
    fitConstant: (labels) =>
      Object.fromEntries(
        [...countOccurrences(labels)].map(([y, n]) => [String(y), n / labels.length]),
      ),
  };
}

const findLikeliest = (p: Probabilities) =>
  Object.keys(p).reduce((best, name) => (p[name]! > p[best]! ? name : best));

/** The squared distance of each row from the mean of the rows in its cluster. Missing values add nothing. */
function measureInertia(rows: readonly Row[], clusters: readonly Prediction[]): number[] {
  const losses = rows.map(() => 0);
  for (const members of groupBy(upTo(rows.length), (i) => clusters[i]).values()) {
    for (const name of Object.keys(rows[0]!)) {
      const known = members.filter((i) => rows[i]![name] !== null);
      const center = mean(known.map((i) => Number(rows[i]![name])));
      for (const i of known) losses[i]! += (Number(rows[i]![name]) - center) ** 2;
    }
  }
  return losses;
}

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
  inertia: { ofRows: measureInertia, fitConstant: () => 0 },
} satisfies Record<string, Loss>;
