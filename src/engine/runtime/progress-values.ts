// Converts a program's reports to data for other threads, logs and pages. They should be numbers, but other values
// must not end a run.
import type { Progress } from '../program/events.ts';

const replaceBigInt = (_: string, value: unknown) =>
  typeof value === 'bigint' ? Number(value) : value;

/** The decoder of messages between threads refuses the key __proto__. */
const isSafeKey = (name: string) => name !== '__proto__';
const dropUnsafeKey = (name: string, value: unknown) => (isSafeKey(name) ? value : undefined);

function toPlainValue(value: unknown): unknown {
  if (typeof value === 'bigint') return Number(value);
  if (typeof value === 'function' || typeof value === 'symbol') return String(value);
  if (typeof value !== 'object' || value === null) return value;
  try {
    return JSON.parse(JSON.stringify(value, replaceBigInt), dropUnsafeKey) as unknown;
  } catch {
    // JSON cannot represent a circular reference.
    return Object.prototype.toString.call(value);
  }
}

export function toProgress(values: object): Progress {
  const entries = Object.entries(values).filter(([name]) => isSafeKey(name));
  return Object.fromEntries(
    entries.map(([name, value]) => [name, toPlainValue(value)]),
  ) as Progress;
}
