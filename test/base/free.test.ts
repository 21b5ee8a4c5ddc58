// Buffers are freed at once, and a host's memory costs the caller no garbage collection.
import { GCProfiler } from 'node:v8';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { freeBuffer } from '../../src/base/free.ts';
import { createMemory } from '../../src/engine/memory/arena.ts';

test('freeBuffer empties a buffer of its own', () => {
  const bytes = new Uint8Array(20_000);
  freeBuffer(bytes);
  assert.is(bytes.length, 0);
});

test('freeBuffer leaves memory that others use too', () => {
  const pooled = Buffer.allocUnsafe(20_000);
  assert.ok(pooled.buffer.byteLength > pooled.length, 'it is a part of the pool');
  // A browser tab has a WebAssembly memory that is not shared.
  const memories = [new WebAssembly.Memory({ initial: 1 }).buffer, new SharedArrayBuffer(65_536)];
  for (const bytes of [pooled, ...memories.map((buffer) => new Uint8Array(buffer, 0, 20_000))]) {
    freeBuffer(bytes);
    assert.is(bytes.length, 20_000);
  }
});

test('createMemory does not make V8 collect the whole heap', () => {
  const profiler = new GCProfiler();
  profiler.start();
  const memory = createMemory(2 ** 31);
  const types = profiler.stop().statistics.map(({ gcType }) => gcType);
  assert.not.ok(types.includes('MarkSweepCompact'), types.join());
  assert.is(memory.buffer.byteLength, 2 ** 31);
});

test.run();
