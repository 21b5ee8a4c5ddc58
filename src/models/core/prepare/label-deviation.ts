// The spread of the labels, for defaults that assume normal errors.
import type { LabelScaling } from '../../../engine/dataset/dataset.ts';

/** Standard deviation of a normal distribution, in halves of its interquartile range. */
const NORMAL_DEVIATION = 1.4826;

/** The standard deviation of the labels, estimated from their robust scale. */
export const estimateDeviation = ({ labelScale = 1 }: LabelScaling): number =>
  NORMAL_DEVIATION * labelScale;
