// Writes embedded.js: copies of the kernels and of the threads' code, for programs that bundle the library. Bundlers
// follow imports, and copy no other files. src/base/package-files.ts reads it.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliCompressSync, constants } from 'node:zlib';
import { build } from 'esbuild';
import { root } from '../setup.mjs';
import { asCommonJs, embedded } from './node-options.mjs';

const kernels = [
  'kernels.release',
  'kernels.relaxed',
  'kernels.debug',
  'tiles.release',
  'tiles.relaxed',
];

/** Higher qualities take many times longer. */
const params = { [constants.BROTLI_PARAM_QUALITY]: 5 };

/** An embedded thread has no files beside it, so it contains all that it imports. A bundle runs on one host. */
async function bundleThreads(options) {
  const lines = ['worker', 'scheduler'].map(
    (role) => `export { serve as ${role} } from './actors/${role}.ts';`,
  );
  const { outputFiles } = await build({
    ...asCommonJs(options),
    stdin: { contents: lines.join('\n'), resolveDir: root },
    sourcemap: false,
    write: false,
  });
  return outputFiles[0].contents;
}

/** `options`: from `createNodeOptions`. */
export async function writeEmbedded(options) {
  const files = [
    { path: './threads.cjs', bytes: await bundleThreads(options) },
    ...kernels
      .map((name) => `../wasm/${name}.wasm`)
      .map((path) => ({ path, bytes: readFileSync(join(options.outdir, path)) })),
  ];
  const lines = files.map(
    ({ path, bytes }) =>
      `  '${path}': '${brotliCompressSync(bytes, { params }).toString('base64')}',\n`,
  );
  writeFileSync(join(options.outdir, embedded), `export const files = {\n${lines.join('')}};\n`);
}
