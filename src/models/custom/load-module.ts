// Loads a user's module: a custom algorithm, objective or metric.
import { spawnSync } from 'node:child_process';
import { existsSync, realpathSync } from 'node:fs';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { isError } from '../../base/built-ins.ts';
import { SystemError } from '../../base/errors.ts';
import { formatErrorLocation } from '../../engine/program/error-location.ts';
import type { ProgramModule } from '../../engine/program/program.ts';
import { getUserModule, importUserModules } from '../../engine/program/user-modules.ts';

const toFileUrl = (path: string) => pathToFileURL(resolve(path)).href;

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
  const url = toFileUrl(realpathSync(path));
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
