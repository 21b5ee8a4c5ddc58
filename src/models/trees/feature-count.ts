// The option --max-features of forests and boosting.
import { integer, orShare, withWords } from '../core/options/options.ts';

export const allWords = { all: 'all', '1.0': 'all', '100%': 'all' } as const;

export const maxFeaturesOption = (defaultText: string, words: { readonly '1'?: 'all' } = {}) =>
  withWords(
    orShare(
      integer('features tried at each split: a count, a fraction, sqrt, log2 or all', {
        min: 1,
        max: 1_000_000,
        defaultText,
      }),
    ),
    { sqrt: 'sqrt', log2: 'log2', ...allWords, none: 'all', ...(words as object) },
  );

type MaxFeatures = number | 'sqrt' | 'log2' | 'all';

/** Resolves the option for this number of non-constant columns. */
export function countSplitFeatures(maxFeatures: MaxFeatures, columns: number): number {
  if (maxFeatures === 'all') return Math.max(1, columns);
  if (typeof maxFeatures !== 'number') return Math.max(1, Math.floor(Math[maxFeatures](columns)));
  return maxFeatures < 1 ? Math.max(1, Math.floor(maxFeatures * columns)) : maxFeatures;
}

export const toFeatureShare = (maxFeatures: MaxFeatures, columns: number): number =>
  Math.min(1, countSplitFeatures(maxFeatures, columns) / columns);
