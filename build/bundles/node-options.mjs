// The esbuild options that all bundles for Node share.
import { readFileSync } from 'node:fs';
import { catalogueData } from './catalogue.mjs';
import { pageText } from './page-text.mjs';
import { defineVersion, root } from '../setup.mjs';

// The bundled CommonJS dependencies (piscina) still ask for `require` and `__dirname`. A bundler that
// makes CommonJS of this again leaves nothing in import.meta, and has a `__filename`.
const banner = [
  "import { createRequire as __createRequire } from 'node:module';",
  'const require = __createRequire(import.meta.url ?? __filename);',
  'const __dirname = import.meta.dirname;',
].join('\n');

/** Copies of files for programs that take the library into a bundle of their own. */
export const embedded = './embedded.js';

// The directive 'use strict' counts only at the beginning of a file.
const threadBanner =
  "'use strict'; const __url = require('node:url').pathToFileURL(__filename).href;";

/** Reduces hyparquet-compressors to LZ4, the only codec that src/data/convert/tables/parquet-pages.ts takes from it. */
const onlyLz4Plugin = {
  name: 'only-lz4',
  setup({ onLoad }) {
    onLoad({ filter: /hyparquet-compressors.src.index\.js$/ }, () => ({
      contents: "export * from './lz4.js';",
    }));
  },
};

/**
 * Corrects hyparquet's DELTA_BINARY_PACKED decoder. DuckDB writes the first value of a UINT32 page as an unsigned number,
 * whose zigzag code has 33 bits. hyparquet reads that many only for the deltas.
 */
const parquetDeltaPlugin = {
  name: 'parquet-delta',
  setup({ onLoad }) {
    onLoad({ filter: /hyparquet.src.delta\.js$/ }, ({ path }) => {
      const source = readFileSync(path, 'utf8');
      const contents = source.replace('value = readZigZag(', 'value = readZigZagInt33(');
      if (contents === source) throw new Error(`${path} has changed: review parquetDeltaPlugin`);
      return { contents };
    });
  },
};

export function createNodeOptions(outdir) {
  return {
    absWorkingDir: root,
    outdir,
    bundle: true,
    platform: 'node',
    target: 'node20',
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
    plugins: [pageText, catalogueData, onlyLz4Plugin, parquetDeltaPlugin],
  };
}

export const asEsModule = (options) => ({ ...options, format: 'esm', banner: { js: banner } });

export const asCommonJs = (options) => ({
  ...options,
  format: 'cjs',
  outExtension: { '.js': '.cjs' },
  banner: { js: threadBanner },
  define: { ...options.define, 'import.meta.url': '__url' },
});
