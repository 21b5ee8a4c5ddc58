// Ordinary but awkward tables, on which every default fit must converge and be no worse than a constant.
import { createRandom } from '../../bench/quality/random.ts';
import { sumBy, upTo } from '../../src/base/lists.ts';

export const awkwardKinds = [
  'unscaled',
  'collinear',
  'separable',
  'rare class',
  'heavy tails',
  'few rows',
  'pure noise',
] as const;

/** The features of each row, and its label for each task. */
export function drawAwkwardTable(kind: (typeof awkwardKinds)[number], seed: number) {
  const { normal, uniform } = createRandom(seed, awkwardKinds.indexOf(kind));
  const [count, width] = [kind === 'few rows' ? 12 : 150, 6];
  const drawValue = () => (kind === 'heavy tails' ? normal() * Math.exp(1.5 * normal()) : normal());
  const effects = upTo(width).map(() => (kind === 'pure noise' ? 0 : normal()));
  const latent = upTo(count).map(() => upTo(width).map(drawValue));
  const scores = latent.map(
    (x) =>
      sumBy(upTo(width), (j) => effects[j]! * x[j]!) + (kind === 'separable' ? 0 : drawValue()),
  );
  const toFeatures = (x: number[]) => {
    if (kind === 'unscaled') return x.map((value, j) => 10 ** (2 * j - 4) * (value + 5 * (j % 2)));
    return kind === 'collinear' ? [...x, x[0]!, x[1]! + x[2]!, x[3]! + 1e-3 * normal()] : x;
  };
  const sorted = scores.toSorted((a, b) => a - b);
  const classify = (shares: readonly number[]) =>
    scores.map(
      (score) =>
        'abc'[sumBy(shares, (share) => Number(score >= sorted[Math.floor(share * count)]!))]!,
    );
  const isRare = kind === 'rare class';
  const unit = kind === 'unscaled' ? 1e5 : 1;
  return {
    X: latent.map(toFeatures),
    binary: classify([isRare ? 0.98 : 0.5]),
    multiclass: classify(isRare ? [0.5, 0.98] : [0.34, 0.67]),
    number: scores.map(
      (score) => unit * (isRare ? 100 * Number(score >= sorted.at(-3)) : score + 10),
    ),
    positive: scores.map(
      (score) => -unit * Math.exp(Math.tanh(score / 4) * 3) * Math.log(uniform()),
    ),
  };
}
