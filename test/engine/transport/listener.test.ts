// The listener's handshake timeout: it begins when a caller connects, however long the process has run.
import { connect } from 'node:net';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import { Listener } from '../../../src/engine/transport/tcp/listener.ts';
import { until } from '../../helpers/meshes.ts';

test('listener: a client gets the full handshake timeout, even before the first tick', async () => {
  let nowMs = 60_000;
  const logs: string[] = [];
  const door = new Listener({
    listen: { host: '127.0.0.1', port: 0 },
    key: { kind: 'plain', checksums: false },
    log: (text) => logs.push(text),
    nowMs: () => nowMs,
  });
  const port = await door.open();
  door.setIdentity({
    rank: 0,
    size: 2,
    version: '1',
    runId: 'run',
    incarnation: 1,
    threads: 1,
    host: '',
    port,
  });
  const caller = connect({ host: '127.0.0.1', port });
  let asked = false;
  let closed = false;
  caller.on('data', () => (asked = true)).on('close', () => (closed = true));
  try {
    await until('a challenge', () => asked);
    nowMs += limits.handshakeMs - 1;
    door.tick();
    assert.equal(logs, []);
    nowMs += 1;
    door.tick();
    assert.match(logs.join('\n'), /did not identify itself within 5000 ms/);
    await until('the end', () => closed);
  } finally {
    caller.destroy();
    door.close();
  }
});

test.run();
