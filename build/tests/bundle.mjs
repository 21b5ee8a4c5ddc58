// Bundles build/test: the command and the actors, with the selected tests and benchmarks and their programs beside them.
//
// The tests of a top-level folder share one bundle, since each would otherwise have its own copy of the library. A
// process still evaluates only one of them: `node build/test/data.test.js data-fuzz`.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { asEsModule, createNodeOptions } from '../bundles/node-options.mjs';
import { bundleCommand, bundleInputs, bundleLibrary, withSeparateFiles } from '../bundles/node.mjs';
import { hashInputs, runStep } from '../incremental.mjs';
import { root } from '../setup.mjs';
import { collectHelpers, findPrograms, readWithHelpers } from './files.mjs';

const outdir = join(root, 'build/test');
const options = createNodeOptions(outdir);

/** A bundle loads the compilers that any of its tests imports, so such tests get their own. */
function nameBundle(test) {
  const importsCompiler = /from '(assemblyscript|esbuild|typescript)\b/.test(
    readWithHelpers([test]),
  );
  return `${importsCompiler ? test.name : test.name.split('-')[0]}.test`;
}

/** Node's arguments that run a bundled test file. */
export const listTestArguments = (test) => [join(outdir, `${nameBundle(test)}.js`), test.name];

/** esbuild: the entry point `tests:BUNDLE` imports the test that the command line names. */
const createEntryPlugin = (tests) => ({
  name: 'test-entries',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^tests:/ }, ({ path }) => ({ path: path.slice(6), namespace: 'tests' }));
    onLoad({ filter: /./, namespace: 'tests' }, (entry) => {
      const loaders = tests
        .filter(({ bundle }) => bundle === entry.path)
        .map(({ name, path }) => `'${name}': () => import('./${path}')`);
      return { contents: `await { ${loaders.join()} }[process.argv[2]]();`, resolveDir: root };
    });
  },
});

/** `tests` and `benchmarks`: from files.mjs. */
export async function bundleTests({ tests = [], benchmarks = [] }) {
  const sourceKey = hashInputs([...bundleInputs, 'build/tests', 'test/package-lock.json']);
  await runStep('test-actors', sourceKey, async () => {
    rmSync(outdir, { recursive: true, force: true });
    await bundleCommand(options);
    return ['build/test'];
  });
  const programs = [...benchmarks, ...findPrograms([...tests, ...benchmarks])];
  const sources = [...tests, ...programs];
  await runStep('tests', hashInputs(collectHelpers(sources), sourceKey), async () => {
    const bundled = tests.map((test) => ({ ...test, bundle: nameBundle(test) }));
    const entryPoints = Object.fromEntries([
      ...bundled.map(({ bundle }) => [bundle, `tests:${bundle}`]),
      ...programs.map(({ name, path }) => [name, path]),
    ]);
    const plugins = [...options.plugins, createEntryPlugin(bundled)];
    await Promise.all([
      build({ ...asEsModule(withSeparateFiles({ ...options, plugins })), entryPoints }),
      readWithHelpers(sources).includes('index.js') && bundleLibrary(options),
    ]);
    return ['index', ...Object.keys(entryPoints)].map((name) => `build/test/${name}.js`);
  });
}
