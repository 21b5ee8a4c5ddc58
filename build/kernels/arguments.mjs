// Writes names and arguments of the kernels, read from the sources that assembly/index.ts exports: the compiled module
// has no names of arguments. Kernels that are called by name have files of their own: those of readers, and those of models.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { readSignatures } from './signatures.mjs';
import { writeIfChanged } from '../incremental.mjs';
import { root } from '../setup.mjs';

const folder = join(root, 'assembly');
const isReader = (source) => source.startsWith('parse/') && source !== 'parse/images';
/** Models name the arguments of long calls: of solvers, and of other kernels with many arguments. */
const isNamed = (source, count) =>
  /^(primal\/|linear\/(lasso|orthant|weights)|models\/rbf)/.test(source) ||
  (!/^(wire|parse|nets)\//.test(source) && count >= 8);

function writeTable(file, lines) {
  const path = join(root, 'src/engine/memory', file);
  writeIfChanged(path, [...lines, '} as const;\n'].join('\n'));
}

export function writeKernelArguments() {
  const signatures = readSignatures((path) => readFileSync(join(folder, `${path}.ts`), 'utf8'));
  const kernels = signatures.map(({ source, name, parameters }) => {
    const names = parameters.map((parameter) => `'${parameter}'`);
    const of = isReader(source) ? 'readers' : isNamed(source, names.length) ? 'models' : 'others';
    return { of, line: `  ${name}: [${names.join(', ')}],` };
  });
  const listLines = (table) => kernels.flatMap(({ of, line }) => (of === table ? [line] : []));
  writeTable('reader-arguments.ts', [
    '// Names and arguments of the kernels that read files. The build writes this file from assembly/parse/.',
    'export const readerArguments = {',
    ...listLines('readers'),
  ]);
  writeTable('model-arguments.ts', [
    '// Names and arguments of the kernels that models call by name. The build writes this file from assembly/.',
    'export const modelArguments = {',
    ...listLines('models'),
  ]);
  writeTable('kernel-arguments.ts', [
    '// Names and arguments of the kernels. The build writes this file from assembly/.',
    "import { modelArguments } from './model-arguments.ts';",
    "import { readerArguments } from './reader-arguments.ts';\n",
    'export const kernelArguments = {',
    '  ...readerArguments,',
    '  ...modelArguments,',
    ...listLines('others'),
  ]);
}
