// Synthetic rows that resemble the training data, drawn from the statistics saved in a model. Each column is drawn
// independently, around its mean in a class.
import { createPrng, drawNormal } from '../../base/prng.ts';
import type { FeatureStats } from '../core/model/facts.ts';

export type TypicalRow = { readonly weight: number; readonly cells: Float64Array };

const rowsDrawn = 300;

export function drawTypicalRows({
  means,
  deviations,
  least,
  ...seen
}: FeatureStats): readonly TypicalRow[] {
  const present = seen.classes?.filter(({ share }) => share > 0) ?? [];
  // The statistics of an imported model come from the rows to explain, which may have no labels.
  const classes = present.length > 0 ? present : [{ share: 1, means }];
  const all = classes.reduce((sum, { share }) => sum + share, 0);
  const between = (column: number) =>
    classes.reduce(
      (sum, group) => sum + group.share * (group.means[column]! - means[column]!) ** 2,
      0,
    );
  const withinDeviations = deviations.map((deviation, j) =>
    Math.sqrt(Math.max(0, deviation ** 2 - between(j))),
  );
  // True for columns of 0 and 1, whose variance is p (1 − p).
  const flags = deviations.map((deviation, j) => {
    return Math.abs(deviation ** 2 - means[j]! * (1 - means[j]!)) < 1e-3 * deviation ** 2;
  });
  const prng = createPrng(1, 11);
  const draw = (mean: number, column: number) => {
    if (flags[column]) return Number(prng.uniform() < mean);
    const [deviation, above] = [withinDeviations[column]!, mean - least[column]!];
    if (above > 1.5 * deviation || above <= 0) return mean + deviation * drawNormal(prng);
    // A minimum close to the mean implies a long tail, so sample a log-normal with the same mean and deviation.
    const square = Math.log(1 + (deviation / above) ** 2);
    return least[column]! + above * Math.exp(Math.sqrt(square) * drawNormal(prng) - square / 2);
  };
  const each = Math.ceil(rowsDrawn / classes.length);
  return classes.flatMap((group) =>
    Array.from({ length: each }, () => ({
      weight: group.share / all / each,
      cells: Float64Array.from(group.means, draw),
    })),
  );
}
