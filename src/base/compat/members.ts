// Released members of fitted models and data sets, and the standard members that replace them.

/** The same value under another name: class → released name → standard name. */
export const renamedMembers = {
  ClassificationModel: { predictProbabilities: 'predictProba', probabilitiesOf: 'predictProbaOne' },
  FactorModel: { factors: 'components' },
  PipelineModel: { predictProbabilities: 'predictProba' },
  ProgramModel: { predictProbabilities: 'predictProba' },
  // `openModel` sets this one itself, to keep the table out of `perpetuum/anywhere`.
  RowModel: { probabilities: 'predictProba' },
} as const;

/** Released as one flat Float32Array, which the class still provides. The standard member has scikit-learn's shape. */
export const reshapedMembers = {
  ClassificationModel: { weights: 'coef' },
  RegressionModel: { coefficients: 'coef' },
  KMeansModel: { centres: 'clusterCenters' },
} as const;

/** Members of `Samples` that programs may still name. */
export type ReleasedSampleMembers = {
  /** @deprecated It is never set. */
  readonly legacySplits?: true;
};

/** Adds the released names to a class. The class declares their types, as deprecated. */
export function addRenamedMembers(
  { prototype }: { readonly prototype: object },
  names: Readonly<Record<string, string>>,
): void {
  for (const [released, name] of Object.entries(names))
    Object.defineProperty(prototype, released, Object.getOwnPropertyDescriptor(prototype, name)!);
}

/** A member of a classifier by its standard name. A user's own model may have only the released one. */
export function findClassifierMember(model: object, name: string): unknown {
  const [released = name] =
    Object.entries(renamedMembers.ClassificationModel).find((names) => names[1] === name) ?? [];
  return Reflect.get(model, name) ?? Reflect.get(model, released);
}
