// The entry points as CommonJS, for loaders that cannot `require` an ES module, such as Jest's. Node and bundlers take the
// ES modules for `require` too (`exports` in package.json), so that a program has one instance of the library.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { build, transform } from 'esbuild';
import { asCommonJs } from './node-options.mjs';
import { withSeparateFiles } from './node.mjs';

/**
 * Jest runs a module in a realm of its own, where Node's errors and the arrays in messages from threads are no instances of
 * the global classes. This makes `instanceof` accept the built-in classes of both realms.
 */
function acceptMainRealm(code) {
  const builtIn =
    /\binstanceof\s+((?:Range|Type|Syntax)?Error|Date|Map|Set|ArrayBuffer|\w+\dArray)\b/g;
  const names = new Set(Array.from(code.matchAll(builtIn), ([, name]) => name));
  const classes = [...names].map(
    (name) =>
      `const __${name} = __either(${name}, require('node:vm').runInThisContext('${name}'));`,
  );
  return [
    "'use strict';",
    'const __either = (a, b) => ({ [Symbol.hasInstance]: (value) => value instanceof a || value instanceof b });',
    ...classes,
    code.replace(builtIn, 'instanceof __$1'),
  ].join('\n');
}

/** `options`: from `createNodeOptions`. */
export async function bundleCommonJsLibrary(options) {
  const { outputFiles } = await build({
    ...withSeparateFiles(asCommonJs(options)),
    entryPoints: ['src/index.ts'],
    sourcemap: false,
    write: false,
  });
  mkdirSync(options.outdir, { recursive: true });
  writeFileSync(outputFiles[0].path, acceptMainRealm(outputFiles[0].text));
}

/** Converts a browser bundle. `stem`: its path without the extension. */
export async function writeCommonJsCopy(stem) {
  const options = { format: 'cjs', minifyWhitespace: true, banner: "'use strict';" };
  const { code } = await transform(readFileSync(`${stem}.js`, 'utf8'), options);
  writeFileSync(`${stem}.cjs`, code);
}
