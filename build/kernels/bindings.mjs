// Writes src/engine/memory/bindings: what TypeScript needs of each file in assembly/ with `@binding` declarations.
// The compiler evaluates the constants and lays out the classes. Size functions are translated, because memory is
// planned before there are kernels to call, and for sizes beyond 32 bits.
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join, posix } from 'node:path';
import { hashInputs, listFiles, listSources, runStep, writeIfChanged } from '../incremental.mjs';
import { root } from '../setup.mjs';
import { listKernels } from './arguments.mjs';
import { unoptimized } from './compile.mjs';

const folder = 'src/engine/memory/bindings';
const generatorFiles = ['bindings', 'declarations', 'size-functions'].map(
  (name) => `build/kernels/${name}.mjs`,
);

async function generateBindings() {
  const sources = listSources('assembly').filter((path) =>
    readFileSync(join(root, path), 'utf8').includes('@binding'),
  );
  if (sources.length === 0) return [];
  const { translateFiles } = await import('./declarations.mjs');
  const texts = await translateFiles(sources, {
    baseDir: root,
    flags: unoptimized,
    kernels: listKernels(),
  });
  const paths = sources.map((source, i) => {
    const path = source.replace('assembly', folder);
    mkdirSync(join(root, posix.dirname(path)), { recursive: true });
    writeIfChanged(join(root, path), `// The build writes this file from ${source}.\n${texts[i]}`);
    return path;
  });
  for (const path of listFiles(folder)) if (!paths.includes(path)) rmSync(join(root, path));
  return paths;
}

export const writeBindings = () =>
  runStep('bindings', hashInputs(['assembly', ...generatorFiles]), generateBindings);
