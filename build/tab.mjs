// esbuild: the library for browsers. It has the same sources as for Node; src/apps/tab has stand-ins for Node's files,
// threads and functions. Anything without a stand-in throws when it is called.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, sep } from 'node:path';
import { deflateRawSync } from 'node:zlib';
import { build } from 'esbuild';
import { minifySync } from 'oxc-minify';
import { catalogueWithoutHelp } from './catalogue.mjs';
import { recordPackages } from './notices.mjs';
import { importSource } from './import-source.mjs';
import { hoistDynamicImports } from './imports-at-once.mjs';
import { pageText } from './page-text.mjs';
import { resolveSource, root } from './setup.mjs';

const sources = join(root, 'src');
const tab = resolveSource('src/apps/tab');

const standIns = new Map(
  Object.entries({
    'src/apps/api/shared-hosts.ts': 'hosts.ts',
    'src/base/package-files.ts': 'kernels.ts',
    'src/engine/runtime/checkpoint/between-passes.ts': 'keeping.ts',
    'src/engine/runtime/checkpoint/checkpointer.ts': 'keeping.ts',
    'src/engine/runtime/checkpoint/piece-tasks.ts': 'keeping.ts',
    'src/engine/supervisor/checkpoint-barrier.ts': 'keeping.ts',
  }).map(([from, to]) => [resolveSource(from), join(tab, to)]),
);

/** Dynamically imported modules that need Node, or shared memory as custom kernels do. */
const nodeOnlyModules = [
  'src/apps/api/matrix-spill.ts',
  'src/data/images',
  'src/data/loader-pool.ts',
  'src/data/convert/convert.ts',
  'src/data/convert/text-folder.ts',
  'src/data/remote',
  'src/base/files/address.ts',
  'src/engine/supervisor/host.ts',
  'src/engine/supervisor/meters.ts',
  'src/engine/wasm/adopt.ts',
  'src/jobs/checkpoint',
  'src/jobs/cluster.ts',
  'src/jobs/rebalance',
  'src/jobs/memory/library.ts',
  'src/jobs/user-program.ts',
  'src/jobs/validation.ts',
  'src/models/core/evaluate-hosts.ts',
  'src/models/linear/solvers/migrate.ts',
  'src/models/store/host-group.ts',
  'src/models/store/parts.ts',
  'src/models/store/private-copy.ts',
  'src/models/store/remote-model.ts',
].map(resolveSource);
const isNodeOnly = (path) =>
  nodeOnlyModules.some((item) => path === item || path.startsWith(item + sep));

/** Statically imported modules that read or write files, or talk to other hosts. */
const fileModules = [
  'src/base/files/failure.ts',
  'src/base/files/atomic-file.ts',
  'src/base/files/lock.ts',
  'src/data/images/table.ts',
  'src/data/images/thread.ts',
  'src/data/load/distinct-values.ts',
  'src/data/load/idx-samples.ts',
  'src/data/load/mtx-samples.ts',
  'src/data/load/probe-parts.ts',
  'src/data/load/sparse-probes.ts',
  'src/data/parse/part-fields.ts',
  'src/data/table/unused-columns.ts',
  'src/data/convert/document.ts',
  'src/data/convert/pipe.ts',
  'src/jobs/search/checkpoint.ts',
  'src/engine/collectives/compression.ts',
  'src/engine/dataset/spill/file.ts',
  'src/engine/parameter-server/wire/deltas.ts',
  'src/engine/parameter-server/wire/slots.ts',
  'src/engine/memory/public-kernels.ts',
  'src/models/core/parallel/reduce-scatter.ts',
  'src/models/nets/replica.ts',
  'src/models/nets/spill.ts',
  'src/models/store/on-disk-rows.ts',
  'src/models/store/saved.ts',
].map(resolveSource);

/** Readers of file formats. The page needs them; the library gets its rows, ratings and texts from a program. */
const fileReaders = {
  modules: [
    'src/data/convert/align-parts.ts',
    'src/data/convert/part-files.ts',
    'src/data/convert/tables/far-array.ts',
    'src/data/corpus/bags.ts',
    'src/data/parse/typed-ratings.ts',
    'src/data/probe/corpus.ts',
    'src/data/probe/layout.ts',
    'src/data/probe/libsvm.ts',
    'src/data/probe/mtx.ts',
    'src/data/probe/ratings.ts',
  ].map(resolveSource),
  kernels: ['parse_bags', 'parse_libsvm', 'parse_named_ratings', 'parse_ratings'],
};

/** The functions of a module of the library, each replaced by one that throws. */
function stubModule(path) {
  const text = readFileSync(join(root, path), 'utf8');
  const names = Array.from(
    text.matchAll(/^export (?:async )?(?:function\*?|const) (\w+)/gm),
    ([, name]) => name,
  );
  const all = names.map(
    (name) => `export const ${name} = /* @__PURE__ */ createNodeOnlyStub('${name}');`,
  );
  return `import { createNodeOnlyStub } from './absent.ts';${all.join('')}`;
}

/** A module of Node: the functions that src/apps/tab/node has, and all others replaced by functions that throw. */
async function shimNodeModule(name) {
  const path = join(tab, 'node', `${name.replace('/', '-')}.ts`);
  const shim = existsSync(path) ? readFileSync(path, 'utf8') : '';
  const provided = new Set(
    Array.from(shim.matchAll(/^export (?:const|function) (\w+)/gm), ([, item]) => item),
  );
  const all = Object.keys(await import(`node:${name}`)).filter((item) => item !== 'default');
  const absent = all
    .filter((item) => !provided.has(item))
    .map((item) => `export const ${item} = /* @__PURE__ */ createNodeOnlyStub('${name}.${item}');`);
  const imports = shim === '' ? '' : `export * from ${JSON.stringify(path)};`;
  const from = JSON.stringify(join(tab, 'absent.ts'));
  return `import { createNodeOnlyStub } from ${from};${imports}${absent.join('')}`;
}

/** Kernels for a memory that is not shared: they differ in the flags of the imported memory. */
function unshareMemory(kernels) {
  const memory = Buffer.from('\x03env\x06memory\x02\x03', 'latin1');
  const at = kernels.indexOf(memory);
  if (at < 0) throw new Error('the kernels do not import a shared memory');
  const copy = Buffer.from(kernels);
  copy[at + memory.length - 1] = 1;
  return copy;
}

/** Stands for the kernels until the rest of the code is bundled. */
const kernelsPlaceholder = '<kernels>';

/**
 * Packs the kernels that the code refers to. Strips the other kernels, and the names, which only stacks and the
 * profiler show.
 */
async function packKernels(code, omitted) {
  const { readModule, readSections, replaceBodies } = await importSource(
    resolveSource('src/engine/wasm/module.ts'),
  );
  const { findReachable } = await importSource(resolveSource('src/engine/wasm/sites.ts'));
  const kernels = readFileSync(join(root, 'build/wasm/kernels.release.wasm'));
  const module = readModule(unshareMemory(kernels));
  const words = new Set(code.match(/\w+/g));
  const used = new Set();
  for (const [name, index] of module.exports) {
    if (words.has(name) && !omitted.includes(name))
      findReachable(module, module.bodies[index], used);
  }
  const end = 0x0b;
  const emptied = replaceBodies(module, (body) =>
    used.has(body) ? undefined : { locals: [], code: [0, end] },
  );
  const needed = readSections(emptied).filter(({ id }) => id !== 0);
  const parts = needed.map(({ from, end: last }) => emptied.subarray(from, last));
  const stripped = Buffer.concat([emptied.subarray(0, 8), ...parts]);
  return deflateRawSync(stripped, { level: 9, memLevel: 6 }).toString('base64');
}

const createBrowserPlugin = (omitted) => ({
  name: 'in-browsers',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^node:/ }, ({ path }) => ({ path: path.slice(5), namespace: 'node' }));
    onLoad({ filter: /.*/, namespace: 'node' }, async ({ path }) => ({
      contents: await shimNodeModule(path),
      resolveDir: tab,
    }));
    onResolve({ filter: /\?packed$/ }, ({ path, resolveDir }) => ({
      path: join(resolveDir, path.replace('?packed', '')),
      namespace: 'packed',
    }));
    onLoad({ filter: /.*/, namespace: 'packed' }, () => ({
      contents: `export const text = '${kernelsPlaceholder}';`,
    }));
    onResolve({ filter: /\.ts$/ }, ({ path, kind, importer }) => {
      const resolved = join(dirname(importer), path);
      if (standIns.has(resolved)) return { path: standIns.get(resolved) };
      if (kind === 'dynamic-import' && isNodeOnly(resolved)) {
        return { path: resolved.slice(root.length), namespace: 'only-in-node' };
      }
      if (fileModules.includes(resolved) || omitted.includes(resolved)) {
        return { path: resolved.slice(root.length), namespace: 'has-files' };
      }
      // Unused imports are left out, and so are modules that nothing else uses.
      return resolved.startsWith(sources) ? { path: resolved, sideEffects: false } : undefined;
    });
    onLoad({ filter: /src.[^?]*\.ts$/, namespace: 'file' }, ({ path }) =>
      hoistDynamicImports(path, isNodeOnly),
    );
    onLoad({ filter: /.*/, namespace: 'has-files' }, ({ path }) => ({
      contents: stubModule(path),
      resolveDir: tab,
    }));
    onLoad({ filter: /.*/, namespace: 'only-in-node' }, ({ path }) => ({
      contents: `import { createNodeOnlyStub } from './absent.ts'; createNodeOnlyStub(${JSON.stringify(path)})();`,
      resolveDir: tab,
    }));
  },
});

const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
const versionDefine = { PERPETUUM_VERSION: JSON.stringify(version) };

/** Options of esbuild for code that has the whole library in it and runs in a browser. */
function browserOptions(omitted) {
  return {
    bundle: true,
    minify: true,
    platform: 'browser',
    target: 'es2022',
    mainFields: ['module', 'main'],
    inject: [join(tab, 'node/globals.ts')],
    define: {
      ...versionDefine,
      'process.env': '{}',
      // Pages without cross-origin isolation lack the name SharedArrayBuffer, and a single thread needs no shared
      // memory.
      SharedArrayBuffer: 'ArrayBuffer',
    },
    legalComments: 'none',
    logLevel: 'warning',
    plugins: [pageText, catalogueWithoutHelp, createBrowserPlugin(omitted), recordPackages],
  };
}

/** One file for browsers, as text. After esbuild another minifier saves 3 % of its compressed size. */
async function bundleSingleFile(entry, format, omitted = { modules: [], kernels: [] }) {
  const options = {
    ...browserOptions(omitted.modules),
    entryPoints: [entry],
    format,
    write: false,
  };
  const { outputFiles } = await build(options);
  const module = format === 'esm';
  const { code, errors } = minifySync(entry, outputFiles[0].text, {
    module,
    compress: { target: 'es2022' },
    mangle: true,
  });
  if (errors.length > 0) throw new Error(errors[0].message);
  return code.replace(kernelsPlaceholder, await packKernels(code, omitted.kernels));
}

/** Writes the library as one file, which imports nothing. */
export async function bundleTab(outdir) {
  writeFileSync(
    join(outdir, 'tab.js'),
    await bundleSingleFile(join(tab, 'index.ts'), 'esm', fileReaders),
  );
}

/** Writes the page "drop your table, get a model", one file. It is no part of the package. */
export async function writeTablePage() {
  const outdir = join(root, 'build/page');
  const [worker, { tablePage }] = await Promise.all([
    bundleSingleFile(join(tab, 'page/worker.ts'), 'iife'),
    importSource(join(tab, 'page/html.ts'), versionDefine),
  ]);
  const sample = readFileSync(join(root, 'examples/data/customers.csv'), 'utf8');
  mkdirSync(outdir, { recursive: true });
  writeFileSync(join(outdir, 'index.html'), tablePage({ worker, sample }));
}
