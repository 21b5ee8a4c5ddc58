// Writes names and arguments of the kernels, read from the sources that assembly/index.ts exports: the compiled module
// has no names of arguments. Kernels that are called by name are in separate tables, because a browser bundle keeps
// every kernel that its code names.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { readSignatures } from './signatures.mjs';
import { writeIfChanged } from '../incremental.mjs';
import { root } from '../setup.mjs';

const folder = join(root, 'assembly');

const namedTables = {
  model: 'that models call by name',
  reader: 'that read files',
};

/** Kernels of readers and solvers are called by name, and so are long ones. Those of the engine use `@binding`. */
function chooseTable({ source, parameters }) {
  if (/^(wire\/|parse\/images)/.test(source)) return 'kernel';
  if (source.startsWith('parse/')) return 'reader';
  const isSolver = /^(primal\/|linear\/(lasso|orthant|weights)|models\/(rbf|mixture))/.test(source);
  return isSolver || parameters.length >= 8 ? 'model' : 'kernel';
}

export const listKernels = () =>
  readSignatures((path) => readFileSync(join(folder, `${path}.ts`), 'utf8'));

export function writeKernelArguments() {
  const signatures = listKernels();
  const writeTable = (table, head) => {
    const lines = signatures
      .filter((kernel) => chooseTable(kernel) === table)
      .map(({ name, parameters }) => `  ${name}: [${parameters.map((p) => `'${p}'`).join(', ')}],`);
    const path = join(root, `src/engine/memory/${table}-arguments.ts`);
    writeIfChanged(path, [...head, ...lines, '} as const;\n'].join('\n'));
  };
  for (const [table, purpose] of Object.entries(namedTables)) {
    writeTable(table, [
      `// Names and arguments of the kernels ${purpose}. The build writes this file from assembly/.`,
      `export const ${table}Arguments = {`,
    ]);
  }
  const tables = Object.keys(namedTables);
  writeTable('kernel', [
    '// Names and arguments of the kernels. The build writes this file from assembly/.',
    ...tables.map((table) => `import { ${table}Arguments } from './${table}-arguments.ts';`),
    '\nexport const kernelArguments = {',
    ...tables.map((table) => `  ...${table}Arguments,`),
  ]);
}
