// Builds, then runs the static checks and a tier of the test files. Ends with the line `N passed, N failed`.
//
//   (no option)      static checks and the quick tier (tests/tiers.mjs)
//   --full           static checks and every file; with --rest, only the slower files
//   --all            the same with the long cases
//   --engine         the types and tests of src/engine
//   --only A,B       the files with A or B in their names; builds only what they need
//   --changed        likewise, the files that run the uncommitted changes, or those --since COMMIT: the cheapest ones,
//                    for about a minute; with --full, all of them
//   --wine           runs the selected files on Node.js for Windows, under Wine; --all does so for a few
//   --record         also writes each file's processor time to test/durations.json, and what it runs to test/coverage.tsv
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { setup, setupLongTests, setupTests } from './setup.mjs';
import { engineCheck, listChecks } from './tests/checks.mjs';
import { durations, recordDurations, sumSeconds } from './tests/durations.mjs';
import { countTests, mapToSources, resetChildCpuSeconds, runNode } from './tests/process.mjs';
import {
  checkTiers,
  isAboutPlatforms,
  listQuick,
  runsAlone,
  sortByDuration,
} from './tests/tiers.mjs';
import { withWindowsNode } from './tests/wine.mjs';

const fileTimeoutMs = 420_000;
/** One more process than there are cores, at most four: some files wait for most of their time. */
const width = Math.min(4, availableParallelism() + 1);
/** Processor time for the files of --changed. The build takes the rest of the minute. */
const changedSeconds = 45 * Math.min(4, availableParallelism());

const flag = { type: 'boolean', default: false };
const { values: options } = parseArgs({
  options: {
    full: flag,
    rest: flag,
    all: flag,
    engine: flag,
    wine: flag,
    record: flag,
    changed: flag,
    since: { type: 'string', default: 'HEAD' },
    only: { type: 'string' },
  },
});

if (options.record && (options.all || options.wine || options.changed)) {
  console.error(
    '--record measures whole files as CI runs them: not with --all, --wine or --changed',
  );
  process.exit(2);
}
if (options.record) delete process.env.PERPETUUM_PAGES;

// At every start Node reads the certificates that NODE_EXTRA_CA_CERTS names, which takes some 30 ms. Only the long
// cases reach other machines.
if (!options.all) delete process.env.NODE_EXTRA_CA_CERTS;

setup();
setupTests();
if (options.all) setupLongTests();
const { writeModelTables } = await import('./bundles/programs.mjs');
const { buildKernels } = await import('./kernels/modules.mjs');
const { bundlePackage } = await import('./bundles/dist.mjs');
const { writeDeclarations } = await import('./bundles/declarations.mjs');
const { bundleTests, listLeanFlags, listTestArguments, probePackage } =
  await import('./tests/bundle.mjs');
const { recordCoverage } = await import('./tests/coverage.mjs');
const { findNeeds, listBenchmarks, listTests, usesNpm } = await import('./tests/files.mjs');

const isEditLoop = options.only !== undefined || options.changed;
const isQuickTier = !(isEditLoop || options.engine || options.rest || options.full || options.all);

function selectNames(names) {
  if (isEditLoop)
    return names.filter((name) =>
      options.only.split(',').some((part) => part && name.includes(part)),
    );
  if (options.engine) return names.filter((name) => name.startsWith('engine-'));
  const quick = listQuick(names);
  if (options.rest) return names.filter((name) => !quick.includes(name));
  return isQuickTier ? quick : names;
}

/** `left`: the names of the files that --changed has no time for. */
async function selectTests(tests) {
  if (!options.changed) {
    const names = selectNames(tests.map(({ name }) => name));
    return { selected: sortByDuration(tests.filter(({ name }) => names.includes(name))), left: [] };
  }
  const { selectChanged } = await import('./tests/changed.mjs');
  return selectChanged(
    tests,
    options.since,
    options.full || options.all ? Infinity : changedSeconds,
  );
}

function selectChecks() {
  if (isEditLoop || options.rest || options.wine) return [];
  return options.engine ? [engineCheck] : listChecks();
}

/** Only a recorded run has them. */
let probes;

async function build(tests) {
  const needs = findNeeds(tests);
  await buildKernels({
    optimize: !isEditLoop || options.all || options.record || needs.optimizedKernels,
  });
  await writeModelTables();
  if (needs.dist) await bundlePackage();
  if (needs.declarations || options.all) await writeDeclarations();
  if (options.record) probes = (await import('./tests/probes.mjs')).createProbes();
  await bundleTests({ tests, benchmarks: needs.benchmarks ? listBenchmarks() : [], probes });
}

const totals = { passed: 0, failed: 0, skipped: 0 };
/** Processor seconds of the files that have ended. */
const measured = new Map();

async function runCheck(name, arguments_) {
  const { failed, seconds, output } = await runNode(name, arguments_, fileTimeoutMs);
  console.log(`${failed ? 'FAIL' : 'ok  '} ${name} ${seconds.toFixed(1)} s`);
  if (failed) console.log(output);
  totals[failed ? 'failed' : 'passed'] += 1;
}

async function runFile(test) {
  const { name } = test;
  const arguments_ = [...listLeanFlags(test), ...listTestArguments(test)];
  const environment = { ...test.environment, ...probes?.start(name) };
  const result = await (options.all
    ? runNode(name, arguments_, 20 * fileTimeoutMs, { ...environment, TEST_ALL: '1' })
    : runNode(name, arguments_, fileTimeoutMs, environment));
  measured.set(name, result.cpuSeconds ?? result.seconds);
  reportFile(name, result);
}

function runUnderWine(tests) {
  const obstacle = withWindowsNode(fileTimeoutMs, (run) => {
    for (const test of tests) reportFile(`${test.name} (Wine)`, run(listTestArguments(test)));
  });
  if (obstacle !== undefined) console.log(`SKIPPED: the tests under Wine: ${obstacle}`);
}

function reportFile(name, result) {
  const counts = countTests(result);
  for (const key of Object.keys(totals)) totals[key] += counts[key];
  const head = `${counts.failed > 0 ? 'FAIL' : 'ok  '} ${name} ${counts.passed} passed`;
  const skipped = counts.skipped > 0 ? `, ${counts.skipped} skipped` : '';
  console.log(`${head}${skipped} ${result.seconds.toFixed(1)} s`);
  for (const line of result.output.match(/^(SKIPPED|SEED).*$/gm) ?? []) console.log(`     ${line}`);
  if (counts.failed > 0) console.log(mapToSources(result.output), `exit ${result.code}`);
}

async function runConcurrently(jobs) {
  const queue = [...jobs];
  const runners = Array.from({ length: width }, async () => {
    for (let job = queue.shift(); job; job = queue.shift()) await job();
  });
  await Promise.all(runners);
}

async function runFiles(tests, checks = []) {
  // Its process would hold gigabytes while the tests run.
  await (await import('esbuild')).stop();
  await resetChildCpuSeconds();
  await runConcurrently([
    ...checks.map((check) => () => runCheck(...check)),
    ...tests.filter((test) => !runsAlone(test)).map((test) => () => runFile(test)),
  ]);
  for (const test of tests.filter(runsAlone)) await runFile(test);
}

function writeRecords(names) {
  recordDurations(names, measured);
  recordCoverage(names, new Map([...measured.keys()].map((name) => [name, probes.read(name)])));
  console.log(
    `recorded ${measured.size} of ${names.length} files in test/durations.json and test/coverage.tsv`,
  );
}

/** Tests that pack the package get it as it is published. For the others it has probes too. */
async function recordFiles(tests, names) {
  for (const signal of ['SIGINT', 'SIGTERM']) {
    process.once(signal, () => {
      writeRecords(names);
      process.exit(1);
    });
  }
  await runFiles(tests.filter(usesNpm), selectChecks());
  const others = tests.filter((test) => !usesNpm(test));
  const needsPackage = findNeeds(others).dist;
  if (needsPackage) await probePackage(probes);
  await runFiles(others);
  writeRecords(names);
  if (needsPackage) await bundlePackage();
}

function reportLeft(names) {
  const listed = names.slice(0, 10).join(', ') + (names.length > 10 ? ', …' : '');
  const since = options.since === 'HEAD' ? '' : ` --since ${options.since}`;
  console.log(
    `${names.length} slower files, of ${sumSeconds(names).toFixed(0)} s, are affected too: ${listed}`,
  );
  console.log(`to include them: npm run test:full -- --changed${since}`);
}

/** The quick tier is chosen by the recorded times, so a file without one could make it slow. */
function requireDurations(names) {
  const missing = names.filter((name) => !(name in durations));
  if (missing.length === 0) return;
  console.log(
    `FAIL test files without a recorded time: npm test -- --record --only ${missing.join()}`,
  );
  totals.failed += 1;
}

const allTests = listTests();
const allNames = allTests.map(({ name }) => name);
checkTiers(allNames);
const { selected: tests, left } = await selectTests(allTests);
if (tests.length === 0) {
  console.log(options.changed ? 'no change affects a test file' : 'no test file has such a name');
  console.log('0 passed, 0 failed');
  process.exit(options.changed ? 0 : 1);
}
await build(tests);
if (options.record) await recordFiles(tests, allNames);
else if (!options.wine) await runFiles(tests, selectChecks());
const wineTests = options.wine
  ? tests
  : tests.filter((test) => options.all && isAboutPlatforms(test));
if (wineTests.length > 0) runUnderWine(wineTests);
if (left.length > 0) reportLeft(left);
if (isQuickTier && !options.record) requireDurations(allNames);
if (isQuickTier)
  console.log(`${allNames.length - tests.length} slower files are left to npm run test:full`);
if (totals.skipped > 0) console.log(`${totals.skipped} skipped: long cases of npm run test:all`);
console.log(`${totals.passed} passed, ${totals.failed} failed`);
process.exitCode = totals.failed > 0 || totals.passed === 0 ? 1 : 0;
