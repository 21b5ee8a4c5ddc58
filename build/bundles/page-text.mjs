// esbuild: `import { text } from './client.ts?page'` is that file as a text that goes into an HTML page: with its
// imports, minified, for browsers. Pages are compressed in code that only Node runs.
import { build } from 'esbuild';
import { dirname, resolve } from 'node:path';
import { recordPackages } from './notices.mjs';
import { pack } from './packed.mjs';

const plain = (text) => `export const text = ${JSON.stringify(text)};`;

const packed = (text) =>
  [
    "import { brotliDecompressSync } from 'node:zlib';",
    `const packed = Buffer.from('${pack(Buffer.from(text))}', 'base64');`,
    'export const text = brotliDecompressSync(packed).toString();',
  ].join('\n');

const createPlugin = (toModule) => ({
  name: 'page-text',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /\?page$/ }, ({ path, importer }) => ({
      path: resolve(dirname(importer), path.replace(/\?page$/, '')),
      namespace: 'page-text',
    }));
    onLoad({ filter: /.*/, namespace: 'page-text' }, async ({ path }) => {
      const { outputFiles, metafile } = await build({
        entryPoints: [path],
        bundle: true,
        minify: true,
        write: false,
        metafile: true,
        outdir: '.',
        platform: 'browser',
        format: 'iife',
        target: 'es2022',
        legalComments: 'none',
        plugins: [recordPackages],
      });
      return {
        contents: toModule(outputFiles[0].text.trim()),
        watchFiles: Object.keys(metafile.inputs).map((name) => resolve(name)),
      };
    });
  },
});

export const pageText = createPlugin(plain);
export const packedPageText = createPlugin(packed);
