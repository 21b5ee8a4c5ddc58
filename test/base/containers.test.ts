// Containers and machines that share a folder may have the same process id and host name, and a user without a name.
import { spawnSync } from 'node:child_process';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { openAtomicFile } from '../../src/base/files/atomic-file.ts';
import { createLockHolder, isLockHeld, startHeartbeat } from '../../src/base/files/lock.ts';
import { isTempName } from '../../src/base/files/temp-name.ts';
import { createFileRendezvous } from '../../src/jobs/launcher/file-rendezvous.ts';
import { built, withFolder } from '../helpers/command.ts';
import { applySmallLimits } from '../helpers/small-parts.ts';
import { isolatedAwsVariables } from '../helpers/aws-variables.ts';

applySmallLimits();

test('temporary files do not collide with those of a process with the same PID', () =>
  withFolder(async (folder) => {
    const path = join(folder, 'weights');
    for (const count of [1, 2, 3]) writeFileSync(`${path}.new-${process.pid}-${count}`, '');
    const file = await openAtomicFile(path, 'weights');
    assert.equal(readdirSync(folder).map(isTempName), [true, true, true, true]);
    await file.discard();
    assert.not(isTempName('notes.new-1'));
  }));

for (const [where, other] of Object.entries({
  machine: { boot: 'other' },
  container: { pidNamespace: 'other' },
})) {
  test(`locks: liveness in another ${where} depends on the heartbeat, not the PID`, () =>
    withFolder(async (folder) => {
      const path = join(folder, 'lock');
      writeFileSync(path, JSON.stringify({ ...createLockHolder(), ...other }));
      assert.not(await isLockHeld(path), 'its id is in use here, but it is silent');
      writeFileSync(path, JSON.stringify({ ...createLockHolder(), ...other, pid: 2 ** 30 }));
      const stop = startHeartbeat(path);
      assert.ok(await isLockHeld(path).finally(stop), 'its id is unused here, but it is alive');
    }));
}

test('rendezvous: ranks find a rank 0 in another PID namespace', () =>
  withFolder(async (directory) => {
    const options = { launch: 'a', timeoutMs: 5000, directory };
    const zero = createFileRendezvous(options);
    await zero.announce(1);
    const [file] = readdirSync(directory, { recursive: true }).slice(-1) as string[];
    const holder = { ...createLockHolder(), pidNamespace: 'other', pid: 2 ** 30 };
    writeFileSync(join(directory, file!), JSON.stringify({ ...holder, port: 7, secret: '00' }));
    const found = await createFileRendezvous(options)
      .find()
      .finally(() => zero.close());
    assert.is(found.rankZero.port, 7);
  }));

test('status works for a user without a name or home directory', () =>
  withFolder((folder) => {
    const nameless = ['--user', '--map-user=54321', '--map-group=54321'];
    if (spawnSync('unshare', [...nameless, 'true']).status !== 0) return;
    const command = [...nameless, process.execPath, built('cli.js'), 'status'];
    const env = { ...isolatedAwsVariables, PATH: process.env['PATH'], TMPDIR: folder };
    const { status, stderr } = spawnSync('unshare', command, { env, encoding: 'utf8' });
    assert.is(status, 0, stderr);
  }));

test.run();
