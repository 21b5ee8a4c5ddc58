// npm run bench [-- --only NAME] [--smoke]: runs each *.bench.ts in bench/, one at a time, in its own process. Prints
// the tables and saves them, with a description of the machine, in bench/results/.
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

function describeMachine() {
  const compiler = spawnSync('cc', ['--version'], { encoding: 'utf8' });
  return [
    `- machine: ${cpus()[0]?.model.trim() ?? arch()}, ${cpus().length} cores, ${platform()} ${arch()}`,
    `- Node ${process.versions.node}`,
    `- C compiler: ${compiler.stdout?.split('\n')[0] || 'none'}`,
    `- date: ${new Date().toISOString().slice(0, 10)}`,
  ].join('\n');
}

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
  const result = spawnSync(process.execPath, [...flags, ...(smoke ? ['--smoke'] : [])], {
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
    const head = `# ${name}\n\n${describeMachine()}\n\n`;
    writeFileSync(results, head + result.stdout.trimEnd() + '\n');
  }
}
process.exitCode = failed ? 1 : 0;
