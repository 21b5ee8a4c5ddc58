// Errors for files that are not opened: formats that another program must convert first, damaged files, and files
// that unpack to too many bytes.
import { SystemError } from '../../base/errors.ts';
import { bytesText } from '../../base/format.ts';
import { limits } from '../../base/limits.ts';

export type Refusal = {
  readonly what: string;
  /** Advice; FILE stands for the path. */
  readonly next: string;
};

export function refuse(path: string, { what, next }: Refusal): SystemError {
  const named = /^[\w@%+=:,./-]+$/.test(path) ? path : `'${path.replaceAll("'", `'\\''`)}'`;
  return new SystemError('ERR_DATA', `${path}: this is ${what}; ${next.replaceAll('FILE', named)}`);
}

/** Errors of this library and of the file system are kept as they are; all others are reported as damaged data. */
export function damageOf(path: string, error: unknown): unknown {
  if (error instanceof SystemError || (error instanceof Error && 'syscall' in error)) return error;
  const why = error instanceof Error ? error.message : String(error);
  const rule = 'the compressed file is damaged or cut off; fetch it again';
  return new SystemError('ERR_DATA', `${path}: ${rule} (${why})`, { cause: error });
}

/**
 * A file of some megabytes may unpack to gigabytes of one byte. That is detected before the disk is full: from the
 * size that an archive declares, or else while it is unpacked. @throws ERR_DATA when `bytes` is more than a file of
 * `packed` bytes may become
 */
export function assertBounded(path: string, packed: number, bytes: number): void {
  const { unpackedBytes, unpackedRatio } = limits;
  if (bytes <= Math.max(unpackedBytes, packed * unpackedRatio)) return;
  const found = `its ${bytesText(packed)} become ${bytesText(bytes)} or more when unpacked`;
  const rule = `the limit is ${bytesText(unpackedBytes)}, or ${unpackedRatio} times the size`;
  const next = 'if you trust the file, unpack it first and name what is in it';
  throw new SystemError('ERR_DATA', `${path}: ${found}; ${rule}; ${next}`);
}
