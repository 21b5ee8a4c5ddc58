// esbuild: the library for browsers. Its sources are those for Node; src/apps/tab has what stands in the place of files,
// threads and functions of Node. What has no stand-in says so when it is called.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, sep } from 'node:path';
import { deflateRawSync } from 'node:zlib';
import { build } from 'esbuild';
import { minifySync } from 'oxc-minify';
import { catalogueWithoutHelp } from './catalogue.mjs';
import { importSource } from './import-source.mjs';
import { importsAtOnce } from './imports-at-once.mjs';
import { pageText } from './page-text.mjs';
import { resolveSource, root } from './setup.mjs';

const sources = join(root, 'src');
const tab = resolveSource('src/apps/tab');

const standIns = new Map(
  Object.entries({
    'src/apps/api/shared-hosts.ts': 'hosts.ts',
    'src/base/package-files.ts': 'kernels.ts',
    'src/engine/runtime/keeping/between-passes.ts': 'keeping.ts',
    'src/engine/runtime/keeping/keeping.ts': 'keeping.ts',
    'src/engine/runtime/keeping/piece-works.ts': 'keeping.ts',
    'src/engine/supervisor/rests.ts': 'keeping.ts',
  }).map(([from, to]) => [resolveSource(from), join(tab, to)]),
);

/** Modules that are imported later, and need Node, or shared memory as the kernels of users do. */
const onlyInNode = [
  'src/data/images',
  'src/data/loader-pool.ts',
  'src/data/open/opener.ts',
  'src/data/open/text-folder.ts',
  'src/data/remote',
  'src/base/files/address.ts',
  'src/engine/supervisor/host.ts',
  'src/engine/supervisor/meters.ts',
  'src/engine/wasm/adopt.ts',
  'src/jobs/checkpoint',
  'src/jobs/cluster.ts',
  'src/jobs/user-program.ts',
  'src/jobs/validation.ts',
  'src/models/core/evaluate-hosts.ts',
  'src/models/core/stream-rows.ts',
  'src/models/store/crew.ts',
  'src/models/store/parts.ts',
  'src/models/store/remote-model.ts',
].map(resolveSource);
const isOnlyInNode = (path) => onlyInNode.some((one) => path === one || path.startsWith(one + sep));

/** Modules that are imported at once, and read or write files. */
const hasFiles = [
  'src/base/files/failure.ts',
  'src/base/files/file.ts',
  'src/base/files/lock.ts',
  'src/data/images/table.ts',
  'src/data/images/thread.ts',
  'src/data/load/idx-samples.ts',
  'src/data/load/mtx-samples.ts',
  'src/data/open/document.ts',
  'src/data/open/pipe.ts',
  'src/models/store/filed-rows.ts',
  'src/models/store/saved.ts',
].map(resolveSource);

/** The functions of a module of the library, each replaced by one that throws. */
function absentModule(path) {
  const text = readFileSync(join(root, path), 'utf8');
  const names = Array.from(
    text.matchAll(/^export (?:async )?(?:function\*?|const) (\w+)/gm),
    ([, name]) => name,
  );
  const all = names.map((name) => `export const ${name} = /* @__PURE__ */ absent('${name}');`);
  return `import { absent } from './absent.ts';${all.join('')}`;
}

/** A module of Node: the functions that src/apps/tab/node has, and all others replaced by functions that throw. */
async function nodeModule(name) {
  const path = join(tab, 'node', `${name.replace('/', '-')}.ts`);
  const own = existsSync(path) ? readFileSync(path, 'utf8') : '';
  const has = new Set(
    Array.from(own.matchAll(/^export (?:const|function) (\w+)/gm), ([, one]) => one),
  );
  const all = Object.keys(await import(`node:${name}`)).filter((one) => one !== 'default');
  const absent = all
    .filter((one) => !has.has(one))
    .map((one) => `export const ${one} = /* @__PURE__ */ absent('${name}.${one}');`);
  const imports = own === '' ? '' : `export * from ${JSON.stringify(path)};`;
  const from = JSON.stringify(join(tab, 'absent.ts'));
  return `import { absent } from ${from};${imports}${absent.join('')}`;
}

/** Kernels for a memory that is not shared: they differ in the flags of the imported memory. */
function unshared(kernels) {
  const memory = Buffer.from('\x03env\x06memory\x02\x03', 'latin1');
  const at = kernels.indexOf(memory);
  if (at < 0) throw new Error('the kernels do not import a shared memory');
  const copy = Buffer.from(kernels);
  copy[at + memory.length - 1] = 1;
  return copy;
}

/** Stands in the code for the kernels until all of it is there. */
const placeOfKernels = '<kernels>';

/** The kernels that the code names, packed: without the others, and without names, which only stacks and the profiler show. */
async function packKernels(code) {
  const { readModule, sectionsOf, withBodies } = await importSource(
    resolveSource('src/engine/wasm/module.ts'),
  );
  const { reachedFrom } = await importSource(resolveSource('src/engine/wasm/sites.ts'));
  const kernels = readFileSync(join(root, 'build/wasm/kernels.release.wasm'));
  const module = readModule(unshared(kernels));
  const words = new Set(code.match(/\w+/g));
  const used = new Set();
  for (const [name, index] of module.exports) {
    if (words.has(name)) reachedFrom(module, module.bodies[index], used);
  }
  const end = 0x0b;
  const emptied = withBodies(module, (body) =>
    used.has(body) ? undefined : { locals: [], code: [0, end] },
  );
  const needed = sectionsOf(emptied).filter(({ id }) => id !== 0);
  const parts = needed.map(({ from, end: last }) => emptied.subarray(from, last));
  const whole = Buffer.concat([emptied.subarray(0, 8), ...parts]);
  return deflateRawSync(whole, { level: 9, memLevel: 6 }).toString('base64');
}

const inBrowsers = {
  name: 'in-browsers',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^node:/ }, ({ path }) => ({ path: path.slice(5), namespace: 'node' }));
    onLoad({ filter: /.*/, namespace: 'node' }, async ({ path }) => ({
      contents: await nodeModule(path),
      resolveDir: tab,
    }));
    onResolve({ filter: /\?packed$/ }, ({ path, resolveDir }) => ({
      path: join(resolveDir, path.replace('?packed', '')),
      namespace: 'packed',
    }));
    onLoad({ filter: /.*/, namespace: 'packed' }, () => ({
      contents: `export const text = '${placeOfKernels}';`,
    }));
    onResolve({ filter: /\.ts$/ }, ({ path, kind, importer }) => {
      const place = join(dirname(importer), path);
      if (standIns.has(place)) return { path: standIns.get(place) };
      if (kind === 'dynamic-import' && isOnlyInNode(place)) {
        return { path: place.slice(root.length), namespace: 'only-in-node' };
      }
      if (hasFiles.includes(place)) {
        return { path: place.slice(root.length), namespace: 'has-files' };
      }
      // Unused imports are left out, and so are modules that nothing else uses.
      return place.startsWith(sources) ? { path: place, sideEffects: false } : undefined;
    });
    onLoad({ filter: /src.[^?]*\.ts$/, namespace: 'file' }, ({ path }) =>
      importsAtOnce(path, isOnlyInNode),
    );
    onLoad({ filter: /.*/, namespace: 'has-files' }, ({ path }) => ({
      contents: absentModule(path),
      resolveDir: tab,
    }));
    onLoad({ filter: /.*/, namespace: 'only-in-node' }, ({ path }) => ({
      contents: `import { absent } from './absent.ts'; absent(${JSON.stringify(path)})();`,
      resolveDir: tab,
    }));
  },
};

const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
const versionIn = { PERPETUUM_VERSION: JSON.stringify(version) };

/** Options of esbuild for code that has the whole library in it and runs in a browser. */
function forBrowsers() {
  return {
    bundle: true,
    minify: true,
    platform: 'browser',
    target: 'es2022',
    mainFields: ['module', 'main'],
    inject: [join(tab, 'node/globals.ts')],
    define: {
      ...versionIn,
      'process.env': '{}',
      // Pages without cross-origin isolation lack the name SharedArrayBuffer, and a single thread needs no shared
      // memory.
      SharedArrayBuffer: 'ArrayBuffer',
    },
    legalComments: 'none',
    logLevel: 'warning',
    plugins: [pageText, catalogueWithoutHelp, inBrowsers],
  };
}

/** One file for browsers, as text. After esbuild another minifier saves 3 % of its compressed size. */
async function oneFile(entry, format) {
  const options = { ...forBrowsers(), entryPoints: [entry], format, write: false };
  const { outputFiles } = await build(options);
  const module = format === 'esm';
  const { code, errors } = minifySync(entry, outputFiles[0].text, {
    module,
    compress: { target: 'es2022' },
    mangle: true,
  });
  if (errors.length > 0) throw new Error(errors[0].message);
  return code.replace(placeOfKernels, await packKernels(code));
}

/** Writes the library as one file, which imports nothing. */
export async function bundleTab(outdir) {
  writeFileSync(join(outdir, 'tab.js'), await oneFile(join(tab, 'index.ts'), 'esm'));
}

/** Writes the page "drop your table, get a model", one file. It is no part of the package. */
export async function writeTablePage() {
  const outdir = join(root, 'build/page');
  const [worker, { tablePage }] = await Promise.all([
    oneFile(join(tab, 'page/worker.ts'), 'iife'),
    importSource(join(tab, 'page/html.ts'), versionIn),
  ]);
  const sample = readFileSync(join(root, 'examples/data/customers.csv'), 'utf8');
  mkdirSync(outdir, { recursive: true });
  writeFileSync(join(outdir, 'index.html'), tablePage({ worker, sample }));
}
