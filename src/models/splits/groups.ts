// Assigns whole groups of rows to folds, or to a holdout. Both keep the class proportions as far as the groups allow, and
// neither depends on the order of the rows.
import { groupBy, sumBy } from '../../base/lists.ts';
import { mix } from '../../base/mix.ts';
import { listStrata, type RowAttributes } from './attributes.ts';

export type Group = {
  readonly id: number;
  /** Uniform in [0, 1), from the seed and the id. */
  readonly draw: number;
  rows: number;
  /** The earliest time of its rows. */
  start: number;
  /** For each class in the group: its index, its rows in the group, and its rows in all groups. */
  readonly classes: { readonly index: number; rows: number; readonly total: number }[];
};

/** The groups in random order. */
export function listGroups({ groups, labels, times }: RowAttributes, seed: number): Group[] {
  const byId = new Map<number, Group>();
  for (const [index, rows] of listStrata(
    labels,
    groups!.map((_, row) => row),
  ).entries()) {
    for (const row of rows) {
      const id = groups![row]!;
      let group = byId.get(id);
      if (group === undefined) {
        group = { id, draw: mix(seed, id) / 2 ** 32, rows: 0, start: Infinity, classes: [] };
        byId.set(id, group);
      }
      if (group.classes.at(-1)?.index !== index)
        group.classes.push({ index, rows: 0, total: rows.length });
      group.classes.at(-1)!.rows += 1;
      group.rows += 1;
      if (times && times[row]! < group.start) group.start = times[row]!;
    }
  }
  return [...byId.values()].sort((a, b) => a.draw - b.draw);
}

/**
 * The fold of each group, by id. Large groups go first, each to the fold where it adds least to the χ² distance from
 * equal sizes and equal class counts. The sizes are jittered for that order, so that the seed matters.
 */
export function balanceGroups(groups: readonly Group[], folds: number): Map<number, number> {
  const total = sumBy(groups, ({ rows }) => rows);
  const sizes = new Float64Array(folds);
  const classSizes: Float64Array[] = [];
  const foldById = new Map<number, number>();
  const priority = ({ rows, draw }: Group) => rows * (1 + draw);
  for (const { id, rows, classes } of groups.toSorted((a, b) => priority(b) - priority(a))) {
    for (const { index } of classes) classSizes[index] ??= new Float64Array(folds);
    let [best, minCost] = [0, Infinity];
    for (let fold = 0; fold < folds; fold++) {
      let cost = (rows * sizes[fold]!) / total;
      for (const part of classes) cost += (part.rows * classSizes[part.index]![fold]!) / part.total;
      if (cost < minCost) [best, minCost] = [fold, cost];
    }
    foldById.set(id, best);
    sizes[best]! += rows;
    for (const part of classes) classSizes[part.index]![best]! += part.rows;
  }
  return foldById;
}

/** Reorders groups so that every prefix is a stratified sample. A group's stratum is the class of which it has the largest share. */
function interleaveClasses(groups: readonly Group[]): Group[] {
  const strata = groupBy(groups, ({ classes }) => {
    return classes.reduce((a, b) => (b.rows / b.total > a.rows / a.total ? b : a)).index;
  });
  // The low bits of a draw are independent of the group's rank.
  const offset = ([first]: Group[]) => (first!.draw * 2 ** 16) % 1;
  return [...strata.values()]
    .flatMap((members) =>
      members.map((group, i) => ({ group, position: (i + offset(members)) / members.length })),
    )
    .sort((a, b) => a.position - b.position)
    .map(({ group }) => group);
}

/**
 * The ids of groups with about `share` of the rows; with times, those that start last. A group is taken if that brings the
 * holdout closer to its size. Of two or more groups, each side gets at least one.
 */
export function drawGroups(groups: readonly Group[], share: number): Set<number> {
  const order = interleaveClasses(groups).sort((a, b) => b.start - a.start || 0);
  const held = new Set<number>();
  let missing = share * sumBy(groups, ({ rows }) => rows);
  for (const { id, rows } of order) {
    if (rows >= 2 * missing || held.size === groups.length - 1) continue;
    held.add(id);
    missing -= rows;
  }
  return held.size > 0 ? held : held.add(order.reduce((a, b) => (b.rows < a.rows ? b : a)).id);
}
