// Source lines of third-party WebAssembly modules, from DWARF or a source map.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { adoptModule } from '../../../src/engine/wasm/adopt.ts';
import { buildLineMap } from '../../../src/engine/wasm/line-map.ts';
import { readModule } from '../../../src/engine/wasm/module.ts';
import { mapSites } from '../../../src/engine/wasm/sites.ts';
import { packageFolder } from '../../helpers/command.ts';
import { kernelInC } from '../../helpers/kernel-in-c.ts';
import { smallModule, sumFunction } from '../../helpers/module.ts';

const constants = { from: 32_768, to: 65_536 };

/** Lines with an instruction of this name. */
function linesWith(name: string, original: Uint8Array, read: () => string | undefined) {
  const bytes = adoptModule(original, constants);
  const { sites } = mapSites(readModule(bytes).bodies, buildLineMap(original, bytes, read));
  const found = sites.filter(({ code }) => code.some(({ opcode }) => opcode.name === name));
  return found.map(({ source, line }) => `${source}:${line}`);
}

for (const version of [4, 5] as const) {
  test(`lines: a C kernel is mapped to its source with DWARF ${version}`, () => {
    const source = readFileSync(join(packageFolder, 'test/testdata/kernels/dot.c'), 'utf8');
    const line = 1 + source.split('\n').findIndex((text) => text.includes('sum +='));
    const [place, ...others] = linesWith('f64.mul', kernelInC(version), () => undefined);
    assert.match(place ?? '', new RegExp(`^(\\./)?dot\\.c:${line}$`));
    assert.equal(others, []);
  });
}

const text = (word: string): number[] => [...Buffer.from(word), 0];
const fixed = (value: number): number[] => [value, 0, 0, 0];
const unit = (...content: readonly number[]): Uint8Array =>
  Uint8Array.from([...fixed(content.length), ...content]);

/** DWARF 4 of code that all comes from line 40 of a library, which line 11 of a.rs has called. */
function inlinedLines(): Readonly<Record<string, Uint8Array>> {
  const rules = [1, 1, 1, 0xfb, 14, 13, ...[0, 1, 1, 1, 1, 0, 0, 0, 1, 0, 0, 1]];
  const files = [...text('a.rs'), 0, 0, 0, ...text('/rustc/core/range.rs'), 0, 0, 0];
  const head = [...rules, 0, ...files, 0];
  const lines = [0, 5, 2, ...fixed(2), 4, 2, 3, 39, 1, 2, 90, 0, 1, 1];
  const fields = {
    unit: [0x03, 0x08, 0x10, 0x17, 0x1b, 0x08, 0x11, 0x01, 0, 0],
    call: [0x11, 0x01, 0x12, 0x06, 0x58, 0x0b, 0x59, 0x0b, 0, 0],
  };
  const entries = [
    1,
    ...text('a.rs'),
    ...fixed(0),
    ...text('/src'),
    ...fixed(0),
    2,
    ...fixed(2),
    ...fixed(90),
    1,
    11,
    0,
  ];
  return {
    '.debug_line': unit(4, 0, ...fixed(head.length), ...head, ...lines),
    '.debug_abbrev': Uint8Array.from([1, 0x11, 1, ...fields.unit, 2, 0x1d, 0, ...fields.call, 0]),
    '.debug_info': unit(4, 0, ...fixed(0), 4, ...entries),
  };
}

test('lines: inlined library code is attributed to the call site', () => {
  const original = smallModule([sumFunction], { memory: 'own', custom: inlinedLines() });
  assert.equal(
    linesWith('f32.add', original, () => undefined),
    ['a.rs:11'],
  );
});

test('lines: corrupt DWARF is treated as missing line information', () => {
  const whole = inlinedLines();
  const cut = { ...whole, '.debug_abbrev': whole['.debug_abbrev']!.subarray(0, 12) };
  const original = smallModule([sumFunction], { memory: 'own', custom: cut });
  assert.equal(
    linesWith('f32.add', original, () => undefined),
    [':0'],
  );
});

test('lines: a source map still applies after the code has been relocated', () => {
  const url = new TextEncoder().encode('sum.map');
  const custom = { sourceMappingURL: Uint8Array.from([url.length, ...url]) };
  const original = smallModule([sumFunction], { memory: 'own', custom });
  const { code } = readModule(original).bodies[0]!;
  const at = code.find(({ opcode }) => opcode.name === 'f32.add')!.at;
  const digits = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdef';
  // One place: the column in 5 bits, twice, the first source, line 7.
  const column = `${'ghijklmnopqrstuvwxyz0123456789+/'[(2 * at) % 32]}${digits[Math.floor((2 * at) / 32)]}`;
  const map = { version: 3, sources: ['a.zig'], names: [], mappings: `${column}AMA` };
  assert.equal(
    linesWith('f32.add', original, () => JSON.stringify(map)),
    ['a.zig:7'],
  );
  assert.equal(
    linesWith('f32.load', original, () => JSON.stringify(map)),
    [':0'],
  );
});

test.run();
