// Decides which test files `npm test` runs, and the order of all files.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../setup.mjs';

const path = join(root, 'test/durations.json');

/** Processor seconds of each test file, child processes included. `npm run test:full -- --record` writes them. */
const durations = JSON.parse(readFileSync(path, 'utf8'));

/** Files up to this processor time are the unit tests. A new file counts as one until its time is recorded. */
const unitSeconds = 1.5;

/** The other files of `npm test`, by what they protect. A name that ends in a hyphen stands for all that begin so. */
const essential = Object.values({
  'the rules of the source tree': ['tidy', 'tidy-buffers', 'tidy-groups', 'tidy-kernels'],
  'compatibility with releases': [
    'jobs-stored-',
    'apps-api-stored-',
    'models-anywhere-recorded',
    'apps-cli-interface',
    'docs-types',
  ],
  'every model: its result, and its contract on threads and hosts': [
    'models-oracles-',
    'models-contract',
  ],
  'warm starts, several targets and intervals': [
    'apps-api-update',
    'jobs-targets',
    'models-trees-intervals',
  ],
  'imported and exported models': [
    'models-interop-lightgbm',
    'models-interop-onnx-nets',
    'models-interop-onnx-read',
  ],
  'the parameter server': [
    'engine-parameter-server-kinds',
    'engine-parameter-server-prefetch',
    'engine-parameter-server-reducers',
    'engine-parameter-server-staleness',
    'engine-parameter-server-wire-check',
  ],
  'the scheduler': [
    'engine-scheduler-',
    'engine-runtime-scheduled-shards',
    'models-linear-lasso-hosts',
  ],
  'several hosts': [
    'docs-hosts',
    'engine-simulator-network',
    'engine-simulator-visibility',
    'engine-transport-session',
  ],
  'readers and writers': [
    'apps-api-read-table',
    'data-columns-arrow',
    'data-columns-ratings',
    'data-convert-tables',
    'data-convert-wrappings',
    'data-derived-features',
    'data-documents',
    'data-errors',
    'data-parts',
    'data-ratings',
    'data-remote-loading',
    'data-table',
    'data-texts',
    'jobs-writers-formats',
  ],
  'the standard names and options of the library': [
    'apps-api-realms',
    'apps-api-scikit-learn',
    'apps-api-standard-classes',
    'apps-api-unknown-options',
    'models-standard-options',
  ],
  'the commands, as processes': [
    'apps-cli-new',
    'apps-cli-output',
    'apps-cli-platform',
    'apps-cli-status',
    'jobs-end-to-end',
    'tools-dashboard-runs',
    'tools-profiler-kernels',
    'tools-profiler-runs',
  ],
}).flat();

const matches = (name, entry) => (entry.endsWith('-') ? name.startsWith(entry) : name === entry);

/** @throws if a name in this file is not that of a test file, so that a renamed file cannot drop out unnoticed */
export function checkTiers(names) {
  const missing = [...essential, ...longest, ...waiting, ...exclusive, ...platforms].filter(
    (entry) => !names.some((name) => matches(name, entry)),
  );
  if (missing.length > 0)
    throw new Error(`build/tests/tiers.mjs: no test file ${missing.join(', ')}`);
}

export const isQuick = (name) =>
  (durations[name] ?? 0) <= unitSeconds || essential.some((entry) => matches(name, entry));

/** Files that are quick without their long cases, and take many minutes with them. */
const longest = [
  'scikit-learn-bridge',
  'kernels-revectorized',
  'apps-api-memory',
  'jobs-larger-than-memory',
  'bench',
  'apps-api-installed',
  'apps-api-toolchains',
  'docs-start',
  'docs-site',
  'jobs-launcher-control-plane',
  'jobs-launcher-spot-market',
];

/** Files that wait for timeouts, and so take far longer than their processor time. */
const waiting = ['tools-dashboard-dashboard'];

/** The longest files start first, so that all processes end at about the same time. A file without a record may be one. */
export function sortByDuration(tests) {
  const startsFirst = (name) => [...longest, ...waiting].includes(name) || !(name in durations);
  const estimate = ({ name }) => (startsFirst(name) ? 1000 : durations[name]);
  return tests.toSorted((a, b) => estimate(b) - estimate(a));
}

/** Files that need every core: to end within their time limits, or because the profiler repeats disturbed samples. */
const exclusive = ['jobs-gigabytes', 'tools-profiler-custom-kernel'];

export const runsAlone = ({ name }) => exclusive.includes(name);

/** Files that `npm run test:all` also runs on Node.js for Windows, under Wine. */
const platforms = [
  'apps-cli-node-versions',
  'apps-cli-outputs',
  'apps-cli-platform',
  'jobs-identity',
];

export const isAboutPlatforms = ({ name }) => platforms.includes(name);

/** Merges measured times into the record, and drops files that no longer exist. */
export function recordDurations(names, measured) {
  const entries = names.toSorted().flatMap((name) => {
    const seconds = measured.get(name) ?? durations[name];
    return seconds === undefined ? [] : [[name, Number(seconds.toFixed(1))]];
  });
  writeFileSync(path, JSON.stringify(Object.fromEntries(entries), null, 2) + '\n');
}
