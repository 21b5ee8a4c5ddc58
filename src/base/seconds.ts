// Parses durations.
import { SystemError } from './errors.ts';

const units: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3600 };

/** Seconds of `60s`, `10m`, `2h` or `90`. `name`: the option that has this text. @throws ERR_CONFIG */
export function parseSeconds(name: string, text: string): number {
  const [, value = '', unit = ''] = /^(\d+(?:\.\d+)?)([smh]?)$/.exec(text) ?? [];
  const seconds = Number(value) * (units[unit] ?? 1);
  if (value !== '' && seconds > 0) return seconds;
  const rule = `${name} must be a duration such as 60s, 10m or 2h, got "${text}"`;
  throw new SystemError('ERR_CONFIG', `${rule}\nfor example 5m`);
}
