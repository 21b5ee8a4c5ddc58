// Loads a user's own kernel module: compiles it off the main thread, and rewrites it so that several threads can
// instantiate it over one memory.
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { SystemError } from '../../base/errors.ts';
import { userConstants } from '../memory/layout.ts';
import { embedCode } from '../wasm/embedded-code.ts';

/** URL prefix of a module that is embedded in a model; base64 follows. */
export const embeddedModulePrefix = 'data:application/wasm;base64,';

type LoadOptions = {
  /** Loads the build whose assertions trap, FILE.debug.wasm, if it lies beside FILE.wasm. */
  readonly debug?: boolean | undefined;
  /** Embeds the module's own bytes in a custom section, for profiling: see wasm/embedded-code.ts. */
  readonly keepsCode?: boolean;
};

/**
 * Rewrites the module of `file`, from any compiler, so that it works over the shared memory.
 * @throws ERR_CONFIG with the reason if it is not a valid module, or threads cannot share it
 */
export async function adoptKernels(bytes: Uint8Array, file: string): Promise<Uint8Array> {
  const createError = (problem: string, cause: unknown) =>
    new SystemError('ERR_CONFIG', `kernel module ${file}: ${problem}`, { cause });
  await WebAssembly.compile(bytes).catch((cause: unknown) => {
    throw createError(`is not a WebAssembly module: ${String(cause)}`, cause);
  });
  const { adoptModule } = await import('#node-lazy/engine/wasm/adopt');
  try {
    return adoptModule(bytes, userConstants);
  } catch (cause) {
    if (!(cause instanceof SystemError))
      throw createError(`cannot be read: ${String(cause)}`, cause);
    throw createError(cause.message, cause);
  }
}

/** @throws ERR_CONFIG when the module cannot be read, or threads cannot share it */
export async function loadUserKernels(
  url: string | undefined,
  { debug = false, keepsCode = false }: LoadOptions = {},
): Promise<WebAssembly.Module | undefined> {
  if (url === undefined) return undefined;
  const load = async (bytes: Uint8Array, file: string) => {
    const adopted = await adoptKernels(bytes, file);
    return WebAssembly.compile(keepsCode ? embedCode(adopted) : adopted);
  };
  if (url.startsWith(embeddedModulePrefix)) {
    return load(Buffer.from(url.slice(embeddedModulePrefix.length), 'base64'), 'of the model');
  }
  const release = fileURLToPath(url);
  const debugPath = release.replace(/\.wasm$/, '.debug.wasm');
  const path = debug && existsSync(debugPath) ? debugPath : release;
  const bytes = await readFile(path).catch((cause: unknown) => {
    const problem = 'cannot be read\ncompile it with perpetuum kernel build';
    throw new SystemError('ERR_CONFIG', `kernel module ${path}: ${problem}`, { cause });
  });
  return load(bytes, path);
}
