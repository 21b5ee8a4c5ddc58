// Arranges the rows on which boosting trains, or a ranking is evaluated: validation rows after the training rows, and
// each group contiguous. Every host then has the rows of its partitions, which are those of a single host.
import { collective } from '../../base/collective.ts';
import { maxBy, sumBy, upTo } from '../../base/lists.ts';
import { hostPartitionRange } from '../../base/world.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { findGroupLimit, joinValidation, keepKnownLabels } from '../core/holdout/holdout.ts';
import type { Session } from '../core/model.ts';
import { countLocalRows, partitionRows } from '../core/parallel/rows.ts';
import { sortByGroup, storeGroups } from './groups.ts';
import { redistributeRows } from '../core/parallel/redistribute.ts';
import { yieldIfDue } from '../../base/run-cooperatively.ts';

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

/** Leaves the groups and times of the first `rows` rows of all hosts. */
function trimAttributes({ groups, times, ...data }: Samples, rows: number): Samples {
  if (rows === 0) return data;
  const end = Math.max(0, rows - data.first);
  return {
    ...data,
    ...(groups && { groups: groups.subarray(0, end) }),
    ...(times && { times: times.subarray(0, end) }),
  };
}

type Arrangement = {
  readonly partitions: number;
  readonly validation?: Samples | undefined;
  readonly validationFraction?: number;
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
  { partitions, validation: given, validationFraction, top }: Arrangement,
) {
  const {
    host: { arena },
    world,
  } = session;
  const validation = given && (await selectValidationRows(session, given));
  const { data, ...holdout } = await collective(world, 'holdout', async (comm) => {
    const limits = validation?.groups && (await comm.allGather(findGroupLimit(train)));
    return joinValidation(arena, train, {
      validation,
      validationFraction,
      groupLimit: limits && maxBy(limits),
    });
  });
  const cuts = upTo(partitions + 1).map((p) => partitionRows(data.rows, partitions, p).first);
  const sorted = top === undefined ? undefined : await sortByGroup(session, data, cuts);
  const bounds = sorted?.bounds ?? cuts;
  if (sorted === undefined && (validation === undefined || world.size === 1)) {
    return { data, holdout, bounds, groups: undefined };
  }
  await yieldIfDue();
  const trainRows = countLocalRows(train);
  const positions = new Float64Array(countLocalRows(data)).map((_, i) => {
    const row = i < trainRows ? train.first + i : train.rows + validation!.first + i - trainRows;
    return sorted?.positions[i] ?? row;
  });
  const shards = upTo(world.size).map((rank) => {
    const { first, last } = hostPartitionRange(world, partitions, rank);
    return { first: bounds[first]!, last: bounds[last]! };
  });
  await yieldIfDue();
  const moved = await redistributeRows(session, data, { positions, shards });
  await yieldIfDue();
  // Queries without times are split by their first rows.
  const attributedRows = sorted && train.times === undefined ? 0 : train.rows;
  const groups = sorted && storeGroups(arena, moved, top!);
  return { data: trimAttributes(moved, attributedRows), holdout, bounds, groups };
}
