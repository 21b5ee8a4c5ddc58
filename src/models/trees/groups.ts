// Groups of rows for ranking, such as the results of one query. A group's rows are contiguous and belong to one worker.
import { collective } from '../../base/collective.ts';
import { SystemError } from '../../base/errors.ts';
import type { Range } from '../../base/ranges.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { Session } from '../core/model.ts';
import { partitionRows } from '../core/parallel/rows.ts';
import { lowerBound } from '../../base/lists.ts';
import { shiftSeed } from '../../base/mix.ts';
import { rankWorkBytes } from '../../engine/memory/bindings/trees/rank.ts';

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

/**
 * Sorts the rows of all hosts by group; rows of a group keep their order. Returns the first position of each group,
 * followed by the number of rows, and the position of each row. All hosts must call this. @throws ERR_CONFIG, ERR_DATA
 */
export async function sortByGroup({ host, world }: Session, data: Samples) {
  const { groups } = data;
  if (groups === undefined) {
    const rule = 'ranking needs the query group of each row: a named column';
    throw new SystemError('ERR_CONFIG', `${rule}, or qid: entries of libsvm`);
  }
  await collective(world, 'grades', () => Promise.resolve(checkGrades(host.arena, data)));
  const count = groups.reduce((max, group) => Math.max(max, group + 1), 0);
  const starts = new Int32Array(count + 1);
  for (const group of groups) starts[group + 1]! += 1;
  for (let group = 0; group < count; group++) starts[group + 1]! += starts[group]!;
  const next = starts.slice();
  return { starts, positions: groups.map((group) => next[group]!++) };
}

/** The first group that begins at `row` or after it. `starts` ends with the number of rows. */
export function findGroupFrom(starts: Int32Array, row: number): number {
  return Math.min(lowerBound(starts, row), starts.length - 1);
}

/** Stores the groups of a host that has `rows` of the sorted rows. */
export function storeGroups(
  arena: Arena,
  starts: Int32Array,
  { rows, top }: { readonly rows: Range; readonly top: number },
): Groups {
  const [first, last] = [findGroupFrom(starts, rows.first), findGroupFrom(starts, rows.last)];
  const local = starts.subarray(first, last + 1).map((row) => row - rows.first);
  const at = arena.allocate(local.byteLength);
  arena.i32.set(local, at / 4);
  const most = local.reduce((max, row, i) => Math.max(max, row - (local[i - 1] ?? row)), 0);
  return { starts: at, count: last - first, most, top, ties: shiftSeed(1, rows.first) };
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
