// Builds, then runs the static checks and a tier of the test files. Ends with the line `N passed, N failed`.
//
//   (no option)      static checks and the quick tier (test-tiers.mjs)
//   --full           static checks and every file; with --rest, only the slower files
//   --all            the same with the long cases
//   --engine         the types and tests of src/engine
//   --only A,B       the files with A or B in their names; builds only what they need
//   --record         also writes the files' processor times to test/durations.json
import { readdirSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { basename, join } from 'node:path';
import { parseArgs } from 'node:util';
import { root, setup, setupDrivers, setupTests } from './setup.mjs';
import { countTests, mapToSources, runNode, takeChildCpuSeconds } from './tests/process.mjs';
import { checkTiers, isQuick, recordDurations, sortByDuration } from './tests/tiers.mjs';

const fileTimeoutMs = 420_000;

const flag = { type: 'boolean', default: false };
const { values: options } = parseArgs({
  options: {
    full: flag,
    rest: flag,
    all: flag,
    engine: flag,
    record: flag,
    only: { type: 'string' },
  },
});

// At every start Node reads the certificates that NODE_EXTRA_CA_CERTS names, which takes some 30 ms. Only the long
// cases reach other machines.
if (!options.all) delete process.env.NODE_EXTRA_CA_CERTS;

setup();
setupTests();
if (options.all) setupDrivers();
const { buildKernels } = await import('./kernels/modules.mjs');
const { bundleProgram } = await import('./bundles/dist.mjs');
const { bundleTests, bundleUnitTests, listTests } = await import('./tests/bundle.mjs');
const { importSource } = await import('./bundles/import-source.mjs');
const { v8Flags } = await importSource(join(root, 'src/jobs/launcher/fork-host.ts'));

function isSelected(name) {
  if (options.only) return options.only.split(',').some((part) => part && name.includes(part));
  if (options.engine) return name.startsWith('engine-');
  if (options.rest) return !isQuick(name);
  return options.full || options.all || isQuick(name);
}

async function build(names) {
  const isNamed = (file) => names.includes(file.replace('.test.js', ''));
  if (options.all) {
    // The long cases install the package, which has declarations.
    await import('./build.mjs');
    return bundleTests(isNamed);
  }
  await buildKernels();
  const needs = options.only
    ? await bundleUnitTests(isNamed)
    : { program: !options.engine, actors: true };
  if (needs.program) await bundleProgram();
  if (needs.actors) await bundleTests(isNamed);
}

function listChecks() {
  const tool = (script) => join(root, 'node_modules', script);
  const checkTypes = (name, ...projects) => [name, [tool('typescript/bin/tsc'), '-b', ...projects]];
  const engine = checkTypes(
    'types of the engine with base alone (tsc)',
    'src/engine/tsconfig.alone.json',
  );
  if (options.only || options.rest) return [];
  if (options.engine) return [engine];
  const pages = readdirSync(join(root, 'src'), { recursive: true })
    .filter((path) => basename(path) === 'tsconfig.json')
    .map((path) => join('src', path));
  return [
    checkTypes(
      'types of the sources, the pages and the tests, each alone (tsc)',
      '.',
      ...pages,
      'test',
    ),
    engine,
    ['format (oxfmt)', [tool('oxfmt/bin/oxfmt'), '--check', '.']],
    [
      'lint (oxlint, type-aware)',
      [tool('oxlint/bin/oxlint'), '--type-aware', '--max-warnings', '0'],
    ],
  ];
}

const totals = { passed: 0, failed: 0, skipped: 0 };
const durations = new Map();

async function runCheck(name, arguments_) {
  const { failed, seconds, output } = await runNode(name, arguments_, fileTimeoutMs);
  console.log(`${failed ? 'FAIL' : 'ok  '} ${name} ${seconds.toFixed(1)} s`);
  if (failed) console.log(output);
  totals[failed ? 'failed' : 'passed'] += 1;
}

async function runFile(name) {
  const arguments_ = [...v8Flags, join(root, 'build/test', `${name}.test.js`)];
  const result = await (options.all
    ? runNode(name, arguments_, 20 * fileTimeoutMs, { TEST_ALL: '1' })
    : runNode(name, arguments_, fileTimeoutMs));
  const counts = countTests(result);
  for (const key of Object.keys(totals)) totals[key] += counts[key];
  durations.set(name, result.cpuSeconds);
  const head = `${counts.failed > 0 ? 'FAIL' : 'ok  '} ${name} ${counts.passed} passed`;
  const skipped = counts.skipped > 0 ? `, ${counts.skipped} skipped` : '';
  console.log(`${head}${skipped} ${result.seconds.toFixed(1)} s`);
  for (const line of result.output.match(/^SKIPPED.*$/gm) ?? []) console.log(`     ${line}`);
  if (counts.failed > 0) console.log(mapToSources(result.output), `exit ${result.code}`);
}

async function runConcurrently(jobs, width) {
  const queue = [...jobs];
  const runners = Array.from({ length: width }, async () => {
    for (let job = queue.shift(); job; job = queue.shift()) await job();
  });
  await Promise.all(runners);
}

const allNames = listTests();
checkTiers(allNames);
const names = sortByDuration(allNames.filter(isSelected));
await build(names);
takeChildCpuSeconds();
// These long cases need every core to finish within their time limits.
const runsAlone = (name) => options.all && name === 'jobs-gigabytes';
const jobs = [
  ...listChecks().map((check) => () => runCheck(...check)),
  ...names.filter((name) => !runsAlone(name)).map((name) => () => runFile(name)),
];
// One more process than there are cores, at most four: some files wait for most of their time.
await runConcurrently(jobs, Math.min(4, availableParallelism() + 1));
for (const name of names.filter(runsAlone)) await runFile(name);
if (options.record) recordDurations(allNames, durations);
if (!options.only && !options.engine && !options.rest && names.length < allNames.length) {
  console.log(`${allNames.length - names.length} slower files are left to npm run test:full`);
}
if (totals.skipped > 0) console.log(`${totals.skipped} skipped: long cases of npm run test:all`);
console.log(`${totals.passed} passed, ${totals.failed} failed`);
process.exitCode = totals.failed > 0 || totals.passed === 0 ? 1 : 0;
