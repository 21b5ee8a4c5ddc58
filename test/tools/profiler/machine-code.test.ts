// The machine code of a kernel in C, by line: Node.js prints it where V8 has a disassembler.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { machineText } from '../../../src/tools/profiler/custom/source-table.ts';
import { loadMachineCode } from '../../../src/tools/profiler/custom/machine-code.ts';
import { buildLineMap } from '../../../src/engine/wasm/line-map.ts';
import { kernelInC } from '../../helpers/kernel-in-c.ts';

test('machine code: is mapped to source lines, without the function epilogue', async () => {
  const bytes = kernelInC(4);
  const machineOf = await loadMachineCode({
    bytes,
    map: buildLineMap(bytes, bytes, () => undefined),
  });
  if (machineOf === undefined) return;
  const lines = [...machineOf('dot')];
  const [[place = '', code]] = lines.filter(([, { instructions }]) =>
    instructions.some((each) => /mul/.test(each)),
  ) as [[string, (typeof lines)[0][1]]];
  assert.match(place, /dot\.c:11$/);
  assert.ok(code.instructions.every((each) => !/^(ret|nop|pop)/.test(each)));
});

test('machine code: the summary counts spills and checks', () => {
  const code = { instructions: ['movl rdx,[rbp-0x68]', 'cmpl rdx,rax'], spills: 1, checks: 0 };
  assert.is(machineText(code), '2 instructions, 1 spill: movl rdx,[rbp-0x68]; cmpl rdx,rax');
  const long = { instructions: Array(40).fill('nop'), spills: 0, checks: 2 };
  assert.match(machineText(long), /^40 instructions, 2 checks: nop; .*; 8 more$/);
});

test.run();
