// The secret token in a page's URL: generated for each run, or kept in a file so that the URL stays the same.
import { randomBytes } from 'node:crypto';
import { closeSync, fstatSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { SystemError } from '../../../base/errors.ts';

export const generateToken = () => randomBytes(16).toString('base64url');

/** A valid token: URL-safe, and too long to guess. */
const tokenPattern = /^[\w-]{16,128}$/;

function tokenFileError(path: string, rule: string, next: string): SystemError {
  return new SystemError('ERR_CONFIG', `--token-file ${path} ${rule}\n${next}`);
}

/** Writes a fresh token, if there is no such file. */
function createTokenFile(path: string): void {
  try {
    writeFileSync(path, `${generateToken()}\n`, { flag: 'wx', mode: 0o600 });
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    if (code !== 'EEXIST')
      throw tokenFileError(path, `cannot be written: ${message}`, 'name another file');
  }
}

/**
 * Reads the token from a file, which is created if it is missing.
 * @throws ERR_CONFIG if others may read the file, or it holds no valid token
 */
export function loadToken(path: string): string {
  createTokenFile(path);
  let file: number | undefined;
  try {
    file = openSync(path, 'r');
    const { mode, size } = fstatSync(file);
    if (process.platform !== 'win32' && (mode & 0o077) !== 0) {
      throw tokenFileError(path, 'is readable by other users', `chmod 600 ${path}`);
    }
    const token = size > 1024 ? '' : readFileSync(file, 'utf8').trim();
    if (tokenPattern.test(token)) return token;
    const rule = 'must have 16 to 128 letters, digits, - and _ on one line';
    throw tokenFileError(path, rule, 'delete it: the next run creates a new one');
  } catch (cause) {
    if (cause instanceof SystemError) throw cause;
    throw tokenFileError(path, `cannot be read: ${(cause as Error).message}`, 'name another file');
  } finally {
    if (file !== undefined) closeSync(file);
  }
}
