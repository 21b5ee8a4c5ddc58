// A folder that no other user can open, in the system's temporary directory.
import { lstatSync, mkdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { advice } from './platform-advice.ts';
import { SystemError } from './errors.ts';

/** Makes the folder if it does not exist. @throws ERR_CONFIG when somebody else has made it */
export function ensurePrivateFolder(directory = tmpdir()): string {
  // Not `os.userInfo`, which throws for a user without an entry in /etc/passwd. Windows has no user ids.
  const uid = process.geteuid?.() ?? -1;
  const path = join(directory, `perpetuum-${uid}`);
  mkdirSync(path, { recursive: true, mode: 0o700 });
  const stats = lstatSync(path);
  const isOurs = uid < 0 || (stats.uid === uid && (stats.mode & 0o077) === 0);
  if (stats.isDirectory() && isOurs) return path;
  const rule = `${path} must be a folder that only you can access`;
  throw new SystemError(
    'ERR_CONFIG',
    `${rule}\nremove it, or set ${advice.tempVariable} to another folder`,
  );
}
