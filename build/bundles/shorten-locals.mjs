// Shortens the local names in bundled files. Top-level functions and classes keep theirs, which stack traces show.
import { readFileSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import { transform } from 'esbuild';

/**
 * esbuild renames nothing that a direct `eval` can see. This puts one at the end of the top level, where the source map is
 * linked, and one into each class that refers to itself, which esbuild has named `_Name`.
 */
const protectNames = (code) =>
  code
    .replace(/^\/\/# sourceMappingURL=.*/m, 'eval();')
    .replaceAll(/\bclass _\w+[^{]*\{/g, '$&static{eval()}');
const markers = /static\{\s*eval\(\s*\)\}|\beval\(\s*\);/g;

/** Rewrites a file and its source map. */
export async function shortenLocalNames(path) {
  const sourceMap = `data:application/json;base64,${readFileSync(`${path}.map`, 'base64')}`;
  const { code, map } = await transform(
    `${protectNames(readFileSync(path, 'utf8'))}\n//# sourceMappingURL=${sourceMap}`,
    {
      minifyIdentifiers: true,
      minifyWhitespace: true,
      lineLimit: 200,
      sourcemap: true,
      sourcesContent: false,
    },
  );
  const link = `//# sourceMappingURL=${basename(path)}.map`;
  writeFileSync(path, `${code.replace(markers, '')}${link}\n`);
  writeFileSync(`${path}.map`, map);
}
