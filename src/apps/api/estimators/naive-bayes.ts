// The three naive Bayes classifiers. On a table, the class names the distribution of the numeric columns.
//
//     const model = await new MultinomialNB().fit(reviews, 'sentiment');
import { upTo } from '../../../base/lists.ts';
import { listOffsets } from '../../../data/offsets/saved.ts';
import {
  computeSmoothing,
  estimateProbabilities,
  naiveBayes,
  readStatistics,
  type BayesFacts,
} from '../../../models/bayes/model.ts';
import { createTensorLookup } from '../../../models/store/tensors.ts';
import { cachePerModel, throwMissingMember } from '../fitted/attributes.ts';
import { findFitted, type Fitted } from '../fitted/fitted.ts';
import type { FixedOptions } from '../options/fixed-options.ts';
import type { NaturalSettings } from '../options/option-values.ts';
import type { ThresholdOptions } from '../options/threshold.ts';
import { defineClassifier } from './estimator-factories.ts';
import type { CommonOptions } from './estimator.ts';
import type { IncrementalClassifier } from './estimator-types.ts';

/** Options of `GaussianNB`, `MultinomialNB` and `BernoulliNB`. */
export type NaiveBayesOptions = CommonOptions &
  ThresholdOptions &
  FixedOptions<'naive-bayes'> &
  Omit<NaturalSettings<typeof naiveBayes>, 'distribution'>;

/** What a naive Bayes model has beyond `ClassificationModel`. A matrix has a row for each class, and a number for each of `columns`. */
export interface NaiveBayesAttributes {
  /** The number of training rows of each class, or the sum of their weights. */
  readonly classCount: number[];
  /** The prior probability of each class. */
  readonly classPrior: number[];
  /** The logarithms of `classPrior`. */
  readonly classLogPrior: number[];
  /** The means. */
  readonly theta: number[][];
  /** The smoothed variances. @throws ERR_CONFIG unless this is a `GaussianNB` */
  readonly var: number[][];
  /** The sums. */
  readonly featureCount: number[][];
  /** The logarithm of each feature's smoothed probability. @throws ERR_CONFIG for a `GaussianNB` */
  readonly featureLogProb: number[][];
}

const computeMatrices = cachePerModel(({ facts, tensors }: Fitted<BayesFacts>) => {
  const { classCounts, features: d } = facts;
  const stats = readStatistics(createTensorLookup(tensors));
  const mapCells = (read: (at: number, k: number, j: number) => number) =>
    classCounts.map((_, k) => upTo(d).map((j) => read(k * d + j, k, j)));
  const offsets = new Map(listOffsets(facts).map(({ column, offset }) => [column, offset]));
  const featureCount = mapCells(
    (at, k, j) => stats.sums[at]! + classCounts[k]! * (offsets.get(j) ?? 0),
  );
  const theta = mapCells((_, k, j) => featureCount[k]![j]! / (classCounts[k] || 1));
  if (facts.distribution === 'gaussian') {
    const smoothing = computeSmoothing(facts, stats);
    return {
      featureCount,
      theta,
      var: mapCells((at, _, j) => stats.variances[at]! + smoothing[j]!),
    };
  }
  const logs = classCounts.map((_, k) =>
    Array.from(estimateProbabilities(facts, stats, k), Math.log),
  );
  return { featureCount, theta, featureLogProb: logs };
});

const readFitted = (model: object) => findFitted(model) as Fitted<BayesFacts>;

const attributes: NaiveBayesAttributes = {
  get classCount() {
    return [...readFitted(this).facts.classCounts];
  },
  get classPrior() {
    return [...readFitted(this).facts.priors];
  },
  get classLogPrior() {
    return this.classPrior.map(Math.log);
  },
  get theta() {
    return computeMatrices(readFitted(this)).theta;
  },
  get var() {
    const fitted = readFitted(this);
    return computeMatrices(fitted).var ?? throwMissingMember(fitted, 'var', 'use featureLogProb');
  },
  get featureCount() {
    return computeMatrices(readFitted(this)).featureCount;
  },
  get featureLogProb() {
    const fitted = readFitted(this);
    const { featureLogProb } = computeMatrices(fitted);
    return featureLogProb ?? throwMissingMember(fitted, 'featureLogProb', 'use theta and var');
  },
};

const classNames = {
  gaussian: 'GaussianNB',
  multinomial: 'MultinomialNB',
  bernoulli: 'BernoulliNB',
};

const defineNaiveBayes = (distribution: BayesFacts['distribution'], omits: readonly string[]) =>
  defineClassifier<
    NaiveBayesOptions,
    IncrementalClassifier<NaiveBayesOptions, NaiveBayesAttributes>
  >(
    naiveBayes,
    {
      name: classNames[distribution],
      omits: ['distribution', ...omits],
      variant: ({ facts }) => facts['distribution'] === distribution,
      toModelOptions: (options) => ({ ...options, distribution, fixedNames: ['distribution'] }),
      batchOptions: (options) => options,
    },
    attributes,
  );

/**
 * Naive Bayes with a normal distribution for each numeric feature. Use it as a fast baseline for numeric data. It needs
 * one pass, and can learn batch by batch with `partialFit`.
 *
 * Main options: `varSmoothing`, `priors`.
 *
 * Manual: Naive Bayes, in `perpetuum/docs/reference/naive-bayes.md`.
 * @example const model = await new GaussianNB().fit(customers, 'churned');
 */
export const GaussianNB = defineNaiveBayes('gaussian', ['binarize']);
export type GaussianNB = InstanceType<typeof GaussianNB>;

/**
 * Naive Bayes for counts. Use it as a fast baseline for the word counts of texts. It needs one pass, and can learn batch
 * by batch with `partialFit`.
 *
 * Main options: `alpha`, `fitPrior`, `priors`.
 *
 * Manual: Naive Bayes, in `perpetuum/docs/reference/naive-bayes.md`.
 * @example const model = await new MultinomialNB({ alpha: 0.1 }).fit(customers, 'churned');
 */
export const MultinomialNB = defineNaiveBayes('multinomial', ['binarize', 'varSmoothing']);
export type MultinomialNB = InstanceType<typeof MultinomialNB>;

/**
 * Naive Bayes for features that are present or absent. Use it as a fast baseline for binary features, such as the words
 * of short texts. It can learn batch by batch with `partialFit`.
 *
 * Main options: `alpha`, `binarize`, `fitPrior`.
 *
 * Manual: Naive Bayes, in `perpetuum/docs/reference/naive-bayes.md`.
 * @example const model = await new BernoulliNB({ binarize: 0.5 }).fit(X, y);
 */
export const BernoulliNB = defineNaiveBayes('bernoulli', ['varSmoothing']);
export type BernoulliNB = InstanceType<typeof BernoulliNB>;
