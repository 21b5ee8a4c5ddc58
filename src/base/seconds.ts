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

/** A time limit of the library in seconds: a number, or a text for `parseSeconds`. @throws ERR_CONFIG */
export function parseBudget(name: string, time: number | string | undefined): number | undefined {
  if (time === undefined || (typeof time === 'number' && time > 0)) return time;
  return parseSeconds(name, String(time));
}
