// Draws for which a law cannot hold, each for a mathematical reason. Patterns match a draw's name: see draw.ts.
import type { Entry } from '../exemptions.ts';

export const exemptions: readonly Entry[] = [
  {
    cells:
      /(\((naive-bayes|dbscan) |[{,](C|lambda):|^Ridge|^Logistic\w+CV).*: the unit of the weights/,
    reason: 'the penalty, the smoothing or the density is relative to the sum of the weights',
  },
  {
    cells:
      /(fitIntercept:false|interceptScaling|withMean:false|metric:cosine).*: a shift of a column/,
    reason: 'the option makes the model depend on the origin',
  },
  {
    cells:
      /(\((nmf|sparse-coding|truncated-svd) |^(Multinomial|Bernoulli)NB|^PolynomialFeatures).*: a shift of a column/,
    reason: 'counts, products and uncentered projections depend on the origin',
  },
];
