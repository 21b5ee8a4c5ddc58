// The profiler's scalar versions of SIMD kernels give the same results.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { readPackageFile } from '../../../src/base/package-files.ts';
import { kernelArguments } from '../../../src/engine/memory/kernel-arguments.ts';
import type { KernelName } from '../../../src/engine/memory/signatures.ts';
import { cases } from '../../../src/tools/profiler/cases.ts';
import { KernelLab } from '../../../src/tools/profiler/kernel-lab.ts';
import { readModule } from '../../../src/engine/wasm/module.ts';
import { opcodes } from '../../../src/engine/wasm/opcodes.ts';
import { scalarizeKernel } from '../../../src/engine/wasm/scalar.ts';

// The plain build: without vectors there is no fused multiply-add.
process.env['PERPETUUM_KERNELS'] = 'release';
process.env['PERPETUUM_WIDE_TILES'] = 'off';
const lab = new KernelLab(64 * 2 ** 20);
const memory = Buffer.from(lab.memory.buffer);
const plain = readModule(new Uint8Array(readPackageFile('../wasm/kernels.release.wasm')));
const names = Object.keys(cases) as KernelName[];

type Call = (...args: number[]) => number;

/** The return value of a call and its changes of memory, on the same data each time. */
function outcome(name: KernelName, call: Call): { result: number; bytes: Buffer } {
  lab.reset();
  const named = cases[name]!.args(lab, 512) as unknown as Record<string, number>;
  const result = call(...kernelArguments[name].map((argument) => named[argument]!));
  return { result, bytes: Buffer.from(memory.subarray(0, lab.allocate(0))) };
}

test('profile kernels: scalarized kernels are bit-identical to their SIMD versions', () => {
  const lowered = names.filter((name) => {
    const scalar = scalarizeKernel(plain, name);
    if (scalar === undefined) return false;
    const instance = new WebAssembly.Instance(new WebAssembly.Module(scalar), {
      env: { memory: lab.memory },
    });
    const [want, got] = [lab.kernels[name], instance.exports[name] as Call].map((call) =>
      outcome(name, call),
    );
    assert.is(got!.result, want!.result, name);
    assert.is(Buffer.compare(got!.bytes, want!.bytes), 0, `${name}: memory`);
    return true;
  });
  assert.ok(lowered.length > 25, `${lowered.length} kernels have vectors of numbers`);
});

test('profile kernels: scalarized f32_dot contains no SIMD instructions', () => {
  const scalar = readModule(scalarizeKernel(plain, 'f32_dot')!);
  const { code } = scalar.bodies[scalar.exports.get('f32_dot')!]!;
  const vectors = code.filter(
    ({ opcode }) => /x\d+\./.test(opcode.name) || opcode.name.startsWith('v128'),
  );
  assert.equal(vectors, []);
  assert.ok([...opcodes.values()].some(({ name }) => name === 'f32x4.add'));
});

test('profile kernels: scalarizing any exported kernel yields valid WebAssembly', () => {
  for (const name of plain.exports.keys()) {
    const scalar = scalarizeKernel(plain, name);
    if (scalar) assert.ok(WebAssembly.validate(scalar), name);
  }
});

test.run();
