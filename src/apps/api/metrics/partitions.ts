// Metrics that compare two clusterings of the same rows, whatever the names of their clusters.
import { countOccurrences, sumBy } from '../../../base/lists.ts';
import { factorize, recode, type LabelList, type Labels } from '../inputs/labels.ts';
import { selectLabelledRows } from './inputs.ts';

/** Numbers the clusters. Labels with the same text, such as 1 and '1', are one. */
function numberClusters(labels: Labels): Int32Array {
  const { distinct, codes } = factorize(labels);
  return recode(codes, factorize(distinct, (label) => String((label as string) ?? '')).codes);
}

/** Sums a term over the sizes of the classes, of the clusters, and of their intersections. */
function sumOverSizes(
  actual: LabelList,
  predicted: LabelList,
  term: (size: number, rows: number) => number,
) {
  const lists = selectLabelledRows(actual, predicted, {});
  const [classes, clusters] = [numberClusters(lists.actual), numberClusters(lists.predicted)];
  const rows = classes.length;
  const pairs = new Float64Array(rows).map((_, row) => classes[row]! * rows + clusters[row]!);
  const sum = (keys: Iterable<number>) =>
    sumBy([...countOccurrences(keys).values()], (size) => term(size, rows));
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
export function adjustedRandScore(actual: LabelList, predicted: LabelList): number {
  const { classes, clusters, joint, whole } = sumOverSizes(
    actual,
    predicted,
    (size) => size * (size - 1),
  );
  if (joint === classes && joint === clusters) return 1;
  const expected = (classes * clusters) / whole;
  return (joint - expected) / ((classes + clusters) / 2 - expected);
}

/** The mutual information over a mix of both entropies, in which that of the classes has the weight `share`. */
function normalizeInformation(actual: LabelList, predicted: LabelList, share: number): number {
  const { classes, clusters, joint } = sumOverSizes(
    actual,
    predicted,
    (size, rows) => (size / rows) * Math.log(rows / size),
  );
  const entropy = share * classes + (1 - share) * clusters;
  return entropy > 0 ? Math.max(0, classes + clusters - joint) / entropy : 1;
}

/** The mutual information of two clusterings over the arithmetic mean of their entropies (NMI). It equals the V-measure. */
export function normalizedMutualInfoScore(actual: LabelList, predicted: LabelList): number {
  return normalizeInformation(actual, predicted, 0.5);
}

/** Homogeneity: 1 if every cluster has rows of only one class. */
export function homogeneityScore(actual: LabelList, predicted: LabelList): number {
  return normalizeInformation(actual, predicted, 1);
}

/** Completeness: 1 if all rows of a class are in one cluster. */
export function completenessScore(actual: LabelList, predicted: LabelList): number {
  return normalizeInformation(actual, predicted, 0);
}
