// Errors for files that are not converted: formats that another program must convert first, and damaged files.
import { isError } from '../../base/built-ins.ts';
import { SystemError } from '../../base/errors.ts';
import { quoteForShell } from '../../base/format.ts';

export type UnsupportedFormat = {
  readonly description: string;
  /** Advice; FILE stands for the path in a shell command, and "FILE" for it in Python. */
  readonly remedy: string;
};

export function unsupportedFormatError(
  path: string,
  { description, remedy }: UnsupportedFormat,
): SystemError {
  const advice = remedy.replace(/"FILE"|FILE/g, (word) =>
    word === 'FILE' ? quoteForShell(path) : JSON.stringify(path),
  );
  return new SystemError('ERR_DATA', `${path}: this is ${description}; ${advice}`);
}

/** For decoders, which do not know the path: the file is valid, but they cannot read it. */
export function unsupportedFeatureError(description: string, remedy: string): Error {
  return Object.assign(new Error(description), { description, remedy });
}

/** Errors of this library and of the file system are kept as they are; all others are reported as damaged data. */
export function toDamagedFileError(path: string, error: unknown): unknown {
  if (error instanceof SystemError || (isError(error) && 'syscall' in error)) return error;
  if (isError(error) && 'remedy' in error)
    return unsupportedFormatError(path, error as Error & UnsupportedFormat);
  const reason = isError(error) ? error.message : String(error);
  const rule = 'the compressed file is corrupt or truncated; download it again';
  return new SystemError('ERR_DATA', `${path}: ${rule} (${reason})`, { cause: error });
}
