// The classes of a saved model as the values that its labels had in training.
import type { SharedFacts } from '../core/model/facts.ts';

export function readClassLabels(
  facts: SharedFacts,
): readonly (string | number | boolean | bigint)[] {
  const { classes = [], labels = classes, labelType } = facts;
  // A warm start on a file may have added classes that are no integers.
  const toBigInt = (text: string) => (/^-?\d+$/.test(text) ? BigInt(text) : text);
  return labelType ? classes.map(toBigInt) : labels;
}
