// Draws for which a law cannot hold, each for a mathematical reason. Patterns match a draw's name: see draw.ts.
import type { Entry } from '../exemptions.ts';

export const exemptions: readonly Entry[] = [
  {
    cells:
      /(\((naive-bayes|dbscan) |[{,_](C|lambda):|^Ridge .*[{,]alpha:|^(Ridge|LogisticRegression)CV).*: the unit of the weights/,
    reason: 'the penalty, the smoothing or the density is relative to the sum of the weights',
  },
  {
    cells:
      /^(LogisticRegression|LinearSV[CR]|Ridge) .*(matrix|pipeline).*: the unit of the weights/,
    reason:
      'on a matrix their default penalty is relative to the sum of the weights, as in scikit-learn',
  },
  {
    cells:
      /\(ensemble \w+ of (linear|calibrated svm|svm).*\[.*(matrix|pipeline).*: the unit of the weights/,
    reason:
      'on a matrix, its linear member has a penalty that is relative to the sum of the weights',
  },
  {
    cells: /\(boosting classifier\).*\[.*rare class.*: a built-in loss, written as/,
    reason:
      'the built-in loss starts from class counts with half a row added, and a custom one from its best constant: for a class of n rows the log odds differ by about 1 / 2n',
  },
  {
    cells: /\(boosting classifier\).*\[.*(categories|integer ids).*: a built-in loss, written as/,
    reason:
      'a split on categories is penalized by the variance of the gradients, which the log loss derives from its probabilities, and a custom one can only measure',
  },
  {
    cells: /\(cnn classifier\).*maxIter:.*\[.*rare class.*: at a learning rate/,
    reason:
      'it starts at equal probabilities, and a step of Adam moves a bias by at most about the rate: few steps cannot reach the log odds of a rare class',
  },
  {
    cells:
      /(fitIntercept:false|interceptScaling|withMean:false|metric:(cosine|inner-product)).*: a shift of a column/,
    reason: 'the option makes the model depend on the origin',
  },
  {
    cells: /^LinearSV[CR] .*\[.*matrix.*: a shift of a column/,
    reason:
      'on a matrix the intercept is penalized, as in liblinear, so the optimum depends on the origin',
  },
  {
    cells:
      /(\((nmf|sparse-coding|truncated-svd) |^(Multinomial|Bernoulli)NB|^PolynomialFeatures).*: a shift of a column/,
    reason: 'counts, products and uncentered projections depend on the origin',
  },
  {
    cells: /^MultinomialNB .*\[.*integer ids.*: any split into batches/,
    reason:
      'a few integers are as likely ids as counts, and the sums of earlier batches cannot be divided by id afterwards',
  },
  {
    cells: /^ElasticNet(CV)? (?=.*\bmatrix\b).*event times.*: a robust loss/,
    reason:
      'a matrix is not standardized, so a penalty that suits a column of millions zeroes all others, and no label is outlying for a constant',
  },
  {
    cells: /^MultinomialNB .*\[.*rare class.*: more rows/,
    reason:
      'it maximizes the joint likelihood, not that of the classes: on dependent counts, more rows of a rare class make it confidently wrong',
  },
  {
    cells: /nonNegative:true.*\[.*rare categories.*: more rows/,
    reason:
      'an unseen category has no indicator, so non-negative coefficients rank it below all others, and the lowest of more categories is lower',
  },
  {
    cells: /^MultinomialNB .*\[.*offsets.*: a search by any metric/,
    reason:
      'it sees only proportions, which large offsets make almost constant, so neither model is the better one',
  },
];
