// The pages for look-up say of options, errors and limits what the code says.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { packageFolder } from '../helpers/command.ts';

test('reference: pages have the options, errors and limits of the code', () => {
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [join(packageFolder, 'build/reference.mjs'), '--check'],
    { encoding: 'utf8' },
  );
  assert.is(stderr, '');
  assert.is(stdout, '', 'node build/reference.mjs writes these pages anew');
  assert.is(status, 0);
});

test.run();
