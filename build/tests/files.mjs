// The test files, and what each needs of the build, judged by its text and that of its helpers.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { listExamples } from '../bundles/examples.mjs';
import { collectImports } from '../imports.mjs';
import { listFiles } from '../incremental.mjs';
import { root } from '../setup.mjs';

/** The sources below a folder. A name joins subfolders with hyphens: test/data/fuzz.test.ts is `data-fuzz`. */
const nameSources = (folder, suffix, paths = listFiles(folder)) =>
  paths
    .filter((path) => path.endsWith(suffix))
    .map((path) => ({
      path,
      name: path.slice(folder.length + 1, -suffix.length).replaceAll('/', '-'),
    }));

export const listTests = () => nameSources('test', '.test.ts');

/** Programs that tests and benchmarks start or import by the name of their bundle. */
const programs = [
  ...nameSources('test/programs', '.ts'),
  ...nameSources('bench/programs', '.ts'),
  ...nameSources('examples', '.ts', listExamples()),
];

export const listBenchmarks = () =>
  nameSources('bench', '.ts').filter(({ name }) => name.endsWith('.bench'));

/** The paths of these sources and of their helpers: all that they import from outside of src. */
export const collectHelpers = (sources) =>
  collectImports(
    sources.map(({ path }) => path),
    (path) => !path.startsWith('src/'),
  );

const texts = new Map();

export function read(path) {
  if (!texts.has(path)) texts.set(path, readFileSync(join(root, path), 'utf8'));
  return texts.get(path);
}

export const readWithHelpers = (sources) => collectHelpers(sources).map(read).join('\n');

/** The programs that these sources name, directly or through other programs. */
export function findPrograms(sources) {
  const text = readWithHelpers(sources);
  // Most tests import an example's source, or run its build in build/examples.
  const isNamed = ({ path, name }) =>
    text.includes(path.startsWith('examples/') ? `built('${name}.js')` : name);
  const found = programs.filter(
    (program) => isNamed(program) && !sources.some(({ path }) => path === program.path),
  );
  return found.length === 0 ? [] : [...found, ...findPrograms([...sources, ...found])];
}

/** Tests name the package's files, import it, pack it, or open stored custom programs that import it. */
const distPattern =
  /\/dist\b|build\/(page|examples)|perpetuum\.mjs|from \\?['"]perpetuum|'npm'|\/releases\b/;

/** Such a test packs or installs the package, and may measure it. */
export const usesNpm = (test) => readWithHelpers([test]).includes("'npm'");

export function findNeeds(tests) {
  const text = readWithHelpers(tests);
  const isAboutKernels = ({ name, path }) =>
    /kernels|^tools-profiler/.test(name) || /onEveryBuild|'(debug|relaxed)'/.test(read(path));
  return {
    optimizedKernels: tests.some(isAboutKernels),
    dist: distPattern.test(text),
    declarations: text.includes('build/types/package'),
    benchmarks: text.includes('.bench.js'),
  };
}
