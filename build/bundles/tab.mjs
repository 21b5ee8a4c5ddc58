// esbuild: the library for browsers, from the same sources as for Node. The conditional `imports` of package.json
// replace the modules that need Node, and src/apps/tab/node replaces Node's built-in modules.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { catalogueNames } from './catalogue.mjs';
import { hoistDynamicImports } from './hoist-imports.mjs';
import { importSource } from './import-source.mjs';
import { recordPackages } from './notices.mjs';
import { pageText } from './page-text.mjs';
import { defineVersion, resolveSource, root } from '../setup.mjs';
import { embedKernels, kernelsPlaceholderPlugin } from './tab-kernels.mjs';

const tab = resolveSource('src/apps/tab');

/** A built-in module: the functions that src/apps/tab/node has, and stubs for all others. */
async function shimBuiltin(name) {
  const path = `./node/${name.replace('/', '-')}.ts`;
  const shim = existsSync(join(tab, path)) ? await importSource(join(tab, path)) : {};
  const lines = Object.keys(await import(`node:${name}`)).map((key) => {
    if (key in shim) return `export { ${key} } from '${path}';`;
    return `const _${key} = /* @__PURE__ */ createNodeOnlyStub('${name}.${key}'); export { _${key} as ${key} };`;
  });
  return `import { createNodeOnlyStub } from './stubs/create.ts';${lines.join('')}`;
}

const builtinsPlugin = {
  name: 'builtins',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^node:/ }, ({ path }) => ({ path: path.slice(5), namespace: 'node' }));
    onLoad({ filter: /.*/, namespace: 'node' }, async ({ path }) => ({
      contents: await shimBuiltin(path),
      resolveDir: tab,
    }));
  },
};

/** Lets esbuild drop unused modules, and the unused exports of dynamically imported ones. */
const treeShakingPlugin = {
  name: 'tree-shaking',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^\..*\.ts$/ }, ({ path, resolveDir }) => ({
      path: join(resolveDir, path),
      sideEffects: false,
    }));
    onLoad({ filter: /\.ts$/, namespace: 'file' }, ({ path }) =>
      hoistDynamicImports(path, (specifier) => !specifier.startsWith('.')),
    );
  },
};

/** One file for browsers, as text. `options` are passed to esbuild. */
async function bundleSingleFile(entry, options, omittedKernels = []) {
  const { outputFiles } = await build({
    ...options,
    entryPoints: [join(tab, entry)],
    write: false,
    bundle: true,
    minify: true,
    platform: 'browser',
    target: 'es2022',
    mainFields: ['module', 'main'],
    inject: [join(tab, 'node/globals.ts')],
    define: {
      ...defineVersion(),
      // Pages without cross-origin isolation lack the name SharedArrayBuffer, and a single thread needs no shared
      // memory.
      SharedArrayBuffer: 'ArrayBuffer',
    },
    legalComments: 'none',
    logLevel: 'warning',
    plugins: [
      pageText,
      catalogueNames,
      builtinsPlugin,
      kernelsPlaceholderPlugin,
      treeShakingPlugin,
      recordPackages,
    ],
  });
  return embedKernels(outputFiles[0].text, omittedKernels);
}

/** Writes the library as one file, which imports nothing. Unlike the page, it reads no file formats. */
export async function bundleTab(outdir) {
  const options = { format: 'esm', conditions: ['no-readers'] };
  const readerKernels = [
    'pairs_route',
    'parse_bags',
    'parse_libsvm',
    'parse_named_ratings',
    'parse_ratings',
  ];
  writeFileSync(join(outdir, 'tab.js'), await bundleSingleFile('index.ts', options, readerKernels));
}

/** Writes the page "drop your table, get a model", one file. It is no part of the package. */
export async function writeTablePage() {
  const outdir = join(root, 'build/page');
  const [worker, { tablePage }] = await Promise.all([
    bundleSingleFile('page/worker.ts', { format: 'iife' }),
    importSource(join(tab, 'page/html.ts'), defineVersion()),
  ]);
  const sample = readFileSync(join(root, 'examples/data/customers.csv'), 'utf8');
  mkdirSync(outdir, { recursive: true });
  writeFileSync(join(outdir, 'index.html'), tablePage({ worker, sample }));
}
