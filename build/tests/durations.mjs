// Reads and writes test/durations.json: the processor seconds of each test file, child processes included.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../setup.mjs';

const path = join(root, 'test/durations.json');

export const durations = JSON.parse(readFileSync(path, 'utf8'));

/** A file without a recorded time counts as free. */
export const sumSeconds = (names) => names.reduce((sum, name) => sum + (durations[name] ?? 0), 0);

/** The cheapest files that together take at most `seconds`, cheapest first. */
export function takeCheapest(names, seconds) {
  let left = seconds;
  return names
    .toSorted((a, b) => sumSeconds([a]) - sumSeconds([b]))
    .filter((name) => (left -= sumSeconds([name])) >= 0);
}

/** Merges measured times into the record, and drops files that no longer exist. */
export function recordDurations(names, measured) {
  const entries = names.toSorted().flatMap((name) => {
    const seconds = measured.get(name) ?? durations[name];
    return seconds === undefined ? [] : [[name, Math.max(0.1, Number(seconds.toFixed(1)))]];
  });
  writeFileSync(path, JSON.stringify(Object.fromEntries(entries), null, 2) + '\n');
}
