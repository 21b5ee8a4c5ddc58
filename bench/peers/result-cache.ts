// Results are cached in `work`, so that a table can be measured in several runs: all rows that are there are printed.
// PERPETUUM_BENCH_ROWS selects the rows to measure: parts of rows' names, with commas, or `missing`; by default
// everything. Deleting the folder `kept` starts anew.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { work } from './data.ts';

const folder = join(work, 'kept');
const cachePath = (name: string) => join(folder, `${name.replaceAll(/[^\w.-]+/g, '_')}.json`);

export function read<T>(name: string): T | undefined {
  const file = cachePath(name);
  return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as T) : undefined;
}

export function write(name: string, value: unknown): void {
  mkdirSync(folder, { recursive: true });
  writeFileSync(cachePath(name), JSON.stringify(value, undefined, 1));
}

/** Whether PERPETUUM_BENCH_ROWS asks to measure the rows of that name. */
export function isSelected(name: string, isCached: boolean): boolean {
  const only = process.env['PERPETUUM_BENCH_ROWS'];
  if (only === undefined) return true;
  return only === 'missing' ? !isCached : only.split(',').some((part) => name.includes(part));
}

/** The rows of that name: measured now if they are chosen, otherwise read from the cache. */
export async function loadOrMeasure<T>(
  name: string,
  make: () => T | Promise<T>,
): Promise<T | undefined> {
  const before = read<T>(`rows ${name}`);
  if (!isSelected(name, before !== undefined)) return before;
  process.stderr.write(`${name} …\n`);
  const now = await make();
  write(`rows ${name}`, now);
  return now;
}
