// Checks options for reading files, for the command line and the library. Both throw ERR_CONFIG.
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';

export { parseEncoding } from '../../data/convert/encoding/names.ts';

export function parseDelimiter(value: string): string {
  const character = value === 'tab' || value === '\\t' ? '\t' : value;
  if (/^[^\r\n"\w.+-]$/.test(character)) return character;
  const rule = msg`--delimiter must be tab, or one character other than a-z, A-Z, 0-9, _ . + - and the double quote`;
  throw new SystemError('ERR_CONFIG', msg`${rule}, got "${value}"\nfor example --delimiter ';'`);
}
