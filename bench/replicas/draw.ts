// Draws the shape and the options of a job. Tasks and row orders take turns, so that any twelve jobs in a row have all pairs.
import { upTo } from '../../src/base/lists.ts';
import type { Prng } from '../../src/base/prng.ts';
import { smoke } from '../bench.ts';

const tasks = ['binary', 'regression', 'imbalanced', 'multiclass'] as const;
const orders = ['random order', 'sorted by label', 'sorted by a feature'] as const;

/** The shift of the categories' Zipf-Mandelbrot distribution. */
export const zipfShifts = { uniform: 1e6, skewed: 10, 'very skewed': 0.5 } as const;

export type Shape = ReturnType<typeof drawShape>;

export function drawShape(prng: Prng, number: number) {
  const pick = <T>(values: readonly T[]) => values[prng.below(values.length)]!;
  const logUniform = (least: number, most: number) =>
    Math.round(least * (most / least) ** prng.uniform());
  const task = tasks[number % tasks.length]!;
  const [numericColumns, maxCategories] = [pick([0, 0, 1, 3, 8]), logUniform(100, 20_000)];
  return {
    task,
    order: orders[number % orders.length]!,
    /** 0 for regression. */
    classes: task === 'regression' ? 0 : task === 'multiclass' ? pick([3, 4, 6]) : 2,
    rows: Math.ceil(logUniform(60_000, 200_000) / (smoke ? 50 : 1)),
    /** The number of categories of each field. */
    fields: upTo(logUniform(2, 24)).map(() => logUniform(4, maxCategories)),
    skew: pick(['uniform', 'skewed', 'very skewed'] as const),
    numericColumns,
    /** How many of the numeric columns have a long tail. */
    longTailed: Math.ceil(numericColumns * pick([0, 0.5, 1])),
    trueRank: pick([1, 2, 4, 8]),
    isWeighted: prng.below(4) === 0,
    nComponents: pick([2, 4, 8, 16, 32]),
    maxIter: 1 + prng.below(6),
  };
}

export function describeShape(shape: Shape): string {
  const { task, classes, fields, numericColumns, longTailed } = shape;
  return [
    task === 'multiclass' ? `${classes} classes` : task,
    `${shape.rows} rows`,
    `${fields.length} ${shape.skew} fields of up to ${Math.max(...fields)}`,
    ...(numericColumns > 0 ? [`${numericColumns} numeric (${longTailed} long-tailed)`] : []),
    `true rank ${shape.trueRank}`,
    shape.order,
    ...(shape.isWeighted ? ['weighted'] : []),
  ].join(', ');
}
