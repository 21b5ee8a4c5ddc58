import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import {
  align,
  readAddress,
  readInteger,
  writeAddress,
} from '../../../src/engine/memory/address.ts';
import { createMemory, openArena } from '../../../src/engine/memory/arena.ts';
import { planLayout } from '../../../src/engine/memory/layout.ts';

const high = 2 ** 31;
const layout = planLayout(1, limits.memoryBytes, high);
const arena = openArena(createMemory(layout.bytes), layout, true);

test('address: align rounds up, even above 2 GiB and 4 GiB', () => {
  assert.equal(
    [0, 1, 15, 16, 17].map((bytes) => align(bytes, 16)),
    [0, 16, 16, 16, 32],
  );
  assert.is(align(high + 1, 64), high + 64);
  assert.is(align(2 ** 33 + 1, 16), 2 ** 33 + 16);
});

test('address: a pointer above 2 GiB reads back as unsigned', () => {
  const at = arena.allocate(16);
  assert.ok(at > high);
  writeAddress(arena, at, at);
  arena.i32.set([at, -1], at / 4 + 1);
  assert.equal([readAddress(arena, at), readAddress(arena, at + 4)], [at, at]);
  assert.is(readInteger(arena, at + 8), -1);
});

test('address: an unaligned or out-of-range address throws', () => {
  for (const at of [-4, 2, limits.memoryBytes, NaN]) {
    assert.throws(() => readAddress(arena, at), /invariant broken/, `${at}`);
    assert.throws(() => readInteger(arena, at), /invariant broken/, `${at}`);
    assert.throws(() => writeAddress(arena, at, 0), /invariant broken/, `${at}`);
  }
});

test.run();
