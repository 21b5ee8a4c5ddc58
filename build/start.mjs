// npm start: from a fresh clone to the first answers. Builds what the command needs, trains a model on a table of the
// examples, and builds the rest.
import { spawnSync } from 'node:child_process';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root, setup, startPidFile } from './setup.mjs';

const table = 'examples/data/customers.csv';
const out = 'churn';

/** Runs a perpetuum command, and prints it as a user would type it. */
function run(...args) {
  console.error(`\n$ npx perpetuum ${args.join(' ')}`);
  // Formats the output as on a terminal, even if it is redirected.
  const fakeTty = ['--import', 'data:text/javascript,process.stdout.isTTY = true'];
  const result = spawnSync(process.execPath, [...fakeTty, 'build/dist/cli.js', ...args], {
    cwd: root,
    stdio: 'inherit',
    env: { ...process.env, npm_command: 'exec', PERPETUUM_KERNELS: 'release' },
  });
  if (result.status !== 0) process.exit(result.status ?? 1);
}

setup();
const { buildKernels } = await import('./kernels/modules.mjs');
const { bundleCommandOnly, bundlePackage } = await import('./bundles/dist.mjs');
if (!existsSync(join(root, 'build/page/index.html'))) {
  await buildKernels({ optimize: false });
  await bundleCommandOnly();
}
run('train', 'auto', table, '--out', out);
run('explain', out);
run('predict', out, 'examples/data/customers-later.csv');
console.error('\nbuilding the rest: the page for your own tables …');
// `npx perpetuum` runs build/prepare.mjs, which builds nothing while this process does.
writeFileSync(startPidFile, String(process.pid));
process.once('exit', () => rmSync(startPidFile, { force: true }));
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(signal, () => process.exit(1));
await buildKernels();
await bundlePackage();
console.error('In a browser: open build/page/index.html, and drop your own table on it.');
