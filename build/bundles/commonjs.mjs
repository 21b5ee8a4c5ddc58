// The entry points as CommonJS, for loaders that cannot `require` an ES module, such as Jest's. Node and bundlers take the
// ES modules for `require` too (`exports` in package.json), so that a program has one instance of the library.
import { readFileSync, writeFileSync } from 'node:fs';
import { build, transform } from 'esbuild';
import { asCommonJs, withNodeGlobals } from './node-options.mjs';
import { withSeparateFiles } from './node.mjs';

/** `options`: from `createNodeOptions`. */
export const bundleCommonJsLibrary = (options) =>
  build({
    ...withSeparateFiles(asCommonJs(withNodeGlobals(options))),
    entryPoints: ['src/index.ts'],
    sourcemap: false,
  });

/** Converts a browser bundle. `stem`: its path without the extension. */
export async function writeCommonJsCopy(stem) {
  const options = { format: 'cjs', minifyWhitespace: true, banner: "'use strict';" };
  const { code } = await transform(readFileSync(`${stem}.js`, 'utf8'), options);
  writeFileSync(`${stem}.cjs`, code);
}
