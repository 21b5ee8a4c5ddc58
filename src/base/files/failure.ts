// Explains why a file cannot be written, with accurate advice.
import { advice } from '../platform-advice.ts';
import { isError } from '../built-ins.ts';
import { SystemError, toPermissionError, type ErrorCode } from '../errors.ts';
import { msg, type Message } from '../message.ts';

/** `next` is advice that comes before "name another place". */
type Reason = readonly [code: ErrorCode, why: string, next?: string];

const reasons: Readonly<Record<string, Reason>> = {
  ENOSPC: ['ERR_LIMIT', 'the disk is full', 'free up space, or'],
  EDQUOT: ['ERR_LIMIT', 'the disk quota is exceeded', 'free up space, or'],
  EFBIG: [
    'ERR_LIMIT',
    'the file would be larger than this system allows',
    `${advice.fileSize}, or`,
  ],
  EMFILE: ['ERR_LIMIT', 'this process has too many open files', `${advice.openFiles}, or`],
  ENFILE: ['ERR_LIMIT', 'this system has too many open files', 'close other programs, or'],
  EROFS: ['ERR_CONFIG', 'the file system is read-only'],
  EACCES: ['ERR_CONFIG', 'permission denied', 'change its permissions, or'],
  EPERM: ['ERR_CONFIG', 'operation not permitted', 'is it open elsewhere? or'],
  EBUSY: ['ERR_CONFIG', 'it is in use by another program', 'close that program, or'],
  ENOENT: ['ERR_CONFIG', 'its folder does not exist', 'create the folder first, or'],
  EEXIST: ['ERR_CONFIG', 'it is a file, not a folder'],
  ENOTDIR: ['ERR_CONFIG', 'a part of its path is a file, not a folder'],
  EISDIR: ['ERR_CONFIG', 'it is a folder', 'pass a file in it, or'],
};

/**
 * The error for a file that cannot be written. `what`: the file as the user named it, such as `--out model`.
 * `elsewhere`: advice on how to choose another location. A `SystemError` is returned unchanged.
 */
export function toWriteError(
  what: Message,
  cause: unknown,
  elsewhere = 'choose another location',
): SystemError {
  if (cause instanceof SystemError) return cause;
  const refusal = toPermissionError(cause);
  if (refusal !== undefined) return refusal;
  const error: NodeJS.ErrnoException = isError(cause) ? cause : new Error(String(cause));
  const [code, why, next] = reasons[error.code ?? ''] ?? ['ERR_CONFIG', error.message];
  const remedy = next === undefined ? elsewhere : `${next} ${elsewhere}`;
  return new SystemError(code, msg`${what} cannot be written: ${why}\n${remedy}`, { cause });
}

/** The error for a temporary file that cannot be written in `folder`, the system's temporary folder. */
export function toTempFileError(folder: string, cause: unknown): SystemError {
  const elsewhere = `set the environment variable ${advice.tempVariable} to another folder`;
  return toWriteError(`a temporary file in ${folder}`, cause, elsewhere);
}
