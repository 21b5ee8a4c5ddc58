// Memory of payloads is used again, but never while a packet may have to be sent again.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { freeBuffer } from '../../../src/base/free.ts';
import { limits } from '../../../src/base/limits.ts';
import {
  acquirePayload,
  acquirePayloadCopy,
  releasePayload,
  retainPayload,
} from '../../../src/engine/transport/payloads.ts';
import { startAll, until } from '../../helpers/meshes.ts';
import { startProxy } from '../../helpers/proxy.ts';

test('payloads: a buffer is reused only after its last reference is released', () => {
  const first = retainPayload(acquirePayload(20_000));
  releasePayload(first);
  assert.is.not(acquirePayload(30_000).buffer, first.buffer);
  releasePayload(first);
  releasePayload(first);
  const again = acquirePayload(30_000);
  assert.equal([again.buffer === first.buffer, again.length], [true, 30_000]);
  assert.is.not(acquirePayload(30_000).buffer, first.buffer, 'it was given back once too often');
});

test('payloads: a buffer from outside the pool is never reused', () => {
  const own = new Uint8Array(2 ** 16);
  releasePayload(retainPayload(own));
  releasePayload(own);
  assert.is.not(acquirePayload(own.length).buffer, own.buffer);
});

test('payloads: the buffer pool is bounded', () => {
  const count = limits.spareBytes / limits.wireBytes;
  const some = () => Array.from({ length: count + 2 }, () => acquirePayload(limits.wireBytes));
  const first = some();
  first.forEach(releasePayload);
  const known = new Set(first.map(({ buffer }) => buffer));
  const used = some().filter(({ buffer }) => known.has(buffer)).length;
  assert.ok(used > count / 2 && used <= count, `${used} of ${count}`);
});

test('payloads: buffer reuse corrupts no packet across reconnects', async () => {
  let proxy: Awaited<ReturnType<typeof startProxy>> | undefined;
  const [zero, one] = await startAll(
    2,
    { secret: undefined, insecure: true, session: {} },
    async (port) => {
      proxy = await startProxy(port);
      proxy.cutAfter(() => 3_000_000);
      return proxy.port;
    },
  );
  const [count, bytes, together] = [100, 100_000, 5];
  const buffers = new Set<ArrayBufferLike>();
  for (let i = 0; i < count; i++) {
    const payload = acquirePayloadCopy(new Uint8Array(bytes).fill(i));
    buffers.add(payload.buffer);
    one!.mesh.send(0, { header: i, payload });
    if (i % together > 0) continue;
    // An answer carries the acknowledgement of what has arrived.
    await until('packets', () => zero!.seen.packets.length > i - together);
    zero!.mesh.send(1, { header: i, payload: new Uint8Array(0) });
  }
  await until('all packets', () => zero!.seen.packets.length === count);
  await Promise.all([zero!.mesh.close(), one!.mesh.close()]);
  proxy!.close();
  const wrong = zero!.seen.packets.filter((got, i) => !got.bytes.equals(Buffer.alloc(bytes, i)));
  assert.equal(
    wrong.map(({ header }) => header),
    [],
  );
  assert.ok(proxy!.cuts() >= 2, `${proxy!.cuts()} breaks`);
  assert.ok(buffers.size < count / 2, `${buffers.size} buffers`);
});

test('freeBuffer detaches a large buffer, but not a small or shared one', () => {
  const all = [new ArrayBuffer(2 ** 16), new ArrayBuffer(99), new SharedArrayBuffer(2 ** 16)];
  for (const buffer of all) freeBuffer(new Uint8Array(buffer));
  assert.equal(
    all.map(({ byteLength }) => byteLength),
    [0, 99, 2 ** 16],
  );
});

test.run();
