// Writes assembly/index.ts, the entry of the main module: it exports every kernel in assembly/.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { listSources, writeIfChanged } from '../incremental.mjs';
import { root } from '../setup.mjs';
import { parseFunctions } from './signatures.mjs';

/** Folders that are modules of their own. */
const otherModules = /^assembly\/(bench|distances|pages|profile|tiles)\//;

/** Kernels have names in snake case, and the functions that they share have names in camel case. */
const isKernel = (name) => name.includes('_') || ['cholesky', 'gemm'].includes(name);

export function writeKernelEntry() {
  const sources = listSources('assembly').filter((path) => !otherModules.test(path));
  const lines = sources.flatMap((path) => {
    const source = path.slice('assembly/'.length, -'.ts'.length);
    const functions = parseFunctions(source, readFileSync(join(root, path), 'utf8'));
    const names = functions.map(({ name }) => name).filter(isKernel);
    return names.length > 0 ? `export { ${names.join(', ')} } from './${source}';` : [];
  });
  const head = [
    '// One module with all kernels. A kernel is a plain function of dimensions and byte offsets into the shared memory.',
    '// The module has no state: build/kernels/compile.mjs explains why, and checks it. The build writes this file.',
  ];
  writeIfChanged(join(root, 'assembly/index.ts'), [...head, ...lines, ''].join('\n'));
}
