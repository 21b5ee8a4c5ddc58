// Converts a program's reports to data for other threads, logs and pages. They should be numbers, but other values
// must not end a run.
import type { Progress } from '../program/events.ts';

const asNumber = (_: string, value: unknown) => (typeof value === 'bigint' ? Number(value) : value);

/** The decoder of messages between threads refuses the key __proto__. */
const isKey = (name: string) => name !== '__proto__';
const withKeys = (name: string, value: unknown) => (isKey(name) ? value : undefined);

function plain(value: unknown): unknown {
  if (typeof value === 'bigint') return Number(value);
  if (typeof value === 'function' || typeof value === 'symbol') return String(value);
  if (typeof value !== 'object' || value === null) return value;
  try {
    return JSON.parse(JSON.stringify(value, asNumber), withKeys) as unknown;
  } catch {
    // JSON cannot represent a circular reference.
    return Object.prototype.toString.call(value);
  }
}

export function reported(values: object): Progress {
  const told = Object.entries(values).filter(([name]) => isKey(name));
  return Object.fromEntries(told.map(([name, value]) => [name, plain(value)])) as Progress;
}
