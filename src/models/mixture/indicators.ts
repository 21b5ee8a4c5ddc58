// The columns of a table that are 0 or 1, and the noise that gives them a density (dequantization).
//
// To a normal distribution, a value with the share p is 1 / √p standard deviations away, so every rare category would be a
// greater outlier than any number. With uniform noise of width 1, the squared distance is about 1 / (p + 1/12). That is near
// −2 ln p, what the category's own probability would give.
import { upTo } from '../../base/lists.ts';
import { featureWidth, type Schema } from '../../engine/dataset/schema.ts';

/** The columns of a one-hot encoded category, or a single flag. */
export type Indicators = Readonly<Record<'first' | 'count', number>>;

const uniformVariance = 1 / 12;

export function listIndicators(schema: Schema | undefined): Indicators[] {
  const toFlag = (first: number) => ({ first, count: 1 });
  return (schema?.features ?? []).flatMap((feature) => {
    const [{ kind, to, missing }, count] = [feature, featureWidth(feature)];
    if (kind === 'category') return { first: to, count };
    if (feature.kind === 'words')
      return feature.separator ? upTo(count).map((j) => toFlag(to + j)) : [];
    return [...(kind === 'truth' ? [to] : []), ...(missing === undefined ? [] : [missing])].map(
      toFlag,
    );
  });
}

/**
 * Adds the noise to a covariance of `d` columns, or to its diagonal. A category's columns still sum to 1, so a row with an
 * unknown category, which has none of them, stays an outlier.
 */
export function addIndicatorNoise(
  covariance: Float64Array,
  d: number,
  indicators: readonly Indicators[],
): void {
  const isFull = covariance.length > d;
  for (const { first, count } of indicators) {
    const shared = count > 1 ? uniformVariance / count : 0;
    for (let i = first; i < first + count; i++) {
      covariance[isFull ? i * d + i : i]! += uniformVariance - (isFull ? 0 : shared);
      for (let j = first; isFull && j < first + count; j++) covariance[i * d + j]! -= shared;
    }
  }
}
