// Writes src/models/programs.ts, by which threads find the built-in programs: all that the files of src/models export.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { hashInputs, listFiles, runStep, writeIfChanged } from '../incremental.mjs';
import { root } from '../setup.mjs';
import { writeTraits } from './catalogue.mjs';
import { importSource } from './import-source.mjs';

const folder = 'src/models/';
const definesProgram = /\.(program|\w+Program)\(|\bdefine(?!Model)[A-Z]/;

/** esbuild: a module whose exports are the modules at `paths`, by their index. */
const exportModules = (paths) => ({
  name: 'all-modules',
  setup({ onLoad }) {
    const lines = paths.map((path, i) => `export * as m${i} from './${path}';`);
    onLoad({ filter: /[\\/]models[\\/]programs\.ts$/ }, () => ({ contents: lines.join('\n') }));
  },
});

const isProgram = (value) => typeof value?.name === 'string' && typeof value.push === 'function';

async function writePrograms() {
  const target = join(root, folder, 'programs.ts');
  const paths = listFiles('src/models')
    .filter((path) => path.endsWith('.ts'))
    .filter((path) => definesProgram.test(readFileSync(join(root, path), 'utf8')))
    .map((path) => path.slice(folder.length));
  const modules = await importSource(target, {}, [exportModules(paths)]);
  const entries = paths.flatMap((path, i) =>
    Object.entries(modules[`m${i}`])
      .filter(([, value]) => isProgram(value))
      .map(([key, { name, needsThreads }]) => {
        // Browsers have no threads, so their bundle does without such a program.
        const specifier = needsThreads ? `#node-lazy/models/${path.slice(0, -3)}` : `./${path}`;
        return `  '${name}': async () => (await import('${specifier}')).${key},`;
      }),
  );
  const lines = [
    '// The built-in programs by name, for plans. Each thread loads only the code of the programs that it runs.',
    '// The build writes this file from the exports of src/models.',
    "import type { AnyProgram } from '../engine/program/program.ts';\n",
    'const loaders: Readonly<Record<string, () => Promise<AnyProgram>>> = {',
    ...entries,
    '};\n',
    'export async function findProgram(name: string): Promise<AnyProgram | undefined> {',
    '  return Object.hasOwn(loaders, name) ? loaders[name]?.() : undefined;',
    '}\n',
  ];
  writeIfChanged(target, lines.join('\n'));
}

/** Writes the source files that list the models' programs and traits. Every bundle needs them first. */
export const writeModelTables = () =>
  runStep('model-tables', hashInputs(['src/models', 'build/bundles']), async () => {
    await Promise.all([writeTraits(), writePrograms()]);
    return ['src/models/traits/by-model.ts', 'src/models/programs.ts'];
  });
