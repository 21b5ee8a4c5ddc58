// The shared memory of a host and its allocator. Allocation is one atomic add on a shared cell, so any thread may
// allocate. Single allocations are not freed: between runs, everything above a mark is freed at once.
import { advice } from '../../base/platform-advice.ts';
import { assert } from '../../base/assert.ts';
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { align } from './address.ts';
import { arenaEnd, controlIndex, controlLine, type Layout } from './layout.ts';
import type { Kernels } from './signatures.ts';

const UNIT_BYTES = 16;
const peakCell = controlIndex(controlLine.arena, 4);

/**
 * The shared WebAssembly memory of a host, `ctx.arena`. Addresses are byte offsets into it. Programs use its views, and
 * get memory from `ctx.array`, `ctx.scratch` and `ctx.buffer`.
 *
 *     const first = ctx.arena.f32[ctx.table('w').at / 4];
 */
export type Arena = {
  readonly memory: WebAssembly.Memory;
  readonly layout: Layout;
  /** Views over the whole memory; index = byte offset / element size. */
  readonly u8: Uint8Array;
  readonly i32: Int32Array;
  /** For reading addresses, which may exceed 2³¹. */
  readonly u32: Uint32Array;
  readonly f32: Float32Array;
  readonly f64: Float64Array;
  /**
   * Reserves `bytes` bytes, 16-byte aligned, and returns the byte offset. They may hold old data.
   * @throws ERR_LIMIT if the host's memory is full
   */
  allocate(bytes: number): number;
  /**
   * Zeroes a fresh allocation. Pages that were never handed out before are already zero, and are skipped. So they cost
   * neither time nor physical memory until they are written to.
   */
  clear(at: number, bytes: number): void;
  /** Zeroes any range, many times faster than `u8.fill`, which writes shared memory byte by byte. */
  wipe(at: number, bytes: number): void;
  /** Copies bytes, up to three times as fast as `u8.copyWithin`. The two ranges may overlap. */
  copy(to: number, from: number, bytes: number): void;
  /** The first free byte: pass it to `release` to give back everything allocated after it. */
  mark(): number;
  /** Frees everything that was allocated after `mark`. Only the supervisor calls it, between runs. */
  release(mark: number): void;
  /** Reserves the end of the memory as scratch for `loaders` loaders; 0 frees it. @throws ERR_LIMIT if in use */
  reserveScratch(loaders: number): void;
};

/** Creates the shared memory of a host process. @throws ERR_LIMIT if the system does not grant so much address space */
export function createMemory(bytes: number): WebAssembly.Memory {
  const pages = bytes / 65536;
  try {
    // V8 counts the initial size as used, and would collect the caller's whole heap at once. It does not count growth.
    const memory = new WebAssembly.Memory({ initial: 1, maximum: pages, shared: true });
    memory.grow(pages - 1);
    return memory;
  } catch (cause) {
    const problem = `${bytes / 2 ** 30} GiB of shared memory cannot be reserved`;
    throw new SystemError('ERR_LIMIT', `${problem}\n${advice.addressSpace}`, { cause });
  }
}

export function allocateCleared(arena: Arena, bytes: number): number {
  const at = arena.allocate(bytes);
  arena.clear(at, bytes);
  return at;
}

/** The most bytes that were allocated since the last call. */
export const takePeakBytes = ({ i32, layout, mark }: Arena): number =>
  Math.max(mark(), Atomics.exchange(i32, peakCell, 0) * UNIT_BYTES) - layout.arenaAt;

export type BufferAllocator = (bytes: number) => number;

/** A private buffer that every push reuses. It at least doubles when a push needs more. */
export function createReusableBuffer(arena: Arena): BufferAllocator {
  let at = 0;
  let size = 0;
  return (bytes) => {
    if (bytes > size) {
      size = Math.max(bytes, 2 * size, 4096);
      at = arena.allocate(size);
    }
    return at;
  };
}

/** Allocated bytes of an arena, and their address. */
export type ArenaRange = { readonly at: number; readonly bytes: Uint8Array };

/** A view of everything that was allocated since the mark `at`. */
export const viewArenaRange = ({ u8, mark }: Arena, at: number): ArenaRange => ({
  at,
  bytes: u8.subarray(at, mark()),
});

/** Copies a range to the same address of another arena, so that the addresses in it stay valid. */
export function copyArenaRange({ at, bytes }: ArenaRange, arena: Arena): void {
  assert(arena.mark() <= at, 'the addresses of the range are free');
  arena.allocate(at + bytes.length - arena.mark());
  arena.u8.set(bytes, at);
}

/** This thread's kernels for zeroing and copying, by memory. Set once the kernels are instantiated. */
export const byteKernels = new WeakMap<
  WebAssembly.Memory,
  Partial<Pick<Kernels, 'bytes_zero' | 'bytes_copy'>>
>();
/** Below this many bytes, a kernel call costs more than it saves. */
const minKernelBytes = 128;

function wipeBytes({ u8, f64 }: Pick<Arena, 'u8' | 'f64'>, at: number, bytes: number): void {
  const end = at + bytes;
  const first = Math.min(align(at, 8), end);
  const last = Math.max(end - (end % 8), first);
  u8.fill(0, at, first);
  f64.fill(0, first / 8, last / 8);
  u8.fill(0, last, end);
}

function createByteOps(memory: WebAssembly.Memory, views: Pick<Arena, 'u8' | 'f64'>) {
  const findKernels = (bytes: number) =>
    bytes < minKernelBytes ? undefined : byteKernels.get(memory);
  return {
    wipe: (at: number, bytes: number): void => {
      const zero = findKernels(bytes)?.bytes_zero;
      if (zero) zero(bytes, at);
      else wipeBytes(views, at, bytes);
    },
    copy: (to: number, from: number, bytes: number): void => {
      const copy = findKernels(bytes)?.bytes_copy;
      if (copy) copy(bytes, from, to);
      else views.u8.copyWithin(to, from, from + bytes);
    },
  };
}

/** Wraps a shared memory; `initialize` only in the thread that created it. */
export function openArena(memory: WebAssembly.Memory, layout: Layout, initialize = false): Arena {
  const { buffer } = memory;
  const [i32, u8, f64] = [new Int32Array(buffer), new Uint8Array(buffer), new Float64Array(buffer)];
  const { wipe, copy } = createByteOps(memory, { u8, f64 });
  const cell = controlIndex(controlLine.arena);
  const loadersCell = controlIndex(controlLine.arena, 1);
  const usedCell = controlIndex(controlLine.arena, 2);
  const peakLoadersCell = controlIndex(controlLine.arena, 3);
  const loadBytes = (index: number) => (Atomics.load(i32, index) >>> 0) * UNIT_BYTES;
  const mark = () => loadBytes(cell);
  const release = (to: number) => {
    for (const highest of [usedCell, peakCell])
      Atomics.store(i32, highest, Math.max(mark(), loadBytes(highest)) / UNIT_BYTES);
    Atomics.store(i32, cell, to / UNIT_BYTES);
  };
  if (initialize) {
    release(layout.arenaAt);
    Atomics.store(i32, loadersCell, 0);
  }
  const createFullError = (bytes: number, freeBytes: number): SystemError => {
    const neededMiB = Math.ceil(bytes / 2 ** 20);
    const available = `${Math.max(0, Math.floor(freeBytes / 2 ** 20))} MiB left of ${layout.bytes / 2 ** 20}`;
    return new SystemError(
      'ERR_LIMIT',
      msg`the host's memory is full: ${neededMiB} MiB wanted, ${available}; use less data, fewer features or a smaller rank\nif the rows fill it, --spill DIR keeps them on disk (many models support it)`,
      { wantedBytes: layout.bytes - freeBytes + bytes },
    );
  };
  return {
    memory,
    layout,
    u8,
    i32,
    u32: new Uint32Array(buffer),
    f32: new Float32Array(buffer),
    f64,
    allocate(bytes) {
      assert(bytes >= 0, 'an allocation has a size');
      const units = Math.ceil(bytes / UNIT_BYTES);
      const at = (Atomics.add(i32, cell, units) >>> 0) * UNIT_BYTES;
      const end = arenaEnd(layout, Atomics.load(i32, loadersCell));
      if (at + units * UNIT_BYTES <= end) return at;
      Atomics.sub(i32, cell, units);
      throw createFullError(bytes, end - at);
    },
    clear(at, bytes) {
      const end = at + bytes;
      const used = loadBytes(usedCell);
      const scratch = arenaEnd(layout, Atomics.load(i32, peakLoadersCell));
      if (at < used) wipe(at, Math.min(end, used) - at);
      if (end > scratch) wipe(Math.max(at, scratch), end - Math.max(at, scratch));
    },
    wipe,
    copy,
    mark,
    release,
    reserveScratch(loaders) {
      const freeBytes = layout.bytes - mark();
      if (freeBytes < layout.bytes - arenaEnd(layout, loaders)) {
        throw createFullError(layout.bytes - arenaEnd(layout, loaders), freeBytes);
      }
      Atomics.store(i32, loadersCell, loaders);
      const peak = Math.max(loaders, Atomics.load(i32, peakLoadersCell));
      Atomics.store(i32, peakLoadersCell, peak);
    },
  };
}
