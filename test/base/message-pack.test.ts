// Values that programs send arrive unchanged: one rule for threads and hosts.
import { runInNewContext } from 'node:vm';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SystemError } from '../../src/base/errors.ts';
import { decodeHeader, encodeHeader } from '../../src/engine/transport/frame.ts';
import { fromJson, toJson } from '../../src/jobs/checkpoint/snapshot-codec.ts';
import { cloneValue, createValueDecoder, createValueEncoder } from '../../src/base/message-pack.ts';

const onThreads = (value: unknown) =>
  createValueDecoder().decode(createValueEncoder().encode(value));
const onHosts = (value: unknown) => {
  const found = decodeHeader(encodeHeader(value));
  return 'value' in found ? found.value : found;
};

const values: readonly (readonly [string, unknown])[] = [
  ['plain data', { list: [1, -0.5, 'é', null, true], inner: { empty: {} } }],
  ['Float32Array', Float32Array.of(1, -2.5, Infinity)],
  ['a subarray', new Float64Array(4).fill(3).subarray(1, 3)],
  ['Int32Array', Int32Array.of(-1, 2 ** 30)],
  ['Uint8Array', Uint8Array.of(1, 255)],
  ['BigInt64Array', BigInt64Array.of(-5n)],
  ['ArrayBuffer', Uint8Array.of(1, 2, 3).buffer],
  ['BigInt', 2n ** 80n],
  ['Map of arrays', new Map([[1, Float32Array.of(1)]])],
  ['Set', new Set(['a', 'b'])],
  ['Date', new Date(1e12)],
  ['fields named like members of objects', { constructor: 1, prototype: 2, toString: 3 }],
];

for (const [road, send] of [
  ['threads', onThreads],
  ['hosts', onHosts],
  ['one thread', cloneValue],
] as const) {
  for (const [name, value] of values) {
    test(`values: ${name} survives a round trip (${road})`, () => {
      const arrived = send([{ value }]) as [{ value: unknown }];
      assert.equal(arrived, [{ value }]);
      const [{ value: own }] = arrived;
      assert.is(Object.prototype.toString.call(own), Object.prototype.toString.call(value));
    });
  }
  test(`values: undefined in an object stays undefined (${road})`, () => {
    assert.is((send({ a: undefined }) as { a?: unknown }).a, undefined);
  });
}

test('cloneValue makes a deep copy, normalized like a message to another thread', () => {
  const numbers = Float64Array.of(1, 2);
  const value = { zero: -0, gap: [1, undefined], none: undefined, deep: [{ numbers }] };
  const copy = cloneValue(value) as typeof value;
  assert.equal(copy, onThreads(value));
  assert.is(Object.is(copy.zero, 0), true, 'without its sign');
  assert.is(Object.hasOwn(copy, 'none'), false);
  numbers[0] = 9;
  assert.is(copy.deep[0]!.numbers[0], 1);
});

for (const [name, value] of [
  ['a WeakMap', new WeakMap()],
  ['an Error', new Error('lost')],
  ['a RegExp', /a/],
  ['a function', () => 1],
] as const) {
  test(`values: ${name} is refused, not sent as {}`, () => {
    for (const send of [onThreads, cloneValue]) {
      assert.throws(
        () => send([value]),
        (error: Error) => {
          return error instanceof SystemError || error.message.startsWith('Unrecognized object');
        },
      );
    }
  });
}

test('values of another realm keep their types', () => {
  const value: unknown = runInNewContext('({ weights: Float32Array.of(1.5), empty: {} })');
  assert.equal(cloneValue(value), { weights: Float32Array.of(1.5), empty: {} });
});

test('values: a Float16Array and a DataView keep their types, in a message and in a checkpoint', () => {
  // Node.js has Float16Array from version 24 on.
  globalThis.Float16Array ??= class extends Uint16Array {
    get [Symbol.toStringTag]() {
      return 'Float16Array';
    }
  };
  for (const value of [Float16Array.of(1, 2, 3), new DataView(Uint8Array.of(7, 8).buffer)]) {
    for (const copy of [onThreads(value), onHosts(value), fromJson(toJson(value))]) {
      assert.is(copy.constructor, value.constructor);
      assert.equal(new Uint8Array(copy.buffer), new Uint8Array(value.buffer));
    }
  }
});

test.run();
