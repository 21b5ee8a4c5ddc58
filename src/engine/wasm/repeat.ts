// Calls a kernel many times with the same arguments, from WebAssembly. A call from JavaScript costs as much time as a
// kernel needs to process a thousand numbers.
//
//   (func $repeat (param $times i32)
//     (loop (call $kernel <arguments>) (drop) (br_if 0 (local.tee $times (i32.sub … 1)))))
import {
  encodeName,
  encodeSection,
  encodeVector,
  encodeSigned,
  moduleHeader,
  prefixLength,
  encodeUnsigned,
} from './bytes.ts';
import type { Type } from './module.ts';
import { valueTypeCodes, type ValueType } from './opcodes.ts';

const functionType = ({ takes, results }: Type) => [
  0x60,
  ...encodeVector(takes.map((letter) => [valueTypeCodes[letter]])),
  ...encodeVector(results.map((letter) => [valueTypeCodes[letter]])),
];

const toBytes = (values: Float32Array | Float64Array) => [...new Uint8Array(values.buffer)];

function encodeConstant(letter: ValueType, value: number | bigint): number[] {
  if (letter === 'I') return [0x42, ...encodeSigned(BigInt.asIntN(64, BigInt(value)))];
  if (letter === 'f') return [0x43, ...toBytes(Float32Array.of(Number(value)))];
  if (letter === 'F') return [0x44, ...toBytes(Float64Array.of(Number(value)))];
  return [0x41, ...encodeSigned(Number(value) | 0)];
}

const repeatType: Type = { takes: ['i'], results: [] };

function buildRepeatModule(type: Type, values: readonly (number | bigint)[]): Uint8Array {
  const argumentCode = type.takes.flatMap((letter, i) => encodeConstant(letter, values[i]!));
  const code = [
    ...[0x03, 0x40], // loop
    ...[...argumentCode, 0x10, 0x00], // call $kernel
    ...type.results.map(() => 0x1a), // drop
    ...[0x20, 0x00, 0x41, 0x01, 0x6b, 0x22, 0x00], // $times ← $times − 1
    ...[0x0d, 0x00, 0x0b, 0x0b], // br_if 0, end, end
  ];
  return Uint8Array.from([
    ...moduleHeader,
    ...encodeSection(1, [functionType(type), functionType(repeatType)]),
    ...encodeSection(2, [[...encodeName('kernel'), ...encodeName('call'), 0x00, 0x00]]),
    ...encodeSection(3, [[1]]),
    ...encodeSection(7, [[...encodeName('repeat'), 0x00, 0x01]]),
    ...encodeSection(10, [prefixLength([...encodeUnsigned(0), ...code])]),
  ]);
}

/** A function that calls `kernel`, an export of a module, a given number of times. */
export function createRepeater(
  kernel: (...args: number[]) => unknown,
  type: Type,
  values: readonly (number | bigint)[],
): (times: number) => void {
  const module = new WebAssembly.Module(buildRepeatModule(type, values));
  const { exports } = new WebAssembly.Instance(module, { kernel: { call: kernel } });
  return exports['repeat'] as (times: number) => void;
}
