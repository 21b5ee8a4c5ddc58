// Arranges the rows on which boosting trains, or a ranking is evaluated: validation rows after the training rows, and
// each group contiguous. Every host then has the rows of its partitions, which are those of a single host.
import { collective } from '../../base/collective.ts';
import { sumBy, upTo } from '../../base/lists.ts';
import { hostPartitionRange } from '../../base/world.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { joinValidation, keepKnownLabels } from '../core/holdout/holdout.ts';
import type { Session } from '../core/model.ts';
import { countLocalRows, partitionRows } from '../core/parallel/rows.ts';
import { findGroupFrom, sortByGroup, storeGroups } from './groups.ts';
import { redistributeRows } from '../core/parallel/redistribute.ts';
import { takeGroupsAndTimes } from '../../engine/dataset/rows/row-values.ts';

/** The validation rows whose label the training data has, numbered across the hosts. */
async function selectValidationRows({ host, world }: Session, rows: Samples): Promise<Samples> {
  const known = keepKnownLabels(host.arena, rows);
  const local = [countLocalRows(known), sumBy(known.blocks, (block) => block.nonzeros)] as const;
  const all = await collective(world, 'validation', (comm) => comm.allGather(local));
  return {
    ...known,
    // The totals only scale the weights, and must be equal on all hosts.
    ...(rows.weights && { weights: { ...rows.weights, at: known.weights!.at } }),
    first: sumBy(all.slice(0, world.rank), ([count]) => count),
    rows: sumBy(all, ([count]) => count),
    nonzeros: sumBy(all, ([, count]) => count),
  };
}

/** The groups and times of the training rows at their new `positions`. Queries without times are split by their first rows. */
function moveAttributes(train: Samples, positions: Int32Array | undefined) {
  if (positions !== undefined && train.times === undefined) return {};
  const sources = new Int32Array((train.groups ?? train.times)?.length ?? 0);
  for (let row = 0; row < sources.length; row++) sources[positions?.[row] ?? row] = row;
  return takeGroupsAndTimes(train, sources);
}

type Arrangement = {
  readonly partitions: number;
  readonly validation?: Samples | undefined;
  readonly heldOut?: number;
  /** For rankings: the number of top positions that count. */
  readonly top: number | undefined;
};

/**
 * In the result, `bounds` has the first row of each partition, followed by the number of rows. All hosts must call this.
 * @throws ERR_CONFIG, ERR_DATA
 */
export async function arrangeRows(
  session: Session,
  train: Samples,
  { partitions, validation: given, heldOut, top }: Arrangement,
) {
  const {
    host: { arena },
    world,
  } = session;
  const validation = given && (await selectValidationRows(session, given));
  const { data, ...holdout } = await collective(world, 'holdout', () =>
    Promise.resolve(joinValidation(arena, train, { validation, heldOut })),
  );
  const sorted = top === undefined ? undefined : await sortByGroup(session, data);
  const bounds = upTo(partitions + 1).map((partition) => {
    const row = partitionRows(data.rows, partitions, partition).first;
    return sorted ? sorted.starts[findGroupFrom(sorted.starts, row)]! : row;
  });
  if (sorted === undefined && (validation === undefined || world.size === 1)) {
    return { data, holdout, bounds, groups: undefined };
  }
  const trainRows = countLocalRows(train);
  const positions = new Float64Array(countLocalRows(data)).map((_, i) => {
    const row = i < trainRows ? train.first + i : train.rows + validation!.first + i - trainRows;
    return sorted?.positions[row] ?? row;
  });
  const shards = upTo(world.size).map((rank) => {
    const { first, last } = hostPartitionRange(world, partitions, rank);
    return { first: bounds[first]!, last: bounds[last]! };
  });
  return {
    data: {
      ...(await redistributeRows(session, data, { positions, shards })),
      ...moveAttributes(train, sorted?.positions),
    },
    holdout,
    bounds,
    groups: sorted && storeGroups(arena, sorted.starts, { rows: shards[world.rank]!, top: top! }),
  };
}
