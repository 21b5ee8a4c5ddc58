// Bundles the package.
//
//   build/dist       the command, the library and the actors, with their dependencies, so that installing the package
//                    installs nothing else; anywhere*.js and tab.js are for browsers
//   build/examples   the examples as JavaScript, for users without TypeScript
//   build/page       the page that trains on a dropped table
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { hashInputs, listFiles, runStep } from '../incremental.mjs';
import { root } from '../setup.mjs';
import { bundleCommonJsLibrary, writeCommonJsCopy } from './commonjs.mjs';
import { writeEmbedded } from './embedded.mjs';
import { writeExamples } from './examples.mjs';
import { createNodeOptions } from './node-options.mjs';
import { bundleCommand, bundleInputs, bundleLibrary } from './node.mjs';
import { recordPackages, writeNotices } from './notices.mjs';
import { bundleTab, writeTablePage } from './tab.mjs';

const dist = join(root, 'build/dist');

/** Entry points that predict rows without Node, by the name of the file. */
const anywhere = {
  anywhere: 'src/models/anywhere/index.ts',
  'anywhere-nets': 'src/models/anywhere/nets.ts',
  'anywhere-tables': 'src/models/anywhere/tables.ts',
};

/** Writes each entry point as one small file, which a page can load as it is. */
const bundleAnywhere = () =>
  build({
    absWorkingDir: root,
    entryPoints: anywhere,
    outdir: dist,
    bundle: true,
    minify: true,
    format: 'esm',
    platform: 'browser',
    target: 'es2022',
    logLevel: 'warning',
  });

/** Bundles the command alone, for the first training in a clone. */
export const bundleCommandOnly = () => bundleCommand(createNodeOptions(dist));

export function bundlePackage() {
  const kernels = listFiles('build/wasm').filter((path) => path.endsWith('.wasm'));
  return runStep('dist', hashInputs([...bundleInputs, ...kernels, 'examples']), async () => {
    const outputs = ['build/dist', 'build/examples', 'build/page'];
    for (const path of outputs) rmSync(join(root, path), { recursive: true, force: true });
    const options = createNodeOptions(dist);
    const recording = { ...options, plugins: [...options.plugins, recordPackages] };
    await Promise.all([
      bundleCommand(recording),
      bundleLibrary(recording),
      bundleCommonJsLibrary(options),
      writeEmbedded(options),
      bundleAnywhere(),
      bundleTab(dist),
      writeTablePage(),
      writeExamples(),
    ]);
    await Promise.all(
      ['tab', ...Object.keys(anywhere)].map((name) => writeCommonJsCopy(join(dist, name))),
    );
    writeNotices(join(dist, 'THIRD-PARTY.txt'));
    return outputs;
  });
}
