// Bundles the package.
//
//   build/dist       the command, the library and the actors, with their dependencies, so that installing the package
//                    installs nothing else; anywhere*.js and tab.js are for browsers
//   build/examples   the examples as JavaScript, for users without TypeScript
import { existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { writeArchives } from './embedded.mjs';
import { bundleNode, eagerLibraryPlugin, library, shared } from './node.mjs';
import { createNodeOptions } from './node-options.mjs';
import { recordPackages, writeNotices } from './notices.mjs';
import { root } from '../setup.mjs';
import { shortenLocalNames } from './shorten-locals.mjs';
import { bundleTab, writeTablePage } from './tab.mjs';

const dist = join(root, 'build/dist');

/** Entry points that predict rows without Node, by the name of the file. */
const anywhere = {
  anywhere: 'src/models/anywhere/index.ts',
  'anywhere-nets': 'src/models/anywhere/nets.ts',
  'anywhere-tables': 'src/models/anywhere/tables.ts',
};

/** Lists the sources in a folder, recursively; `data/fuzz.test.ts` becomes `data-fuzz.test.js`. */
export function listEntries(folder, suffix) {
  if (!existsSync(join(root, folder))) return [];
  return readdirSync(join(root, folder), { recursive: true })
    .filter((name) => name.endsWith(suffix) && !name.includes('node_modules'))
    .map((name) => ({
      in: join(root, folder, name),
      out: name.replace(/\.ts$/, '').replaceAll(/[\\/]/g, '-'),
    }));
}

export const listExamples = () =>
  listEntries('examples', '.ts').filter(({ out }) => !out.endsWith('.kernel'));

/** Writes each entry point as one small file, which a page can load as it is. */
const bundleAnywhere = () =>
  build({
    entryPoints: Object.entries(anywhere).map(([out, path]) => ({ in: join(root, path), out })),
    outdir: dist,
    bundle: true,
    minify: true,
    format: 'esm',
    platform: 'browser',
    target: 'es2022',
    logLevel: 'warning',
  });

/** Writes the examples as JavaScript. */
async function writeExamples() {
  const outdir = join(root, 'build/examples');
  rmSync(outdir, { recursive: true, force: true });
  await build({ outdir, entryPoints: listExamples(), format: 'esm' });
}

/** Bundles the command alone, as fast as possible: for the first training in a clone. */
export function bundleCliOnly() {
  rmSync(dist, { recursive: true, force: true });
  return bundleNode(createNodeOptions(dist), []);
}

/** `quality`: of the compression (packed.mjs). */
export async function bundleProgram(quality) {
  rmSync(dist, { recursive: true, force: true });
  const options = createNodeOptions(dist);
  options.plugins.push(recordPackages);
  await bundleNode({ ...options, sourcemap: true }, library, [eagerLibraryPlugin]);
  // The shared files are minified already. Another pass would drop the list from which Node learns their exports.
  const isShared = (name) => shared.some(({ out }) => name === `${out}.cjs`);
  const scripts = readdirSync(dist).filter((name) => /\.c?js$/.test(name) && !isShared(name));
  await Promise.all(scripts.map((name) => shortenLocalNames(join(dist, name))));
  await Promise.all([
    writeArchives(options, quality),
    bundleAnywhere(),
    bundleTab(dist),
    writeTablePage(),
  ]);
  // Node can also `require` ES modules, but TypeScript needs a file of the caller's kind.
  for (const name of ['index', 'tab', ...Object.keys(anywhere)]) {
    const text = `module.exports = require('./${name}.js');\n`;
    writeFileSync(join(dist, `${name}.cjs`), text);
  }
  writeNotices(join(dist, 'THIRD-PARTY.txt'));
  await writeExamples();
}
