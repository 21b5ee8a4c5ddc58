// Bundles build/test: the sources of the package, with the tests and benchmarks as further entries.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { writeArchives } from '../bundles/embedded.mjs';
import { bundleNode, library } from '../bundles/node.mjs';
import { listEntries, listExamples } from '../bundles/dist.mjs';
import { asEsModule, createNodeOptions } from '../bundles/node-options.mjs';
import { root, setupTests } from '../setup.mjs';

const outdir = join(root, 'build/test');

/** `isSelected` filters tests by file name. */
export async function bundleTests(isSelected = () => true) {
  setupTests();
  const testEntries = [
    ...library,
    ...listEntries('test', '.test.ts').filter(({ out }) => isSelected(`${out}.js`)),
    ...listEntries('test/programs', '.ts'),
    ...listEntries('bench', '.bench.ts'),
    ...listEntries('bench/programs', '.ts'),
    ...listExamples(),
  ];
  rmSync(outdir, { recursive: true, force: true });
  const options = createNodeOptions(outdir);
  await bundleNode({ ...options, sourcemap: true }, testEntries);
  await writeArchives(options);
}

/** Names of the test files, such as `data-fuzz`. */
export const listTests = () =>
  listEntries('test', '.test.ts').map(({ out }) => out.replace(/\.test$/, ''));

/** Code that starts a thread, a process or a test program names a file beside itself, or the folder of such files. */
const siblingPattern = /\.cjs\b|["`]\.\/(\$\{|[\w-]+\.js)|build\/test/;
/** Tests name the built package by its files, or import it by its name. */
const packagePattern = /\bdist\b|build\/(page|examples)|perpetuum\.mjs|from \\?['"]perpetuum/;

/**
 * Bundles each test as one file, which takes a fraction of a second. Returns what else the tests need: the `actors`
 * of `bundleTests`, and the `program` of `bundleProgram`.
 */
export async function bundleUnitTests(isSelected) {
  const { outputFiles, metafile } = await build({
    ...asEsModule(createNodeOptions(outdir)),
    entryPoints: listEntries('test', '.test.ts').filter(({ out }) => isSelected(`${out}.js`)),
    sourcemap: true,
    metafile: true,
    write: false,
  });
  const program = Object.keys(metafile.inputs)
    .filter((path) => /^test\/(?!.*node_modules)/.test(path))
    .some((path) => packagePattern.test(readFileSync(join(root, path), 'utf8')));
  const actors = outputFiles.some(
    ({ path, text }) => path.endsWith('.js') && siblingPattern.test(text),
  );
  mkdirSync(outdir, { recursive: true });
  for (const { path, contents } of outputFiles) writeFileSync(path, contents);
  return { program, actors };
}
