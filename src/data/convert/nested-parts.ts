// A nested column that is null throughout a part does not show how it is flattened: the part has `emb` where others
// have `emb.0` and `emb.1`. The model decides, or else the first part that has values.
import { nameTagColumn } from '../cells/integer-tags.ts';
import { listParentNames } from '../cells/lists.ts';
import { hasNoRows, type Probe } from '../probe/shapes.ts';

const listColumns = (probe: Probe | undefined) =>
  probe?.typed?.names ?? (probe?.shape?.kind === 'csv' ? probe.shape.names : undefined);

/** The `knownColumns` that a file sets for others. Its empty columns stay undecided. */
export function listKnownColumns(probe: Probe | undefined): readonly string[] | undefined {
  const empty = new Set(probe?.emptyColumns);
  return listColumns(probe)?.map((name) => (empty.has(name) ? nameTagColumn(name) : name));
}

/**
 * Each part reads an undecided list as tags or as a vector by its own values. Returns the parts that differ from the
 * first to decide, and the `knownColumns` with which to read them again.
 */
export function findDeviatingParts(probes: readonly Probe[]) {
  const [first, ...others] = probes.filter((probe) => !hasNoRows(probe));
  const [known, paths] = [new Set(listKnownColumns(first)), new Set<string>()];
  for (const probe of first?.emptyColumns?.length ? others : []) {
    const own = new Set(listKnownColumns(probe));
    for (const name of first!.emptyColumns!) {
      const form = [`${name}.0`, name].find((column) => own.has(column));
      if (form === undefined) continue;
      if (known.delete(nameTagColumn(name))) known.add(form);
      else if (!known.has(form)) paths.add(probe.path);
    }
  }
  return { paths: [...paths], knownColumns: [...known] };
}

/** For each part, the nested columns that its empty ones stand for. `modelColumns`: those of the training data. */
export function findNestedColumns(
  probes: readonly Probe[],
  modelColumns: readonly string[] = [],
): ReadonlyMap<string, readonly string[]>[] {
  const empty = new Set(probes.flatMap(({ emptyColumns = [] }) => emptyColumns));
  if (empty.size === 0) return probes.map(() => new Map());
  const filled = new Set(probes.flatMap((probe) => listKnownColumns(probe) ?? []));
  const all = [
    ...new Set([...probes.flatMap((probe) => listColumns(probe) ?? []), ...modelColumns]),
  ];
  const nested = new Map<string, string[]>();
  for (const name of all) {
    for (const parent of ['', ...listParentNames(name)])
      if (empty.has(parent) && !filled.has(parent))
        (nested.get(parent) ?? nested.set(parent, []).get(parent)!).push(name);
  }
  return probes.map((probe) => {
    const own = new Set(listColumns(probe));
    return new Map(
      probe.emptyColumns?.flatMap((name) => {
        const members = nested.get(name)?.filter((member) => !nested.has(member));
        return members?.every((member) => !own.has(member)) ? [[name, members] as const] : [];
      }),
    );
  });
}
