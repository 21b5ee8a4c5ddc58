// Groups of rows for ranking, such as the results of one query. A group's rows are contiguous and belong to one worker.
import { collective, type Communicator } from '../../base/collective.ts';
import { concatArrays } from '../../base/concat.ts';
import { SystemError } from '../../base/errors.ts';
import { splitRange, type Range } from '../../base/ranges.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { allocateIntegers } from '../../engine/memory/integer-arrays.ts';
import { filterRows, filterRowsInSteps } from '../splits/attributes.ts';
import type { Session } from '../core/model.ts';
import { partitionRows } from '../core/parallel/rows.ts';
import { lowerBound, maxBy, sumBy } from '../../base/lists.ts';
import { shiftSeed } from '../../base/mix.ts';
import { rankWorkBytes } from '../../engine/memory/bindings/trees/rank.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';
import { cellCost, forEachInSteps } from '../../base/steps.ts';
import { sortInSteps } from '../../base/sort-in-steps.ts';

/** The groups of this host, with its rows counted from 0. */
export type Groups = {
  /** Address of an i32 array: the first row of each group, followed by the total number of rows. */
  readonly starts: number;
  readonly count: number;
  readonly most: number;
  /** Only the first `top` positions of a ranking count: see assembly/trees/rank.ts. */
  readonly top: number;
  /** Seed for the order of rows with equal scores. */
  readonly ties: number;
};

/** Largest grade: the gain of a row is 2 to the power of its grade. */
const gradeMax = 31;

function checkGrades(arena: Arena, { blocks }: Samples): void {
  for (const { target, rows } of blocks) {
    const wrong = arena.f32
      .subarray(target / 4, target / 4 + rows)
      .find((grade) => !(grade >= 0 && grade <= gradeMax));
    if (wrong === undefined) continue;
    const rule = `ranking needs relevance grades from 0 to ${gradeMax}, higher is better`;
    throw new SystemError('ERR_DATA', `${rule}, got ${wrong}`);
  }
}

/** The distinct `ids`, ascending, with their numbers of rows. `indices`: the place of each row's id among them. */
function* countGroupRows(groups: Int32Array) {
  function* dropRepeats(list: Int32Array | Float64Array) {
    const rows = yield* filterRowsInSteps(list.length, (i) => list[i] !== list[i - 1]);
    for (let i = 0; i < rows.length; i++) rows[i] = list[rows[i]!]!;
    return rows;
  }
  // The rows of a group mostly follow each other.
  const ids = yield* dropRepeats(yield* sortInSteps(new Float64Array(yield* dropRepeats(groups))));
  const [sizes, indices] = [new Int32Array(ids.length), new Int32Array(groups.length)];
  let index = 0;
  yield* forEachInSteps(groups.length, cellCost, (row) => {
    if (ids[index] !== groups[row]) index = lowerBound(ids, groups[row]!);
    sizes[(indices[row] = index)]! += 1;
  });
  return { ids, sizes, indices };
}

/** Sends each host its array, and returns one from each. */
async function exchangeIntegers(comm: Communicator, arrays: readonly Int32Array[]) {
  const received = await comm.allToAll(arrays.map((array) => new Uint8Array(array.slice().buffer)));
  // A copy is aligned.
  return received.map((bytes) => new Int32Array(new Uint8Array(bytes).buffer));
}

/**
 * Sorts the rows of all hosts by group; rows of a group keep their order. Each host counts the rows of a range of the ids.
 * Returns the position of each of this host's rows, and for each of `cuts` the first position from there on at which a group
 * begins, or else the number of rows. All hosts must call this. @throws ERR_CONFIG, ERR_DATA
 */
export async function sortByGroup(
  { host, world }: Session,
  data: Samples,
  cuts: readonly number[],
) {
  const { groups } = data;
  if (groups === undefined) {
    const rule = 'ranking needs the query group of each row: a named column';
    throw new SystemError('ERR_CONFIG', `${rule}, or qid: entries of libsvm`);
  }
  return collective(world, 'groups', async (comm) => {
    checkGrades(host.arena, data);
    const { ids, sizes, indices } = await runCooperatively(countGroupRows(groups), undefined);
    const count = maxBy(await comm.allGather((ids.at(-1) ?? -1) + 1));
    const owners = world.threads.map((_, rank) => splitRange(count, world.size, rank));
    const sendToOwners = (values: Int32Array) =>
      exchangeIntegers(
        comm,
        owners.map(({ first, last }) =>
          values.subarray(lowerBound(ids, first), lowerBound(ids, last)),
        ),
      );
    const [listed, counted] = [await sendToOwners(ids), await sendToOwners(sizes)];
    const { first, last } = owners[world.rank]!;
    const starts = new Int32Array(last - first + 1);
    listed.forEach((list, from) =>
      list.forEach((id, i) => (starts[id - first + 1]! += counted[from]![i]!)),
    );
    const totals = await comm.allGather(starts.reduce((sum, size) => sum + size, 0));
    starts[0] = sumBy(totals.slice(0, world.rank));
    for (let i = 1; i < starts.length; i++) starts[i]! += starts[i - 1]!;
    const isOwn = (cut: number) => starts[0]! < cut && cut <= starts.at(-1)!;
    const found = await comm.allGather(
      cuts.filter(isOwn).map((cut) => starts[lowerBound(starts, cut)]!),
    );
    const replies = listed.map((list, from) =>
      list.map((id, i) => (starts[id - first]! += counted[from]![i]!) - counted[from]![i]!),
    );
    const next = concatArrays(await exchangeIntegers(comm, replies), Int32Array);
    const bounds = [...cuts.filter((cut) => cut === 0), ...found.flat()];
    await runCooperatively(
      forEachInSteps(indices.length, 4, (row) => (indices[row] = next[indices[row]!]!++)),
      undefined,
    );
    return { bounds, positions: indices };
  });
}

/** The first group that begins at `row` or after it. `starts` ends with the number of rows. */
function findGroupFrom(starts: Int32Array, row: number): number {
  return Math.min(lowerBound(starts, row), starts.length - 1);
}

/** Stores the groups of a host whose rows are sorted by them. */
export function storeGroups(arena: Arena, { groups, first }: Samples, top: number): Groups {
  const ids = groups!;
  const starts = filterRows(ids.length + 1, (row) => row === 0 || ids[row] !== ids[row - 1]);
  const most = starts.reduce((max, row, i) => Math.max(max, row - (starts[i - 1] ?? row)), 0);
  const count = starts.length - 1;
  return { starts: allocateIntegers(arena, starts), count, most, top, ties: shiftSeed(1, first) };
}

/** The groups that begin among the rows of a partition. */
export function partitionGroups(
  { i32 }: Pick<Arena, 'i32'>,
  { starts, count }: Groups,
  range: Range,
): Range {
  const all = i32.subarray(starts / 4, starts / 4 + count + 1);
  return { first: findGroupFrom(all, range.first), last: findGroupFrom(all, range.last) };
}

/** Rows of a partition; a group is never split. */
export function alignPartitionRows(
  ctx: { readonly arena: Pick<Arena, 'i32'>; readonly partitions: number },
  { rows, groups }: { readonly rows: number; readonly groups: Groups | undefined },
  partition: number,
): Range {
  const range = partitionRows(rows, ctx.partitions, partition);
  if (groups === undefined) return range;
  const { first, last } = partitionGroups(ctx.arena, groups, range);
  const at = groups.starts / 4;
  return { first: ctx.arena.i32[at + first]!, last: ctx.arena.i32[at + last]! };
}

/** Bytes of per-thread memory that the ranking kernels need. */
export const rankBytes = ({ top, most }: Groups): number => rankWorkBytes(top, most);
