// The esbuild options that all bundles for Node share.
import { catalogueData } from './catalogue.mjs';
import { packagePatches } from './package-patches.mjs';
import { pageText } from './page-text.mjs';
import { defineVersion, resolveSource, root } from '../setup.mjs';

// The bundled CommonJS dependencies (piscina) still ask for `require` and `__dirname`. A bundler that
// makes CommonJS of this again leaves nothing in import.meta, and has a `__filename`. webpack
// keeps only `import.meta.url`, gives `__dirname` a meaning of its own, and takes over an imported `createRequire`.
const banner = [
  "import { fileURLToPath as __fileURLToPath } from 'node:url';",
  "const require = process.getBuiltinModule?.('node:module').createRequire(import.meta.url ?? __filename);",
  'const __folder = import.meta.url && __fileURLToPath(import.meta.url.replace(/[^/]*$/, ""));',
].join('\n');

/** Copies of files for programs that take the library into a bundle of their own. */
export const embedded = './embedded.js';

// The directive 'use strict' counts only at the beginning of a file.
const threadBanner =
  "'use strict'; const __url = require('node:url').pathToFileURL(__filename).href;";

export function createNodeOptions(outdir) {
  return {
    absWorkingDir: root,
    outdir,
    bundle: true,
    platform: 'node',
    target: 'node26',
    sourcemap: true,
    sourcesContent: false,
    // Every thread keeps the text of its bundle in memory. Names stay as they are, for stacks and profiles.
    minifyWhitespace: true,
    lineLimit: 200,
    // If a package has both, ES modules, whose unused parts can be left out.
    mainFields: ['module', 'main'],
    loader: { '.wasm': 'binary' },
    define: defineVersion(),
    // Optional native helper of piscina for `nice` values, which are never set here: left out.
    external: ['@napi-rs/nice', 'esbuild', 'assemblyscript', 'typescript', embedded],
    logLevel: 'warning',
    legalComments: 'none',
    plugins: [pageText, catalogueData, packagePatches],
  };
}

/** For code that runs in the caller's realm. */
export const withNodeGlobals = (options) => ({
  ...options,
  inject: [resolveSource('build/bundles/node-globals.mjs')],
});

export const asEsModule = (options) => ({
  ...options,
  format: 'esm',
  banner: { js: banner },
  define: { ...options.define, __dirname: '__folder' },
});

export const asCommonJs = (options) => ({
  ...options,
  format: 'cjs',
  outExtension: { '.js': '.cjs' },
  banner: { js: threadBanner },
  define: { ...options.define, 'import.meta.url': '__url' },
});
