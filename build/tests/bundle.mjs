// Bundles build/test: the command and the actors, with the selected tests and benchmarks and their programs beside them.
//
// The tests of a top-level folder share one bundle, since each would otherwise have its own copy of the library. A
// process still evaluates only one of them: `node build/test/run-test.cjs data-fuzz`. It loads the bundle with V8's code
// cache, because parsing megabytes takes longer than most unit tests.
import { rmSync, writeFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { join } from 'node:path';
import { build } from 'esbuild';
import { bundleCommonJsLibrary } from '../bundles/commonjs.mjs';
import { asCommonJs, asEsModule, createNodeOptions } from '../bundles/node-options.mjs';
import {
  bundleCommand,
  bundleInputs,
  bundleLibrary,
  withSeparateFiles,
  wrapScript,
} from '../bundles/node.mjs';
import { hashInputs, runStep } from '../incremental.mjs';
import { root } from '../setup.mjs';
import { collectHelpers, findPrograms, readWithHelpers } from './files.mjs';
import { leanFlags, measuresResources } from './lean-flags.mjs';

const outdir = join(root, 'build/test');

/** Such a test is an ES module of its own: a bundle would load the compilers that any of its tests imports. */
const importsCompiler = (test) =>
  /from '(assemblyscript|esbuild|typescript)\b/.test(readWithHelpers([test]));

const nameBundle = ({ name }) => `${name.split('-')[0]}.test`;

/** Node's arguments that run a bundled test file. */
export const listTestArguments = (test) => [
  join(outdir, importsCompiler(test) ? `${test.name}.test.js` : 'run-test.cjs'),
  test.name,
];

export const listLeanFlags = (test) =>
  importsCompiler(test) || measuresResources(test.name, readWithHelpers([test])) ? [] : leanFlags;

async function bundleLoader(options) {
  await build({ ...asCommonJs(options), entryPoints: ['build/tests/run-bundle.mjs'] });
  const code = "require('./run-bundle.cjs').runBundle(`${process.argv[2].split('-')[0]}.test`);";
  writeFileSync(join(outdir, 'run-test.cjs'), code);
}

/** Programs that contain the whole command line. Tests start them hundreds of times, so they use the cache too. */
const isCommandLine = ({ path }) => /^test\/programs\/.*-cli\.ts$/.test(path);

function writeStarter({ name }) {
  const code = `import loader from './run-bundle.cjs'; await loader.runBundle('${name}.test');`;
  writeFileSync(join(outdir, `${name}.js`), code);
}

/** esbuild: replaces imports of Node's modules, which a script cannot have. A test then loads only those that it needs. */
const builtinsPlugin = {
  name: 'builtins',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^(node:.*|\w+)$/ }, ({ path, kind, namespace }) => {
      if (kind !== 'import-statement' || !isBuiltin(path)) return undefined;
      return { path, namespace: namespace === 'builtin' ? 'builtin-object' : 'builtin' };
    });
    // Without this module in between, each importer would copy all exports.
    onLoad({ filter: /./, namespace: 'builtin' }, ({ path }) => ({
      contents: `export * from '${path}'; export { default } from '${path}';`,
    }));
    onLoad({ filter: /./, namespace: 'builtin-object' }, ({ path }) => ({
      contents: `module.exports = process.getBuiltinModule('${path}');`,
    }));
  },
};

/** esbuild: the entry point `tests:BUNDLE` imports the test that the command line names. */
const createEntryPlugin = (tests) => ({
  name: 'test-entries',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^tests:/ }, ({ path }) => ({ path: path.slice(6), namespace: 'tests' }));
    onLoad({ filter: /./, namespace: 'tests' }, (entry) => {
      const loaders = tests
        .filter((test) => nameBundle(test) === entry.path)
        .map(({ name, path }) => `'${name}': () => import('./${path}')`);
      return { contents: `await { ${loaders.join()} }[process.argv[2]]();`, resolveDir: root };
    });
  },
});

/** What a script lacks of `import.meta`, apart from its URL. */
const importMeta = {
  define: { 'import.meta.dirname': '__dirname', 'import.meta.resolve': '__resolve' },
  code: `const __resolve = (name) => require('node:url').pathToFileURL(require('node:module').createRequire(__url).resolve(name)).href;`,
};

/** Writes scripts for `runBundle`. They are ES modules inside an async function, since tests have top-level `await`. */
async function bundleScripts(options, entryPoints, tests) {
  const plugins = [...options.plugins, builtinsPlugin, createEntryPlugin(tests)];
  const { banner, define } = asCommonJs(options);
  const { outputFiles } = await build({
    ...withSeparateFiles({ ...options, plugins }),
    entryPoints,
    format: 'esm',
    define: { ...define, ...importMeta.define },
    banner: { js: `${banner.js} ${importMeta.code} module.exports = (async () => {` },
    footer: { js: '})();' },
    write: false,
  });
  for (const file of outputFiles) {
    writeFileSync(file.path, file.path.endsWith('.map') ? file.contents : wrapScript(file.text));
  }
}

/** `tests` and `benchmarks`: from files.mjs. `probes`: from probes.mjs, in a recorded run. */
export async function bundleTests({ tests = [], benchmarks = [], probes }) {
  const options = probes?.addTo(createNodeOptions(outdir)) ?? createNodeOptions(outdir);
  const inputs = [...bundleInputs, 'build/tests', 'test/package-lock.json'];
  const sourceKey = hashInputs(inputs, probes !== undefined);
  await runStep('test-actors', sourceKey, async () => {
    rmSync(outdir, { recursive: true, force: true });
    await Promise.all([bundleCommand(options), bundleLoader(options)]);
    return ['build/test'];
  });
  const programs = [...benchmarks, ...findPrograms([...tests, ...benchmarks])];
  const sources = [...tests, ...programs];
  await runStep('tests', hashInputs(collectHelpers(sources), sourceKey), async () => {
    const alone = tests.filter(importsCompiler);
    const shared = tests.filter((test) => !alone.includes(test));
    const commandLines = programs.filter(isCommandLine);
    const toTestEntry = ({ name, path }) => [`${name}.test`, path];
    const scripts = Object.fromEntries([
      ...shared.map(nameBundle).map((name) => [name, `tests:${name}`]),
      ...commandLines.map(toTestEntry),
    ]);
    const modules = Object.fromEntries([
      ...alone.map(toTestEntry),
      ...programs.filter((one) => !isCommandLine(one)).map(({ name, path }) => [name, path]),
    ]);
    commandLines.forEach(writeStarter);
    await Promise.all([
      bundleScripts(options, scripts, shared),
      build({ ...asEsModule(withSeparateFiles(options)), entryPoints: modules }),
      readWithHelpers(sources).includes('index.js') && bundleLibrary(options),
    ]);
    const names = [
      ...Object.keys({ ...scripts, ...modules }),
      ...commandLines.map(({ name }) => name),
    ];
    return ['index', ...names].map((name) => `build/test/${name}.js`);
  });
}

/** Puts probes into the package's bundles for Node. The next build of the package replaces them. */
export async function probePackage(probes) {
  const options = probes.addTo(createNodeOptions(join(root, 'build/dist')));
  await Promise.all(
    [bundleCommand, bundleLibrary, bundleCommonJsLibrary].map((one) => one(options)),
  );
}
