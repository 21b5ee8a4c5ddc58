// A later run removes the temporary folders of killed ones, and no others.
import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../src/base/limits.ts';
import { nameOwner } from '../../src/base/stale-folders.ts';
import { makeTempFolder } from '../../src/base/temp-folders.ts';

test('temporary folders: those of ended processes and of silent machines are removed', async () => {
  const directory = fs.mkdtempSync(join(tmpdir(), 'perpetuum-stale-'));
  const ended = nameOwner().replace(/^\d+/, `${spawnSync(process.execPath, ['-v']).pid}`);
  const make = (name: string, ageMs = 0) => {
    const [path, time] = [join(directory, name), new Date(Date.now() - ageMs)];
    fs.mkdirSync(path);
    fs.writeFileSync(join(path, '0'), 'rows');
    fs.utimesSync(path, time, time);
    return name;
  };
  const old = 2 * limits.tempSilenceMs;
  make(`perpetuum-data-${ended}-a1`);
  make('perpetuum-host-0-0-Ab3dE9', old);
  const kept = [
    make(`perpetuum-data-${nameOwner()}-a2`, old),
    make(`perpetuum-data-${ended.replace(/-.*/, '-0')}-a3`),
    make('perpetuum-data-0123456789ab', old),
    make('perpetuum-0', old),
  ];
  const own = await makeTempFolder('data', directory);
  const found = fs.readdirSync(directory).sort();
  fs.rmSync(directory, { recursive: true });
  assert.equal(found, [...kept, basename(own)].sort());
  assert.ok(basename(own).startsWith(`perpetuum-data-${nameOwner()}-`));
});

test.run();
