// The keys that a model's facts have in model.json, where they stand for an option with another name.

type Facts = Readonly<Record<string, unknown>>;
type Model = { readonly model: string; readonly facts: Facts };

/** Released name → standard name. */
const renamedFacts = new Map([
  ['wanted', 'positiveClass'],
  ['clusters', 'nClusters'],
  ['neighbours', 'nNeighbors'],
  ['hidden', 'hiddenLayerSizes'],
  ['rank', 'nComponents'],
  ['components', 'nComponents'],
  ['topics', 'nComponents'],
  ['atoms', 'nComponents'],
]);

const upgradeFactName = (model: string, name: string): string =>
  name === 'alpha' && /lasso|elastic/.test(model) ? 'l1Ratio' : (renamedFacts.get(name) ?? name);

export function downgradeFactName(model: string, name: string): string {
  if (upgradeFactName(model, 'alpha') === name) return 'alpha';
  if (name === 'nComponents') {
    if (['pca', 'truncated-svd', 'umap'].includes(model)) return 'components';
    if (['lda', 'medlda'].includes(model)) return 'topics';
    if (model === 'sparse-coding') return 'atoms';
  }
  return [...renamedFacts].find(([, standard]) => standard === name)?.[0] ?? name;
}

/** Keeps the order of the facts. Targets and members have facts of their own, and `choices` the rank of mf's second factors. */
const renameFacts = (model: string, facts: Facts, rename: typeof upgradeFactName): Facts =>
  Object.fromEntries(
    Object.entries(facts).map(([name, value]) => [
      rename(model, name),
      (name === 'targets' || name === 'members') && Array.isArray(value)
        ? (value as Partial<Model>[]).map((part) =>
            part?.facts
              ? { ...part, facts: renameFacts(part.model ?? model, part.facts, rename) }
              : part,
          )
        : name === 'choices' && value
          ? renameFacts(model, value as Facts, rename)
          : value,
    ]),
  );

/** Applying it again changes nothing. */
export const upgradeFacts = <M extends Model>({ model, facts }: M): M['facts'] =>
  renameFacts(model, facts, upgradeFactName);

export const downgradeFacts = <M extends Model>({ model, facts }: M): M['facts'] =>
  renameFacts(model, facts, downgradeFactName);
