// Errors for files that are not opened: formats that another program must convert first, and damaged files.
import { SystemError } from '../../base/errors.ts';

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
