// Amounts of memory as people type them.
import { SystemError } from './errors.ts';

const units: Readonly<Record<string, number>> = {
  '': 1,
  k: 2 ** 10,
  m: 2 ** 20,
  g: 2 ** 30,
  t: 2 ** 40,
};

/** Bytes of `8G`, `512M` or `0.5g`. `name`: the option with the text, for messages. @throws ERR_CONFIG */
export function parseByteSize(name: string, text: string): number {
  const [, value = '', unit = ''] = /^(\d+(?:\.\d+)?) ?([kmgt]?)(?:i?b)?$/i.exec(text.trim()) ?? [];
  const bytes = Math.floor(Number(value) * (units[unit.toLowerCase()] ?? 1));
  if (value !== '' && bytes > 0) return bytes;
  const rule = `${name} must be an amount of memory such as 8G or 512M, got "${text}"`;
  throw new SystemError('ERR_CONFIG', `${rule}\nfor example 4G`);
}
