// Process liveness checks, including zombies.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { isRunning } from '../../src/base/running.ts';

test('isRunning is true for this process and false for an unused PID', () => {
  assert.ok(isRunning(process.pid));
  assert.not(isRunning(2 ** 30));
});

test('isRunning is false for a zombie process', async () => {
  if (process.platform !== 'linux') return;
  // Before the child ends, the shell becomes `sleep`, which asks for no end of a child.
  const parent = spawn('sh', ['-c', 'sleep 0.2 & echo $!; exec sleep 20']);
  try {
    const [printed] = (await once(parent.stdout, 'data')) as [Buffer];
    const pid = Number(printed.toString());
    while (isRunning(pid)) await new Promise((resolve) => setTimeout(resolve, 5));
    assert.ok(process.kill(pid, 0), 'the system still lists it');
  } finally {
    parent.kill();
  }
});

test.run();
