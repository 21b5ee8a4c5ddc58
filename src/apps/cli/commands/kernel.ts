// perpetuum kernel build: compiles the kernels of a program by the same rules as the package's own kernels.
import { existsSync, rmSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { compileWith, userVariants } from '../../../../build/kernels/compile.mjs';
import { SystemError } from '../../../base/errors.ts';
import { findCompiler } from '../../../tools/profiler/custom/compiler.ts';

const modifiedMs = (path: string) => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;

/** Compiles FILE.ts to FILE.wasm and FILE.debug.wasm, if they are out of date. @throws ERR_CONFIG */
async function build(source: string): Promise<string | undefined> {
  if (!existsSync(source)) {
    throw new SystemError(
      'ERR_CONFIG',
      `${source} does not exist\npass the source file of a kernel`,
    );
  }
  const cwd = dirname(resolve(source));
  const outputs = {
    debug: source.replace(/\.ts$/, '.debug.wasm'),
    release: source.replace(/\.ts$/, '.wasm'),
  };
  if (Object.values(outputs).every((path) => modifiedMs(path) > modifiedMs(source)))
    return undefined;
  const asc = findCompiler(cwd);
  for (const variant of ['debug', 'release'] as const) {
    const output = resolve(outputs[variant]);
    const flags = userVariants[variant];
    try {
      await compileWith(asc, { source: resolve(source), output, flags, cwd });
    } catch (cause) {
      for (const path of Object.values(outputs)) rmSync(path, { force: true });
      throw new SystemError('ERR_CONFIG', (cause as Error).message, { cause });
    } finally {
      rmSync(output.replace(/\.wasm$/, '.wat'), { force: true });
    }
  }
  return outputs.release;
}

/** Compiles kernels; returns the written files. @throws ERR_CONFIG for the first that fails */
export async function buildUserKernels({
  sources,
}: {
  readonly sources: readonly string[];
}): Promise<string> {
  const written: string[] = [];
  for (const source of sources) {
    const output = await build(source);
    if (output !== undefined) written.push(`compiled ${output}\n`);
  }
  return written.join('');
}
