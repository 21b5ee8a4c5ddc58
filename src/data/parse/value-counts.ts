// Counts the distinct values of a column on the loader threads, for ../table/frequent-values.ts. A counter is an id
// table (ids.ts) whose `numbers` are the counts of its entries.
import { concatArrays } from '../../base/concat.ts';
import { ENTRY_BYTES, IdTable } from '../../engine/memory/bindings/parse/ids.ts';
import { allocateCleared } from '../../engine/memory/arena.ts';
import { allocateStruct, viewStruct } from '../../engine/memory/struct.ts';
import type { RankTask, SplitTask } from '../tasks.ts';
import { reserveIds, withTableLock } from './ids.ts';
import type { LoaderThread } from './thread.ts';
import {
  bucketValues,
  createSelector,
  findLineStarts,
  LINE_FEED,
  rankValues,
  type ValueList,
} from './value-lists.ts';

/** Bytes of values that are inserted at once. The table reserves room for them, even if none is new. */
const STEP_BYTES = 1 << 15;

function insertValues(thread: LoaderThread, counter: number, { size, lines, counts }: ValueList) {
  const { arena, kernels, u32 } = thread;
  const { get, set } = viewStruct(arena, IdTable, counter);
  const capacity = get('capacity');
  reserveIds(thread, counter, size, lines.length + 4 * (size + 1));
  if (get('capacity') > capacity) {
    const numbers = allocateCleared(arena, 4 * get('capacity'));
    kernels.bytes_copy(4 * capacity, get('numbers'), numbers);
    set({ numbers });
  }
  // The lines go where the table keeps its next texts, and the kernel compacts the new ones in place.
  const [at, totals] = [get('text'), get('numbers') / 4];
  const entries = Math.ceil((at + lines.length) / 4);
  arena.u8.set(lines, at);
  kernels.ids_lines(at, at + lines.length, counter, 4 * entries);
  for (let i = 0; i < size; i++) u32[totals + u32[entries + i]!]! += counts[i]!;
}

/** Adds to a counter, which other threads may be adding to. */
export function addCounts(thread: LoaderThread, counter: number, list: ValueList): void {
  const starts = findLineStarts(list);
  for (let first = 0, last = 0; first < list.size; first = last) {
    while (last < list.size && starts[last]! - starts[first]! < STEP_BYTES) last++;
    const lines = list.lines.subarray(starts[first], starts[last]);
    const step = { size: last - first, lines, counts: list.counts.subarray(first, last) };
    withTableLock(thread, counter, () => insertValues(thread, counter, step));
  }
}

function listCounts({ arena, u32 }: LoaderThread, counter: number): ValueList {
  const { get } = viewStruct(arena, IdTable, counter);
  const [size, totals] = [get('count'), get('numbers') / 4];
  const lines = new Uint8Array((get('bytes') >>> 0) + size).fill(LINE_FEED);
  for (let entry = get('entries') / 4, to = 0; to < lines.length; entry += ENTRY_BYTES / 4, to++)
    for (let at = u32[entry]!, end = at + u32[entry + 1]!; at < end; at++)
      lines[to++] = arena.u8[at]!;
  return { size, lines, counts: u32.slice(totals, totals + size) };
}

export function splitCounts(thread: LoaderThread, { counter, hosts }: SplitTask): ValueList[] {
  const list = listCounts(thread, counter);
  return hosts === 1 ? [list] : bucketValues(list, hosts).map(createSelector(list));
}

function mergeCounts(thread: LoaderThread, { lists, areDisjoint }: RankTask): ValueList {
  if (areDisjoint) {
    const counts = concatArrays(
      lists.map((list) => list.counts),
      Uint32Array,
    );
    return {
      size: counts.length,
      counts,
      lines: concatArrays(
        lists.map((list) => list.lines),
        Uint8Array,
      ),
    };
  }
  const counter = allocateStruct(thread.arena, IdTable, {});
  for (const list of lists) addCounts(thread, counter, list);
  return listCounts(thread, counter);
}

export function rankCounts(thread: LoaderThread, task: RankTask) {
  const all = mergeCounts(thread, task);
  return { distinct: all.size, top: rankValues(all, task.limit) };
}
