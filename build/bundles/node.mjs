// Bundles the command, the actors and the library for Node. All files lie in one folder, so an actor is always
// `new URL('./worker-actor.cjs', import.meta.url)`, in the package and in tests.
//
//   cli.js, host-actor.cjs, …  ──▶  program.cjs  ─┬─▶  codecs.cjs, …   loaded by the few jobs that need them
//   worker-actor.cjs, …        ──▶  threads.cjs  ─┘
//   index.js                        the library
//
// A process or thread begins with a small file, which starts slow things (a process, a thread) and then loads one script
// with V8's code cache (src/base/code-cache.ts). The small files of hosts and threads are CommonJS, which starts sooner
// than ES modules do.
import { createHash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import { build } from 'esbuild';
import { resolveImport, resolveSource } from '../setup.mjs';
import { asCommonJs, asEsModule, withNodeGlobals } from './node-options.mjs';

/** What the bundles are made from, apart from the kernels that some of them embed. */
export const bundleInputs = [
  'src',
  'actors',
  'build/bundles',
  'build/setup.mjs',
  'build/kernels/compile.mjs',
  'build/wasm/distances.release.wasm',
  'build/wasm/pages.release.wasm',
  'package.json',
  'package-lock.json',
  'tsconfig.json',
];

const awsPackages = { in: resolveSource('src/data/remote/aws-packages.ts'), out: 'aws-packages' };

/** The package has this file twice, and none of our code is in it. Jest runs it too, and has no `import()`. */
const bundleAwsPackages = (options) =>
  build({
    ...options,
    entryPoints: [awsPackages],
    minify: true,
    supported: { 'dynamic-import': false },
  });

/** Sources with a file of their own. They have copies of what they import, so they must share no state or classes. */
const separate = [
  // Large packages, which every thread would otherwise keep in memory.
  'src/data/images/codecs.ts',
  'src/data/convert/encoding/decoders.ts',
  'src/data/convert/tables/arrow-packages.ts',
  'src/data/convert/tables/parquet-packages.ts',
  'src/jobs/writers/writer-packages.ts',
  // The profiler recognizes its own frames by their file.
  'src/engine/runtime/meter/thread-meter.ts',
].map((path) => ({ in: resolveSource(path), out: basename(path, '.ts') }));

const separateFilesPlugin = {
  name: 'separate-files',
  setup({ onResolve, onLoad }) {
    const entries = [...separate, awsPackages];
    const filter = new RegExp(`/(${entries.map(({ out }) => out).join('|')})\\.ts$`);
    onResolve({ filter }, ({ path, importer }) => {
      const match = entries.find((entry) => entry.in === resolveImport(path, importer));
      return match && { path: match.out, namespace: 'separate' };
    });
    onLoad({ filter: /./, namespace: 'separate' }, ({ path }) => ({
      contents: `module.exports = require('./${path}.cjs');`,
    }));
    onResolve({ filter: /./, namespace: 'separate' }, ({ path }) => ({ path, external: true }));
  },
};

export const withSeparateFiles = (options) => ({
  ...options,
  plugins: [...options.plugins, separateFilesPlugin],
});

/** Puts CommonJS code into the form that src/base/code-cache.ts loads. Its lines keep their numbers. */
export function wrapScript(code) {
  const body = code
    // V8 stores pure ASCII in half the memory. esbuild leaves other characters only in regular expressions.
    .replace(/[\x80-\uffff]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
    // A script from the code cache cannot import, so its loader does. Strings that begin with `import(` stay, and so
    // does `import('`, since esbuild writes code with double quotes. It continues a long string anywhere, after a backslash.
    .replace(/(?<!["'`.$\w]|\\\n)import\((?!'|\\\n)/g, '__import(');
  const script = `(function(module,require,__filename,__dirname,__import){${body}})`;
  return `${script}\n// ${createHash('sha256').update(script).digest('hex').slice(0, 16)}\n`;
}

async function bundleScripts(options) {
  const { outputFiles } = await build({
    ...withSeparateFiles(asCommonJs(options)),
    entryPoints: ['actors/program.ts', 'actors/threads.ts'],
    write: false,
  });
  mkdirSync(options.outdir, { recursive: true });
  for (const file of outputFiles) {
    writeFileSync(file.path, file.path.endsWith('.map') ? file.contents : wrapScript(file.text));
  }
}

const bundleThreadEntry = (options, role) =>
  build({
    ...asCommonJs({ ...options, define: { ...options.define, PERPETUUM_ROLE: `"${role}"` } }),
    entryPoints: [{ in: 'actors/thread.ts', out: `${role}-actor` }],
  });

const actors = ['host', 'lane', 'loader', 'profiler'].map((name) => ({
  in: `actors/${name}.ts`,
  out: `${name}-actor`,
}));

const modules = [
  { in: 'src/apps/cli/main.ts', out: 'cli' },
  { in: 'actors/relay.ts', out: 'relay-actor' },
  // Piscina starts its threads from a file `worker.js` beside its own code.
  { in: 'node_modules/piscina/dist/worker.js', out: 'worker' },
];

/** Bundles the command and the actors. `options`: from `createNodeOptions`. */
export const bundleCommand = (options) =>
  Promise.all([
    bundleScripts(options),
    build({ ...asEsModule(options), entryPoints: modules }),
    build({ ...asCommonJs(options), entryPoints: actors }),
    build({ ...asCommonJs(withNodeGlobals(options)), entryPoints: separate }),
    bundleAwsPackages(asCommonJs(withNodeGlobals(options))),
    ...['worker', 'scheduler', 'mailbox'].map((role) => bundleThreadEntry(options, role)),
  ]);

/** Tells bundlers to leave the imports of a user's files to Node. esbuild would drop such comments from the source. */
const markRuntimeImports = (code) =>
  code.replace(/\bawait import\((?!\s*["'`])/g, '$&/* webpackIgnore: true */ /* @vite-ignore */');

/** esbuild: the library imports the AWS SDK from a module beside it, so that only users of buckets parse it. */
const awsModulePlugin = {
  name: 'aws-module',
  setup({ onResolve }) {
    onResolve({ filter: /^\.\/aws-packages\.ts$/ }, () => ({
      path: './aws-packages.js',
      external: true,
    }));
  },
};

/** Bundles the library as an ES module. It contains the other separate files, since bundlers would not follow a `require`. */
export async function bundleLibrary(options) {
  await bundleAwsPackages(asEsModule(withNodeGlobals(options)));
  const { outputFiles } = await build({
    ...asEsModule(withNodeGlobals({ ...options, plugins: [...options.plugins, awsModulePlugin] })),
    entryPoints: ['src/index.ts'],
    write: false,
  });
  mkdirSync(options.outdir, { recursive: true });
  for (const { path, text, contents } of outputFiles) {
    writeFileSync(path, path.endsWith('.map') ? contents : markRuntimeImports(text));
  }
}
