// npm run bench [-- --only NAME] [--smoke]: runs each *.bench.ts in bench/, one at a time, in its own process. Prints
// the tables and saves them, with a description of the machine, in bench/results/. Other options go to the benchmarks.
// --no-build keeps the build of the previous run, even if sources have changed.
import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { arch, cpus, platform } from 'node:os';
import { dirname, join, parse } from 'node:path';
import { parseArgs } from 'node:util';
import { resultPath } from './docs/bench-results.mjs';
import { nodeOptions, root, setup, setupTests } from './setup.mjs';

setup();
setupTests();
const { buildKernels } = await import('./kernels/modules.mjs');
const { bundlePackage } = await import('./bundles/dist.mjs');
const { bundleTests } = await import('./tests/bundle.mjs');
const { listBenchmarks } = await import('./tests/files.mjs');

const { importSource } = await import('./bundles/import-source.mjs');
const { listRevectorizerFlags } = await importSource(join(root, 'src/base/revectorizer.ts'));
// With PERPETUUM_WIDE_TILES=on, the benchmarks' own processes get wide tiles too.
const wideFlags = listRevectorizerFlags(false);

const onlyAt = process.argv.indexOf('--only');
const only = (onlyAt > 0 && process.argv[onlyAt + 1]) || '';
const smoke = process.argv.includes('--smoke');

const options = process.argv.filter(
  (word, i) => word !== '--no-build' && i > 1 && i !== onlyAt && i !== onlyAt + 1,
);

/** Results and docs do not make the tree dirty. */
function describeCommit() {
  const git = (...args) => spawnSync('git', args, { cwd: root, encoding: 'utf8' }).stdout?.trim();
  const changes = git('diff', '--name-only', 'HEAD', '--', ':!bench/results', ':!docs');
  return (git('rev-parse', '--short', 'HEAD') || 'unknown') + (changes ? '-dirty' : '');
}

/** Each list of the sweep has its own results. */
function nameResults(benchmark) {
  if (benchmark !== 'sweep') return benchmark;
  const known = { list: { type: 'string' }, jobs: { type: 'string' } };
  const { jobs, list = 'first' } = parseArgs({ options: known, strict: false }).values;
  return `sweep/${parse(jobs ?? list).name}`;
}

function describeMachine() {
  const compiler = spawnSync('cc', ['--version'], { encoding: 'utf8' });
  return [
    `- machine: ${cpus()[0]?.model.trim() ?? arch()}, ${cpus().length} cores, ${platform()} ${arch()}`,
    `- Node ${[process.versions.node, ...wideFlags].join(' ')}`,
    `- C compiler: ${compiler.stdout?.split('\n')[0] || 'none'}`,
    `- date: ${new Date().toISOString().slice(0, 10)}`,
    `- commit: ${describeCommit()}`,
    ...(options.length > 0 ? [`- options: \`${options.join(' ')}\``] : []),
  ].join('\n');
}

const machine = describeMachine();
const benchmarks = listBenchmarks().filter(({ path }) =>
  path.slice('bench/'.length).includes(only),
);
if (benchmarks.length === 0) console.error(`no benchmark's name has "${only}" in it`);
else if (!process.argv.includes('--no-build')) {
  await buildKernels();
  await bundlePackage();
  await bundleTests({ benchmarks });
}
let failed = benchmarks.length === 0;
for (const benchmark of benchmarks) {
  const name = nameResults(benchmark.path.slice('bench/'.length, -'.bench.ts'.length));
  console.error(`${name} …`);
  const flags = [...nodeOptions, ...wideFlags, join(root, 'build/test', `${benchmark.name}.js`)];
  const result = spawnSync(process.execPath, [...flags, ...options], {
    cwd: root,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  process.stdout.write(result.stdout);
  if (result.status !== 0) {
    console.error(`${name}: failed, exit ${result.status ?? result.signal}`);
    failed = true;
  } else if (!smoke) {
    // Results mirror the folder layout of the benchmarks.
    const results = resultPath(name);
    mkdirSync(dirname(results), { recursive: true });
    const head = `# ${name}\n\n${machine}\n\n`;
    writeFileSync(results, head + result.stdout.trimEnd() + '\n');
  }
}
process.exitCode = failed ? 1 : 0;
