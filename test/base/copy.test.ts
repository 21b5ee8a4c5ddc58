// Unaligned copies to and from shared memory, and their bounds checks.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { copyBytes } from '../../src/base/copy.ts';

test('copyBytes copies short and long ranges between unaligned offsets', () => {
  for (const length of [0, 5, 16_384, 40_001]) {
    const from = new Uint8Array(length + 3).map((_, i) => 1 + (i % 251)).subarray(3);
    const shared = new Uint8Array(new SharedArrayBuffer(length + 20)).subarray(2);
    copyBytes(from, shared, 7);
    const wanted = new Uint8Array(length + 18);
    wanted.set(from, 7);
    const back = new Uint8Array(wanted.length);
    copyBytes(shared, back, 0);
    assert.is(Buffer.compare(back, wanted), 0, `${length} bytes`);
  }
});

test('copyBytes rejects a write past the end of the view', () => {
  const whole = new Uint8Array(50_000);
  const from = new Uint8Array(20_000).fill(1);
  assert.throws(() => copyBytes(from, whole.subarray(0, 20_000), 1), /beyond the end/);
  assert.not.ok(whole.includes(1));
});

test.run();
