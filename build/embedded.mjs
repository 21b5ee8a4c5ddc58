// Writes a module with copies of the files that the library reads or runs by name. Bundlers that take the library into a
// program follow imports, and nothing else: see src/base/package-files.ts.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { asCommonJs, embedded } from './node-options.mjs';
import { pack } from './packed.mjs';
import { root } from './setup.mjs';

const roles = ['worker', 'scheduler'];

/**
 * Embedded actors have no files beside them, so they contain everything that they import. They differ only in their last
 * line, and so compress to the size of one.
 */
async function bundleActors(options) {
  const lines = roles.map((role) => `export { serve as ${role} } from './actors/${role}.ts';`);
  const { outputFiles } = await build({
    ...asCommonJs(options),
    stdin: { contents: lines.join('\n'), resolveDir: root },
    minify: true,
    write: false,
  });
  return roles.map((role) => [
    `./${role}-actor.cjs`,
    Buffer.from(`${outputFiles[0].text}module.exports.${role}();`),
  ]);
}

export async function writeEmbedded(options) {
  const { outdir } = options;
  const kernels = ['kernels.release', 'kernels.relaxed', 'frozen.release']
    .map((name) => `../wasm/${name}.wasm`)
    .filter((path) => existsSync(join(outdir, path)));
  const groups = [
    await bundleActors(options),
    kernels.map((path) => [path, readFileSync(join(outdir, path))]),
  ].map((files) => ({
    files: files.map(([path, contents]) => [path, contents.length]),
    packed: pack(Buffer.concat(files.map(([, contents]) => contents))),
  }));
  const text = [
    "import { brotliDecompressSync } from 'node:zlib';",
    `const groups = ${JSON.stringify(groups, null, 1)};`,
    'const groupOf = (path) => groups.find(({ files }) => files.some(([name]) => name === path));',
    'export const has = (path) => groupOf(path) !== undefined;',
    'export function read(path) {',
    '  const group = groupOf(path);',
    '  if (group === undefined) return undefined;',
    "  group.all ??= brotliDecompressSync(Buffer.from(group.packed, 'base64'));",
    '  let start = 0;',
    '  for (const [name, length] of group.files) {',
    '    if (name === path) return group.all.subarray(start, start + length);',
    '    start += length;',
    '  }',
    '}',
  ];
  writeFileSync(join(outdir, embedded), text.join('\n') + '\n');
}
