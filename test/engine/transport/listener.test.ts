// The listener's limits on callers that have not identified themselves: their time, and their number.
import { once } from 'node:events';
import { connect } from 'node:net';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import { Listener } from '../../../src/engine/transport/tcp/listener.ts';
import { until } from '../../helpers/meshes.ts';

/** Calls `use` with a listener whose clock moves only when the test says so. */
async function withListener(use) {
  const clock = { nowMs: 60_000 };
  const [logs, sockets] = [[], []];
  const listener = new Listener({
    listen: { host: '127.0.0.1', ports: [0] },
    key: { kind: 'plain', checksums: false },
    log: (text) => logs.push(text),
    nowMs: () => clock.nowMs,
  });
  const port = await listener.open();
  const identity = { rank: 0, size: 2, version: '1', runId: 'run', incarnation: 1, threads: 1 };
  listener.setIdentity({ ...identity, host: '', port });
  const connectSilently = async () => {
    const socket = connect({ host: '127.0.0.1', port });
    sockets.push(socket);
    await once(socket, 'data');
    return socket;
  };
  try {
    await use({ listener, clock, logs, connectSilently });
  } finally {
    for (const socket of sockets) socket.destroy();
    listener.close();
  }
}

test('listener: a client gets the full handshake timeout, even before the first tick', () =>
  withListener(async ({ listener, clock, logs, connectSilently }) => {
    const client = await connectSilently();
    clock.nowMs += limits.handshakeMs - 1;
    listener.tick();
    assert.equal(logs, []);
    clock.nowMs += 1;
    listener.tick();
    assert.match(logs.join('\n'), /did not identify itself within 5000 ms/);
    await until('the end', () => client.closed);
  }));

test('listener: one silent client too many pushes out the oldest', () =>
  withListener(async ({ logs, connectSilently }) => {
    const clients = [];
    while (clients.length < limits.handshakesMax) clients.push(await connectSilently());
    assert.equal(logs, []);
    const { localPort } = clients[0];
    await connectSilently();
    const reason = 'too many connections were waiting to identify themselves';
    assert.equal(logs, [`refused a connection from 127.0.0.1:${localPort}: ${reason}`]);
    await until('the end', () => clients[0].closed);
    assert.not.ok(clients[1].closed);
  }));

test.run();
