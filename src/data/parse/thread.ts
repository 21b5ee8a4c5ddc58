// Resources of a loader thread: its kernels, its arena view and the map of its private scratch.
//
//   0         state of the running kernel
//   4 KiB     label table of the current block
//   256 KiB   text: one chunk, the rest of its last line, a line feed
//             output of the kernel, then copied to the arena at its exact size
import { assert } from '../../base/assert.ts';
import { limits } from '../../base/limits.ts';
import { openArena } from '../../engine/memory/arena.ts';
import { LABEL_TABLE_BYTES, MAX_LABELS } from '../../engine/memory/bindings/parse/labels.ts';
import {
  instantiateKernels,
  type MeterKernels,
  type KernelModule,
} from '../../engine/memory/kernels.ts';
import { scratchAddress, type Layout } from '../../engine/memory/layout.ts';
import { createNamedCaller } from '../../engine/memory/named.ts';
import { readerArguments } from '../../engine/memory/reader-arguments.ts';

export type LoaderData = {
  readonly memory: WebAssembly.Memory;
  readonly module: KernelModule;
  readonly layout: Layout;
  readonly threads: number;
  /** One i32: the number of scratch slots claimed so far. */
  readonly claimedSlots: SharedArrayBuffer;
};

/** Measures the thread's kernel calls in a profiled run. */
type Meter = { readonly kernels: MeterKernels };

type LoaderResources = Pick<LoaderData, 'memory' | 'module' | 'layout'> & {
  readonly meter?: Meter;
};

const KiB = 1024;
const LABELS_AT = 4 * KiB;
const TEXT_AT = 256 * KiB;
const WINDOW_BYTES = limits.chunkBytes + limits.lineBytesMax + 64 * KiB;

assert(limits.classesMax <= MAX_LABELS, 'the label table has a place for every class');
assert(limits.lineBytesMax >= limits.chunkBytes, 'a line inside a chunk is never too long');
assert(LABELS_AT + LABEL_TABLE_BYTES < TEXT_AT, 'the label table fits');

/** Claims a scratch slot and instantiates the kernels: once per thread of a pool. */
export function claimLoaderThread(data: LoaderData, meter?: Meter): LoaderThread {
  const slot = Atomics.add(new Int32Array(data.claimedSlots), 0, 1);
  assert(slot < data.threads, 'a loader thread that died is not replaced');
  const resources = { ...data, ...(meter && { meter }) };
  return createLoaderThread(resources, slot);
}

/** Creates loader `number` (0-based) of the pool. No other thread uses its scratch while the pool is open. */
export function createLoaderThread(
  { memory, module, layout, meter }: LoaderResources,
  number: number,
) {
  const scratch = scratchAddress(layout, number);
  return {
    number,
    arena: openArena(memory, layout),
    kernels: instantiateKernels(module, memory, meter?.kernels),
    u32: new Uint32Array(memory.buffer),
    /** The scratch as a Buffer; index it with an address minus `scratch`. */
    bytes: Buffer.from(memory.buffer, scratch, limits.scratchBytes),
    scratch,
    state: scratch,
    labels: scratch + LABELS_AT,
    text: scratch + TEXT_AT,
    /** First byte that text may not use; output begins here. */
    textEnd: scratch + TEXT_AT + WINDOW_BYTES,
    end: scratch + limits.scratchBytes,
  } as const;
}

export type LoaderThread = ReturnType<typeof createLoaderThread>;

/** Copies scratch bytes to a new allocation in the arena. */
export function copyToArena(thread: LoaderThread, from: number, bytes: number): number {
  const to = thread.arena.allocate(bytes);
  thread.kernels.bytes_copy(bytes, from, to);
  return to;
}

/** Returns a bump allocator for the output part of the scratch. */
export function createOutputAllocator(thread: LoaderThread): (bytes: number) => number {
  let at = thread.textEnd;
  return (bytes) => {
    const address = at;
    at += Math.ceil(bytes / 16) * 16;
    assert(at <= thread.end, 'scratch holds one parse task');
    return address;
  };
}

/** Calls a kernel with its arguments by name. */
export const callParseKernel = createNamedCaller(readerArguments);
