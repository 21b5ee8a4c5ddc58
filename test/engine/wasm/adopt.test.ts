// Modules of other compilers: those that threads can share get the shared memory, others are refused with the reason.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { adoptModule } from '../../../src/engine/wasm/adopt.ts';
import { smallModule, sumFunction, type SmallFunction } from '../../helpers/module.ts';

const constants = { from: 32_768, to: 65_536 };

for (const memory of ['shared', 'plain', 'own'] as const) {
  test(`a third-party module with ${memory} memory runs on the shared memory`, () => {
    const shared = new WebAssembly.Memory({ initial: 2, maximum: 65_536, shared: true });
    const module = new WebAssembly.Module(
      adoptModule(smallModule([sumFunction], { memory }), constants),
    );
    const { exports } = new WebAssembly.Instance(module, { env: { memory: shared } });
    new Float32Array(shared.buffer, 65_536).set([1, 2, 4, 8]);
    assert.is((exports['sum'] as (n: number, x: number) => number)(3, 65_536), 7);
  });
}

const doing = (...code: number[]): SmallFunction => ({ name: 'f', takes: 'i', gives: '', code });
const nothing: SmallFunction = { name: 'f', takes: '', gives: '', code: [] };
// A global i32 that may change, and one that may not.
const globals = [2, 0x7f, 1, 0x41, 0, 0x0b, 0x7f, 0, 0x41, 0, 0x0b];
const dataSegment = (at: readonly number[]) => [1, 0, 0x41, ...at, 0x0b, 2, 7, 7];

/** loop: local ← i32.store offset=1024, local ← local + 4, br_if local < 400 */
const overArray = (local: number): readonly number[] => [
  0x03,
  0x40,
  0x20,
  local,
  0x41,
  1,
  0x36,
  2,
  0x80,
  8,
  0x20,
  local,
  0x41,
  4,
  0x6a,
  0x22,
  local,
  0x41,
  0x90,
  3,
  0x49,
  0x0d,
  0,
  0x0b,
];

const refused = [
  ['changes a global', doing(0x41, 1, 0x24, 0), { 6: globals }, /^f changes a global variable/],
  ['has a start function', nothing, { 8: [0] }, /runs code when it is loaded/],
  ['allocates', doing(0x41, 1, 0x40, 0, 0x1a), {}, /^f allocates memory/],
  // 0 ← i32.store offset=1024
  ['counts', doing(0x41, 0, 0x41, 1, 0x36, 2, 0x80, 8), {}, /^f writes to a static variable/],
  // i << 2 ← i32.store offset=1024
  [
    'writes to a static array',
    doing(0x20, 0, 0x41, 2, 0x74, 0x41, 1, 0x36, 2, 0x80, 8),
    {},
    /^f writes to a static variable/,
  ],
  [
    'loops over a static array',
    { ...doing(...overArray(1)), locals: 'i' },
    {},
    /^f writes to a static variable/,
  ],
  // x ← i32.store offset=32768, where its data is
  [
    'fills',
    doing(0x20, 0, 0x41, 1, 0x36, 2, 0x80, 0x80, 2),
    { 11: dataSegment([0x80, 0x80, 2]) },
    /^f writes to a static variable/,
  ],
  [
    'has constants at 1024',
    nothing,
    { 11: dataSegment([0x80, 8]) },
    /are at 1024.*\n.*global-base/,
  ],
] as const;

for (const [what, kernel, sections, reason] of refused) {
  test(`a third-party module that ${what} is rejected with the reason`, () => {
    const bytes = smallModule([kernel], { sections });
    assert.ok(WebAssembly.validate(bytes), 'a valid module');
    assert.throws(() => adoptModule(bytes, constants), reason);
  });
}

test('a third-party module may use the constants region and write through arguments', () => {
  const store = doing(0x20, 0, 0x41, 1, 0x36, 2, 0x80, 8, ...overArray(0));
  const bytes = smallModule([store], {
    sections: { 6: globals, 11: dataSegment([0x80, 0x80, 2]) },
  });
  assert.ok(WebAssembly.validate(bytes), 'a valid module');
  assert.is(adoptModule(bytes, constants), bytes, 'it is made for threads already');
});

test.run();
