// npm run bench [-- --only NAME] [--smoke]: runs each *.bench.ts in bench/, one at a time, in its own process. Prints
// the tables and saves them, with a description of the machine, in bench/results/. Other options go to the benchmarks.
import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { arch, cpus, platform } from 'node:os';
import { dirname, join } from 'node:path';
import { nodeOptions, root, setup } from './setup.mjs';

setup();
const { buildKernels } = await import('./kernels.mjs');
const { bundleProgram, bundleTests } = await import('./bundle.mjs');
await buildKernels();
await bundleProgram();
await bundleTests();

const onlyAt = process.argv.indexOf('--only');
const only = (onlyAt > 0 && process.argv[onlyAt + 1]) || '';
const smoke = process.argv.includes('--smoke');

const options = process.argv.filter((_, i) => i > 1 && i !== onlyAt && i !== onlyAt + 1);

function describeMachine() {
  const commit = spawnSync('git', ['describe', '--always', '--dirty', '--exclude=*'], {
    cwd: root,
    encoding: 'utf8',
  });
  const compiler = spawnSync('cc', ['--version'], { encoding: 'utf8' });
  return [
    `- machine: ${cpus()[0]?.model.trim() ?? arch()}, ${cpus().length} cores, ${platform()} ${arch()}`,
    `- Node ${process.versions.node}`,
    `- C compiler: ${compiler.stdout?.split('\n')[0] || 'none'}`,
    `- date: ${new Date().toISOString().slice(0, 10)}`,
    `- commit: ${commit.stdout?.trim() || 'unknown'}`,
    ...(options.length > 0 ? [`- options: \`${options.join(' ')}\``] : []),
  ].join('\n');
}

// Before any result changes the working tree.
const machine = describeMachine();
const files = readdirSync(join(root, 'bench'), { recursive: true }).filter(
  (file) => file.endsWith('.bench.ts') && file.includes(only),
);
if (files.length === 0) console.error(`no benchmark's name has "${only}" in it`);
let failed = files.length === 0;
for (const file of files.sort()) {
  const name = file.replace('.bench.ts', '');
  console.error(`${name} …`);
  const built = file.replace(/\.ts$/, '.js').replaceAll(/[\\/]/g, '-');
  const flags = [...nodeOptions, join(root, 'build/test', built)];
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
    const results = join(root, 'bench/results', `${name}.md`);
    mkdirSync(dirname(results), { recursive: true });
    const head = `# ${name}\n\n${machine}\n\n`;
    writeFileSync(results, head + result.stdout.trimEnd() + '\n');
  }
}
process.exitCode = failed ? 1 : 0;
