// The constants that choose a method by the size of a problem. Quality must not jump at any of them.
//
// These have no row. Sizes of chunks, samples and caches are not listed, since they choose no method.
//
//   too large to train here   linear: largeData, minLargeColumns, minLargeDataEntries, maxEntriesPerColumn, vectorLimits,
//                             maxReplicatedWeights, maxBalancedClasses, wideBlock; lda: minTopicsForMh; pca: maxColumns;
//                             auto: sampleRows, largeDataCells, comparisonsMax, isTextData
//   rank 0 or all hosts       minTokens, minBatchEntries, minItemRatings, minSharedPassNs, lasso's minEntries
//   the same sums             minReducedBytes, relayedBytesMax, MAX_DIRECT_CENTRES, MAX_DIRECT_TERMS,
//                             MAX_UNPACKED_FILTERS, and the limits of Winograd convolutions
//   a cost, not a size        linear: rowCellCost, which only decides when a Newton step changes to a factor
//   the same optimum          linear: lowRankSize; pca: minStreamedEntries, roundedBytesMax; neighbours: the sample and costs of shorten.ts
//   no effect on the loss     minHoldoutRows of prediction intervals; a mixture's least responsibilities
import { linearThresholds } from './linear.ts';
import { otherThresholds } from './others.ts';
import type { Threshold } from './threshold.ts';
import { treeThresholds } from './trees.ts';

export const thresholds: readonly Threshold[] = [
  ...linearThresholds,
  ...treeThresholds,
  ...otherThresholds,
];
