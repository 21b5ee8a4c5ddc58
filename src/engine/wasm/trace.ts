// Traces a kernel with an instrumented copy. The copy writes a record { site, address } to a buffer for every memory
// access, and for every basic block that it enters.
import { signed, unsigned } from './bytes.ts';
import { withBodies, type Body, type Instruction, type Module } from './module.ts';
import { letterCodes, type Letter } from './opcodes.ts';
import type { Placed, Step } from './sites.ts';

/** A recorded event: an access, or the beginning of a stretch without branches. */
export type Event =
  | { readonly kind: 'stretch'; readonly steps: readonly Step[] }
  | {
      readonly kind: 'access';
      readonly step: Step;
      readonly offset: number;
      readonly bytes: number;
      readonly writes: boolean;
    };

const sizes: Readonly<Record<Letter, number>> = { i: 4, f: 4, I: 8, F: 8, v: 16 };

/** Bytes of a load or store; 0 for other instructions. */
function accessBytes({ opcode: { name, takes, gives } }: Instruction): number {
  const [, verb, bits] = /\.(load|store)(\d+)?(?:x\d+)?(?:_\w+)?$/.exec(name) ?? [];
  if (verb === undefined || takes === undefined) return 0;
  if (bits !== undefined) return /load\d+x\d+_/.test(name) ? 8 : Number(bits) / 8;
  return sizes[verb === 'load' ? gives[0]! : takes[1]!];
}

const local = (verb: 'get' | 'set' | 'tee', index: number) => [
  { get: 0x20, set: 0x21, tee: 0x22 }[verb],
  ...unsigned(index),
];

/** A counter, followed by a ring buffer that keeps the latest records. Its capacity, `records`, is a power of 2. */
type Buffer = {
  readonly at: number;
  readonly records: number;
  /** Number of records after which a call traps, in case it loops forever. Infinity disables the trap. */
  readonly most?: number;
};
/** Default of `most`. A record takes a few nanoseconds, so an endless loop traps after some seconds. */
const mostRecords = 2 ** 30;
const recordsAt = 64;
export const traceBytes = (records: number): number => recordsAt + 8 * records;

/** Writes { event, address }; the address is in a local, or 0. */
function record(event: number, buffer: Buffer, count: number, address?: number): number[] {
  const { at, records, most = mostRecords } = buffer;
  const store = (offset: number, value: readonly number[]) => [
    ...[...local('get', count), 0x41, ...signed(records - 1), 0x71, 0x41, 3, 0x74], // & mask, << 3
    ...[...value, 0x36, 2, ...unsigned(at + recordsAt + offset)],
  ];
  const trap = [
    ...[...local('get', count), 0x41, ...signed(most === Infinity ? 0 : most)],
    ...[0x4f, 0x04, 0x40, 0x00, 0x0b], // i32.ge_u, if, unreachable, end
  ];
  return [
    ...[0x41, 0, 0x28, 2, ...unsigned(at), ...local('set', count)],
    ...(most === Infinity ? [] : trap),
    ...store(0, [0x41, ...signed(event)]),
    ...(address === undefined ? [] : store(4, local('get', address))),
    ...[0x41, 0, ...local('get', count), 0x41, 1, 0x6a, 0x36, 2, ...unsigned(at)],
  ];
}

/** The instrumented module, and its events, indexed by the numbers in the records. */
export function withTrace(module: Module, { steps }: Placed, buffer: Buffer) {
  const events: Event[] = [];
  const bytes = withBodies(module, (body: Body) => {
    const placed = steps.get(body);
    if (placed === undefined) return undefined;
    const fresh: Letter[] = ['i', 'i', ...(Object.keys(letterCodes) as Letter[])];
    const [count, address] = [body.locals.length, body.locals.length + 1];
    const held = (letter: Letter) => body.locals.length + fresh.indexOf(letter, 2);
    const code: number[] = [];
    placed.forEach((step, i) => {
      const { instruction, begins } = step;
      if (begins) {
        const end = placed.findIndex((other, j) => j > i && other.begins);
        const stretch = placed.slice(i, end === -1 ? undefined : end);
        const event = events.push({ kind: 'stretch', steps: stretch }) - 1;
        code.push(...record(event, buffer, count));
      }
      const size = accessBytes(instruction);
      if (size > 0) {
        const writes = instruction.opcode.name.includes('store');
        const [, offset = 0] = instruction.numbers;
        const event = events.push({ kind: 'access', step, offset, bytes: size, writes }) - 1;
        const value = instruction.opcode.takes![1];
        if (value) code.push(...local('set', held(value)));
        code.push(...local('tee', address), ...record(event, buffer, count, address));
        if (value) code.push(...local('get', held(value)));
      }
      code.push(...instruction.bytes);
    });
    return { locals: [...body.locals.slice(body.type.takes.length), ...fresh], code };
  });
  return { bytes, events };
}

/** The records that are still in the ring buffer, in buffer order, and the total number that were made. */
export function readTrace(memory: WebAssembly.Memory, { at, records }: Buffer) {
  const [made = 0] = new Uint32Array(memory.buffer, at, 1);
  const cells = new Uint32Array(memory.buffer, at + recordsAt, 2 * Math.min(made, records));
  return { made, cells };
}

/** Numbers of the last events of a call, the last one first. */
export function lastEvents(memory: WebAssembly.Memory, buffer: Buffer): readonly number[] {
  const { made, cells } = readTrace(memory, buffer);
  const count = Math.min(made, buffer.records);
  return Array.from({ length: count }, (_, i) => cells[2 * ((made - 1 - i) % buffer.records)]!);
}
