// Metrics that compare two clusterings of the same rows, whatever the names of their clusters.
import { sumBy, incrementCount } from '../../../base/lists.ts';
import { factorize, recode, type LabelList, type Labels } from '../inputs/labels.ts';
import { checkExtraArguments } from '../options/resolve-options.ts';
import { selectLabelledRows } from './inputs.ts';

/** Numbers the clusters. Labels with the same text, such as 1 and '1', are one. */
function numberClusters(labels: Labels): Int32Array {
  const { distinct, codes } = factorize(labels);
  return recode(codes, factorize(distinct, (label) => String((label as string) ?? '')).codes);
}

/** True and predicted labels. With `counts`, each pair of them stands for so many rows. */
type LabelPairs = readonly [actual: LabelList, predicted: LabelList, counts?: Float64Array];

/** Sums a term over the sizes of the classes, of the clusters, and of their intersections. */
function sumOverSizes(
  [actual, predicted, counts]: LabelPairs,
  term: (size: number, rows: number) => number,
) {
  const { weights, ...lists } = selectLabelledRows(
    actual,
    predicted,
    counts ? { sampleWeight: counts } : {},
  );
  const [classes, clusters] = [numberClusters(lists.actual), numberClusters(lists.predicted)];
  const { length } = classes;
  const rows = weights ? sumBy([...weights]) : length;
  const pairs = new Float64Array(length).map((_, i) => classes[i]! * length + clusters[i]!);
  const sum = (keys: ArrayLike<number>) => {
    const sizes = new Map<number, number>();
    for (let i = 0; i < length; i++) incrementCount(sizes, keys[i]!, weights?.[i]);
    return sumBy([...sizes.values()], (size) => term(size, rows));
  };
  return {
    classes: sum(classes),
    clusters: sum(clusters),
    joint: sum(pairs),
    whole: term(rows, rows),
  };
}

/**
 * The adjusted Rand index (ARI): 1 for identical clusterings, and about 0 for independent ones.
 * @example adjustedRandScore(y, await new KMeans({ nClusters: 3 }).fitPredict(X));
 */
export function adjustedRandScore(actual: LabelList, predicted: LabelList): number;
export function adjustedRandScore(
  actual: LabelList,
  predicted: LabelList,
  ...extra: unknown[]
): number {
  checkExtraArguments('adjustedRandScore', extra);
  return adjustRandIndex([actual, predicted]);
}

export function adjustRandIndex(pairs: LabelPairs): number {
  const { classes, clusters, joint, whole } = sumOverSizes(pairs, (size) => size * (size - 1));
  if (joint === classes && joint === clusters) return 1;
  const expected = (classes * clusters) / whole;
  return (joint - expected) / ((classes + clusters) / 2 - expected);
}

/** The mutual information over a mix of both entropies, in which that of the classes has the weight `share`. */
export function normalizeInformation(pairs: LabelPairs, share: number): number {
  const { classes, clusters, joint } = sumOverSizes(
    pairs,
    (size, rows) => (size / rows) * Math.log(rows / size),
  );
  const entropy = share * classes + (1 - share) * clusters;
  return entropy > 0 ? Math.max(0, classes + clusters - joint) / entropy : 1;
}

/** The mutual information of two clusterings over the arithmetic mean of their entropies (NMI). It equals the V-measure. */
export function normalizedMutualInfoScore(actual: LabelList, predicted: LabelList): number;
export function normalizedMutualInfoScore(
  actual: LabelList,
  predicted: LabelList,
  ...extra: unknown[]
): number {
  checkExtraArguments('normalizedMutualInfoScore', extra);
  return normalizeInformation([actual, predicted], 0.5);
}

/** Homogeneity: 1 if every cluster has rows of only one class. */
export function homogeneityScore(actual: LabelList, predicted: LabelList): number;
export function homogeneityScore(
  actual: LabelList,
  predicted: LabelList,
  ...extra: unknown[]
): number {
  checkExtraArguments('homogeneityScore', extra);
  return normalizeInformation([actual, predicted], 1);
}

/** Completeness: 1 if all rows of a class are in one cluster. */
export function completenessScore(actual: LabelList, predicted: LabelList): number;
export function completenessScore(
  actual: LabelList,
  predicted: LabelList,
  ...extra: unknown[]
): number {
  checkExtraArguments('completenessScore', extra);
  return normalizeInformation([actual, predicted], 0);
}
