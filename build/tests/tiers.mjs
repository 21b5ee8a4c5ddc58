// Decides which test files `npm test` runs, and in which order, from their recorded processor times.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../setup.mjs';

const path = join(root, 'test/durations.json');

/** Processor seconds of each test file, child processes included. `npm run test:full -- --record` writes them. */
const durations = JSON.parse(readFileSync(path, 'utf8'));

/** Files up to this processor time are the unit tests. A new file counts as one until its time is recorded. */
const unitSeconds = 1.5;

/** Slower files that `npm test` runs too. */
const essential = [
  // The rules of the source tree.
  'tidy',
  'tidy-groups',
  // Compatibility with releases.
  'kernels-released',
  'jobs-stored-models',
  'jobs-stored-states',
  'jobs-stored-checkpoints',
  'apps-api-stored-pipelines',
  'models-anywhere-recorded',
  'apps-cli-interface',
  'docs-types',
  // Every model, from training to a saved file, on threads and on hosts.
  'models-contract',
  // The library's standard names and meanings.
  'apps-api-scikit-learn',
  'apps-api-standard-classes',
  // The commands, as processes.
  'apps-cli-new',
  'apps-cli-output',
  'apps-cli-process',
  'apps-cli-status',
  'jobs-end-to-end',
  'tools-dashboard-runs',
  'tools-profiler-kernels',
  // Several hosts, started by the launcher.
  'docs-hosts',
  'jobs-launcher-process',
];

/** @throws if a name above is not that of a test file, so that a renamed file cannot drop out unnoticed */
export function checkTiers(names) {
  const missing = [...essential, ...longest, ...exclusive].filter((name) => !names.includes(name));
  if (missing.length > 0)
    throw new Error(`build/tests/tiers.mjs: no test file ${missing.join(', ')}`);
}

export const isQuick = (name) => (durations[name] ?? 0) <= unitSeconds || essential.includes(name);

/** Files that are quick without their long cases, and take many minutes with them. */
const longest = ['jobs-larger-than-memory', 'bench', 'apps-api-installed', 'docs-start'];

/** The longest files start first, so that all processes end at about the same time. */
export function sortByDuration(tests) {
  const estimate = ({ name }) => (longest.includes(name) ? 1000 : (durations[name] ?? 0));
  return tests.toSorted((a, b) => estimate(b) - estimate(a));
}

/** Files that need every core: to end within their time limits, or because the profiler repeats disturbed samples. */
const exclusive = ['jobs-gigabytes', 'tools-profiler-custom-kernel'];

export const runsAlone = ({ name }) => exclusive.includes(name);

/** Merges measured times into the record, and drops files that no longer exist. */
export function recordDurations(names, measured) {
  const entries = names.toSorted().flatMap((name) => {
    const seconds = measured.get(name) ?? durations[name];
    return seconds === undefined ? [] : [[name, Number(seconds.toFixed(1))]];
  });
  writeFileSync(path, JSON.stringify(Object.fromEntries(entries), null, 2) + '\n');
}
