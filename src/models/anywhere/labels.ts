// The classes of a saved model as the values that its labels had in training.

export type SavedLabels = {
  readonly classes: readonly string[];
  /** The labels, if a program passed them and they differ from the class names: 1, true, '1.0'. */
  readonly labels?: readonly (string | number | boolean)[];
  /** The labels were BigInts, which JSON cannot hold. */
  readonly labelType?: 'bigint';
};

export function readClassLabels(facts: object): readonly (string | number | boolean | bigint)[] {
  const { classes, labels = classes, labelType } = facts as SavedLabels;
  // A warm start on a file may have added classes that are no integers.
  const toBigInt = (text: string) => (/^-?\d+$/.test(text) ? BigInt(text) : text);
  return labelType ? classes.map(toBigInt) : labels;
}
