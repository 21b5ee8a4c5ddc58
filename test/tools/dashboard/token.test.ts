// The dashboard token file: created with mode 0600, reused, and rejected if others can read it.
import { chmodSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { SystemError } from '../../../src/base/errors.ts';
import { startDashboard } from '../../../src/tools/dashboard/serve/dashboard.ts';
import { loadToken } from '../../../src/tools/dashboard/serve/token.ts';
import { withFolder } from '../../helpers/command.ts';

const isRefused = (why: RegExp) => (error: SystemError) =>
  error.code === 'ERR_CONFIG' && why.test(error.message);

test('token file: consecutive runs share the same URL path', () =>
  withFolder(async (folder) => {
    const tokenFile = join(folder, 'token');
    const paths: string[] = [];
    for (let run = 0; run < 2; run++) {
      const dashboard = await startDashboard({ port: 0, name: 'mlr', tokenFile });
      paths.push(new URL(dashboard.address).pathname);
      await dashboard.end?.();
    }
    assert.is(paths[0], `/${readFileSync(tokenFile, 'utf8').trim()}`);
    assert.is(paths[1], paths[0]);
    if (process.platform !== 'win32') assert.is(statSync(tokenFile).mode & 0o777, 0o600);
  }));

test('token file: refused when others can read it, or when it has no token', () =>
  withFolder((folder) => {
    const path = join(folder, 'token');
    const token = loadToken(path);
    if (process.platform !== 'win32') {
      chmodSync(path, 0o644);
      assert.throws(() => loadToken(path), isRefused(/is readable by other users\nchmod 600/));
      chmodSync(path, 0o600);
    }
    assert.is(loadToken(path), token);
    for (const text of ['', 'short', 'a/b/c/d/e/f/g/h/i/j/k', 'x'.repeat(2000)]) {
      writeFileSync(path, text);
      assert.throws(() => loadToken(path), isRefused(/16 to 128 letters/));
    }
    assert.throws(() => loadToken(folder), isRefused(/--token-file/));
    assert.throws(() => loadToken(join(folder, 'none', 'token')), isRefused(/cannot be written/));
  }));

test.run();
