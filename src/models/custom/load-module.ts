// Loads a user's module: a custom algorithm, objective or metric. If Node.js is too old to run TypeScript, the module is
// compiled with the esbuild of the user's project.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, realpathSync, renameSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { isError } from '../../base/built-ins.ts';
import { SystemError } from '../../base/errors.ts';
import { makeTempName } from '../../base/files/temp-name.ts';
import { findProjectFile } from '../../base/project-file.ts';
import { formatErrorLocation } from '../../engine/program/error-location.ts';
import type { ProgramModule } from '../../engine/program/program.ts';
import { getUserModule, importUserModules } from '../../engine/program/user-modules.ts';

const toFileUrl = (path: string) => pathToFileURL(resolve(path)).href;

/** The part of esbuild that is used. */
type Esbuild = {
  buildSync(options: Readonly<Record<string, unknown>>): {
    readonly outputFiles: readonly { readonly path: string; readonly text: string }[];
  };
};

/** Bundles a program and its imports into one module for `folder`. @throws ERR_CONFIG naming the faulty line */
function bundleProgram({ buildSync }: Esbuild, path: string, folder: string) {
  try {
    const { outputFiles } = buildSync({
      entryPoints: [resolve(path)],
      bundle: true,
      packages: 'external',
      platform: 'node',
      format: 'esm',
      define: { 'import.meta.url': JSON.stringify(toFileUrl(path)) },
      outdir: folder,
      sourcemap: 'external',
      sourcesContent: false,
      write: false,
      logLevel: 'silent',
    });
    const findText = (extension: string) =>
      outputFiles.find((file) => file.path.endsWith(extension))!.text;
    return { code: findText('.js'), sourceMap: findText('.map') };
  } catch (cause) {
    throw new SystemError('ERR_CONFIG', `${path}: ${(cause as Error).message}`, { cause });
  }
}

/** Compiles a TypeScript program with its project's esbuild, and returns the module's path. @throws ERR_CONFIG */
async function compile(path: string): Promise<string> {
  const folder = dirname(resolve(path));
  const compiler = findProjectFile(folder, 'esbuild/lib/main.js');
  if (compiler === undefined) {
    const rule = `${path}: Node.js runs TypeScript from version 22.18 on, and this is ${process.version}`;
    throw new SystemError(
      'ERR_CONFIG',
      `${rule}\nrun npm install --save-dev esbuild in the project that contains ${folder}`,
    );
  }
  const { default: esbuild } = (await import(toFileUrl(compiler))) as { readonly default: Esbuild };
  // The compiled file is put where it finds the same packages as the program.
  const library = findProjectFile(folder, 'perpetuum/package.json') ?? compiler;
  const modules = library.slice(0, library.lastIndexOf('node_modules') + 'node_modules'.length);
  const cache = join(realpathSync(modules), '.cache/perpetuum');
  const { code, sourceMap } = bundleProgram(esbuild, path, cache);
  const hash = createHash('sha256').update(code).update(sourceMap).digest('hex').slice(0, 16);
  const compiled = join(cache, `${basename(path).replace(/\.m?ts$/, '')}-${hash}.mjs`);
  if (existsSync(compiled)) return compiled;
  mkdirSync(cache, { recursive: true });
  for (const [file, text] of [
    [`${compiled}.map`, sourceMap],
    [compiled, code],
  ] as const) {
    const temp = makeTempName(file);
    writeFileSync(temp, text);
    renameSync(temp, file);
  }
  return compiled;
}

/** Path of the module to run: the program itself, or its compiled form if this Node.js cannot run TypeScript. */
async function resolveRunnablePath(path: string): Promise<string> {
  const { features } = process;
  const runsTypeScript = 'typescript' in features && features.typescript !== false;
  return /\.m?ts$/.test(path) && !runsTypeScript ? compile(path) : path;
}

/** Finds the line of a syntax error, as `p.mjs:3`, with `node --check`. The error from `import` does not have it. */
function locateSyntaxError(path: string): string | undefined {
  const { stderr } = spawnSync(process.execPath, ['--check', resolve(path)], { encoding: 'utf8' });
  const [, line] = /:(\d+)\r?\n/.exec(stderr) ?? [];
  return line === undefined ? undefined : `${path}:${line}`;
}

function suggestRemedy(path: string, url: string, error: Error): string {
  if (error.name === 'SyntaxError') {
    const location = locateSyntaxError(path);
    return location === undefined ? '' : `\nat ${location}`;
  }
  if (/Cannot find package 'perpetuum'/.test(error.message)) {
    return '\ninstall the perpetuum package in its folder, or start with perpetuum new';
  }
  return formatErrorLocation(error.stack ?? '', url);
}

/** The module's exports, and the URLs from which threads load it and its kernels. `what`: its content, for a message. @throws ERR_CONFIG naming the faulty line */
export async function loadModule(path: string, what: string) {
  if (!existsSync(path)) {
    throw new SystemError('ERR_CONFIG', `${path} does not exist\npass the path of ${what}`);
  }
  // Stack traces have the real path.
  const url = toFileUrl(realpathSync(await resolveRunnablePath(path)));
  try {
    await importUserModules([url]);
    const loaded = getUserModule(url);
    const { kernels } = loaded as Pick<ProgramModule, 'kernels'>;
    const userKernels = kernels === undefined ? undefined : new URL(kernels, toFileUrl(path)).href;
    return { url, loaded, userKernels };
  } catch (cause) {
    const error = isError(cause) ? cause : new Error(String(cause));
    const text = `${path} cannot be loaded: ${error.message}${suggestRemedy(path, url, error)}`;
    throw new SystemError('ERR_CONFIG', text, { cause });
  }
}
