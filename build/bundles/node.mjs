// esbuild: the command, the actors and the library. Every entry of one bundle lies flat in one folder, so
// an actor is always `new URL('./worker-actor.cjs', import.meta.url)`, in the package and in tests.
//
// Code that starts with every job shares no files with the rest: a file more costs 1 ms to find, read and link. A
// command, its host process and its actors begin with a small file, which starts slow things (a process, a thread)
// and then loads the code in parts (parts.mjs), with the code that V8 compiled last time. First files of hosts and
// threads are CommonJS, which starts 4 ms sooner than ES modules do. (The loader must be: piscina `require`s it,
// and ending a thread in the middle of a `require` of an ES module aborts the whole process, seen on Node 20.20.)
import { basename, join } from 'node:path';
import { build } from 'esbuild';
import { hoistDynamicImports } from './hoist-imports.mjs';
import { asCommonJs, asEsModule } from './node-options.mjs';
import { buildParts } from './parts.mjs';
import { resolveImport, resolveSource, root } from '../setup.mjs';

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

/** Modules that few programs need, and that are slow to load: they decompress data, or import large modules. */
const lazyModules = [
  'src/data/convert/compression/xz.ts',
  'src/data/convert/compression/zstd.ts',
  'src/data/convert/convert.ts',
  'src/data/convert/tables/arrow.ts',
  'src/data/convert/tables/parquet.ts',
  'src/data/copy/arrow.ts',
  'src/data/copy/parquet.ts',
  'src/data/images/decode.ts',
  'src/data/loader-pool.ts',
  'src/engine/runtime/meter/thread-meter.ts',
  'src/engine/supervisor/meters.ts',
  'src/engine/supervisor/thread-stack.ts',
  'src/jobs/writers/arrow.ts',
  'src/jobs/writers/parquet.ts',
  'src/models/topics/shared/page/html.ts',
  'src/models/explain/page/html.ts',
  'src/models/metrics/page/html.ts',
].map(resolveSource);

/**
 * The library has a class for every model, so it needs most of what the command imports lazily. Each dynamic import
 * would split it into more files, and Node takes 1 ms to link each.
 */
export const eagerLibraryPlugin = {
  name: 'eager-library',
  setup({ onLoad }) {
    const isSource = (specifier) => specifier.startsWith('#') || specifier.endsWith('.ts');
    onLoad({ filter: /\.ts$/, namespace: 'file' }, ({ path }) =>
      hoistDynamicImports(
        path,
        (specifier) => !isSource(specifier) || lazyModules.includes(resolveImport(specifier, path)),
      ),
    );
  },
};

/**
 * Sources that each become a file of their own: CommonJS without `require`, which programs, threads and bundlers can
 * include.
 */
export const shared = [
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

export const library = [
  { in: join(root, 'actors/relay.ts'), out: 'relay-actor' },
  { in: join(root, 'src/index.ts'), out: 'index' },
  // Piscina starts its threads from a file `worker.js` beside its own code.
  { in: join(root, 'node_modules/piscina/dist/worker.js'), out: 'worker' },
];

function buildActor(options, role) {
  const define = { ...options.define, PERPETUUM_ROLE: JSON.stringify(role) };
  const entryPoints = [{ in: threadEntry, out: `${role}-actor` }];
  return build({ ...options, define, entryPoints });
}

/**
 * `common`: esbuild options from `createNodeOptions`. `modules`: ES modules to bundle besides the command. Without
 * modules, the folder has only what the command needs for text tables.
 */
export async function bundleNode(common, modules, modulePlugins = []) {
  const commonJs = asCommonJs(common);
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
      ...asEsModule(withHashes(common)),
      entryPoints: modules,
      splitting: true,
      plugins: [...common.plugins, ...modulePlugins, externalSharedPlugin],
    }),
    build({
      ...common,
      define: { 'import.meta.url': '"file:///"' },
      entryPoints: shared,
      format: 'cjs',
      // Minified names are no loss here: nobody looks for names of other packages in a stack.
      minify: true,
      outExtension: commonJs.outExtension,
    }),
  ]);
}
