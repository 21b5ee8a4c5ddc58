// npm test [-- --only NAME,NAME…] [--all]: build, then static checks and every test file, each in a
// process of its own, so that a hang or a crash is one failure with a name and never a silent stop.
// Ends with the plain line `N passed, N failed`; zero tests is a failure.
import { spawn } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { SourceMap } from 'node:module';
import { join } from 'node:path';
import { featureOptions, root, setup } from './setup.mjs';

const fileTimeoutMs = 240_000;
/** A test that fails may leave sockets open: its process gets this long to end after the summary. */
const afterFailureMs = 3000;

/** Files that take longest are started first, so that all workers end at about the same time. */
const longest = [
  'runtime-scheduled-cluster',
  'models-linear-mlr',
  'docs',
  'sim-replay',
  'sim-simulate',
  'cli-process',
  'launcher-process',
  'jobs-',
  'examples',
  'models-',
  'sim-',
  'runtime-',
];
const turnOf = (name) => {
  const turn = longest.findIndex((start) => name.startsWith(start));
  return turn === -1 ? longest.length : turn;
};

setup();
const { buildKernels } = await import('./kernels.mjs');
const { bundleProgram, bundleTests } = await import('./bundle.mjs');

/**
 * At every start Node reads the certificates that NODE_EXTRA_CA_CERTS names, which takes some 30 ms. Only the long
 * suites reach other machines.
 */
if (!process.argv.includes('--all')) delete process.env.NODE_EXTRA_CA_CERTS;

function run(name, arguments_, timeoutMs, environment = {}) {
  return new Promise((resolve) => {
    const started = performance.now();
    const child = spawn(process.execPath, arguments_, {
      cwd: root,
      env: { ...process.env, FORCE_COLOR: '0', NO_COLOR: '1', ...environment },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    let output = '';
    child.stdout.on('data', (text) => {
      output += text;
      if (!String(text).includes('Duration:') || !output.includes(' FAIL ')) return;
      setTimeout(() => child.kill('SIGKILL'), afterFailureMs).unref();
    });
    child.stderr.on('data', (text) => (output += text));
    let timedOut = false;
    const timer = setTimeout(() => {
      timedOut = true;
      child.kill('SIGKILL');
    }, timeoutMs);
    child.on('close', (code, signal) => {
      clearTimeout(timer);
      if (timedOut) output += `\n${name}: no end after ${timeoutMs} ms, killed\n`;
      const seconds = (performance.now() - started) / 1000;
      resolve({ name, failed: code !== 0, code: code ?? signal, output, seconds });
    });
  });
}

/**
 * Places in the bundles as places in the sources. Node would do so itself, and read the map of every file that
 * a process or a thread loads: a twentieth of the time of all tests.
 */
function inSources(output) {
  return output.replaceAll(
    /(?:file:\/\/)?(\/[^\s():]+\.c?js):(\d+):(\d+)/g,
    (place, file, line, column) => {
      if (!existsSync(`${file}.map`)) return place;
      const map = new SourceMap(JSON.parse(readFileSync(`${file}.map`, 'utf8')));
      const { originalSource, originalLine } = map.findEntry(line - 1, column - 1);
      if (originalSource === undefined) return place;
      return `${originalSource.replace(/^(\.\.\/)+/, '')}:${originalLine + 1}`;
    },
  );
}

/**
 * uvu prints `Total: 5` and `Passed: 4`; a file that crashed or ran nothing counts as one failure.
 */
function counts(result) {
  const read = (word) => Number(new RegExp(`${word}:\\s+(\\d+)`).exec(result.output)?.[1] ?? 0);
  const total = read('Total');
  const passed = read('Passed');
  const skipped = read('Skipped');
  const failed = total - passed - skipped;
  const broken = total === 0 || (result.failed && failed === 0);
  return { passed, failed: broken ? failed + 1 : failed, skipped };
}

async function inTurns(jobs, width) {
  const queue = [...jobs];
  const runners = Array.from({ length: width }, async () => {
    for (let job = queue.shift(); job; job = queue.shift()) await job();
  });
  await Promise.all(runners);
}

const onlyAt = process.argv.indexOf('--only');
const only = onlyAt > 0 ? process.argv[onlyAt + 1]?.split(',').filter(Boolean) : undefined;
const isWanted = (name) => !only || only.some((part) => name.includes(part));
const all = process.argv.includes('--all');
const totals = { passed: 0, failed: 0, skipped: 0 };

if (all) {
  // The long suites install the package, which has declarations.
  await import('./build.mjs');
} else {
  await buildKernels();
  await bundleProgram();
}
await bundleTests(isWanted);

const tool = (script) => join(root, 'node_modules', script);
const checks = [
  ['format (oxfmt)', [tool('oxfmt/bin/oxfmt'), '--check', '.']],
  [
    'types (tsc)',
    [
      tool('typescript/bin/tsc'),
      '-b',
      'test',
      'src/judging/page',
      'src/watch/page',
      'src/profile/page',
      'src/anywhere/page',
      'src/tab/page',
      'src/models/topics/shared/page',
    ],
  ],
  ['lint (oxlint, type-aware)', [tool('oxlint/bin/oxlint'), '--type-aware', '--max-warnings', '0']],
];
const files = readdirSync(join(root, 'build/test'))
  .filter((name) => name.endsWith('.test.js') && isWanted(name))
  .sort((a, b) => turnOf(a) - turnOf(b) || (a < b ? -1 : 1));

function reportCheck({ name, failed, seconds, output }) {
  console.log(`${failed ? 'FAIL' : 'ok  '} ${name} ${seconds.toFixed(1)} s`);
  if (failed) console.log(output);
  totals[failed ? 'failed' : 'passed'] += 1;
}

function reportFile(result) {
  const count = counts(result);
  totals.passed += count.passed;
  totals.failed += count.failed;
  totals.skipped += count.skipped;
  const head = `${count.failed > 0 ? 'FAIL' : 'ok  '} ${result.name}`;
  console.log(`${head} ${count.passed} passed ${result.seconds.toFixed(1)} s`);
  for (const line of result.output.match(/^SKIPPED.*$/gm) ?? []) console.log(`     ${line}`);
  if (count.failed > 0) console.log(inSources(result.output), `exit ${result.code}`);
}

const jobs = [
  ...(only ? [] : checks).map(
    ([name, arguments_]) =>
      async () =>
        reportCheck(await run(name, arguments_, fileTimeoutMs)),
  ),
  ...files.map((name) => async () => {
    const path = join(root, 'build/test', name);
    const timeoutMs = all ? 20 * fileTimeoutMs : fileTimeoutMs;
    const environment = all ? { TEST_ALL: '1' } : {};
    reportFile(await run(name, [...featureOptions, path], timeoutMs, environment));
  }),
];
// One more process than there are cores, at most four: some files wait for most of their time.
await inTurns(jobs, Math.min(4, availableParallelism() + 1));
const tail = totals.skipped > 0 ? `, ${totals.skipped} skipped` : '';
console.log(`${totals.passed} passed, ${totals.failed} failed${tail}`);
process.exitCode = totals.failed > 0 || totals.passed === 0 ? 1 : 0;
