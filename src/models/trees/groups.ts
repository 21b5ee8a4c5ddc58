// Groups of rows for ranking, such as the results of one query. A group's rows are contiguous and belong to one worker.
import { SystemError } from '../../base/errors.ts';
import type { Range } from '../../base/ranges.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { partitionRows } from '../core/parallel/rows.ts';
import { takeSamples } from '../core/subset.ts';

export type Groups = {
  /** Address of an i32 array: the first row of each group, followed by the total number of rows. */
  readonly starts: number;
  readonly count: number;
  readonly most: number;
  /** Only the first `top` positions of a ranking count: see assembly/trees/rank.ts. */
  readonly top: number;
};

/** Largest grade: the gain of a row is 2 to the power of its grade. */
const gradeMax = 31;

function checkGrades(arena: Arena, { blocks }: Samples): void {
  for (const { target, rows } of blocks) {
    const wrong = arena.f32
      .subarray(target / 4, target / 4 + rows)
      .find((grade) => !(grade >= 0 && grade <= gradeMax));
    if (wrong === undefined) continue;
    const rule = `a ranking learns from grades from 0 to ${gradeMax}, the higher the better`;
    throw new SystemError('ERR_DATA', `${rule}, got ${wrong}`);
  }
}

/** Row numbers sorted by group; rows of a group keep their order. */
function sortByGroup(groups: Int32Array, starts: Int32Array): Int32Array {
  const next = starts.slice();
  const order = new Int32Array(groups.length);
  groups.forEach((group, row) => (order[next[group]!++] = row));
  return order;
}

/** Sorts the rows by group, unless they already are. @throws ERR_CONFIG, ERR_DATA */
export function groupRows(
  arena: Arena,
  data: Samples,
  top: number,
): { readonly data: Samples; readonly groups: Groups } {
  const { groups } = data;
  if (groups === undefined) {
    const rule = 'a ranking needs the group of each row: a column of rows with names';
    throw new SystemError('ERR_CONFIG', `${rule}, or qid: entries of libsvm`);
  }
  checkGrades(arena, data);
  const count = groups.reduce((max, group) => Math.max(max, group + 1), 0);
  const starts = new Int32Array(count + 1);
  for (const group of groups) starts[group + 1]! += 1;
  const maxGroupRows = starts.reduce((a, b) => Math.max(a, b), 0);
  for (let group = 0; group < count; group++) starts[group + 1]! += starts[group]!;
  const at = arena.allocate(starts.byteLength);
  arena.i32.set(starts, at / 4);
  const isSorted = groups.every((group, row) => row === 0 || group >= groups[row - 1]!);
  return {
    data: isSorted ? data : takeSamples(arena, data, sortByGroup(groups, starts)),
    groups: { starts: at, count, most: maxGroupRows, top },
  };
}

/** The groups that begin among the rows of a partition. */
export function partitionGroups(
  { i32 }: Pick<Arena, 'i32'>,
  { starts, count }: Groups,
  range: Range,
): Range {
  const from = (row: number) => {
    let [low, high] = [0, count];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (i32[starts / 4 + middle]! < row) low = middle + 1;
      else high = middle;
    }
    return low;
  };
  return { first: from(range.first), last: from(range.last) };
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
export const rankBytes = ({ top, most: maxGroupRows }: Groups): number =>
  top * 4 + (maxGroupRows + 1) * 40 + 32;
