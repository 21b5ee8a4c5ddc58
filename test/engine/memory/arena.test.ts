import { Worker as Thread } from 'node:worker_threads';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SystemError } from '../../../src/base/errors.ts';
import { limits } from '../../../src/base/limits.ts';
import { createMemory, openArena } from '../../../src/engine/memory/arena.ts';
import { planLayout, scratchAddress } from '../../../src/engine/memory/layout.ts';
import type { ArenaAllocatorData } from '../../programs/arena-allocator.ts';

const bytes = 64 * 2 ** 20;
const layout = planLayout(1, bytes);

function freshArena() {
  return openArena(createMemory(bytes), layout, true);
}

test('arena: allocations are 16-byte aligned, inside the arena, and disjoint', () => {
  const arena = freshArena();
  let end = layout.arenaAt;
  for (const size of [1, 15, 16, 17, 0, 4096, 3, 100_001]) {
    const at = arena.allocate(size);
    assert.is(at % 16, 0);
    assert.ok(at >= end, `${size} bytes at ${at}, the piece before ends at ${end}`);
    end = at + size;
  }
  assert.ok(arena.mark() >= end);
});

test('arena: clear zeroes only memory that has been used', () => {
  const memory = createMemory(bytes);
  let arena = openArena(memory, layout, true);
  const first = arena.allocate(1000);
  arena.release(first);
  arena.reserveScratch(1);
  arena.reserveScratch(0);
  // Another host over the same memory knows it, too.
  arena = openArena(memory, layout, true);
  const all = bytes - layout.arenaAt;
  const at = arena.allocate(all);
  arena.u8.fill(1, at);
  arena.clear(at, all);
  const scratch = scratchAddress(layout, 0);
  assert.is(arena.u8.subarray(at).indexOf(1), 1008, 'up to the end of what was allocated');
  assert.is(arena.u8.lastIndexOf(1), scratch - 1, 'and from the scratch of the loader on');
});

test('arena: out of memory throws ERR_LIMIT with a hint and allocates nothing', () => {
  const arena = freshArena();
  const all = bytes - layout.arenaAt;
  arena.allocate(all - 64);
  for (const tooMuch of [65, bytes, 2 ** 40, Infinity, NaN]) {
    const before = arena.mark();
    assert.throws(
      () => arena.allocate(tooMuch),
      (error: unknown) => Number.isNaN(tooMuch) || (error as SystemError).code === 'ERR_LIMIT',
      `${tooMuch} bytes`,
    );
    assert.is(arena.mark(), before, 'a refused allocation takes nothing');
  }
  assert.is(arena.allocate(64), bytes - 64);
  assert.throws(() => arena.allocate(1), /memory is full: .* left of 64; use less data/);
});

test('arena: loader scratch space reserves the end of memory until released', () => {
  const arena = freshArena();
  const all = bytes - layout.arenaAt;
  arena.reserveScratch(1);
  assert.throws(() => arena.allocate(all - 64), /memory is full: .* left of 64; use less data/);
  const at = arena.allocate(all - limits.scratchBytes);
  assert.is(at + all - limits.scratchBytes, scratchAddress(layout, 0));
  arena.reserveScratch(0);
  arena.allocate(64);
  assert.throws(() => arena.reserveScratch(1), /memory is full: 40 MiB wanted, 39 MiB left/);
  arena.allocate(limits.scratchBytes - 64);
});

test('arena: a negative allocation size throws', () => {
  const arena = freshArena();
  const before = arena.mark();
  assert.throws(() => arena.allocate(-16), /invariant broken/);
  assert.is(arena.mark(), before);
});

test('arena: release frees exactly the allocations after the mark', () => {
  const arena = freshArena();
  const kept = arena.allocate(100);
  const mark = arena.mark();
  const first = arena.allocate(1000);
  arena.allocate(2000);
  arena.release(mark);
  assert.is(arena.allocate(1), first);
  assert.ok(first >= kept + 100);
});

test('arena: threads that allocate at the same time never get the same bytes', async () => {
  const arena = freshArena();
  const pieces = 20_000;
  const threads = [1, 2, 3].map((seed) => {
    const workerData: ArenaAllocatorData = { memory: arena.memory, layout, seed, pieces };
    const thread = new Thread(new URL('./arena-allocator.js', import.meta.url), { workerData });
    return new Promise<[number, number][]>((resolve, reject) => {
      thread.on('message', resolve).on('error', reject);
    });
  });
  const taken = (await Promise.all(threads)).flat().sort((a, b) => a[0] - b[0]);
  assert.is(taken.length, 3 * pieces);
  let end = layout.arenaAt;
  for (const [at, size] of taken) {
    assert.ok(at >= end, `the piece at ${at} begins inside one that ends at ${end}`);
    end = at + size;
  }
  assert.ok(end <= arena.mark());
});

test.run();
