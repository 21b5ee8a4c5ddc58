// Finds the one-hot features that have an absent category in the batch of a warm start.
//
// A table's schema names the columns of a feature. Data that the user has encoded, such as a LibSVM file, does not:
// there, a feature is a run of consecutive columns in which every row has a single 1, and otherwise 0.
import { allReduce, allReduceSums, collective } from '../../../base/collective.ts';
import { sumBy, upTo } from '../../../base/lists.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { featureWidth } from '../../../engine/dataset/schema.ts';
import { visitSample } from '../holdout/visit-sample.ts';
import type { Session } from '../model.ts';

/** The sum of a feature's one-hot means is 1 up to this rounding error, if every row has a category. */
const sumTolerance = 1e-4;

function findNamedFeatures({ schema }: Samples, means: Float64Array): number[][] {
  return (schema?.features ?? []).flatMap((feature) => {
    if (feature.kind !== 'category') return [];
    const all = upTo(featureWidth(feature)).map((k) => feature.to + k);
    const present = all.filter((j) => means[j]! > 0);
    const sum = sumBy(present, (j) => means[j]!);
    return present.length < all.length && Math.abs(sum - 1) < sumTolerance ? [present] : [];
  });
}

/** 1 for each column that holds the user's own values, and not an encoding of ours. */
function markPlainColumns({ schema, columns }: Samples): Uint8Array {
  const isPlain = new Uint8Array(columns).fill(schema === undefined ? 1 : 0);
  for (const { kind, to } of schema?.features ?? [])
    if (kind === 'number' || kind === 'truth') isPlain[to] = 1;
  return isPlain;
}

/**
 * For each column, over all hosts. `counts`: the rows in which it is not 0. `conflicts`: the nearest earlier column that
 * is not 0 in one of these rows, or −1; the column itself, if it cannot be part of a one-hot feature.
 */
async function scanColumns(session: Session, data: Samples, isPlain: Uint8Array) {
  const counts = new Int32Array(data.columns);
  const conflicts = new Int32Array(data.columns).fill(-1);
  await visitSample(session, data, 1, ({ cells, columns, from, count, scale }) => {
    for (let at = from, previous = -1; at < from + count; at++) {
      if (cells[at] === 0) continue;
      const j = columns ? columns[at]! : at - from;
      counts[j]!++;
      conflicts[j] = Math.max(conflicts[j]!, isPlain[j] && cells[at]! * scale === 1 ? previous : j);
      previous = j;
    }
  });
  const { world } = session;
  await collective(world, 'one-hot features', async (comm) => {
    await allReduceSums(world, comm, counts);
    await allReduce(world, comm, {
      cells: conflicts,
      merge: (totals, terms) => terms.forEach((j, i) => (totals[i] = Math.max(totals[i]!, j))),
    });
  });
  return { counts, conflicts };
}

async function inferFeatures(
  session: Session,
  data: Samples,
  isAbsent: (column: number) => boolean,
): Promise<number[][]> {
  const isPlain = markPlainColumns(data);
  const isAbsentCategory = (j: number) => isPlain[j] === 1 && isAbsent(j);
  if (!isPlain.some((_, j) => isAbsentCategory(j))) return [];
  const { counts, conflicts } = await scanColumns(session, data, isPlain);
  const present = upTo(data.columns).filter((j) => counts[j]! > 0);
  const features: number[][] = [];
  // No two columns of present[first … last] share a row, so they cover all rows once their counts add up.
  for (let first = 0, last = 0, covered = 0; last < present.length; last++) {
    const j = present[last]!;
    covered += counts[j]!;
    while (first <= last && present[first]! <= conflicts[j]!) covered -= counts[present[first++]!]!;
    if (covered < data.rows) continue;
    // An absent column between two features may belong to either.
    const [start, end] = [(present[first - 1] ?? -1) + 1, present[last + 1] ?? data.columns];
    if (upTo(end - start).some((k) => isAbsentCategory(start + k)))
      features.push(present.slice(first, last + 1));
    [first, covered] = [last + 1, 0];
  }
  return features;
}

/**
 * For each such feature: the columns of the categories that the batch has. `isAbsent`: true for a column that the saved
 * model uses, and that is 0 throughout the batch. All hosts must call this.
 */
export async function findPartialFeatures(
  session: Session,
  data: Samples,
  {
    means,
    isAbsent,
  }: { readonly means: Float64Array; isAbsent(this: void, column: number): boolean },
): Promise<number[][]> {
  return [...findNamedFeatures(data, means), ...(await inferFeatures(session, data, isAbsent))];
}
