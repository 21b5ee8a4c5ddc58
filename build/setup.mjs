// Makes a fresh clone usable: checks the Node version and installs packages. Plain JavaScript, because it runs before
// anything is installed or built. Every npm script calls it first.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { dirname, join, relative } from 'node:path';

/** The project's folder. In a bundle of the tests this file lies one folder deeper. */
const parentUrl = new URL('../', import.meta.url);
export const root = fileURLToPath(
  existsSync(new URL('package.json', parentUrl)) ? parentUrl : new URL('../', parentUrl),
);

/** The absolute path of a source file or folder. @throws if it is missing, so that no rule of the build goes stale */
export function resolveSource(path) {
  if (!existsSync(join(root, path)))
    throw new Error(`the build names ${path}, which does not exist`);
  return join(root, path);
}

/** The source file that an import in `importer` refers to in Node. `#…` specifiers are the `imports` of package.json. */
export const resolveImport = (specifier, importer) =>
  specifier.startsWith('#')
    ? createRequire(join(root, 'package.json')).resolve(specifier)
    : join(dirname(importer), specifier);

/** esbuild: the version in package.json, as a compile-time constant. */
export function defineVersion() {
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  return { PERPETUUM_VERSION: JSON.stringify(version) };
}

/** File with the process id of `npm start`, from the end of its first training on. */
export const startPidFile = join(root, 'build/wasm/starting.pid');

function requireNode() {
  const { engines } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  if (parseInt(process.versions.node) >= Number(engines.node.replace('>=', ''))) return;
  console.error(
    `perpetuum needs Node ${engines.node}, this is ${process.versions.node}. ` +
      'Install a current Node and run the same command again.',
  );
  process.exit(2);
}

/** Node's options for benchmarks. */
export const nodeOptions = ['--enable-source-maps'];

const stampPath = (folder) => join(folder, 'node_modules', '.perpetuum-lock');

function lockHash(folder) {
  const lock = readFileSync(join(folder, 'package-lock.json'));
  return createHash('sha256').update(lock).digest('hex');
}

/** Notes that the packages of the lock file are installed. */
export function markInstalled(folder = root) {
  writeFileSync(stampPath(folder), lockHash(folder));
}

/** Installs the locked packages of a folder if its lock file has changed since the last installation. */
function install(folder) {
  const stamp = stampPath(folder);
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === lockHash(folder)) return;
  const lock = relative(root, join(folder, 'package-lock.json'));
  console.error(`installing the packages that ${lock} names …`);
  const shell = process.platform === 'win32';
  // No package needs its install scripts. This package's own scripts would build, which callers do anyway.
  const arguments_ = ['ci', '--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error'];
  const run = (...extraArgs) =>
    spawnSync('npm', [...arguments_, ...extraArgs], { cwd: folder, stdio: ['ignore', 2, 2], shell })
      .status;
  // The lock file names exact versions, so npm may use its cache without asking for newer ones.
  if (run('--prefer-offline') !== 0) {
    console.error('trying again without npm’s cache of versions, which may be too old …');
    const status = run('--prefer-online');
    if (status !== 0) {
      console.error('npm ci failed: see its message above; is the npm registry reachable?');
      process.exit(status ?? 1);
    }
  }
  markInstalled(folder);
}

export function setup() {
  // esbuild is written in Go, whose garbage collector would take a quarter of its time.
  process.env.GOGC ??= '400';
  requireNode();
  install(root);
}

/** Hides the machine's AWS identity from child processes. Without keys, the SDK would ask the instance metadata service. */
function isolateAws() {
  const { env } = process;
  for (const name of Object.keys(env)) if (name.startsWith('AWS_')) delete env[name];
  const home = join(root, 'build/test/no-home');
  env.AWS_EC2_METADATA_DISABLED = 'true';
  env.AWS_CONFIG_FILE = `${home}/config`;
  env.AWS_SHARED_CREDENTIALS_FILE = `${home}/credentials`;
}

/** Prepares tests and benchmarks, and installs their packages: 300 MB that a build does not need. */
export function setupTests() {
  isolateAws();
  install(join(root, 'test'));
  // Programs of tests import the package by its name.
  const link = join(root, 'node_modules/perpetuum');
  if (!existsSync(link)) symlinkSync('..', link, 'junction');
}

/** Installs the database drivers and the toolchains that only the long tests use. */
export function setupLongTests() {
  install(join(root, 'test/drivers'));
  install(join(root, 'test/toolchains'));
}

/** Installs VitePress, which only the manual's site and its long tests need. */
export function setupSite() {
  requireNode();
  install(join(root, 'build/vitepress'));
}

/** Runs a program of an installed package with Node; returns its exit status. */
export function runTool(script, arguments_, options = {}) {
  const result = spawnSync(process.execPath, [join(root, script), ...arguments_], {
    cwd: root,
    stdio: 'inherit',
    ...options,
  });
  return result.status ?? 1;
}
