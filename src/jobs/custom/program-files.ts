// Finds the files that a user's program consists of, so that hosts can compare them. It searches the source text for
// quoted paths, so it misses paths that are computed.
import { readFile, realpath, stat } from 'node:fs/promises';
import { isBuiltin } from 'node:module';
import { dirname, isAbsolute, posix, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { attempt } from '../../base/attempt.ts';
import type { PartFile } from '../../base/files/address.ts';
import { limits } from '../../base/limits.ts';
import type { ModelOptions } from '../../models/core/options/options.ts';
import type { ProgramOrigin } from './custom-runs.ts';

const SOURCE_NAME = /\.[cm]?[jt]sx?$/;
/** Comments that start a line, and imports of types. */
const INERT =
  /^[ \t]*(\/\/.*|\/\*[^]*?\*\/|(import|export)\s+type\s[\w\s{},*$]*from\s*['"].*?['"])/gm;
const IMPORT = /\b(?:from|import|(?:import|require)\s*\()\s*(['"`])([^'"`\n]+)\1/g;
const READ = /\b(?:new URL|readFile(?:Sync)?|openSync)\s*\(\s*(['"`])([^'"`\n]+)\1/g;

const isFile = async (path: string) => (await stat(path).catch(() => undefined))?.isFile() === true;

const toPath = (specifier: string) => attempt(() => fileURLToPath(specifier)) ?? specifier;

/** The file of an import; undefined for Node's modules, installed packages and this library. */
function resolveImport(importer: string, specifier: string): string | undefined {
  if (isBuiltin(specifier) || /^perpetuum($|\/)/.test(specifier)) return undefined;
  const name = toPath(specifier);
  const names = [name, name.replace(/js$/, 'ts'), `${name}.ts`, `${name}/index.ts`];
  // Not imported: webpack would try to follow the call.
  const { createRequire } = process.getBuiltinModule('node:module');
  const { resolve: find } = createRequire(importer);
  const path = names.map((each) => attempt(() => find(each))).find(Boolean);
  const isInstalled = !name.startsWith('.') && /[/\\]node_modules[/\\]/.test(path ?? '');
  return isInstalled ? undefined : path;
}

const findQuoted = (text: string, pattern: RegExp) =>
  [...text.matchAll(pattern)].map((match) => match[2]!);

/**
 * `code`: the module, its local imports and its kernels. `named`: other files that the program may read, since
 * its code names them by a relative path, or `options` do. The `inner` of a file is the same on all hosts, wherever they keep the program.
 */
export async function listProgramFiles(
  { path: entry, userKernels }: Pick<ProgramOrigin, 'path' | 'userKernels'>,
  options: ModelOptions,
) {
  const code = new Map([[await realpath(entry), 'the program']]);
  const named = new Map<string, string>();
  // The loop also visits the modules that it adds.
  for (const [path, inner] of code) {
    if (!SOURCE_NAME.test(path) || code.size > limits.comparedFiles) continue;
    const text = (await readFile(path, 'utf8')).replace(INERT, '');
    const toInner = (name: string) =>
      name.startsWith('.') ? posix.join(posix.dirname(inner), name) : `package/${name}/index`;
    for (const specifier of findQuoted(text, IMPORT)) {
      const imported = resolveImport(path, specifier);
      if (imported !== undefined && !code.has(imported)) code.set(imported, toInner(specifier));
    }
    for (const name of findQuoted(text, READ).filter((each) => !isAbsolute(each)))
      for (const [i, file] of [resolve(dirname(path), name), resolve(name)].entries())
        if (await isFile(file)) named.set(file, `${inner} ${name} ${i}`);
  }
  for (const [name, value] of Object.entries(options))
    if (typeof value === 'string' && (await isFile(value))) named.set(value, `option ${name}`);
  if (userKernels?.startsWith('file:')) code.set(toPath(userKernels), 'kernels of the program');
  const toParts = (files: Iterable<readonly [string, string]>): readonly PartFile[] =>
    [...files].map(([path, inner]) => ({ path, inner }));
  return { code: toParts(code), named: toParts([...named].filter(([path]) => !code.has(path))) };
}
