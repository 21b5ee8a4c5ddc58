// A class target may be constant among several, as a rare label is in a fold. Classifiers need two classes, so it
// borrows one from another target. No row has that class, and so it is never predicted.

/** The class that a target borrows, if it needs one: preferably from a target that also has its own. */
export function borrowClass<Label>(
  own: readonly Label[],
  targets: readonly (readonly Label[])[],
): Label | undefined {
  if (own.length !== 1) return undefined;
  const isOwn = (label: Label) => String(label) === String(own[0]);
  const related = targets.filter((classes) => classes.some(isOwn));
  return [...related, ...targets].flat().find((label) => !isOwn(label));
}
