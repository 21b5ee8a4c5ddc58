// Post-processes the declarations that TypeScript emits. It adds the help of model and job options, which editors show, and the
// names that projects without the DOM library lack. TypeScript takes a file's module kind from its package: the
// declarations are CommonJS, and ES module callers get theirs from `NAME.d.mts`.
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { readCatalogue } from './catalogue.mjs';
import { bundleInputs } from './node.mjs';
import { readJobOptionDocs } from '../docs/job-options.mjs';
import { hashInputs, runStep } from '../incremental.mjs';
import { resolveImport, root, runTool } from '../setup.mjs';

const from = join(root, 'build/types/src');
const to = join(root, 'build/types/package');

const toCamelCase = (name) => name.replace(/-(.)/g, (_, letter) => letter.toUpperCase());

/** `/** Help; default 8. *\/` above each option of a model's declaration. */
function commentOptions(text, models) {
  return text.replace(
    // The table of auto is a declaration of its own.
    /(export declare const (\w+): .*Defined<[^{]*\{\n|declare const table: \{\n(?=[^]*const auto:))([^]*?\n\})/g,
    (_, head, name = 'auto', body) => {
      const model = models.find((candidate) => toCamelCase(candidate.name) === name);
      const lines = body.split('\n').filter((line) => !line.trimStart().startsWith('/**'));
      const commented = lines.flatMap((line) => {
        const [, indent, key] = /^( {4})(\w+): .*Option</.exec(line) ?? [];
        const option = model?.options.find((candidate) => toCamelCase(candidate.name) === key);
        if (option === undefined) return [line];
        const defaultValue = option.defaultText ?? option.default;
        const end = defaultValue === undefined ? '' : `; default: ${defaultValue}`;
        return [`${indent}/** ${option.help}${end} */`, line];
      });
      return head + commented.join('\n');
    },
  );
}

/** Likewise in the tables of job options, for the options and aliases that have no doc comment. */
async function describeJobOptions() {
  const docs = await readJobOptionDocs();
  for (const name of ['input-options', 'train-options']) {
    const path = join(from, `jobs/options/${name}.d.ts`);
    let prefix = '';
    const lines = readFileSync(path, 'utf8').split('\n');
    const commented = lines.flatMap((line, at) => {
      if (line.startsWith('export ')) prefix = line.includes(' searchOptions:') ? 'search.' : '';
      const [, indent, key] = /^( {4}| {8}(?=readonly ))(?:readonly )?(\w+): /.exec(line) ?? [];
      const describe = docs.get(prefix + key);
      const isBare = describe !== undefined && !lines[at - 1].endsWith('*/');
      return isBare ? [`${indent}/** ${describe()} */`, line] : [line];
    });
    writeFileSync(path, commented.join('\n'));
  }
}

async function describeOptions() {
  const models = await readCatalogue();
  for (const name of readdirSync(join(from, 'models'), { recursive: true })) {
    if (!name.endsWith('.d.ts')) continue;
    const path = join(from, 'models', name);
    const text = readFileSync(path, 'utf8');
    if (text.includes('Defined<')) writeFileSync(path, commentOptions(text, models));
  }
}

/**
 * Empty interfaces, for projects without the DOM library; if a project has it, TypeScript merges them with the
 * library's own.
 */
const globals = `declare global {
    namespace WebAssembly {
        interface Memory {}
        interface Module {}
    }
}
`;

function declareGlobals() {
  const index = join(from, 'index.d.ts');
  const text = readFileSync(index, 'utf8');
  if (!text.includes(globals)) writeFileSync(index, text + globals);
}

/** Built-in and custom programs share the type `Context`, but only the former get the internal kernels. */
function hideInternalKernels(text) {
  const internal = "{ Kernels } from '../memory/signatures.ts'";
  if (!text.includes(internal)) throw new Error(`program.d.ts must import ${internal}`);
  return text.replace(
    internal,
    "{ PublicKernels as Kernels } from '../memory/public-signatures.ts'",
  );
}

/** The `imports` of package.json point to sources, which are not published. */
const makeImportsRelative = (text, file) =>
  text.replaceAll(/(?<=(?:from |import\()['"])#[^'"]+/g, (specifier) => {
    const target = join(from, relative(join(root, 'src'), resolveImport(specifier, file)));
    return `./${relative(dirname(file), target).replaceAll('\\', '/')}`;
  });

/** Reads an emitted declaration file by its path in the package. */
function readEmitted(path) {
  const file = join(from, relative(to, path));
  const text = makeImportsRelative(readFileSync(file, 'utf8'), file);
  return file === join(from, 'engine/program/program.d.ts') ? hideInternalKernels(text) : text;
}

/** Replaces the package's declarations with `entries` and the files that they import. */
function writeWithImports(entries) {
  rmSync(to, { recursive: true, force: true });
  const files = new Set(entries);
  for (const file of files) {
    const text = readEmitted(file);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
    for (const [, path] of text.matchAll(/(?:from |import\()['"](\.[^'"]+)\.ts['"]/g)) {
      files.add(join(dirname(file), `${path}.d.ts`));
    }
  }
}

/** The package's entry points, as paths relative to `src`. */
const entryNames = [
  'index',
  'models/anywhere/index',
  'models/anywhere/nets',
  'models/anywhere/tables',
  'apps/tab/index',
];

export const writeDeclarations = () =>
  runStep('declarations', hashInputs(bundleInputs), async () => {
    // `npm test` checks the types.
    const status = runTool('node_modules/typescript/bin/tsc', ['-p', '.', '--noCheck']);
    if (status !== 0) throw new Error('tsc could not write the declarations');
    await describeOptions();
    await describeJobOptions();
    declareGlobals();
    writeWithImports(entryNames.map((name) => join(to, `${name}.d.ts`)));
    for (const name of entryNames) {
      writeFileSync(join(to, `${name}.d.mts`), `export * from './${basename(name)}.js';\n`);
    }
    writeFileSync(join(to, 'package.json'), '{ "type": "commonjs" }\n');
    return ['build/types/package'];
  });
