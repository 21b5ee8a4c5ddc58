// esbuild: TypeScript to the files that run. Every entry of one bundle lies flat in one folder, so
// an actor is always `new URL('./worker-actor.cjs', import.meta.url)`, in the package and in tests.
//
//   build/dist   the published package: command line, library, actors; dependencies bundled in,
//                so installing it installs nothing else; anywhere.js, anywhere-tables.js and tab.js are for browsers
//   build/examples   the examples as JavaScript, for users without TypeScript
//   build/test   the same sources with the tests as further entries
//
// Code that starts with every job shares no files with the rest: a file more costs 1 ms to find, read and link. A
// command, its host process and its actors begin with a small file, which starts slow things (a process, a thread)
// and then loads the code in parts (parts.mjs), with the code that V8 compiled last time. First files of hosts and
// threads are CommonJS, which starts 4 ms sooner than ES modules do. (The loader must be: piscina `require`s it,
// and ending a thread in the middle of a `require` of an ES module aborts the whole process, seen on Node 20.20.)
import { build } from 'esbuild';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { minify } from 'terser';
import { catalogueData } from './catalogue.mjs';
import { hoistDynamicImports } from './imports-at-once.mjs';
import { recordPackages, writeNotices } from './notices.mjs';
import { compress, pack, packedWasm } from './packed.mjs';
import { packedPageText } from './page-text.mjs';
import { buildParts } from './parts.mjs';
import { resolveSource, root, setupTests } from './setup.mjs';
import { shortNames } from './short-names.mjs';
import { bundleTab, writeTablePage } from './tab.mjs';

// The bundled CommonJS dependencies (piscina) still ask for `require` and `__dirname`. A bundler that
// makes CommonJS of this again leaves nothing in import.meta, and has a `__filename`.
const banner = [
  "import { createRequire as __createRequire } from 'node:module';",
  'const require = __createRequire(import.meta.url ?? __filename);',
  'const __dirname = import.meta.dirname;',
].join('\n');

/** Entry points that predict rows without Node, by the name of the file. */
const anywhere = {
  anywhere: 'src/models/anywhere/index.ts',
  'anywhere-nets': 'src/models/anywhere/nets.ts',
  'anywhere-tables': 'src/models/anywhere/tables.ts',
};

/** Copies of files for programs that take the library into a bundle of their own. */
const embedded = './embedded.js';

// The directive 'use strict' counts only at the beginning of a file.
const threadBanner =
  "'use strict'; const __url = require('node:url').pathToFileURL(__filename).href;";

const command = { in: join(root, 'src/apps/cli/main.ts'), out: 'cli' };
const program = {
  in: join(root, 'actors/program.ts'),
  out: 'program',
  // Small jobs run in the command's own process, most of them on tables.
  usual: [
    'src/jobs/launcher/host-process.ts',
    'src/jobs/run-job.ts',
    'src/jobs/inline-host.ts',
    'src/data/table/csv.ts',
    'actors/host-job.ts',
  ],
  seldom: ['src/apps/cli/commands/model-page.ts', 'src/models/interop/onnx/read/model.ts'],
};
[...program.usual, ...program.seldom].forEach(resolveSource);
const threads = { in: join(root, 'actors/threads.ts'), out: 'threads' };
const roles = ['worker', 'scheduler', 'mailbox'];
/** The first file of each role's thread. */
const threadEntry = join(root, 'actors/thread.ts');

/** Modules that few runs need. They stay separate files in the library, too. */
const lazyModules = [
  'src/data/convert/convert.ts',
  'src/data/convert/tables/arrow.ts',
  'src/data/convert/tables/parquet.ts',
  'src/data/images/decode.ts',
  'src/data/loader-pool.ts',
  'src/engine/runtime/meter/thread-meter.ts',
  'src/engine/supervisor/meters.ts',
  'src/models/topics/shared/page/html.ts',
  'src/models/explain/page/html.ts',
  'src/models/metrics/page/html.ts',
].map(resolveSource);

/**
 * The library has a class for every model and reads all formats, so it always needs the modules that the command
 * imports lazily. Each dynamic import would split it into more files, and Node takes 1 ms to link each.
 */
const eagerLibraryPlugin = {
  name: 'library-at-once',
  setup({ onLoad }) {
    const importers = [
      'src/models/registry.ts',
      'src/data/load-samples.ts',
      'src/jobs/input.ts',
      'src/jobs/train.ts',
      'src/jobs/saved-model.ts',
    ].map(resolveSource);
    onLoad({ filter: /\.ts$/ }, ({ path }) =>
      importers.includes(path)
        ? hoistDynamicImports(path, (module) => lazyModules.includes(module))
        : undefined,
    );
  },
};

/** Reduces hyparquet-compressors to LZ4, the only codec that src/data/convert/tables/parquet-pages.ts takes from it. */
const onlyLz4Plugin = {
  name: 'only-lz4',
  setup({ onLoad }) {
    onLoad({ filter: /hyparquet-compressors.src.index\.js$/ }, () => ({
      contents: "export * from './lz4.js';",
    }));
  },
};

/**
 * Corrects hyparquet's DELTA_BINARY_PACKED decoder. DuckDB writes the first value of a UINT32 page as an unsigned number,
 * whose zigzag code has 33 bits. hyparquet reads that many only for the deltas.
 */
const parquetDeltaPlugin = {
  name: 'parquet-delta',
  setup({ onLoad }) {
    onLoad({ filter: /hyparquet.src.delta\.js$/ }, ({ path }) => {
      const source = readFileSync(path, 'utf8');
      const contents = source.replace('value = readZigZag(', 'value = readZigZagInt33(');
      if (contents === source) throw new Error(`${path} has changed: review parquetDeltaPlugin`);
      return { contents };
    });
  },
};

/**
 * Sources that each become a file of their own: CommonJS without `require`, which programs, threads and bundlers can
 * include.
 */
const shared = [
  'src/data/images/codecs.ts',
  'src/data/convert/tables/arrow-packages.ts',
  'src/data/convert/tables/parquet-packages.ts',
  'src/jobs/writers/writer-packages.ts',
].map((path) => ({ in: join(root, path), out: basename(path, '.ts') }));

const externalSharedPlugin = {
  name: 'stays-shared',
  setup({ onResolve }) {
    onResolve({ filter: /\.ts$/ }, ({ kind, path, resolveDir }) => {
      if (kind !== 'import-statement') return undefined;
      const match = shared.find((entry) => entry.in === join(resolveDir, path));
      return match && { path: `./${match.out}.cjs`, external: true };
    });
  },
};

const entries = ['host', 'lane', 'loader', 'profiler'].map((role) => ({
  in: join(root, `actors/${role}.ts`),
  out: `${role}-actor`,
}));

const library = [
  { in: join(root, 'actors/relay.ts'), out: 'relay-actor' },
  { in: join(root, 'src/index.ts'), out: 'index' },
  // Piscina starts its threads from a file `worker.js` beside its own code.
  { in: join(root, 'node_modules/piscina/dist/worker.js'), out: 'worker' },
];

/** Lists the sources in a folder, recursively; `data/fuzz.test.ts` becomes `data-fuzz.test.js`. */
function listEntries(folder, suffix) {
  if (!existsSync(join(root, folder))) return [];
  return readdirSync(join(root, folder), { recursive: true })
    .filter((name) => name.endsWith(suffix) && !name.includes('node_modules'))
    .map((name) => ({
      in: join(root, folder, name),
      out: name.replace(/\.ts$/, '').replaceAll(/[\\/]/g, '-'),
    }));
}

const outExtension = { '.js': '.cjs' };

function nodeOptions(outdir, extraPlugins = []) {
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  return {
    outdir,
    bundle: true,
    platform: 'node',
    target: 'node20',
    sourcesContent: false,
    // Every thread parses its bundle again.
    minifyWhitespace: true,
    minifySyntax: true,
    lineLimit: 200,
    // If a package has both, ES modules, whose unused parts can be left out.
    mainFields: ['module', 'main'],
    define: { PERPETUUM_VERSION: JSON.stringify(version) },
    // Optional native helper of piscina for `nice` values, which are never set here: left out.
    external: ['@napi-rs/nice', 'esbuild', 'assemblyscript', 'typescript', embedded],
    logLevel: 'warning',
    legalComments: 'none',
    plugins: [
      packedPageText,
      catalogueData,
      packedWasm,
      onlyLz4Plugin,
      parquetDeltaPlugin,
      ...extraPlugins,
    ],
  };
}

/**
 * `modules`: ES modules to bundle besides the command. Without modules, the folder has only what the command needs for
 * text tables: no source maps, and no copies for bundlers. `extraPlugins` apply to this folder only.
 */
async function bundle(outdir, modules, extraPlugins = []) {
  rmSync(outdir, { recursive: true, force: true });
  const common = { ...nodeOptions(outdir, extraPlugins), sourcemap: modules.length > 0 };
  const commonJs = {
    ...common,
    format: 'cjs',
    outExtension,
    banner: { js: threadBanner },
    define: { ...common.define, 'import.meta.url': '__url' },
  };
  const partOptions = { ...commonJs, plugins: [...common.plugins, externalSharedPlugin] };
  const [programHash, threadsHash] = await buildParts(partOptions, [program, threads]);
  const withHashes = (options) => ({
    ...options,
    define: {
      ...options.define,
      PERPETUUM_PROGRAM: JSON.stringify(programHash),
      PERPETUUM_THREADS: JSON.stringify(threadsHash),
    },
  });
  await Promise.all([
    build({ ...withHashes(common), entryPoints: [command], format: 'esm' }),
    build({ ...withHashes(commonJs), entryPoints: entries }),
    ...roles.map((role) => buildActor(withHashes(commonJs), role)),
  ]);
  if (modules.length === 0) return;
  await Promise.all([
    build({
      ...withHashes(common),
      entryPoints: modules,
      splitting: true,
      format: 'esm',
      banner: { js: banner },
      plugins: [eagerLibraryPlugin, ...common.plugins, externalSharedPlugin],
    }),
    build({
      ...common,
      define: { 'import.meta.url': '"file:///"' },
      entryPoints: shared,
      format: 'cjs',
      // Minified names are no loss here: nobody looks for names of other packages in a stack.
      minify: true,
      outExtension,
    }),
  ]);
  // In a bundle of another program, actors have no files beside them: these versions contain all that they import
  // later.
  const entryPoints = roles.slice(0, 2).map((role) => {
    return { in: join(root, `actors/${role}.ts`), out: `${role}-actor` };
  });
  const footer = { js: 'module.exports.serve();' };
  const standalone = await build({
    ...commonJs,
    entryPoints,
    footer,
    sourcemap: false,
    write: false,
  });
  writeEmbedded(outdir, standalone.outputFiles);
}

function buildActor(options, role) {
  const define = { ...options.define, PERPETUUM_ROLE: JSON.stringify(role) };
  const entryPoints = [{ in: threadEntry, out: `${role}-actor` }];
  return build({ ...options, define, entryPoints });
}

/**
 * A module with copies of the files that the library reads or runs by name. Bundlers that take the
 * library into a program follow imports, and nothing else: see src/base/package-files.ts.
 */
function writeEmbedded(outdir, threads) {
  const kernels = ['kernels.release', 'kernels.relaxed', 'frozen.release']
    .map((name) => `../wasm/${name}.wasm`)
    .filter((path) => existsSync(join(outdir, path)));
  const groups = [
    threads.map(({ path, contents }) => [`./${basename(path)}`, contents]),
    kernels.map((path) => [path, readFileSync(join(outdir, path))]),
  ].map((files) => ({
    files: files.map(([path, contents]) => [path, contents.length]),
    packed: pack(Buffer.concat(files.map(([, contents]) => contents))),
  }));
  const text = [
    "import { brotliDecompressSync } from 'node:zlib';",
    `const groups = ${JSON.stringify(groups, null, 1)};`,
    'const groupOf = (path) => groups.find(({ files }) => files.some(([name]) => name === path));',
    'export const has = (path) => groupOf(path) !== undefined;',
    'export function read(path) {',
    '  const group = groupOf(path);',
    '  if (group === undefined) return undefined;',
    "  group.all ??= brotliDecompressSync(Buffer.from(group.packed, 'base64'));",
    '  let start = 0;',
    '  for (const [name, length] of group.files) {',
    '    if (name === path) return group.all.subarray(start, start + length);',
    '    start += length;',
    '  }',
    '}',
  ];
  writeFileSync(join(outdir, embedded), text.join('\n') + '\n');
}

/**
 * Writes each entry point for browsers as one small file, which a page can load as it is: terser saves a twentieth of
 * what esbuild leaves.
 */
async function bundleAnywhere(outdir) {
  const { outputFiles } = await build({
    entryPoints: Object.entries(anywhere).map(([out, path]) => ({ in: join(root, path), out })),
    outdir,
    bundle: true,
    minifySyntax: true,
    format: 'esm',
    platform: 'browser',
    target: 'es2022',
    logLevel: 'warning',
    write: false,
  });
  for (const { path, text } of outputFiles) {
    const { code } = await minify(text, {
      module: true,
      ecma: 2022,
      compress: { passes: 5, hoist_funs: true, unsafe_arrows: true },
      format: { ascii_only: true },
    });
    writeFileSync(path, code);
  }
}

/** Writes the examples as JavaScript. */
async function writeExamples() {
  const outdir = join(root, 'build/examples');
  rmSync(outdir, { recursive: true, force: true });
  const entryPoints = listEntries('examples', '.ts').filter(({ out }) => !out.endsWith('.kernel'));
  await build({ outdir, entryPoints, format: 'esm' });
}

/** Compresses the kernels that only `train --check` and custom programs need. */
function packRareKernels() {
  for (const name of ['kernels.debug', 'frozen.release']) {
    const path = join(root, `build/wasm/${name}.wasm`);
    if (existsSync(path)) writeFileSync(`${path}.br`, compress(readFileSync(path)));
  }
}

/** Bundles the command alone, as fast as possible: for the first training in a clone. */
export const bundleCliOnly = () => bundle(join(root, 'build/dist'), []);

export async function bundleProgram() {
  packRareKernels();
  await bundle(join(root, 'build/dist'), library, [shortNames, recordPackages]);
  await bundleAnywhere(join(root, 'build/dist'));
  await Promise.all([bundleTab(join(root, 'build/dist')), writeTablePage()]);
  // Node can also `require` ES modules, but TypeScript needs a file of the caller's kind.
  for (const name of ['index', 'tab', ...Object.keys(anywhere)]) {
    const text = `module.exports = require('./${name}.js');\n`;
    writeFileSync(join(root, `build/dist/${name}.cjs`), text);
  }
  writeNotices(join(root, 'build/dist/THIRD-PARTY.txt'));
  await writeExamples();
}

/** `isSelected` filters tests by file name. */
export async function bundleTests(isSelected = () => true) {
  setupTests();
  const testEntries = [
    ...library,
    ...listEntries('test', '.test.ts').filter(({ out }) => isSelected(`${out}.js`)),
    ...listEntries('test/programs', '.ts'),
    ...listEntries('bench', '.bench.ts'),
    ...listEntries('bench/programs', '.ts'),
    ...listEntries('examples', '.ts').filter(({ out }) => !out.endsWith('.kernel')),
  ];
  await bundle(join(root, 'build/test'), testEntries);
}

/** Names of the test files, such as `data-fuzz`. */
export const listTests = () =>
  listEntries('test', '.test.ts').map(({ out }) => out.replace(/\.test$/, ''));

/** Code that starts a thread, a process or a test program names a file beside itself, or the folder of such files. */
const siblingPattern = /\.cjs\b|["`]\.\/(\$\{|[\w-]+\.js)|build\/test/;
/** Tests name the built package by its files, or import it by its name. */
const packagePattern = /\bdist\b|build\/(page|examples)|perpetuum\.mjs|from \\?['"]perpetuum/;

/**
 * Bundles each test as one file, which takes a fraction of a second. Returns what else the tests need: the `actors`
 * of `bundleTests`, and the `program` of `bundleProgram`.
 */
export async function bundleUnitTests(isSelected) {
  const { outputFiles, metafile } = await build({
    ...nodeOptions(join(root, 'build/test')),
    entryPoints: listEntries('test', '.test.ts').filter(({ out }) => isSelected(`${out}.js`)),
    format: 'esm',
    banner: { js: banner },
    sourcemap: true,
    metafile: true,
    write: false,
  });
  const program = Object.keys(metafile.inputs)
    .filter((path) => /^test\/(?!.*node_modules)/.test(path))
    .some((path) => packagePattern.test(readFileSync(join(root, path), 'utf8')));
  const actors = outputFiles.some(
    ({ path, text }) => path.endsWith('.js') && siblingPattern.test(text),
  );
  mkdirSync(join(root, 'build/test'), { recursive: true });
  for (const { path, contents } of outputFiles) writeFileSync(path, contents);
  return { program, actors };
}
