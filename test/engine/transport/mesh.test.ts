// The mesh over loopback sockets, with plain TCP and TLS:
// delivery, authentication and connection failures.
import { fork } from 'node:child_process';
import { createHash } from 'node:crypto';
import { connect } from 'node:net';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SystemError } from '../../../src/base/errors.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { joinMesh, type MeshOptions } from '../../../src/engine/transport/tcp/mesh.ts';
import { base, quick, startAll, startZero, until, watch, type Host } from '../../helpers/meshes.ts';
import { startProxy } from '../../helpers/proxy.ts';
import { some } from '../../helpers/long.ts';

const ways: readonly (readonly [string, Partial<MeshOptions>])[] = [
  ['TLS', {}],
  ['plain TCP', { secret: undefined, insecure: true }],
];

const closeAll = (hosts: readonly Host[]) => Promise.all(hosts.map(({ mesh }) => mesh.close()));
const hash = (bytes: Uint8Array) => createHash('sha256').update(bytes).digest('hex');

async function captureError(promise: Promise<unknown>): Promise<{ code: string; message: string }> {
  try {
    await promise;
  } catch (error) {
    if (error instanceof SystemError) return error;
    throw error;
  }
  throw new Error('nothing was thrown');
}

for (const [way, options] of some(ways, 1)) {
  test(`mesh: three ranks exchange packets of boundary sizes intact (${way})`, async () => {
    const hosts = await startAll(3, options);
    const sizes = [0, 1, 7, 8, 63, 64, 65, 4095, 16383, 16384, 16385, 65535, 65537, 1_000_003];
    const prng = createPrng(5);
    const payloads = sizes.map((bytes) => {
      const payload = new Uint8Array(bytes);
      for (let i = 0; i < bytes; i += 1 + (bytes >> 8)) payload[i] = prng.below(256);
      return payload;
    });
    const before = payloads.map(hash);
    for (const { mesh } of hosts) {
      for (const to of [0, 1, 2].filter((rank) => rank !== mesh.rank)) {
        payloads.forEach((payload, i) => mesh.send(to, { header: { i, to }, payload }));
      }
    }
    await until('all packets', () =>
      hosts.every((h) => h.seen.packets.length === 2 * sizes.length),
    );
    for (const { mesh, seen } of hosts) {
      assert.equal(mesh.threads, [1, 2, 3]);
      for (const from of [0, 1, 2].filter((rank) => rank !== mesh.rank)) {
        const got = seen.packets.filter((packet) => packet.from === from);
        const headers = got.map(({ header }) => header);
        assert.equal(
          headers,
          sizes.map((_, i) => ({ i, to: mesh.rank })),
        );
        assert.equal(
          got.map(({ bytes }) => hash(bytes)),
          before,
        );
      }
    }
    assert.equal(payloads.map(hash), before, 'what was sent was not written to');
    await closeAll(hosts);
    assert.ok(hosts.every(({ seen }) => seen.lost.length === 0));
  });

  test(`mesh: packets are buffered in order until a listener is attached (${way})`, async () => {
    const zero = await startZero({ ...options, size: 2 });
    const one = await joinMesh({ ...base, ...options, rank: 1, size: 2, port: zero.port });
    for (let i = 0; i < 5; i++) one.send(0, { header: i, payload: new Uint8Array(i) });
    const mesh = await zero.mesh;
    const received = () => mesh.statistics()[0]?.packetsReceived;
    await until('five packets', () => received() === 5);
    const host = watch(mesh);
    one.send(0, { header: 5, payload: new Uint8Array(0) });
    await until('the sixth', () => host.seen.packets.length === 6);
    assert.equal(
      host.seen.packets.map(({ header }) => header),
      [0, 1, 2, 3, 4, 5],
    );
    await Promise.all([mesh.close(), one.close()]);
  });

  test(`mesh: a full queue signals backpressure, then drain (${way})`, async () => {
    const session = { ...quick, softBytes: 1 << 20, hardLimitBytes: 4 << 20, windowBytes: 2 << 20 };
    const [zero, one] = await startAll(2, { ...options, session });
    const payload = new Uint8Array(1 << 18);
    let sent = 0;
    for (let round = 0; round < 20; round++) {
      while (zero!.mesh.canSend(1)) zero!.mesh.send(1, { header: sent++, payload });
      assert.not(zero!.mesh.canSend(1));
      await until('room', () => zero!.mesh.canSend(1));
    }
    assert.is(zero!.seen.rooms.length, 20);
    await until('all', () => one!.seen.packets.length === sent);
    const flood = () => {
      for (let i = 0; i < 100; i++) zero!.mesh.send(1, { header: i, payload });
    };
    assert.throws(flood, /at most 4194304 bytes may wait for rank 1.*check hasRoom/);
    await closeAll([zero!, one!]);
  });

  test(`mesh: packets arrive once and in order despite random disconnects (${way})`, async () => {
    const prng = createPrng(11);
    const proxies: Awaited<ReturnType<typeof startProxy>>[] = [];
    const hosts = await startAll(2, options, async (port) => {
      proxies.push(await startProxy(port));
      return proxies[0]!.port;
    });
    const [proxy] = proxies;
    // The connection that stands is cut first; those after it live for up to so many bytes.
    proxy!.cutAfter(() => 1 + prng.below(prng.below(4) === 0 ? 600 : 200_000));
    proxy!.block(true);
    proxy!.block(false);
    const packets = 3000;
    const createPayload = (rank: number, i: number) =>
      Buffer.alloc((i * 37) % (i % 50 === 0 ? 90_000 : 700), (rank * 101 + i) & 255);
    const sent = [0, 0];
    const offer = () => {
      hosts.forEach(({ mesh }, rank) => {
        for (
          let n = prng.below(40);
          n > 0 && sent[rank]! < packets && mesh.canSend(1 - rank);
          n--
        ) {
          const i = sent[rank]!++;
          mesh.send(1 - rank, { header: i, payload: createPayload(rank, i) });
        }
      });
      return hosts.every(({ seen }) => seen.packets.length >= packets || seen.lost.length > 0);
    };
    await until('all packets', offer, 60_000);
    proxy!.cutAfter(undefined);
    await closeAll(hosts);
    hosts.forEach(({ seen }, rank) => {
      assert.equal(seen.lost, []);
      assert.equal(
        seen.packets.map(({ header }) => header),
        Array.from({ length: packets }, (_, i) => i),
      );
      for (const [i, { bytes }] of seen.packets.entries())
        assert.is(Buffer.compare(bytes, createPayload(1 - rank, i)), 0, `packet ${i}`);
    });
    assert.ok(proxy!.cuts() >= 20, `${proxy!.cuts()} cuts`);
    assert.ok(hosts[0]!.mesh.statistics()[0]!.reconnects >= 10);
    proxy!.close();
  });

  test(`mesh: a killed host is reported as lost, with a reason (${way})`, async () => {
    const zero = await startZero({ ...options, size: 3 });
    const one = joinMesh({ ...base, ...options, rank: 1, size: 3, port: zero.port });
    const argument = JSON.stringify({ rank: 2, size: 3, port: zero.port, tls: way === 'TLS' });
    const child = fork(new URL('./mesh-host.js', import.meta.url), [argument]);
    const ready = new Promise((resolve) => child.on('message', resolve));
    const hosts = [watch(await zero.mesh), watch(await one)];
    await ready;
    hosts[0]!.mesh.send(2, { header: 'x', payload: new Uint8Array(3) });
    child.kill('SIGKILL');
    await until('both see it', () => hosts.every(({ seen }) => seen.lost.length > 0));
    for (const { seen } of hosts) {
      assert.is(seen.lost.length, 1);
      assert.is(seen.lost[0]!.rank, 2);
      assert.is(seen.lost[0]!.fault.code, 'ERR_PEER_LOST');
      const { message } = seen.lost[0]!.fault;
      assert.match(message, /lost rank 2 at 127\.0\.0\.1: (its process has exited|no response)/);
    }
    hosts[0]!.mesh.send(1, { header: 'still here', payload: new Uint8Array(0) });
    await until('the others go on', () => hosts[1]!.seen.packets.length === 1);
    await closeAll(hosts);
  });

  test(`mesh: a process that exits after close is not reported as lost (${way})`, async () => {
    const zero = await startZero({ ...options, size: 2 });
    const argument = JSON.stringify({
      rank: 1,
      size: 2,
      port: zero.port,
      tls: way === 'TLS',
      leave: 5,
    });
    const child = fork(new URL('./mesh-host.js', import.meta.url), [argument]);
    const gone = new Promise((resolve) => child.on('exit', resolve));
    const host = watch(await zero.mesh);
    assert.is(await gone, 0);
    await until('what it said', () => host.seen.packets.length === 5);
    await new Promise((resolve) => setTimeout(resolve, quick.peerTimeoutMs + 200));
    assert.equal(host.seen.lost, []);
    host.mesh.send(1, { header: 'nobody', payload: new Uint8Array(0) });
    const started = performance.now();
    await host.mesh.close();
    assert.ok(performance.now() - started < 900, 'nothing is waited for');
  });
}

test('mesh: a host that closes with an error is reported as lost with that error', async () => {
  const hosts = await startAll(2);
  await hosts[1]!.mesh.close({ code: 'ERR_DATA', message: 'a.txt:3: no number' });
  await until('rank 0 knows', () => hosts[0]!.seen.lost.length === 1);
  assert.match(hosts[0]!.seen.lost[0]!.fault.message, /it gave up: a.txt:3: no number/);
  await hosts[0]!.mesh.close();
});

test('mesh: payloads are readable on the wire with plain TCP, but not with TLS', async () => {
  const known = Buffer.from('the change of row 7 is 0.125, and that is nobody else’s business');
  for (const [way, options] of ways) {
    const proxies: Awaited<ReturnType<typeof startProxy>>[] = [];
    const hosts = await startAll(2, options, async (port) => {
      proxies.push(await startProxy(port));
      return proxies[0]!.port;
    });
    const payload = Buffer.concat([Buffer.alloc(100_000), known]);
    for (const { mesh } of hosts) mesh.send(1 - mesh.rank, { header: 'knownHeader', payload });
    await until('both', () => hosts.every(({ seen }) => seen.packets.length === 1));
    await closeAll(hosts);
    const { toServer, toClient } = proxies[0]!.recorded;
    for (const direction of [toServer, toClient]) {
      const wire = Buffer.concat(direction);
      assert.ok(wire.length > payload.length);
      assert.is(wire.includes(known), way === 'plain TCP', way);
      assert.is(wire.includes('knownHeader'), way === 'plain TCP', way);
    }
    proxies[0]!.close();
  }
});

test('mesh: every address requires a secret of 16 bytes or --insecure', async () => {
  const plain = { ...base, secret: undefined, size: 2, rank: 1, host: '10.1.2.3' };
  const found = await captureError(joinMesh(plain));
  assert.is(found.code, 'ERR_CONFIG');
  assert.match(found.message, /any process could join the run: .*secret, or --insecure/);
  const local = await captureError(joinMesh({ ...base, secret: undefined, size: 2 }));
  assert.is(local.code, 'ERR_CONFIG');
  const short = await captureError(joinMesh({ ...base, secret: new Uint8Array(15), size: 2 }));
  assert.match(short.message, /at least 16 bytes, got 15/);
});

test('mesh: a single host starts without peers', async () => {
  const mesh = await joinMesh(base);
  assert.equal([mesh.size, mesh.threads, mesh.statistics()], [1, [1], []]);
  await mesh.close();
});

/** Sends bytes to a port and resolves when the other end closes. */
function probePort(port: number, bytes: Uint8Array): Promise<void> {
  return new Promise((resolve) => {
    const socket = connect({ host: '127.0.0.1', port }, () => socket.write(bytes));
    socket.on('data', () => undefined).on('error', () => undefined);
    socket.on('close', () => resolve());
  });
}

test('mesh: unauthenticated peers are refused with the reason, and the run is not disturbed', async () => {
  const zero = await startZero({ size: 3 });
  const { port, logs } = zero;
  const as = (changes: Partial<MeshOptions>) =>
    joinMesh({ ...base, size: 3, port, rank: 1, joinTimeoutMs: 300, ...changes });
  const one = as({ joinTimeoutMs: 10_000 });
  const other = new Uint8Array(32).fill(8);
  const cases: readonly (readonly [Partial<MeshOptions>, RegExp, RegExp])[] = [
    [
      { secret: other },
      /authentication failed .*same secret and run/,
      /authentication failed \(binder.*a different secret/i,
    ],
    [{ runId: 'other' }, /same secret and run/, /a different secret/],
    [
      { secret: undefined, insecure: true },
      /does it have a secret that this host lacks/,
      /a different secret or run id, or none/,
    ],
    [{ version: '2' }, /version 2 joins a run of version 1/, /version 2 joins/],
    [{ size: 4 }, /it expects 4 hosts, this run has 3/, /it expects 4/],
    // Rank 1 has: it was first, and each case before took longer than its way in.
    [{ rank: 1 }, /rank 1 has joined already/, /rank 1 has joined already/],
  ];
  for (const [changes, said, logged] of cases) {
    const count = logs.length;
    const found = await captureError(as(changes));
    assert.match(found.message, said);
    await until(`a log of ${String(logged)}`, () => logs.length > count);
    assert.match(logs.slice(count).join('\n'), logged);
  }
  const prng = createPrng(3);
  for (let i = 0; i < 50; i++) {
    await probePort(
      port,
      Uint8Array.from({ length: 64 + prng.below(200) }, () => prng.below(256)),
    );
  }
  const hosts = [one, as({ rank: 2, joinTimeoutMs: 10_000 })];
  const all = [watch(await zero.mesh), ...(await Promise.all(hosts)).map((mesh) => watch(mesh))];
  await probePort(port, Buffer.alloc(300, 1));
  for (const { mesh } of all) {
    for (const to of [0, 1, 2]) {
      if (to !== mesh.rank) mesh.send(to, { header: 'hi', payload: new Uint8Array(9) });
    }
  }
  await until('all are connected', () => all.every(({ seen }) => seen.packets.length === 2));
  assert.ok(all.every(({ seen }) => seen.lost.length === 0));
  await closeAll(all);
});

test('mesh: a restarted rank waits until its old process has exited', async () => {
  // The usual timeouts: with quick ones a busy machine drops the connection that must hold the place.
  const run = { size: 3, session: {} };
  const { port, mesh, logs } = await startZero(run);
  const as = (rank: number, joinTimeoutMs = 10_000) =>
    joinMesh({ ...base, ...run, port, rank, joinTimeoutMs });
  const old = captureError(as(1, 600));
  await new Promise((resolve) => setTimeout(resolve, 100));
  const again = as(1);
  await until('the place is taken', () => logs.some((line) => line.includes('joined already')));
  assert.is((await old).code, 'ERR_PEER_LOST');
  const hosts = [watch(await as(2)), watch(await again), watch(await mesh)];
  // Another one finds the run complete, and its place taken until the end.
  const late = await captureError(as(1, 1));
  assert.is(late.code, 'ERR_PEER_LOST');
  assert.match(late.message, /rank 1 is already connected: give each host its own rank/);
  await closeAll(hosts);
});

test('mesh: callers without the secret are refused on plain TCP, too', async () => {
  const zero = await startZero({ size: 2, insecure: true });
  const { port, logs } = zero;
  const as = (changes: Partial<MeshOptions>) =>
    joinMesh({ ...base, insecure: true, size: 2, port, rank: 1, ...changes });
  const cases: readonly Partial<MeshOptions>[] = [
    { secret: new Uint8Array(32).fill(8) },
    { secret: undefined },
  ];
  for (const changes of cases) {
    const count = logs.length;
    const found = await captureError(as(changes));
    assert.is(found.code, 'ERR_CONFIG');
    assert.match(found.message, /it refuses: authentication failed/);
    await until('a log', () => logs.length > count);
    assert.match(logs.slice(count).join('\n'), /refused a connection .*: authentication failed/);
  }
  const count = logs.length;
  await new Promise<void>((resolve) => {
    const silent = connect({ host: '127.0.0.1', port }, () => silent.end());
    silent.resume().on('close', () => resolve());
  });
  const all = [watch(await as({})), watch(await zero.mesh)];
  await closeAll(all);
  // On a busy machine the two hosts may lose each other for a moment, and say so.
  const refusals = logs.slice(count).filter((line) => line.includes('refused'));
  assert.equal(refusals, [], 'who only looks whether the port is open is not mentioned');
});

test('mesh: a host refuses to join a rank 0 that lacks the secret', async () => {
  const zero = await startZero({ size: 2, insecure: true, secret: undefined });
  const found = await captureError(
    joinMesh({ ...base, insecure: true, size: 2, port: zero.port, rank: 1 }),
  );
  assert.match(found.message, /cannot join rank 0 .*: authentication failed/);
  await (await zero.mesh).close();
});

for (const [way, options] of ways) {
  test(`mesh: a replayed handshake is rejected (${way})`, async () => {
    const proxies: Awaited<ReturnType<typeof startProxy>>[] = [];
    const hosts = await startAll(2, options, async (port) => {
      proxies.push(await startProxy(port));
      return proxies[0]!.port;
    });
    hosts[1]!.mesh.send(0, { header: 'once', payload: new Uint8Array(10) });
    await until('the packet', () => hosts[0]!.seen.packets.length === 1);
    const target = hosts[0]!.logs.length;
    const bytes = Buffer.concat(proxies[0]!.recorded.toServer);
    await probePort(proxies[0]!.port, bytes);
    await until('a log', () => hosts[0]!.logs.length > target);
    assert.match(hosts[0]!.logs.slice(target).join('\n'), /refused a connection/);
    hosts[1]!.mesh.send(0, { header: 'twice', payload: new Uint8Array(10) });
    await until('the next packet', () => hosts[0]!.seen.packets.length === 2);
    assert.equal(
      hosts[0]!.seen.packets.map(({ header }) => header),
      ['once', 'twice'],
    );
    assert.is(hosts[0]!.mesh.statistics()[0]!.reconnects, 0);
    await closeAll(hosts);
    proxies[0]!.close();
  });
}

test('mesh: an unresolvable rank 0 fails with ERR_PEER_LOST and a hint', async () => {
  const unknown = { host: 'no..host', port: 1, joinTimeoutMs: 100 };
  const found = await captureError(joinMesh({ ...base, ...unknown, size: 2, rank: 1 }));
  assert.is(found.code, 'ERR_PEER_LOST');
  assert.match(
    found.message,
    /\n\S+ cannot be resolved: give rank 0 a name or an address that all hosts know/,
  );
});

test('mesh: rank 0 names the ranks that did not join in time', async () => {
  const zero = await startZero({ size: 4, joinTimeoutMs: 400 });
  const one = captureError(
    joinMesh({ ...base, size: 4, rank: 1, port: zero.port, joinTimeoutMs: 900 }),
  );
  const found = await captureError(zero.mesh);
  assert.is(found.code, 'ERR_PEER_LOST');
  assert.match(found.message, /ranks 2, 3 of 4 hosts did not join in time/);
  assert.is((await one).code, 'ERR_PEER_LOST');
});

test.run();
