// Real database drivers, and a PostgreSQL server on loopback. The drivers are large, so only `npm run test:all`
// installs them, in test/drivers; tests load them at run time and declare the few members that they call.
// POSTGRES_BIN names the folder of the server's programs. Otherwise Debian's is taken, or micromamba, if it is on
// PATH, installs the newest version of conda-forge into a temporary folder.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, chownSync, existsSync, mkdirSync, readdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { freePort, packageFolder } from './command.ts';
import { installFromCondaForge } from './conda-forge.ts';

export const requireDriver = (name: string): unknown =>
  createRequire(join(packageFolder, 'test/drivers/package.json'))(name);

const debianFolder = '/usr/lib/postgresql';

/** The folder of `initdb` and `postgres`, or undefined if there is none. `folder`: where they may be installed. */
export function findPostgres(folder: string): string | undefined {
  const versions = existsSync(debianFolder) ? readdirSync(debianFolder) : [];
  const debian = versions.map((version) => join(debianFolder, version, 'bin'));
  const found =
    process.env['POSTGRES_BIN'] ?? debian.findLast((bin) => existsSync(join(bin, 'initdb')));
  const prefix = join(folder, 'postgres-environment');
  return found ?? (installFromCondaForge('postgresql', prefix) ? join(prefix, 'bin') : undefined);
}

/** PostgreSQL refuses to run as root, so it then runs as `nobody`. */
const nobody = 65_534;

/** Runs `body` with the connection settings of an empty server, whose files are in `folder`. */
export async function withPostgres<T>(
  bin: string,
  folder: string,
  body: (settings: object) => Promise<T>,
): Promise<T> {
  const data = join(folder, 'data');
  const user = process.getuid?.() === 0 ? { uid: nobody, gid: nobody } : undefined;
  mkdirSync(data);
  if (user !== undefined) {
    chmodSync(folder, 0o755);
    chownSync(data, nobody, nobody);
  }
  const settings = { ...user, cwd: data, env: { LC_ALL: 'C' } };
  const words = ['-D', data, '-U', 'test', '-A', 'trust', '-E', 'UTF8', '--no-sync'];
  const { status, stderr } = spawnSync(join(bin, 'initdb'), words, {
    ...settings,
    encoding: 'utf8',
  });
  assert.is(status, 0, `initdb: ${stderr}`);
  const port = await freePort();
  const options = ['-D', data, '-h', '127.0.0.1', '-p', `${port}`, '-k', '', '-F'];
  const server = spawn(join(bin, 'postgres'), options, {
    ...settings,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const closed = once(server, 'close');
  let log = '';
  const ready = new Promise<void>((resolve) => {
    server.stderr.on('data', (text: Buffer) => {
      log = `${log}${text.toString()}`.slice(-4000);
      if (log.includes('ready to accept connections')) resolve();
    });
  });
  try {
    await Promise.race([ready, closed]);
    assert.is(server.exitCode, null, `PostgreSQL does not start: ${log}`);
    return await body({ host: '127.0.0.1', port, user: 'test', database: 'postgres' });
  } finally {
    server.kill('SIGINT');
    await closed;
  }
}
