// esbuild: `import { text } from './client.ts?page'` is that file as a text that goes into an HTML page: with its
// imports, minified, for browsers.
import { build } from 'esbuild';
import { dirname, relative, resolve } from 'node:path';
import { root } from '../setup.mjs';
import { recordPackages } from './notices.mjs';

async function bundlePage(path) {
  const { outputFiles } = await build({
    entryPoints: [path],
    bundle: true,
    minify: true,
    write: false,
    outdir: '.',
    platform: 'browser',
    format: 'iife',
    target: 'es2022',
    legalComments: 'none',
    plugins: [recordPackages],
  });
  return { contents: `export const text = ${JSON.stringify(outputFiles[0].text.trim())};` };
}

/** Several bundles contain the same pages. */
const pages = new Map();

export const pageText = {
  name: 'page-text',
  setup({ onResolve, onLoad }) {
    // A module's path appears in the bundle, so it is relative.
    onResolve({ filter: /\?page$/ }, ({ path, importer }) => ({
      path: relative(root, resolve(dirname(importer), path.replace(/\?page$/, ''))),
      namespace: 'page-text',
    }));
    onLoad({ filter: /.*/, namespace: 'page-text' }, ({ path }) => {
      if (!pages.has(path)) pages.set(path, bundlePage(resolve(root, path)));
      return pages.get(path);
    });
  },
};
