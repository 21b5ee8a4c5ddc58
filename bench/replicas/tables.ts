// Writes the training and the test table of a drawn job as CSV. The true model is a factorization machine.
import { writeFileSync } from 'node:fs';
import { sumBy, upTo } from '../../src/base/lists.ts';
import type { Prng } from '../../src/base/prng.ts';
import { createRandom, type Random } from '../scale-out/data.ts';
import { parameter } from '../bench.ts';
import { zipfShifts, type Shape } from './draw.ts';

const testRows = parameter('testRows', 500, 40_000);
/** The index of the long tails' Pareto distribution: the largest of 100,000 values is about 60 standard deviations. */
const tailIndex = 2.5;

/** A feature of the true model, its value there, and the cell that the table shows. */
type Entry = { readonly feature: number; readonly value: number; readonly cell: string };
type Row = { readonly label: number; readonly firstFeature: number; readonly line: string };

/** The true model sees the logarithm of a long-tailed column. */
function drawEntries(random: Random, shape: Shape): readonly Entry[] {
  let first = 0;
  const categories = shape.fields.map((size) => {
    const category = random.zipf(size, zipfShifts[shape.skew]);
    const entry = { feature: first + category, value: 1, cell: `c${category}` };
    first += size;
    return entry;
  });
  const numbers = upTo(shape.numericColumns).map((column) => {
    const isLongTailed = column < shape.longTailed;
    const value = isLongTailed ? -Math.log1p(-random.uniform()) - 1 : random.normal();
    const shown = isLongTailed ? Math.exp(value / tailIndex) : value;
    return { feature: first + column, value, cell: shown.toFixed(4) };
  });
  return [...categories, ...numbers];
}

/** The linear and the pairwise part of a score each have a variance of about 1. */
function createScorer(random: Random, { fields, numericColumns, trueRank }: Shape) {
  const [features, width] = [sumBy(fields) + numericColumns, fields.length + numericColumns];
  const factorScale = ((trueRank * width * (width - 1)) / 2) ** -0.25;
  const weights = Float32Array.from({ length: features }, () => random.normal() / Math.sqrt(width));
  const factors = new Float32Array(features * trueRank).map(() => factorScale * random.normal());
  return (entries: readonly Entry[]): number => {
    let score = sumBy(entries, ({ feature, value }) => weights[feature]! * value);
    for (let k = 0; k < trueRank; k++) {
      let sum = 0;
      for (const { feature, value } of entries) {
        const term = factors[feature * trueRank + k]! * value;
        score += sum * term;
        sum += term;
      }
    }
    return score;
  };
}

function drawLabel(random: Random, { task }: Shape, scores: readonly number[]): number {
  if (task === 'regression') return Number((scores[0]! + 0.7 * random.normal()).toFixed(4));
  if (task !== 'multiclass') return random.coin(scores[0]! - (task === 'imbalanced' ? 4 : 0));
  // The Gumbel-max trick samples from the softmax.
  const noisy = scores.map((score) => score - Math.log(-Math.log(random.uniform())));
  return noisy.indexOf(Math.max(...noisy));
}

export const listFieldNames = ({ fields }: Shape) => fields.map((_, i) => `field${i}`);

export function writeTables(
  prng: Prng,
  shape: Shape,
  paths: Record<'train' | 'test', string>,
): void {
  const random = createRandom(prng);
  const scorers = upTo(shape.classes > 2 ? shape.classes : 1).map(() =>
    createScorer(random, shape),
  );
  const drawRow = (): Row => {
    const entries = drawEntries(random, shape);
    const label = drawLabel(
      random,
      shape,
      scorers.map((score) => score(entries)),
    );
    const weight = shape.isWeighted ? [Math.exp(random.normal()).toFixed(3)] : [];
    const line = [...entries.map(({ cell }) => cell), ...weight, label].join();
    return { label, firstFeature: entries[0]!.feature, line };
  };
  const numeric = upTo(shape.numericColumns).map((i) => `x${i}`);
  const header = [
    ...listFieldNames(shape),
    ...numeric,
    ...(shape.isWeighted ? ['weight'] : []),
    'label',
  ];
  const write = (path: string, rows: readonly Row[]) =>
    writeFileSync(path, `${header.join()}\n${rows.map(({ line }) => line).join('\n')}\n`);
  const rows = upTo(shape.rows).map(drawRow);
  if (shape.order === 'sorted by label') rows.sort((a, b) => a.label - b.label);
  if (shape.order === 'sorted by a feature') rows.sort((a, b) => a.firstFeature - b.firstFeature);
  write(paths.train, rows);
  write(paths.test, upTo(testRows).map(drawRow));
}
