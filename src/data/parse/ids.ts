// Id tables (assembly/parse/ids.ts) on a loader thread. Each block has its own table in scratch, which is then merged
// into the shared table in the arena, one block at a time. The shared table grows by doubling. Its order depends on
// which blocks finish first, so ../load/ids.ts renumbers the entries.
import { assert } from '../../base/assert.ts';
import { limits } from '../../base/limits.ts';
import { ENTRY_BYTES, IdTable } from '../../engine/memory/bindings/parse/ids.ts';
import { allocateStruct, viewStruct } from '../../engine/memory/struct.ts';
import type { IdsTask } from '../tasks.ts';
import type { TextIdRules } from './rules.ts';
import { runKernel, type LineBatch, type KernelOutput } from './kernel.ts';
import { createOutputAllocator, type LoaderThread } from './thread.ts';

/** Initial capacity: entries of the shared table, and slots of a block's table. */
const ENTRIES_MIN = 4096;
/** Id texts are stored in arena allocations of this size, or larger if one block needs more. */
const TEXT_BYTES = 1 << 20;
/** Padding after the texts, which are compared 16 bytes at a time. */
const SLACK = 16;

/** Hash slots for this many entries: the smallest power of two that is at least twice as large. */
const countSlots = (entries: number) => 2 ** Math.ceil(Math.log2(2 * entries));

/** Reserves space for `count` more entries, and for `bytes` of their texts. */
export function reserveIds(
  thread: LoaderThread,
  table: number,
  count: number,
  bytes: number,
): void {
  const { arena, kernels } = thread;
  const { get, set } = viewStruct(arena, IdTable, table);
  const [entries, capacity] = [get('count'), get('capacity')];
  if (get('textEnd') - get('text') < bytes + SLACK) {
    const size = Math.max(TEXT_BYTES, bytes + SLACK);
    const text = arena.allocate(size);
    set({ text, textEnd: text + size });
  }
  if (entries + count <= capacity) return;
  const newCapacity = Math.max(2 * capacity, entries + count, ENTRIES_MIN);
  const at = arena.allocate(newCapacity * ENTRY_BYTES);
  kernels.bytes_copy(entries * ENTRY_BYTES, get('entries'), at);
  set({ entries: at, capacity: newCapacity });
  const slots = countSlots(newCapacity);
  kernels.ids_slots(table, arena.allocate(slots * 4), slots);
}

/** Runs `section` while no other thread writes to the table. */
export function withTableLock(thread: LoaderThread, table: number, section: () => void): void {
  const { i32 } = thread.arena;
  const lock = (table + IdTable.fields.lock.offset) / 4;
  const deadlineMs = performance.now() + limits.pushTimeoutMs;
  while (Atomics.compareExchange(i32, lock, 0, 1) !== 0) {
    assert(performance.now() < deadlineMs, 'a table of ids is written to for milliseconds');
    Atomics.wait(i32, lock, 1, limits.gateWaitMs);
  }
  try {
    section();
  } finally {
    Atomics.store(i32, lock, 0);
    Atomics.notify(i32, lock, 1);
  }
}

/** Merges a block's table into the shared table, and remaps the `n` entry numbers at `at` in place. */
export function mergeBlockTable(
  thread: LoaderThread,
  { block, table }: { readonly block: number; readonly table: number },
  { n, at, numbers }: { readonly n: number; readonly at: number; readonly numbers: number },
): void {
  const { arena, kernels } = thread;
  const { get } = viewStruct(arena, IdTable, block);
  if (viewStruct(arena, IdTable, table).get('isComplete') === 1)
    kernels.ids_merge(block, table, numbers);
  else {
    withTableLock(thread, table, () => {
      reserveIds(thread, table, get('count'), get('bytes') >>> 0);
      kernels.ids_merge(block, table, numbers);
    });
  }
  kernels.i32_remap(n, numbers, at, at);
}

/** Creates a block's table in the scratch. `grows`: it starts with few slots, which the kernel that fills it doubles. */
export function createBlockTable(
  { arena, kernels }: LoaderThread,
  allocate: (bytes: number) => number,
  { entriesMax, grows }: { readonly entriesMax: number; readonly grows: boolean },
): number {
  const [table, slots] = [allocate(IdTable.bytes), countSlots(entriesMax)];
  arena.wipe(table, IdTable.bytes);
  viewStruct(arena, IdTable, table).set({ entries: allocate(entriesMax * ENTRY_BYTES) });
  kernels.ids_slots(table, allocate(slots * 4), grows ? Math.min(ENTRIES_MIN, slots) : slots);
  return table;
}

/** Parses ratings with arbitrary ids. */
export function parseTextIdRatings(lines: LineBatch, rules: TextIdRules): KernelOutput | undefined {
  const { thread, task, begin, end } = lines;
  const allocate = createOutputAllocator(thread);
  // A row takes at least 4 bytes, and only the last row can extend past the chunk.
  const rowsMax = Math.min(((end - begin) >> 2) + 1, (task.source.chunkBytes >> 2) + 2);
  const [target, index, value] = [
    allocate(rowsMax * 4),
    allocate(rowsMax * 4),
    allocate(rowsMax * 4),
  ];
  const numbers = allocate(rowsMax * 4);
  const size = { entriesMax: rowsMax, grows: true };
  const users = createBlockTable(thread, allocate, size);
  const items = createBlockTable(thread, allocate, size);
  const times = rules.timeField < 0 ? 0 : allocate(rowsMax * 8);
  const out = { rowsMax, users, items, user: target, item: index, value, times };
  const n = runKernel(lines, 'parse_named_ratings', { ...rules, ...out })?.rows;
  if (n === undefined) return undefined;
  const merges = [
    () => mergeBlockTable(thread, { block: users, table: rules.users }, { n, at: target, numbers }),
    () => mergeBlockTable(thread, { block: items, table: rules.items }, { n, at: index, numbers }),
  ];
  // Half of the threads merge the items first, to reduce lock contention.
  for (const each of thread.number % 2 === 0 ? merges : merges.reverse()) each();
  return { target, index, value, times };
}

export function insertIds(thread: LoaderThread, task: IdsTask) {
  const { arena, kernels } = thread;
  const { at, bytes, count } = task.lines;
  const table = task.table === 0 ? allocateStruct(arena, IdTable, {}) : task.table;
  const entries = arena.allocate(count * 4);
  reserveIds(thread, table, count, bytes);
  kernels.ids_lines(at, at + bytes, table, entries);
  if (task.complete) viewStruct(arena, IdTable, table).set({ isComplete: true });
  return { table, entries };
}
