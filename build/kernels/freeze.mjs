// node build/kernels/freeze.mjs [--check]: compiles frozen.wasm, the deprecated members of `ctx.kernels`, from the
// release commits. It reads nothing from today's assembly/, so the module changes only with the compiler's version.
// With --check it writes nothing, and fails if the committed module differs.
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import asc from 'assemblyscript/asc';
import { root } from '../setup.mjs';
import { checkModule, frozenFlags } from './compile.mjs';
import { readSignatures } from './signatures.mjs';

/** The releases that exposed all their kernels, oldest first. Later ones do not, so this list is final. */
const releases = ['1e4a981', '8faefe0', '2076bdf8', '6108e216', 'eda83ea8'];

/** The last release whose own kernels served deprecated calls. Where it has a released signature, its code is frozen. */
const lastRelease = 'd6218617';

/** Kernels that have their released signature in `lastRelease`, but another meaning, memory layout or scratch size. */
const redefined = ['boost_find', 'forest_grow', 'kmeans_pack', 'trees_score'];

/** Versions with the same number of arguments as a later one. public-kernels.ts tells their calls apart. */
const shadowed = [
  'logistic_gram_1e4a981',
  'logistic_gram_2076bdf8',
  'softmax_curvature_2076bdf8',
  'table_profile_6108e216',
];

/** Versions that also serve the later releases with their signature, which only need more scratch memory. */
const preferred = ['codes_descend_2076bdf8', 'gram_dense_1e4a981', 'mlr_gradient_1e4a981'];

function readReleased(release, path) {
  try {
    const options = { cwd: root, encoding: 'utf8', stdio: 'pipe' };
    return execFileSync('git', ['show', `${release}:${path}`], options);
  } catch (cause) {
    throw new Error(`cannot read ${path} of ${release}: run git fetch --unshallow`, { cause });
  }
}

const listKernels = (release) =>
  readSignatures((path) => readReleased(release, `assembly/${path}.ts`)).map((kernel) => ({
    ...kernel,
    release,
  }));

/** One version for each deprecated signature. Its `id` is its export: NAME, NAME_ARITY or NAME_RELEASE. */
function selectKernels() {
  const versions = new Map();
  for (const kernel of releases.flatMap(listKernels)) {
    const version = `${kernel.name}_${kernel.release}`;
    const id = shadowed.includes(version) ? version : `${kernel.name}_${kernel.parameters.length}`;
    if (versions.get(id)?.isPreferred) continue;
    versions.set(id, { ...kernel, id, isPreferred: preferred.includes(version) });
  }
  const last = new Map(listKernels(lastRelease).map((kernel) => [kernel.text, kernel]));
  const stableTypes = readReleased(lastRelease, 'src/engine/memory/public-signatures.ts');
  return [...versions.values()].flatMap((kernel) => {
    const { name, text, isPreferred } = kernel;
    if (isPreferred || redefined.includes(name) || !last.has(text)) return [kernel];
    return stableTypes.includes(`readonly ${name}:`) ? [] : [{ ...last.get(text), id: name }];
  });
}

/** The compiler sees each release as a folder with the name of its commit. */
async function compileFrozen(kernels) {
  const index = kernels.map(
    ({ name, id, release, source }) => `export { ${name} as ${id} } from './${release}/${source}';`,
  );
  const files = new Map();
  const { error } = await asc.main(['index.ts', '-o', 'wasm', '-t', 'wat', ...frozenFlags], {
    stderr: process.stderr,
    readFile(file) {
      if (file === 'index.ts') return index.join('\n');
      const [, release, path] = /^([\da-f]+)\/(.*)/.exec(file) ?? [];
      return release === undefined ? null : readReleased(release, `assembly/${path}`);
    },
    writeFile: (file, contents) => void files.set(file, contents),
  });
  if (error) throw error;
  checkModule(files.get('wat'), 'frozen.wasm');
  return files.get('wasm');
}

const path = join(root, 'build/kernels/frozen.wasm');
const bytes = await compileFrozen(selectKernels());
if (!process.argv.includes('--check')) writeFileSync(path, bytes);
else if (!readFileSync(path).equals(bytes)) {
  console.error(
    'frozen.wasm is not what the releases compile to: run node build/kernels/freeze.mjs',
  );
  process.exitCode = 1;
}
