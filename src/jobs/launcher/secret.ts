// The secret of a run, known only to its hosts. It is never on a command line, in an environment or in a message.
import { createHash, randomBytes } from 'node:crypto';
import { linkSync, readFileSync, rmSync, statSync, writeFileSync, type Stats } from 'node:fs';
import { join } from 'node:path';
import { attempt } from '../../base/attempt.ts';
import { makeTempName } from '../../base/files/temp-name.ts';
import { ensurePrivateFolder } from '../../base/private-folder.ts';
import { advice } from '../../base/platform-advice.ts';
import { isError } from '../../base/built-ins.ts';
import { SystemError } from '../../base/errors.ts';
import { msg, type Message } from '../../base/message.ts';

const secretBytesMin = 16;
const secretBytesMax = 1024 * 1024;

/** A secret for one launch. */
export function generateSecret(): Uint8Array {
  return new Uint8Array(randomBytes(32));
}

/**
 * The secret that all processes of this user on this machine share. The first of them creates it.
 * @throws ERR_CONFIG if the user's private folder cannot be used
 */
export function readUserSecret(): Uint8Array {
  const file = join(ensurePrivateFolder(), 'secret');
  const temp = makeTempName(file);
  writeFileSync(temp, generateSecret(), { mode: 0o600 });
  // Unlike a rename, a link never replaces the secret that another rank has already read.
  attempt(() => linkSync(temp, file));
  rmSync(temp);
  return readSecret(file).secret;
}

/**
 * Derives the secret from a file, as the SHA-256 of its bytes. Also returns a warning if others can read the file.
 * @throws ERR_CONFIG if the file cannot be read, or is too short
 */
export function readSecret(path: string): { secret: Uint8Array; warning: Message | undefined } {
  const next = `create one: ${advice.createSecret}`;
  let bytes: Buffer;
  let stats: Stats;
  try {
    stats = statSync(path);
    if (stats.size > secretBytesMax) throw new Error(`it has ${stats.size} bytes`);
    bytes = readFileSync(path);
  } catch (cause) {
    const reason = isError(cause) ? cause.message : String(cause);
    throw new SystemError('ERR_CONFIG', msg`--secret ${path} cannot be read: ${reason}\n${next}`);
  }
  if (bytes.length < secretBytesMin) {
    const rule = msg`--secret must be a file of at least ${secretBytesMin} bytes`;
    throw new SystemError('ERR_CONFIG', msg`${rule}, ${path} has ${bytes.length}\n${next}`);
  }
  // Group access is fine if root owns the file: it was granted on purpose, as Kubernetes does.
  const isRootOwned = stats.uid === 0 && process.getuid?.() !== 0;
  const isExposed =
    process.platform !== 'win32' && (stats.mode & (isRootOwned ? 0o007 : 0o077)) !== 0;
  const warning = isExposed
    ? msg`--secret ${path} is readable by other users: chmod 600 ${path}`
    : undefined;
  return { secret: new Uint8Array(createHash('sha256').update(bytes).digest()), warning };
}
