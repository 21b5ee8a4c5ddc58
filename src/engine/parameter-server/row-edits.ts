// Lets a push change rows in place although their table is not replicated: it gets private copies of them, and their
// differences from what it has read become its deltas.
import { SystemError } from '../../base/errors.ts';
import { createReusableBuffer, type Arena, type BufferAllocator } from '../memory/arena.ts';
import type { DeltaLog } from './delta-log.ts';
import type { DeclaredRows, KernelAccess, TablePlan } from './types.ts';

/** What a push reads of a table: the declared rows in their order, or all rows. */
export type ReadRows = { readonly at: number; readonly declared: DeclaredRows | undefined };

const minPageBytes = 2 ** 16;

/** Memory that stays in place until `reset`. */
function createPages(arena: Arena) {
  const pages: { readonly at: number; readonly bytes: number }[] = [];
  let [page, used] = [0, 0];
  return {
    take(bytes: number): number {
      for (; page < pages.length && used + bytes > pages[page]!.bytes; page++) used = 0;
      if (page === pages.length) {
        const size = Math.max(bytes, minPageBytes, 2 * (pages.at(-1)?.bytes ?? 0));
        pages.push({ at: arena.allocate(size), bytes: size });
      }
      used += bytes;
      return pages[page]!.at + used - bytes;
    },
    reset: () => void (page = used = 0),
  };
}

/** The distinct rows of a push, with a hash table over them, and room for the address of each. */
function createRowIndex({ arena, kernels }: KernelAccess) {
  const index = { count: 0, rows: 0, copies: 0 };
  let [bits, buckets] = [0, 0];
  const grow = (capacity: number) => {
    const { count, rows, copies } = index;
    bits = 33 - Math.clz32(capacity);
    buckets = arena.allocate(8 * 2 ** bits);
    [index.rows, index.copies] = [buckets + 4 * 2 ** bits, buckets + 6 * 2 ** bits];
    arena.wipe(buckets, 4 * 2 ** bits);
    kernels.edits_index(count, 0, bits, rows, buckets, index.rows, index.copies);
    arena.copy(index.copies, copies, 4 * count);
  };
  return Object.assign(index, {
    /** Adds the listed rows, of which at most `fresh` are new, and writes their positions to `out`. */
    add({ at, count }: DeclaredRows, fresh: number, out: number): void {
      if (2 * (index.count + fresh) > 2 ** bits) grow(index.count + fresh);
      index.count = kernels.edits_index(count, index.count, bits, at, buckets, index.rows, out);
    },
    clear(): void {
      arena.wipe(buckets, 4 * 2 ** bits);
      index.count = 0;
    },
  });
}

export type RowEditor = ReturnType<typeof createRowEditor>;

export function createRowEditor(memory: KernelAccess, table: TablePlan) {
  const { arena, kernels } = memory;
  const { name, rowBytes } = table;
  const [index, pages] = [createRowIndex(memory), createPages(arena)];
  const spare: BufferAllocator = createReusableBuffer(arena);
  const add = (rows: DeclaredRows, out: number) =>
    index.add(rows, Math.min(rows.count, table.rows - index.count), out);
  /** Returns the memory for copies of the rows from position `first` on. */
  const allocateCopies = (first: number): number => {
    const [count, list] = [index.count - first, index.copies + 4 * first];
    const at = pages.take(count * rowBytes);
    kernels.rows_sequence(count, 0, list);
    kernels.rows_locate(count, rowBytes, 0, list, at, 0, list);
    return at;
  };
  const fail = (problem: string) => new SystemError('ERR_PROGRAM', `table "${name}": ${problem}`);
  return {
    /** Writes the addresses of the copies of valid `rows` to `out`. @throws ERR_PROGRAM for a row that was not declared */
    locate({ at, declared }: ReadRows, rows: DeclaredRows, out: number): void {
      if (declared && index.count === 0) {
        add(declared, spare(4 * declared.count));
        if (index.count < declared.count) throw fail('locate needs `reads` without duplicates');
        arena.copy(allocateCopies(0), at, declared.count * rowBytes);
      }
      const known = index.count;
      add(rows, out);
      const [count, fresh] = [index.count - known, index.rows + 4 * known];
      if (count > 0 && declared)
        throw fail(`locate names row ${arena.i32[fresh / 4]}, which \`reads\` does not`);
      kernels.rows_preload(count, rowBytes, fresh, at);
      if (count > 0) kernels.rows_gather(count, rowBytes, fresh, at, allocateCopies(known));
      kernels.i32_look_up(rows.count, index.copies, out);
    },
    /** Ends a push: writes its changes to the log. */
    commit({ at, declared }: ReadRows, log: DeltaLog): void {
      const { count, rows, copies } = index;
      if (count === 0) return;
      const deltas = log.rows(table, rows, count);
      kernels.edits_subtract(count, rowBytes, declared ? 0 : rows, copies, at, deltas);
      index.clear();
      pages.reset();
    },
  };
}
