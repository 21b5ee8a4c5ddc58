// Calls a kernel many times with the same arguments, from WebAssembly. A call from JavaScript costs as much time as a
// kernel needs to process a thousand numbers.
//
//   (func $repeat (param $times i32)
//     (loop (call $kernel <arguments>) (drop) (br_if 0 (local.tee $times (i32.sub … 1)))))
import { list, signed, sized, unsigned } from './bytes.ts';
import type { Type } from './module.ts';
import { letterCodes, type Letter } from './opcodes.ts';

const section = (id: number, items: readonly (readonly number[])[]) => [id, ...sized(list(items))];
const text = (word: string) => sized([...Buffer.from(word)]);
const functionType = ({ takes, gives }: Type) => [
  0x60,
  ...list(takes.map((letter) => [letterCodes[letter]])),
  ...list(gives.map((letter) => [letterCodes[letter]])),
];

const bytesOf = (values: Float32Array | Float64Array) => [...new Uint8Array(values.buffer)];

function constant(letter: Letter, value: number): number[] {
  if (letter === 'f') return [0x43, ...bytesOf(Float32Array.of(value))];
  if (letter === 'F') return [0x44, ...bytesOf(Float64Array.of(value))];
  return letter === 'I' ? [0x42, ...signed(BigInt(value))] : [0x41, ...signed(value | 0)];
}

const repeatType: Type = { takes: ['i'], gives: [] };
const head = [0, 97, 115, 109, 1, 0, 0, 0];

function moduleOf(type: Type, values: readonly number[]): Uint8Array {
  const given = type.takes.flatMap((letter, i) => constant(letter, values[i]!));
  const code = [
    ...[0x03, 0x40], // loop
    ...[...given, 0x10, 0x00], // call $kernel
    ...type.gives.map(() => 0x1a), // drop
    ...[0x20, 0x00, 0x41, 0x01, 0x6b, 0x22, 0x00], // $times ← $times − 1
    ...[0x0d, 0x00, 0x0b, 0x0b], // br_if 0, end, end
  ];
  return Uint8Array.from([
    ...head,
    ...section(1, [functionType(type), functionType(repeatType)]),
    ...section(2, [[...text('kernel'), ...text('call'), 0x00, 0x00]]),
    ...section(3, [[1]]),
    ...section(7, [[...text('repeat'), 0x00, 0x01]]),
    ...section(10, [sized([...unsigned(0), ...code])]),
  ]);
}

/** A function that calls `kernel`, an export of a module, a given number of times. */
export function repeated(
  kernel: (...args: number[]) => unknown,
  type: Type,
  values: readonly number[],
): (times: number) => void {
  const module = new WebAssembly.Module(moduleOf(type, values));
  const { exports } = new WebAssembly.Instance(module, { kernel: { call: kernel } });
  return exports['repeat'] as (times: number) => void;
}
