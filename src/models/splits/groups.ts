// Assigns whole groups of rows to folds, or to a holdout. Both keep the class proportions as far as the groups allow, and
// neither depends on the order of the rows, or on their hosts:
//
//   totals of each group ─▶ merged on its owner ─▶ sorted over the hosts ─▶ greedy choice, host by host ─▶ back to the rows
import { groupBy, incrementCount, listIndices, sumBy } from '../../base/lists.ts';
import { mix } from '../../base/mix.ts';
import {
  cellCost,
  forEachInSteps,
  forEachRange,
  mapInSteps,
  type Steps,
} from '../../base/steps.ts';
import { areClasses, findShard, listStrata, type RowAttributes } from './attributes.ts';
import { decodeCodes, encodeValues } from './equal-keys.ts';
import { countDistinct, lookUp, mergeOnOwners, numberItems, sortOverHosts } from './peers.ts';
import type { OrderedPeers } from './peers.ts';

type Group = {
  readonly id: number;
  rows: number;
  /** The earliest time of its rows. */
  start: number;
  /** For each class in the group, ascending: its index, and its rows in the group. */
  classes: [index: number, rows: number][];
};

export type GroupTotals = {
  readonly peers: OrderedPeers;
  /** The groups that this host owns, and the number of all. */
  readonly owned: readonly Group[];
  readonly count: number;
  /** By class: its rows in all groups. */
  readonly classRows: readonly number[];
  /** The groups of this host's rows, and each row's index in that list. */
  readonly ids: Int32Array;
  readonly codes: Int32Array;
};

/** This host's rows of each class that it has, and the rows of all hosts by class. */
function* listClasses(attributes: RowAttributes) {
  const { peers } = findShard(attributes);
  const order = listIndices(attributes.groups!.length);
  if (peers.hosts === 1) {
    const strata = yield* listStrata(attributes.labels, order);
    return { strata: [...strata.entries()], classRows: strata.map(({ length }) => length) };
  }
  const given = attributes.labels as ArrayLike<number> | undefined;
  const isStratified =
    given &&
    areClasses(yield* countDistinct(peers, given), sumBy(yield* peers.gather(given.length)));
  const own = groupBy(order, (row) => (isStratified ? given[row]! : 0));
  const counts = new Map(Array.from(own, ([label, { length }]) => [label, length]));
  const owned = yield* mergeOnOwners(peers, counts, (a, b) => a + b);
  const all = (yield* peers.gather([...owned])).flat();
  all.sort(([a], [b]) => (`${a}` < `${b}` ? -1 : 1));
  const strata = all.map(([label], index) => [index, own.get(label) ?? []] as const);
  return { strata, classRows: all.map(([, rows]) => rows) };
}

function mergeGroups(a: Group, b: Group): Group {
  const classes = new Map(a.classes);
  for (const [index, rows] of b.classes) incrementCount(classes, index, rows);
  return {
    id: a.id,
    rows: a.rows + b.rows,
    start: Math.min(a.start, b.start),
    classes: [...classes].sort(([x], [y]) => x - y),
  };
}

export function* sumGroups(attributes: RowAttributes): Steps<GroupTotals> {
  const [{ peers }, { times }, groups] = [findShard(attributes), attributes, attributes.groups!];
  const { strata, classRows } = yield* listClasses(attributes);
  const { codes, firstRows } = yield* encodeValues(groups);
  const ids = firstRows.map((row) => groups[row]!);
  const own = yield* mapInSteps(ids.length, cellCost, (code): Group => {
    return { id: ids[code]!, rows: 0, start: Infinity, classes: [] };
  });
  const counts = new Int32Array(ids.length);
  for (const [index, rows] of strata) {
    const met: number[] = [];
    yield* forEachRange(rows.length, 4, (first, last) => {
      for (let i = first; i < last; i++) {
        const row = rows[i]!;
        const code = codes[row]!;
        if (counts[code]!++ === 0) met.push(code);
        if (times && times[row]! < own[code]!.start) own[code]!.start = times[row]!;
      }
    });
    yield* forEachInSteps(met.length, cellCost, (i) => {
      const code = met[i]!;
      own[code]!.classes.push([index, counts[code]!]);
      own[code]!.rows += counts[code]!;
      counts[code] = 0;
    });
  }
  const byId = () => new Map(own.map((group) => [group.id, group]));
  const owned =
    peers.hosts === 1 ? own : [...(yield* mergeOnOwners(peers, byId(), mergeGroups)).values()];
  return { peers, owned, count: sumBy(yield* peers.gather(owned.length)), classRows, ids, codes };
}

/** The value of each row's group, from whichever host has it in `byId`; otherwise 0. */
function* spreadToRows({ peers, ids, codes }: GroupTotals, byId: ReadonlyMap<number, number>) {
  const found = yield* lookUp(peers, byId, ids);
  const values = yield* mapInSteps(ids.length, cellCost, (code) => found.get(ids[code]!) ?? 0);
  return yield* decodeCodes(codes.slice(), values);
}

/** Uniform in [0, 1). No two groups have the same. */
const draw = (seed: number, { id }: Pick<Group, 'id'>) => mix(seed, id) / 2 ** 32;

/**
 * The fold of each row. Large groups go first, each to the fold where it adds least to the χ² distance from equal sizes
 * and equal class counts. The sizes are jittered for that order, so that the seed matters.
 */
export function* balanceGroups(
  totals: GroupTotals,
  { folds, randomState }: Readonly<Record<'folds' | 'randomState', number>>,
): Steps<Int32Array> {
  const { peers, owned, classRows } = totals;
  const total = sumBy(classRows);
  const order = yield* sortOverHosts(peers, owned, [
    (group) => -group.rows * (1 + draw(randomState, group)),
    (group) => draw(randomState, group),
  ]);
  const foldById = new Map<number, number>();
  const empty = [new Float64Array(folds), new Float64Array(classRows.length * folds)] as const;
  yield* peers.passAlong(empty, ([sizes, classSizes]) =>
    forEachInSteps(order.length, cellCost * folds, (i) => {
      const { id, rows, classes } = order[i]!;
      let [best, minCost] = [0, Infinity];
      for (let fold = 0; fold < folds; fold++) {
        let cost = (rows * sizes[fold]!) / total;
        for (const [k, count] of classes)
          cost += (count * classSizes[k * folds + fold]!) / classRows[k]!;
        if (cost < minCost) [best, minCost] = [fold, cost];
      }
      foldById.set(id, best);
      sizes[best]! += rows;
      for (const [k, count] of classes) classSizes[k * folds + best]! += count;
    }),
  );
  return yield* spreadToRows(totals, foldById);
}

/**
 * Gives the groups positions such that every prefix is a stratified sample. A group's stratum is the class of which it has
 * the largest share. `lead`: the lowest draw of its stratum.
 */
function* interleaveClasses({ peers, owned, classRows }: GroupTotals, seed: number) {
  const share = ([k, rows]: Group['classes'][number]) => rows / classRows[k]!;
  const listed = owned.map(({ id, rows, start, classes }) => {
    return { id, rows, start, stratum: classes.reduce((a, b) => (share(b) > share(a) ? b : a))[0] };
  });
  const sorted = yield* sortOverHosts(peers, listed, [
    ({ stratum }) => stratum,
    (group) => draw(seed, group),
  ]);
  const own = groupBy(sorted, ({ stratum }) => stratum);
  const runs = Array.from(own, ([stratum, members]) => {
    return { stratum, rank: peers.rank, count: members.length, lead: draw(seed, members[0]!) };
  });
  const byStratum = groupBy((yield* peers.gather(runs)).flat(), ({ stratum }) => stratum);
  return [...own].flatMap(([stratum, members]) => {
    const all = byStratum.get(stratum)!;
    const { lead } = all[0]!;
    const before = sumBy(all, ({ rank, count }) => (rank < peers.rank ? count : 0));
    // The low bits of a draw are independent of the group's rank.
    const [offset, size] = [(lead * 2 ** 16) % 1, sumBy(all, ({ count }) => count)];
    return members.map(({ id, rows, start }, i) => {
      return { id, rows, start, lead, position: (before + i + offset) / size };
    });
  });
}

/**
 * 1 for the rows of groups with about `share` of all rows; with times, those that start last. A group is taken if that
 * brings the holdout closer to its size. Of two or more groups, each side gets at least one.
 */
export function* drawGroups(
  totals: GroupTotals,
  { share, randomState }: Readonly<Record<'share' | 'randomState', number>>,
): Steps<Int32Array> {
  const { peers, count, classRows, ids, codes } = totals;
  const order = yield* sortOverHosts(peers, yield* interleaveClasses(totals, randomState), [
    ({ start }) => -start,
    ({ position }) => position,
    ({ lead }) => lead,
  ]);
  const held = new Map<number, number>();
  yield* peers.passAlong({ missing: share * sumBy(classRows), taken: 0 }, (state) =>
    forEachInSteps(order.length, cellCost, (i) => {
      const { id, rows } = order[i]!;
      if (rows >= 2 * state.missing || state.taken === count - 1) return;
      held.set(id, 1);
      state.taken += 1;
      state.missing -= rows;
    }),
  );
  if ((yield* numberItems(peers, held.size)).total === 0) {
    const pickSmallest = (groups: typeof order) =>
      groups.reduce((a, b) => (b.rows < a.rows ? b : a));
    const candidates = yield* peers.gather(order.length > 0 ? [pickSmallest(order)] : []);
    const smallest = pickSmallest(candidates.flat());
    return codes.map((code) => Number(ids[code] === smallest.id));
  }
  return yield* spreadToRows(totals, held);
}
