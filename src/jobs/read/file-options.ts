// Checks options for reading files, for the command line and the library. Both throw ERR_CONFIG.
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { canonicalEncoding } from '../../data/convert/encoding/decoders.ts';

export function parseDelimiter(value: string): string {
  const character = value === 'tab' || value === '\\t' ? '\t' : value;
  if (/^[^\r\n"\w.+-]$/.test(character)) return character;
  const rule = msg`--delimiter must be tab, or one character other than a-z, A-Z, 0-9, _ . + - and the double quote`;
  throw new SystemError('ERR_CONFIG', msg`${rule}, got "${value}"\nfor example --delimiter ';'`);
}

export function parseEncoding(name: string): NonNullable<ReturnType<typeof canonicalEncoding>> {
  const encoding = canonicalEncoding(name);
  if (encoding !== undefined) return encoding;
  const next = msg`for example --encoding windows-1252, iso-8859-2, shift_jis or utf-16le`;
  throw new SystemError(
    'ERR_CONFIG',
    msg`--encoding must be the name of an encoding, got "${name}"\n${next}`,
  );
}
