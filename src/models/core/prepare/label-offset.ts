// Reads the label offset of a saved model (data/label-scaling.ts). Its parameters predict the label minus this offset.
import type { LabelScaling } from '../../../engine/dataset/dataset.ts';

/** The number to add to the output of a model's parameters. */
export const getLabelOffset = (facts: LabelScaling): number => facts.labelOffset ?? 0;

/** Number of leading digits of a prediction that belong to the offset. Printed predictions need that many more. */
export function countOffsetDigits({ labelOffset, labelScale = 1 }: LabelScaling): number {
  return labelOffset ? Math.max(0, Math.ceil(Math.log10(Math.abs(labelOffset) / labelScale))) : 0;
}
