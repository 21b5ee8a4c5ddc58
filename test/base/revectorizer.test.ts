// V8's flags belong to the whole process, so other threads run WebAssembly under those that compile the wide tiles.
import { readFileSync } from 'node:fs';
import { Worker } from 'node:worker_threads';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { compileRevectorized } from '../../src/base/revectorizer.ts';

const tiles = readFileSync('build/wasm/tiles.relaxed.wasm');

// (module (func $seven (result i32) i32.const 7) (func (export "f") (result i32) call $seven))
const caller = [
  [0, 97, 115, 109, 1, 0, 0, 0, 1, 5, 1, 96, 0, 1, 127, 3, 3, 2, 0, 0],
  [7, 5, 1, 1, 102, 0, 1, 10, 11, 2, 4, 0, 65, 7, 11, 4, 0, 16, 0, 11],
].flat();

const program = `
  const { parentPort, workerData: { bytes, cells } } = require('node:worker_threads');
  const { f } = new WebAssembly.Instance(new WebAssembly.Module(Uint8Array.from(bytes))).exports;
  parentPort.postMessage('ready');
  Atomics.wait(cells, 0, 0);
  Atomics.store(cells, 1, f());
  Atomics.notify(cells, 1);`;

test("another thread can call a function for the first time while the tiles' flags are set", async () => {
  const cells = new Int32Array(new SharedArrayBuffer(8));
  const worker = new Worker(program, { eval: true, workerData: { bytes: caller, cells } });
  await new Promise((resolve) => worker.once('message', resolve));
  const { Module } = WebAssembly;
  const construct = (_: unknown, [bytes]: [BufferSource]) => {
    Atomics.store(cells, 0, 1);
    Atomics.notify(cells, 0);
    Atomics.wait(cells, 1, 0, 60_000);
    return new Module(bytes);
  };
  Reflect.set(WebAssembly, 'Module', new Proxy(Module, { construct }));
  try {
    compileRevectorized(tiles);
  } finally {
    Reflect.set(WebAssembly, 'Module', Module);
  }
  assert.is(cells[1], 7);
});

test('the tiles have no more functions than the flags reach', () => {
  // Each tile is exported, and calls no other function.
  assert.ok(WebAssembly.Module.exports(new WebAssembly.Module(tiles)).length <= 32);
});

test.run();
