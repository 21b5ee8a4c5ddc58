// Writes the archives that src/base/package-archive.ts reads. The package ships them instead of their files (see
// `files` in package.json); a clone has both, and uses the files.
//
//   code.archive        the code of processes and threads (parts.mjs)
//   kernel-archive.js   the kernels
//   embedded.js         threads and kernels for programs that bundle the library: bundlers follow imports, and nothing else
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { asCommonJs, embedded } from './node-options.mjs';
import { compress } from './packed.mjs';
import { root } from '../setup.mjs';

/** `files`: pairs of a name and its contents. */
function createArchive(files, quality) {
  const index = JSON.stringify(files.map(([name, contents]) => [name, contents.length]));
  const contents = Buffer.concat(files.map(([, bytes]) => bytes));
  return Buffer.concat([Buffer.from(`${index}\n`), compress(contents, quality)]);
}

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

/** `options`: those of esbuild for the folder. `quality`: of the compression (packed.mjs). */
export async function writeArchives(options, quality) {
  const { outdir } = options;
  const read = (path) => [path, readFileSync(join(outdir, path))];
  const toLiteral = (files) => `'${createArchive(files, quality).toString('base64')}'`;
  const code = readdirSync(outdir).filter((name) => /^(part|program|threads)\b.*\.cjs$/.test(name));
  writeFileSync(join(outdir, 'code.archive'), createArchive(code.map(read), quality));
  // An installation from git builds only some variants.
  const kernels = ['kernels.release', 'kernels.relaxed', 'frozen.release', 'kernels.debug']
    .map((name) => `../wasm/${name}.wasm`)
    .filter((path) => existsSync(join(outdir, path)));
  writeFileSync(
    join(outdir, 'kernel-archive.js'),
    `export default ${toLiteral(kernels.map(read))};\n`,
  );
  const actors = toLiteral(await bundleActors(options));
  const text = `import kernels from './kernel-archive.js';\nexport const archives = [kernels, ${actors}];\n`;
  writeFileSync(join(outdir, embedded), text);
}
