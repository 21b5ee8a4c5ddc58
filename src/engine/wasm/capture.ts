// Captures a kernel call: its arguments, and the memory that it touches, as it was before the call. An instrumented
// copy of the kernel makes the call in a private memory, into which each block is copied when it is first touched.
//
//   shared memory ── block, at its first access ──▶ private memory ◀── loads and stores of the copy
//                                                └▶ the capture
//
// So the call has no effect on the run. And since no block is copied twice, a replay computes exactly what the copy
// did, even if other threads were changing the shared memory meanwhile.
import {
  encodeName,
  encodeSection,
  encodeSigned,
  encodeUnsigned,
  moduleHeader,
  prefixLength,
  Reader,
} from './bytes.ts';
import { readSections, replaceBodies, type Body, type Module, type NewBody } from './module.ts';
import { isBulk, type ValueType } from './opcodes.ts';
import { accessBytes, local } from './trace.ts';

/** Memory is captured in aligned blocks of this size, so a capture has the padding of the rows in it. */
export const blockBytes = 256;

export type CapturedCall = {
  /** The call's number among those of its kernel on its thread, from 1. */
  readonly number: number;
  /** Arguments of type i64 are BigInts. */
  readonly values: readonly (number | bigint)[];
  /** Addresses of the blocks, in ascending order. */
  readonly blocks: Uint32Array;
  /** Contents of the blocks, in the same order. */
  readonly bytes: Uint8Array;
};

/** Why a call was not captured. `failed`: the copy trapped, or would have waited for another thread. */
export type CaptureProblem = 'too large' | 'too long' | 'failed';

const sectionIds = { types: 1, imports: 2, functions: 3, tables: 4, exports: 7 } as const;
const tableName = 'perpetuum.touch';
/** The type of `touch(address, bytes)`. */
const touchType = [0x60, 2, 0x7f, 0x7f, 0];

/** A section's items, and its place in the file. A missing section is empty, and follows the function section. */
function readItems(bytes: Uint8Array, id: number) {
  const sections = readSections(bytes);
  const section = sections.find((each) => each.id === id);
  if (section === undefined) {
    const { end } = sections.find((each) => each.id === sectionIds.functions)!;
    return { from: end, end, count: 0, items: [] };
  }
  const reader = new Reader(bytes, section.at);
  return { ...section, count: reader.unsigned(), items: bytes.subarray(reader.at, section.end) };
}

function appendItem(bytes: Uint8Array, id: number, item: readonly number[]): Uint8Array {
  const { from, end, count, items } = readItems(bytes, id);
  const section = [id, ...prefixLength([...encodeUnsigned(count + 1), ...items, ...item])];
  return Buffer.concat([bytes.subarray(0, from), Uint8Array.from(section), bytes.subarray(end)]);
}

const constant = (value: number) => [0x41, ...encodeSigned(value | 0)];

/** Puts a call of `touch` before each memory access. `callTouch`: the code of that call. */
function instrumentBody(body: Body, callTouch: readonly number[]): NewBody {
  const locals = [...body.locals];
  const addLocal = (type: ValueType) => locals.push(type) - 1;
  const address = addLocal('i');
  const code = body.code.flatMap(({ opcode, numbers, bytes }, i) => {
    const { name, takes = [], follows } = opcode;
    // No other thread would end the wait.
    if (name.startsWith('memory.atomic.wait')) return [0x00];
    if (!isBulk(name) && !follows.startsWith('m')) return [...bytes];
    const operands = takes.map(addLocal);
    const [first = 0, second = 0, third = 0] = operands;
    const around = (check: readonly number[]) => [
      ...operands.toReversed().flatMap((operand) => local('set', operand)),
      ...check,
      ...operands.flatMap((operand) => local('get', operand)),
      ...bytes,
    ];
    const touchRange = (at: number) => [...local('get', at), ...local('get', third), ...callTouch];
    if (isBulk(name))
      return around((name === 'memory.copy' ? [first, second] : [first]).flatMap(touchRange));
    // The read-modify-write instructions have at most 8 bytes.
    const size = accessBytes(body.code[i]!) || 8;
    const locate = [...local('get', first), ...constant(numbers[1]!), 0x6a]; // i32.add
    const touch = [...constant(size), ...callTouch];
    // Every atomic access calls `touch`, which ends a loop that waits for a lock.
    if (name.includes('atomic')) return around([...locate, ...touch]);
    const lastBlock = addLocal('i');
    return around([
      ...[...locate, ...local('tee', address), ...local('get', lastBlock), 0x6b], // i32.sub
      ...[...constant(blockBytes - size), 0x4b, 0x04, 0x40], // i32.gt_u, if: it leaves the block of its last access
      ...[...local('get', address), ...constant(-blockBytes), 0x71, ...local('set', lastBlock)], // i32.and
      ...[...local('get', address), ...touch, 0x0b],
    ]);
  });
  return { locals: locals.slice(body.type.takes.length), code };
}

/** The module with calls of `touch`. They go through a new table, since an import would renumber all functions. */
function instrumentAccesses(module: Module): Uint8Array {
  const table = encodeUnsigned(readItems(module.bytes, sectionIds.tables).count);
  const callTouch = [...constant(0), 0x11, ...encodeUnsigned(module.types.length), ...table];
  let bytes = replaceBodies(module, (body) => instrumentBody(body, callTouch));
  bytes = appendItem(bytes, sectionIds.types, touchType);
  bytes = appendItem(bytes, sectionIds.tables, [0x70, 0, 1]); // one function
  return appendItem(bytes, sectionIds.exports, [...encodeName(tableName), 1, ...table]);
}

type Touch = (address: number, bytes: number) => void;

/** Instantiates the instrumented module. A table takes only exports, so a second module re-exports `touch`. */
function instantiateCopy(module: Module, memory: WebAssembly.Memory, touch: Touch) {
  const instantiate = (bytes: Uint8Array, imports: WebAssembly.Imports) =>
    new WebAssembly.Instance(new WebAssembly.Module(bytes), imports).exports;
  const bridge = Uint8Array.from([
    ...moduleHeader,
    ...encodeSection(sectionIds.types, [touchType]),
    ...encodeSection(sectionIds.imports, [[...encodeName('env'), ...encodeName('touch'), 0, 0]]),
    ...encodeSection(sectionIds.exports, [[...encodeName('touch'), 0, 0]]),
  ]);
  const exports = instantiate(instrumentAccesses(module), { env: { memory } });
  const table = exports[tableName] as WebAssembly.Table;
  table.set(0, instantiate(bridge, { env: { touch } })['touch']);
  return exports as Readonly<Record<string, (...values: (number | bigint)[]) => unknown>>;
}

type CaptureOptions = {
  /** The memory of the run, which is only read. */
  readonly shared: WebAssembly.Memory;
  /** A memory of the same size, for the copy. */
  readonly private: WebAssembly.Memory;
  /** Lowest address of data. Below it are the module's constants, which an edited kernel brings itself. */
  readonly from: number;
  readonly bytesMax: number;
  /** Maximum number of times that the call's accesses move to another block. */
  readonly touchesMax: number;
};

export type CallCapturer = (
  name: string,
  args: readonly (number | bigint)[],
) => Omit<CapturedCall, 'number'> | CaptureProblem;

export function createCallCapturer(module: Module, options: CaptureOptions): CallCapturer {
  const { from, bytesMax, touchesMax } = options;
  const source = new Uint8Array(options.shared.buffer);
  const target = new Uint8Array(options.private.buffer);
  const copies = new Uint8Array(bytesMax);
  /** The offset in `copies` of each block that the call has touched, by the block's index. */
  const offsets = new Map<number, number>();
  let touches = 0;
  let problem: CaptureProblem = 'failed';
  const abort = (reason: CaptureProblem): never => {
    problem = reason;
    throw new Error(reason);
  };
  const copyBlock = (block: number) => {
    const [at, offset] = [block * blockBytes, offsets.size * blockBytes];
    if (at < from || at >= source.length) return;
    if (offset + blockBytes > bytesMax) abort('too large');
    offsets.set(block, offset);
    copies.set(source.subarray(at, at + blockBytes), offset);
    target.set(copies.subarray(offset, offset + blockBytes), at);
  };
  const kernels = instantiateCopy(module, options.private, (address, bytes) => {
    if (++touches > touchesMax) abort('too long');
    const [first, end] = [(address >>> 0) / blockBytes, (address >>> 0) + (bytes >>> 0)];
    for (let block = Math.floor(first); block * blockBytes < end; block++) {
      if (!offsets.has(block)) copyBlock(block);
    }
  });
  return (name, args) => {
    const { takes } = module.bodies[module.exports.get(name)!]!.type;
    // A program may pass anything that converts to a number, such as a boolean.
    const values = takes.map((_, i) => (typeof args[i] === 'bigint' ? args[i] : Number(args[i])));
    offsets.clear();
    [touches, problem] = [0, 'failed'];
    try {
      kernels[name]!(...values);
    } catch {
      return problem;
    }
    const blocks = Uint32Array.from(offsets.keys(), (block) => block * blockBytes).sort();
    const bytes = new Uint8Array(blocks.length * blockBytes);
    blocks.forEach((at, i) => {
      const offset = offsets.get(at / blockBytes)!;
      bytes.set(copies.subarray(offset, offset + blockBytes), i * blockBytes);
    });
    return { values, blocks, bytes };
  };
}
