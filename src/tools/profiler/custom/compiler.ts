// Runs the AssemblyScript compiler of a user's project in this process. After two warm-up runs, a compilation takes
// only a fraction of the first run's time.
import { readFileSync } from 'node:fs';
import type { SourceMapPayload } from 'node:module';
import { basename, dirname, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { checkModule, userVariants } from '../../../../build/kernels/compile.mjs';
import { attempt } from '../../../base/attempt.ts';
import { SystemError } from '../../../base/errors.ts';
import { findProjectFile } from '../../../base/project-file.ts';
import { adoptKernels } from '../../../engine/supervisor/user-kernels.ts';
import { buildLineMap } from '../../../engine/wasm/line-map.ts';

/** Finds the AssemblyScript compiler of the project that contains `folder`. @throws ERR_CONFIG if it is missing */
export function findCompiler(folder: string): string {
  const asc = findProjectFile(folder, 'assemblyscript/bin/asc.js');
  if (asc !== undefined) return asc;
  const what = 'the AssemblyScript compiler is not installed';
  const next = `run npm install --save-dev assemblyscript in the project that contains ${folder}`;
  throw new SystemError('ERR_CONFIG', `${what}\n${next}`);
}

/** Reads a source file; null if it does not exist. */
export type ReadSource = (name: string, folder: string) => Promise<string | null>;

type Sink = { write(text: string): boolean };
type Asc = {
  main(
    argv: readonly string[],
    io: {
      stdout: Sink;
      stderr: Sink;
      writeFile(name: string, content: string | Uint8Array): void;
      readFile?: ReadSource;
    },
  ): Promise<{ readonly error: Error | null }>;
};

export type CompiledKernels = {
  readonly bytes: Uint8Array;
  readonly map: SourceMapPayload;
  /** Paths of the module's source files. */
  readonly sources: readonly string[];
};

/**
 * Compiles a kernel like `perpetuum kernel build`; `readFile` can supply sources instead of the files on disk.
 * @throws ERR_CONFIG with the compiler's message
 */
export async function compileCustomKernels(
  file: string,
  readFile?: ReadSource,
): Promise<CompiledKernels> {
  const folder = dirname(resolve(file));
  const { main } = (await import(
    pathToFileURL(join(dirname(findCompiler(folder)), '../dist/asc.js')).href
  )) as Asc;
  const output: string[] = [];
  const sink: Sink = { write: (text) => output.push(text) > 0 };
  const files = new Map<string, string | Uint8Array>();
  const names = ['--outFile', 'kernel.wasm', '--textFile', 'kernel.wat', '--sourceMap'];
  const { error } = await main(
    [resolve(file), '--baseDir', folder, ...names, ...userVariants.release],
    {
      stdout: sink,
      stderr: sink,
      writeFile: (name, content) => void files.set(name, content),
      ...(readFile && { readFile }),
    },
  );
  if (error)
    throw new SystemError('ERR_CONFIG', `${file} does not compile\n${output.join('').trim()}`);
  try {
    checkModule(String(files.get('kernel.wat')), file);
  } catch (cause) {
    throw new SystemError('ERR_CONFIG', (cause as Error).message, { cause });
  }
  const map = JSON.parse(String(files.get('kernel.wasm.map'))) as SourceMapPayload;
  const userSources = map.sources.filter((source) => !source!.startsWith('~lib'));
  const sources = userSources.map((source) => resolve(folder, source!));
  return { bytes: files.get('kernel.wasm') as Uint8Array, map, sources };
}

const readText = (path: string) => attempt(() => readFileSync(path, 'utf8'));

/**
 * Loads a module built by another compiler, with source lines if it has debug information.
 * @throws ERR_CONFIG with the reason if it cannot be used as a kernel
 */
async function loadCompiled(file: string): Promise<CompiledKernels> {
  const original = readFileSync(file);
  const bytes = await adoptKernels(original, file);
  const folder = dirname(resolve(file));
  const map = buildLineMap(original, bytes, (url) =>
    url.startsWith('data:')
      ? String(Buffer.from(url.slice(url.indexOf(',') + 1), 'base64'))
      : readText(join(folder, url)),
  );
  const sourcesContent = map.sources.map(
    (name, i) =>
      map.sourcesContent?.[i] ??
      (name && (readText(resolve(folder, name)) ?? readText(join(folder, basename(name))))) ??
      '',
  );
  return { bytes, map: { ...map, sourcesContent }, sources: [resolve(file)] };
}

/** Loads the kernels of a source or of a compiled module. @throws ERR_CONFIG */
export const loadKernelFile = async (file: string): Promise<CompiledKernels> =>
  file.endsWith('.wasm') ? loadCompiled(file) : compileCustomKernels(file);
