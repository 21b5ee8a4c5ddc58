// The ports that hosts listen on, and what they say about one that cannot be reached.
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SystemError } from '../../../src/base/errors.ts';
import { listPorts, parsePortRange } from '../../../src/base/ports.ts';
import { joinMesh } from '../../../src/engine/transport/tcp/mesh.ts';
import { formatSocketError } from '../../../src/engine/transport/tcp/security.ts';
import { base, startZero, until, watch } from '../../helpers/meshes.ts';

const toFailure = (joining: Promise<unknown>) =>
  joining.then(
    () => 'joined',
    (error: SystemError) => `${error.code} ${error.message}`,
  );

async function occupyPort() {
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return { server, port: (server.address() as AddressInfo).port };
}

test('ports: a range is FIRST-LAST or one port', () => {
  assert.equal(parsePortRange('1-65535'), { first: 1, last: 65_535 });
  assert.equal(parsePortRange('4000'), { first: 4000, last: 4000 });
  for (const text of ['', '0', '0-9', '9-8', '9-', '1-65536', '1,2', '1:2', ' 1', '1e3'])
    assert.throws(() => parsePortRange(text), `got "${text}"`);
});

test('ports: a host tries the port of rank 0 last', () => {
  assert.equal(listPorts({ first: 7, last: 10 }, 8), [7, 9, 10, 8]);
});

test('ports: a host takes the first free port of its range, and none outside', async () => {
  const { server, port } = await occupyPort();
  const zero = await startZero({ size: 2, portRange: { first: port, last: port + 20 } });
  assert.ok(zero.port > port && zero.port <= port + 20, `${zero.port} after ${port}`);
  const one = { ...base, size: 2, rank: 1, port: zero.port };
  const full = await toFailure(joinMesh({ ...one, portRange: { first: port, last: port } }));
  assert.match(full, new RegExp(`^ERR_CONFIG .*EADDRINUSE.*:${port}\\n.*--port-range`));
  const meshes = await Promise.all([zero.mesh, joinMesh(one)]);
  await Promise.all(meshes.map((mesh) => mesh.close()));
  server.close();
});

test('join: two hosts that cannot connect both name the host, address and port', async () => {
  const zero = await startZero({ size: 3 });
  const others = { ...base, size: 3, port: zero.port };
  // Rank 1 announces a port that is closed.
  const { server, port } = await occupyPort();
  const onListening = () => void server.close();
  const ends = await Promise.all([
    toFailure(joinMesh({ ...others, rank: 1, name: 'b', listen: { server }, onListening })),
    toFailure(joinMesh({ ...others, rank: 2, name: 'c' })),
  ]);
  const { mesh, seen } = watch(await zero.mesh);
  await until('rank 0 is told', () => seen.lost.length > 0);
  await mesh.close();
  const { code, message } = seen.lost[0]!.fault;
  for (const text of [...ends, `${code} ${new SystemError(code, message).message}`]) {
    assert.match(text, /^ERR_PEER_LOST /);
    assert.match(text, `rank 2 (c) cannot reach rank 1 (b) at 127.0.0.1:${port}: `);
    assert.match(text, `opens TCP port ${port}`);
  }
});

test('join: a host that cannot reach rank 0 names the address that it resolved', async () => {
  const { server, port } = await occupyPort();
  server.close();
  const one = { ...base, size: 2, rank: 1, host: 'localhost', port, joinTimeoutMs: 1 };
  const text = await toFailure(joinMesh(one));
  assert.match(text, new RegExp(`at localhost:${port} \\(.*127\\.0\\.0\\.1.*\\): .*ECONNREFUSED`));
  const both = new AggregateError([new Error('one'), new Error('two')]);
  assert.is(formatSocketError(both), 'one, two');
});

test('join: rank 0 says that other machines cannot reach its loopback address', async () => {
  const zero = await startZero({ size: 2, hostNames: ['a', 'b'], joinTimeoutMs: 1 });
  const text = await toFailure(zero.mesh);
  assert.match(
    text,
    `rank 1 (b) of 2 hosts did not join in time; rank 0 listens at 127.0.0.1:${zero.port}`,
  );
  assert.match(text, 'an address that is not loopback');
});

test.run();
