// The module with a user's kernels for layers of a network. The saved model contains the module, so that it can be
// moved and evaluated.
import { readFileSync } from 'node:fs';
import { SystemError } from '../../base/errors.ts';
import { msg, type Message } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import { embeddedModulePrefix } from '../../engine/supervisor/user-kernels.ts';
import type { Net } from './network.ts';
import type { NetFacts } from './stored.ts';

function refuse(rule: Message, cause?: unknown): never {
  throw new SystemError('ERR_CONFIG', rule, { cause });
}

function readModule(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (cause) {
    return refuse(msg`--kernels ${path} cannot be read: ${(cause as Error).message}`, cause);
  }
}

function listExports(path: string, bytes: Buffer): readonly string[] {
  try {
    const module = new WebAssembly.Module(Uint8Array.from(bytes));
    return WebAssembly.Module.exports(module).map(({ name }) => name);
  } catch (cause) {
    return refuse(
      msg`--kernels ${path} is not a WebAssembly module: use perpetuum kernel build`,
      cause,
    );
  }
}

/**
 * The module as a data URL: the given file, or else the module of the warm-start model `from`. Undefined if
 * no layer needs kernels. @throws ERR_CONFIG if the module lacks a layer's kernels
 */
export function loadCustomKernels(
  { layers }: Net,
  path: string | undefined,
  from?: Pick<NetFacts, 'kernels'>,
): string | undefined {
  const names = layers.flatMap(({ own }) => (own === undefined ? [] : [own.name]));
  if (names.length === 0) return undefined;
  if (path === undefined && from?.kernels !== undefined) return from.kernels;
  if (path === undefined) {
    return refuse(msg`the network has "own ${names[0]}": name its module, --kernels FILE.wasm`);
  }
  const bytes = readModule(path);
  if (bytes.length > limits.customKernelsBytes) {
    refuse(
      msg`--kernels ${path} has ${bytes.length} bytes; the limit is ${limits.customKernelsBytes}`,
    );
  }
  const exported = listExports(path, bytes);
  const missing = names
    .flatMap((name) => [name, `${name}_back`])
    .find((n) => !exported.includes(n));
  if (missing === undefined) return embeddedModulePrefix + bytes.toString('base64');
  return refuse(msg`--kernels ${path} must export ${missing}, it exports ${exported.join(', ')}`);
}
