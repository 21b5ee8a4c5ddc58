// The constants that choose a method by the size of a problem. Quality must not jump at any of them.
import { linearThresholds } from './linear.ts';
import { otherThresholds } from './others.ts';
import type { Threshold } from './threshold.ts';
import { treeThresholds } from './trees.ts';

export const thresholds: readonly Threshold[] = [
  ...linearThresholds,
  ...treeThresholds,
  ...otherThresholds,
];
