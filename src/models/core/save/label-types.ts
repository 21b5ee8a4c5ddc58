// Classes are strings in training. The facts of a model keep the types that its labels had: true, 1, '1'.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { AnyFacts, SharedFacts } from '../model/facts.ts';

type ClassLabel = string | number | boolean | bigint;

/** The entries in a model's `facts` that preserve its labels. Empty if they are the class names. */
export function createLabelMetadata(
  labels: readonly ClassLabel[],
  classes: readonly string[],
): Pick<SharedFacts, 'labels' | 'labelType'> {
  if (labels.every((label, k) => label === classes[k])) return {};
  if (labels.every((label) => typeof label === 'bigint')) return { labelType: 'bigint' };
  const toJson = (label: ClassLabel) => {
    if (typeof label !== 'bigint') return label;
    return Number.isSafeInteger(Number(label)) ? Number(label) : String(label);
  };
  return { labels: labels.map(toJson) };
}

/** The label that a class name spells in a column of these types. */
function parseLabel(name: string, types: readonly string[]): ClassLabel {
  if (types.includes('boolean') && /^(true|false)$/.test(name)) return name === 'true';
  if (types.includes('bigint') && /^-?\d+$/.test(name)) return BigInt(name);
  return types.includes('number') && String(Number(name)) === name ? Number(name) : name;
}

/** The facts with the labels in the types that their file declares. Those of a warm start's model stay as they are. */
export function addDeclaredLabels(facts: AnyFacts, { labelTypes }: Samples): AnyFacts {
  if (labelTypes === undefined) return facts;
  const addLabels = (own: AnyFacts, types: readonly string[] = []): AnyFacts => {
    const { classes = [], labels = [], labelType } = { ...facts, ...own };
    if (labelType !== undefined) return own;
    const typed = classes.map((name, k) =>
      (labels[k] ?? name) === name ? parseLabel(name, types) : labels[k]!,
    );
    return { ...own, ...createLabelMetadata(typed, classes) };
  };
  if (facts.targets === undefined) return addLabels(facts, Object.values(labelTypes)[0]);
  const targets = facts.targets.map(({ name, facts: own }) => {
    return { name, facts: addLabels(own, labelTypes[name]) };
  });
  return { ...facts, targets };
}
