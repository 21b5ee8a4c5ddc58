// perpetuum kernel build: compiles the kernels of a program by the same rules as the package's own kernels.
import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { expandArguments } from '../../../data/data-files.ts';
import { compileWith, userVariants } from '../../../../build/kernels/compile.mjs';
import { SystemError } from '../../../base/errors.ts';
import { writeFilesAtomic } from '../../../base/files/atomic-file.ts';
import { withTempFolder } from '../../../data/remote/folder.ts';
import { guardOutputs } from '../../../jobs/guard/output-guard.ts';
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
  await guardOutputs({
    inputs: [{ path: source }],
    outputs: Object.values(outputs).map((path) => ({
      option: 'the output',
      path,
      isDefault: true,
    })),
  });
  const asc = findCompiler(cwd);
  const compile = (variant: keyof typeof outputs) =>
    withTempFolder(async (folder) => {
      const [output, flags] = [join(folder, 'kernel.wasm'), userVariants[variant]];
      await compileWith(asc, { source: resolve(source), output, flags, cwd }).catch(
        (cause: Error) => {
          throw new SystemError('ERR_CONFIG', cause.message, { cause });
        },
      );
      return [outputs[variant], [readFileSync(output)]] as const;
    });
  await writeFilesAtomic(outputs.release, [await compile('debug'), await compile('release')]);
  return outputs.release;
}

/** Compiles kernels; returns the written files. @throws ERR_CONFIG for the first that fails */
export async function buildUserKernels({
  sources,
}: {
  readonly sources: readonly string[];
}): Promise<string> {
  const written: string[] = [];
  for (const source of await expandArguments(sources)) {
    const output = await build(source);
    if (output !== undefined) written.push(`compiled ${output}\n`);
  }
  return written.join('');
}
