// Allocation and reuse of the buffers that hold pieces of sharded state.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createMemory, openArena } from '../../../src/engine/memory/arena.ts';
import { planLayout } from '../../../src/engine/memory/layout.ts';
import { openPieces, planPieces } from '../../../src/engine/memory/pieces.ts';
import { createTestPrng } from '../../helpers/lab.ts';

function open(count: number) {
  const layout = planLayout(1, 64 * 2 ** 20);
  const arena = openArena(createMemory(layout.bytes), layout, true);
  const plan = planPieces(arena, count);
  // Two threads of a host see the same directory.
  return { arena, pieces: openPieces(arena, plan), others: openPieces(arena, plan) };
}

test('pieces: the buffer of a dropped piece is reused', () => {
  const { arena, pieces, others } = open(9);
  const first = pieces.make(4, 1000, 1200);
  const second = pieces.make(8, 700);
  assert.is(others.at(4), first);
  assert.equal([others.bytes(4), others.bytes(8)], [1000, 700]);
  const used = arena.mark();
  others.drop(4);
  assert.not(pieces.has(4));
  assert.is(others.make(0, 1200), first, 'the largest piece has room where a smaller one was');
  assert.is(arena.mark(), used);
  assert.is(pieces.at(8), second, 'others stay where they are');
  assert.is.not(pieces.make(1, 1), first);
});

test('pieces: memory use is bounded by the peak number of resident pieces', () => {
  const prng = createTestPrng(3);
  const { arena, pieces } = open(40);
  const largest = 5000;
  const before = arena.mark();
  const here = new Map<number, number>();
  for (let step = 0; step < 4000; step++) {
    const piece = prng.below(40);
    if (here.has(piece)) {
      assert.is(arena.i32[pieces.at(piece) / 4], here.get(piece), `step ${step}`);
      pieces.drop(piece);
      here.delete(piece);
    } else if (here.size < 6) {
      arena.i32[pieces.make(piece, 4 + prng.below(largest - 4), largest) / 4] = step;
      here.set(piece, step);
    }
  }
  assert.ok(arena.mark() - before <= 6 * (largest + 16));
});

test('pieces: caller-provided memory is not reused for other pieces', () => {
  const { arena, pieces, others } = open(3);
  const at = arena.allocate(256);
  const used = arena.mark();
  assert.is(pieces.lay(2, 128, at + 128), at + 128);
  assert.equal([others.at(2), others.bytes(2), arena.mark()], [at + 128, 128, used]);
  others.drop(2);
  assert.is.not(pieces.make(0, 16), at + 128);
  assert.is(pieces.rooms().length, 1, 'the memory is not its own');
});

test('pieces: resize works in place, up to the capacity of the buffer', () => {
  const { pieces, others } = open(2);
  const at = pieces.make(1, 64, 100);
  pieces.resize(1, 8);
  assert.equal([others.at(1), others.bytes(1), others.room(1)], [at, 8, 100]);
  pieces.resize(1, 100);
  assert.is(others.bytes(1), 100);
  assert.throws(() => pieces.resize(1, 101), /fits its room/);
});

test('pieces: a missing, duplicate or out-of-range piece throws', () => {
  const { pieces } = open(2);
  assert.throws(() => pieces.at(1), /piece 1 is here/);
  pieces.make(1, 16);
  assert.throws(() => pieces.make(1, 16), /made once/);
  assert.throws(() => pieces.make(2, 16), /0 to 1/);
});

test.run();
