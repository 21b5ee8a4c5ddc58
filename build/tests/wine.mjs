// Runs test files on Node.js for Windows, under Wine. WINDOWS_NODE names its node.exe; without it, micromamba installs one.
import { spawnSync } from 'node:child_process';
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from '../setup.mjs';

function installWindowsNode(folder) {
  const prefix = join(folder, 'node');
  const source = ['--override-channels', '-c', 'conda-forge', '--platform', 'win-64', '--no-deps'];
  const words = ['create', '-q', '-y', '-p', prefix, ...source, 'nodejs=26'];
  const { error, status, stderr } = spawnSync('micromamba', words, { encoding: 'utf8' });
  if (error !== undefined) return undefined;
  if (status !== 0) throw new Error(`micromamba: ${stderr}`);
  return join(prefix, 'node.exe');
}

/** Wine cannot use the pipes of Unix as standard streams, so the output goes through a file. Returns what `runNode` does. */
function runWine(words, { folder, env, timeoutMs }) {
  const started = performance.now();
  const [inputPath, outputPath] = ['input', 'output'].map((name) => join(folder, name));
  writeFileSync(inputPath, '');
  const [input, output] = [openSync(inputPath, 'r'), openSync(outputPath, 'w')];
  const options = { cwd: root, env, timeout: timeoutMs, stdio: [input, output, output] };
  const { status, signal } = spawnSync('wine', words, options);
  [input, output].forEach((file) => closeSync(file));
  const seconds = (performance.now() - started) / 1000;
  return {
    failed: status !== 0,
    code: status ?? signal,
    output: readFileSync(outputPath, 'utf8'),
    seconds,
  };
}

/** Calls `body` with a function that runs node.exe in a new Wine prefix. Returns why that is impossible, if it is. */
export function withWindowsNode(timeoutMs, body) {
  if (spawnSync('wine', ['--version']).error !== undefined) return 'wine is not on PATH';
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-wine-'));
  // The paths in this machine's other variables would mean nothing there.
  const env = {
    PATH: process.env.PATH,
    HOME: folder,
    AWS_EC2_METADATA_DISABLED: 'true',
    LANG: 'C.UTF-8',
    NO_COLOR: '1',
    WINEPREFIX: join(folder, 'prefix'),
    WINEDEBUG: '-all',
    WINEDLLOVERRIDES: 'mscoree=;mshtml=',
  };
  const run = (words) => runWine(words, { folder, env, timeoutMs });
  try {
    const node = process.env.WINDOWS_NODE ?? installWindowsNode(folder);
    if (node === undefined) return 'set WINDOWS_NODE to a node.exe, or put micromamba on PATH';
    run(['winecfg', '-v', 'win10']);
    body((arguments_) => run([node, ...arguments_]));
    return undefined;
  } finally {
    for (const flag of ['-k', '-w']) spawnSync('wineserver', [flag], { env });
    rmSync(folder, { recursive: true, force: true });
  }
}
