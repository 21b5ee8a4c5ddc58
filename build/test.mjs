// Builds, then runs the static checks and a tier of the test files. Ends with the line `N passed, N failed`.
//
//   (no option)      static checks and the quick tier (tests/tiers.mjs)
//   --full           static checks and every file; with --rest, only the slower files
//   --all            the same with the long cases
//   --engine         the types and tests of src/engine
//   --only A,B       the files with A or B in their names; builds only what they need
//   --changed        likewise, the files that are closest to the uncommitted changes, or to those --since COMMIT
//   --wine           runs the selected files on Node.js for Windows, under Wine; --all does so for a few
//   --record         also writes the files' processor times to test/durations.json
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { root, setup, setupLongTests, setupTests } from './setup.mjs';
import { engineCheck, listChecks } from './tests/checks.mjs';
import { countTests, mapToSources, runNode, takeChildCpuSeconds } from './tests/process.mjs';
import {
  checkTiers,
  isAboutPlatforms,
  isQuick,
  recordDurations,
  runsAlone,
  sortByDuration,
} from './tests/tiers.mjs';
import { withWindowsNode } from './tests/wine.mjs';

const fileTimeoutMs = 420_000;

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

// At every start Node reads the certificates that NODE_EXTRA_CA_CERTS names, which takes some 30 ms. Only the long
// cases reach other machines.
if (!options.all) delete process.env.NODE_EXTRA_CA_CERTS;

setup();
setupTests();
if (options.all) setupLongTests();
const { buildKernels } = await import('./kernels/modules.mjs');
const { bundlePackage } = await import('./bundles/dist.mjs');
const { writeDeclarations } = await import('./bundles/declarations.mjs');
const { bundleTests, listTestArguments } = await import('./tests/bundle.mjs');
const { listChangedFiles, selectRelatedTests } = await import('./tests/changed.mjs');
const { findNeeds, listBenchmarks, listTests } = await import('./tests/files.mjs');
const { importSource } = await import('./bundles/import-source.mjs');
const { v8Flags } = await importSource(join(root, 'src/jobs/launcher/fork-host.ts'));

const isEditLoop = options.only !== undefined || options.changed;

function isSelected(name) {
  if (isEditLoop) return options.only.split(',').some((part) => part && name.includes(part));
  if (options.engine) return name.startsWith('engine-');
  if (options.rest) return !isQuick(name);
  return options.full || options.all || isQuick(name);
}

function selectTests(tests) {
  if (!options.changed) return tests.filter(({ name }) => isSelected(name));
  return selectRelatedTests(listChangedFiles(options.since), tests);
}

function selectChecks() {
  if (isEditLoop || options.rest || options.wine) return [];
  return options.engine ? [engineCheck] : listChecks();
}

async function build(tests) {
  const needs = findNeeds(tests);
  await buildKernels({ optimize: !isEditLoop || options.all || needs.optimizedKernels });
  if (needs.dist) await bundlePackage();
  if (needs.declarations || options.all) await writeDeclarations();
  await bundleTests({ tests, benchmarks: needs.benchmarks ? listBenchmarks() : [] });
  // Its process would hold gigabytes while the tests run.
  await (await import('esbuild')).stop();
}

const totals = { passed: 0, failed: 0, skipped: 0 };
const durations = new Map();

async function runCheck(name, arguments_) {
  const { failed, seconds, output } = await runNode(name, arguments_, fileTimeoutMs);
  console.log(`${failed ? 'FAIL' : 'ok  '} ${name} ${seconds.toFixed(1)} s`);
  if (failed) console.log(output);
  totals[failed ? 'failed' : 'passed'] += 1;
}

async function runFile(test) {
  const { name } = test;
  const arguments_ = [...v8Flags, ...listTestArguments(test)];
  const result = await (options.all
    ? runNode(name, arguments_, 20 * fileTimeoutMs, { TEST_ALL: '1' })
    : runNode(name, arguments_, fileTimeoutMs));
  durations.set(name, result.cpuSeconds);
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

async function runConcurrently(jobs, width) {
  const queue = [...jobs];
  const runners = Array.from({ length: width }, async () => {
    for (let job = queue.shift(); job; job = queue.shift()) await job();
  });
  await Promise.all(runners);
}

const allTests = listTests();
const allNames = allTests.map(({ name }) => name);
checkTiers(allNames);
const tests = sortByDuration(selectTests(allTests));
if (tests.length === 0) {
  console.log(options.changed ? 'no change affects a test file' : 'no test file has such a name');
  console.log('0 passed, 0 failed');
  process.exit(options.changed ? 0 : 1);
}
await build(tests);
takeChildCpuSeconds();
const nativeTests = options.wine ? [] : tests;
const jobs = [
  ...selectChecks().map((check) => () => runCheck(...check)),
  ...nativeTests.filter((test) => !runsAlone(test)).map((test) => () => runFile(test)),
];
// One more process than there are cores, at most four: some files wait for most of their time.
await runConcurrently(jobs, Math.min(4, availableParallelism() + 1));
for (const test of nativeTests.filter(runsAlone)) await runFile(test);
const wineTests = options.wine
  ? tests
  : tests.filter((test) => options.all && isAboutPlatforms(test));
if (wineTests.length > 0) runUnderWine(wineTests);
if (options.record) recordDurations(allNames, durations);
if (!isEditLoop && !options.engine && !options.rest && tests.length < allNames.length) {
  console.log(`${allNames.length - tests.length} slower files are left to npm run test:full`);
}
if (totals.skipped > 0) console.log(`${totals.skipped} skipped: long cases of npm run test:all`);
console.log(`${totals.passed} passed, ${totals.failed} failed`);
process.exitCode = totals.failed > 0 || totals.passed === 0 ? 1 : 0;
