// Decides which test files `npm test` runs, and the order of all files.
import { durations, sumSeconds, takeCheapest } from './durations.mjs';

/**
 * The share of all recorded time that `npm test` gets: with the build and the static checks, two minutes on two cores. A
 * share selects the same files if the record is from a slow or busy machine.
 */
const quickShare = 0.035;

/** Files that `npm test` runs whatever they take, by what they protect. A name that ends in a hyphen stands for all that begin so. */
const essential = Object.values({
  'the rules of the source tree': ['tidy', 'tidy-'],
  'compatibility with releases': ['jobs-stored-models', 'apps-api-stored-pipelines'],
  'the result of every model': ['models-oracles-'],
  'the parameter server, on several hosts': ['engine-simulator-visibility'],
  'the command, as a process': ['jobs-end-to-end'],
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

/** The files of `npm test`: the essential ones, and the cheapest of the others. */
export function listQuick(names) {
  const fixed = names.filter((name) => essential.some((entry) => matches(name, entry)));
  const others = names.filter((name) => !fixed.includes(name));
  const seconds = Math.max(0, quickShare * sumSeconds(names) - sumSeconds(fixed));
  return [...fixed, ...takeCheapest(others, seconds)];
}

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
const platforms = ['apps-cli-outputs', 'apps-cli-platform', 'jobs-identity'];

export const isAboutPlatforms = ({ name }) => platforms.includes(name);
