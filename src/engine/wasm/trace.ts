// Traces a kernel with an instrumented copy. The copy writes a record { site, address } to a buffer for every memory
// access, and for every basic block that it enters. A bulk copy or fill counts as one access per cache line.
import { pushAll } from '../../base/lists.ts';
import { encodeSigned, encodeUnsigned } from './bytes.ts';
import { replaceBodies, type Body, type Instruction, type Module } from './module.ts';
import { isBulk, valueTypeCodes, type ValueType } from './opcodes.ts';
import type { SiteMap, Step } from './sites.ts';

/** A recorded event: a memory access, or the start of a basic block (`stretch`). */
export type Event =
  | { readonly kind: 'stretch'; readonly steps: readonly Step[] }
  | {
      readonly kind: 'access';
      readonly step: Step;
      readonly offset: number;
      readonly bytes: number;
      readonly writes: boolean;
    };

/** Size of a cache line. */
export const lineBytes = 64;

const sizes: Readonly<Record<ValueType, number>> = { i: 4, f: 4, I: 8, F: 8, v: 16 };

/** Bytes of a load or store; 0 for other instructions. */
export function accessBytes({ opcode: { name, takes, gives } }: Instruction): number {
  const [, verb, bits] = /\.(load|store)(\d+)?(?:x\d+)?(?:_\w+)?$/.exec(name) ?? [];
  if (verb === undefined || takes === undefined) return 0;
  if (bits !== undefined) return /load\d+x\d+_/.test(name) ? 8 : Number(bits) / 8;
  return sizes[verb === 'load' ? gives[0]! : takes[1]!];
}

export const local = (verb: 'get' | 'set' | 'tee', index: number): number[] => [
  { get: 0x20, set: 0x21, tee: 0x22 }[verb],
  ...encodeUnsigned(index),
];

/** A counter, followed by a ring buffer that keeps the latest records. Its capacity, `records`, is a power of 2. */
type Buffer = {
  readonly at: number;
  readonly records: number;
  /** Number of records after which a call traps, in case it loops forever. Infinity disables the trap. */
  readonly most?: number;
};
/** Default of `most`. A record takes a few nanoseconds, so an endless loop traps after some seconds. */
const defaultMaxRecords = 2 ** 30;
const recordsOffset = 64;
export const traceBytes = (records: number): number => recordsOffset + 8 * records;

/** Writes { event, address }; the address is in a local, or 0. */
function encodeRecord(event: number, buffer: Buffer, count: number, address?: number): number[] {
  const { at, records, most = defaultMaxRecords } = buffer;
  const store = (offset: number, value: readonly number[]) => [
    ...[...local('get', count), 0x41, ...encodeSigned(records - 1), 0x71, 0x41, 3, 0x74], // & mask, << 3
    ...[...value, 0x36, 2, ...encodeUnsigned(at + recordsOffset + offset)],
  ];
  const trap = [
    ...[...local('get', count), 0x41, ...encodeSigned(most === Infinity ? 0 : most)],
    ...[0x4f, 0x04, 0x40, 0x00, 0x0b], // i32.ge_u, if, unreachable, end
  ];
  return [
    ...[0x41, 0, 0x28, 2, ...encodeUnsigned(at), ...local('set', count)],
    ...(most === Infinity ? [] : trap),
    ...store(0, [0x41, ...encodeSigned(event)]),
    ...(address === undefined ? [] : store(4, local('get', address))),
    ...[0x41, 0, ...local('get', count), 0x41, 1, 0x6a, 0x36, 2, ...encodeUnsigned(at)],
  ];
}

/**
 * A loop that runs `record` with `address` at the last byte of a range, in each earlier cache line, and at its first
 * byte. All four numbers are indices of locals.
 */
function encodeRangeLoop(
  { start, length, offset, address }: Record<'start' | 'length' | 'offset' | 'address', number>,
  record: readonly number[],
): number[] {
  const [getOffset, line] = [local('get', offset), [0x41, ...encodeSigned(lineBytes)]];
  return [
    ...[...local('get', length), 0x04, 0x40], // if
    ...[...local('get', length), 0x41, 1, 0x6b, ...local('set', offset), 0x03, 0x40], // i32.sub, loop
    ...[...local('get', start), ...getOffset, 0x6a, ...local('set', address), ...record],
    ...getOffset,
    ...[...getOffset, ...line, 0x6b, 0x41, 0, ...getOffset, ...line, 0x4b, 0x1b], // max(offset − line, 0)
    ...[...local('set', offset), 0x0d, 0, 0x0b, 0x0b], // br_if on the previous offset, end, end
  ];
}

/** The instrumented module, and its events, indexed by the numbers in the records. */
export function instrumentModule(module: Module, { steps }: SiteMap, buffer: Buffer) {
  const events: Event[] = [];
  const bytes = replaceBodies(module, (body: Body) => {
    const bodySteps = steps.get(body);
    if (bodySteps === undefined) return undefined;
    const extraLocals: ValueType[] = ['i', 'i', ...(Object.keys(valueTypeCodes) as ValueType[])];
    const [count, address] = [body.locals.length, body.locals.length + 1];
    const tempLocal = (letter: ValueType) => body.locals.length + extraLocals.indexOf(letter, 2);
    const addLocal = () => body.locals.length + extraLocals.push('i') - 1;
    const [target, source, length, offset] = [addLocal(), addLocal(), addLocal(), addLocal()];
    const recordRange = (step: Step, start: number) => {
      const writes = start === target;
      const event = events.push({ kind: 'access', step, offset: 0, bytes: 1, writes }) - 1;
      const record = encodeRecord(event, buffer, count, address);
      return encodeRangeLoop({ start, length, offset, address }, record);
    };
    const code: number[] = [];
    bodySteps.forEach((step, i) => {
      const { instruction, startsBlock } = step;
      if (startsBlock) {
        const end = bodySteps.findIndex((other, j) => j > i && other.startsBlock);
        const stretch = bodySteps.slice(i, end === -1 ? undefined : end);
        const event = events.push({ kind: 'stretch', steps: stretch }) - 1;
        pushAll(code, encodeRecord(event, buffer, count));
      }
      const size = accessBytes(instruction);
      if (size > 0) {
        const writes = instruction.opcode.name.includes('store');
        const [, offset = 0] = instruction.numbers;
        const event = events.push({ kind: 'access', step, offset, bytes: size, writes }) - 1;
        const value = instruction.opcode.takes![1];
        if (value) pushAll(code, local('set', tempLocal(value)));
        pushAll(code, [...local('tee', address), ...encodeRecord(event, buffer, count, address)]);
        if (value) pushAll(code, local('get', tempLocal(value)));
      } else if (isBulk(instruction.opcode.name)) {
        pushAll(
          code,
          [length, source, target].flatMap((index) => local('set', index)),
        );
        if (instruction.opcode.name === 'memory.copy') pushAll(code, recordRange(step, source));
        pushAll(code, recordRange(step, target));
        pushAll(
          code,
          [target, source, length].flatMap((index) => local('get', index)),
        );
      }
      pushAll(code, instruction.bytes);
    });
    return { locals: [...body.locals.slice(body.type.takes.length), ...extraLocals], code };
  });
  return { bytes, events };
}

/** Discards the records of earlier calls. */
export function clearTrace(memory: WebAssembly.Memory, { at }: Buffer): void {
  new Uint32Array(memory.buffer, at, 1).fill(0);
}

/** The records that are still in the ring buffer, in buffer order, and the total number that were made. */
export function readTrace(memory: WebAssembly.Memory, { at, records }: Buffer) {
  const [total = 0] = new Uint32Array(memory.buffer, at, 1);
  const cells = new Uint32Array(memory.buffer, at + recordsOffset, 2 * Math.min(total, records));
  return { total, cells };
}

/** Numbers of the last events of a call, the last one first. */
export function lastEvents(memory: WebAssembly.Memory, buffer: Buffer): readonly number[] {
  const { total, cells } = readTrace(memory, buffer);
  const count = Math.min(total, buffer.records);
  return Array.from({ length: count }, (_, i) => cells[2 * ((total - 1 - i) % buffer.records)]!);
}
