// How metrics combine the rows of several hosts. Each host runs the same steps on its own rows, and all get the result
// of a single host, to the last bit. core/evaluate/host-reducer.ts is the reducer of several hosts.
import type { Steps } from '../../base/steps.ts';
import { mergeSums, roundSum, type ExactSum } from '../../base/exact-sum.ts';
import { sortScores, type ScoreList, type SortedScores } from './sorted-scores.ts';

export type Reducer = {
  readonly hosts: number;
  /** The values of all hosts, by rank. */
  gather<T>(value: T): Steps<readonly T[]>;
  /** Takes a value for each host, and returns one from each. */
  allToAll<T>(values: readonly T[]): Steps<readonly T[]>;
  /** Sorts each list over all hosts. Hosts get ascending ranges of scores, the same for all lists of a group. */
  sort(groups: readonly (readonly ScoreList[])[]): Steps<readonly (readonly SortedScores[])[]>;
};

export const localReducer: Reducer = {
  hosts: 1,
  *gather(value) {
    yield;
    return [value];
  },
  *allToAll(values) {
    yield;
    return values;
  },
  *sort(groups) {
    const sorted = groups.map((): SortedScores[] => []);
    for (const [i, lists] of groups.entries()) {
      for (const list of lists) sorted[i]!.push(yield* sortScores(list));
    }
    return sorted;
  },
};

/** Adds up each named sum of each record over all hosts. */
export function* reduceSums<Name extends string>(
  { gather }: Reducer,
  records: readonly Readonly<Record<Name, ExactSum>>[],
): Steps<readonly Record<Name, number>[]> {
  const hosts = yield* gather(records);
  return records.map((record, i) => {
    const totals = {} as Record<Name, number>;
    for (const name in record)
      totals[name] = roundSum(mergeSums(hosts.map((host) => host[i]![name])));
    return totals;
  });
}

export function* reduceSum(reducer: Reducer, sum: ExactSum): Steps<number> {
  return (yield* reduceSums(reducer, [{ sum }]))[0]!.sum;
}
