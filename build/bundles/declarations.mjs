// Post-processes the declarations that TypeScript emits. It adds the documentation of options, which editors show, and the
// names that projects without the DOM library lack. TypeScript takes a file's module kind from its package: the
// declarations are CommonJS, and ES module callers get theirs from `NAME.d.mts`.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { bundleInputs } from './node.mjs';
import { readJobOptionDocs } from '../docs/options/job-options.mjs';
import { readModelOptionDocs } from '../docs/options/model-options.mjs';
import { toCamelCase } from '../docs/options/wording.mjs';
import { hashInputs, runStep } from '../incremental.mjs';
import { resolveImport, root, runTool } from '../setup.mjs';

const from = join(root, 'build/types/src');
const to = join(root, 'build/types/package');

/** An option of a table, or an alias in its type. */
const optionLine = /^( {4}| {8}(?=readonly ))(?:readonly )?(\w+): /;

/** A comment above each option of a model's table. */
function commentOptions(text, { models, describe }) {
  return text.replace(
    /(export declare const (\w+): .*Defined<[^{]*\{\n)([^]*?\n\})/g,
    (_, head, name, body) => {
      const model = models.find((candidate) => toCamelCase(candidate.name) === name);
      const lines = body.split('\n').filter((line) => !line.trimStart().startsWith('/**'));
      const commented = lines.flatMap((line) => {
        const [, indent, key] = optionLine.exec(line) ?? [];
        const doc = model && key && describe(model, key);
        return doc ? [`${indent}/** ${doc} */`, line] : [line];
      });
      return head + commented.join('\n');
    },
  );
}

/** True for a type that needs no import. */
const isSelfContained = (type) =>
  !/\b(?!Readonly|Record|ArrayLike)[A-Z]/.test(type.replaceAll(/'[^']*'/g, ''));

/**
 * Declares each option of a class's options type again, with its comment. A computed type has none for aliases and ignored
 * parameters, joins those of two models, and cannot state the default of one class.
 *
 *     type SVCOptions = …;  ──>  type SVCOptions = Omit<ComputedSVCOptions, keyof OwnSVCOptions> & OwnSVCOptions;
 */
function redeclareOptions(text, { name, options }) {
  const [computed, own] = [`Computed${name}`, `Own${name}`];
  const members = options.flatMap(({ name: key, alternatives, doc }) => {
    const type = alternatives.join(' | ');
    const shown = isSelfContained(type) ? type : `Required<${computed}>['${key}']`;
    return [`    /** ${doc} */`, `    readonly ${key}?: ${shown};`];
  });
  const pattern = new RegExp(`^export type ${name} = ([^]*?);\n(?=[^\\s}]|$)`, 'm');
  if (!pattern.test(text)) throw new Error(`the declaration of ${name} was not found`);
  const declarations = (_, original) =>
    [
      `export type ${name} = Omit<${computed}, keyof ${own}> & ${own};`,
      `type ${computed} = ${original};`,
      `type ${own} = {`,
      ...members,
      '};\n',
    ].join('\n');
  // Without this line, a declaration file exports all of its declarations.
  const end = text.includes('\nexport {};') ? '' : 'export {};\n';
  return text.replace(pattern, declarations) + end;
}

/** Comments the options and aliases in the tables of job options, unless they have a doc comment. */
function commentJobOptions(text, docs) {
  let prefix = '';
  const lines = text.split('\n');
  const commented = lines.flatMap((line, at) => {
    if (line.startsWith('export ')) prefix = line.includes(' searchOptions:') ? 'search.' : '';
    const [, indent, key] = optionLine.exec(line) ?? [];
    const describe = docs.get(prefix + key);
    const isBare = describe !== undefined && !lines[at - 1].endsWith('*/');
    return isBare ? [`${indent}/** ${describe()} */`, line] : [line];
  });
  return commented.join('\n');
}

/** On `new Name`, an editor shows the comment of the constructor. One that has none gets that of its class. */
const commentConstructors = (text) =>
  text.replaceAll(
    /^(\/\*\*(?:(?!\*\/)[^])*\*\/)\nexport declare class \w+(?<!Model)\b[^]*?^\}$/gm,
    (declaration, comment) =>
      declaration.replaceAll(/(?<!\*\/\n)^ {4}constructor\(/gm, (start) => `${comment}\n${start}`),
  );

/** Returns a function that documents the options in the declarations of a source file, such as `src/index.ts`. */
async function createDocumenter() {
  const { readOptionTypes } = await import('../docs/api-declarations.mjs');
  const [modelDocs, jobDocs] = [await readModelOptionDocs(), await readJobOptionDocs()];
  const optionTypes = await readOptionTypes();
  return (text, source) => {
    if (source.startsWith('src/models/')) return commentOptions(text, modelDocs);
    if (/^src\/jobs\/options\/(input|train)-options/.test(source))
      return commentJobOptions(text, jobDocs);
    if (!source.startsWith('src/apps/api/')) return text;
    const types = optionTypes.filter(({ path }) => path === source);
    return types.reduce(redeclareOptions, commentConstructors(text));
  };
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
  return text.replace(internal, "{ StableKernels as Kernels } from '../memory/stable-kernels.ts'");
}

/** The `imports` of package.json point to sources, which are not published. */
const makeImportsRelative = (text, file) =>
  text.replaceAll(/(?<=(?:from |import\()['"])#[^'"]+/g, (specifier) => {
    const target = join(from, relative(join(root, 'src'), resolveImport(specifier, file)));
    return `./${relative(dirname(file), target).replaceAll('\\', '/')}`;
  });

/** Reads an emitted declaration file by its path in the package. */
function readEmitted(path, document) {
  const file = join(from, relative(to, path));
  const source = `src/${relative(to, path)
    .replaceAll('\\', '/')
    .replace(/\.d\.ts$/, '.ts')}`;
  const text = document(makeImportsRelative(readFileSync(file, 'utf8'), file), source);
  return file === join(from, 'engine/program/program.d.ts') ? hideInternalKernels(text) : text;
}

/** Replaces the package's declarations with `entries` and the files that they import. */
function writeWithImports(entries, document) {
  rmSync(to, { recursive: true, force: true });
  const files = new Set(entries);
  for (const file of files) {
    const text = readEmitted(file, document);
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
  runStep('declarations', hashInputs([...bundleInputs, 'build/docs']), async () => {
    // `npm test` checks the types.
    const status = runTool('node_modules/typescript/bin/tsc', ['-p', '.', '--noCheck']);
    if (status !== 0) throw new Error('tsc could not write the declarations');
    declareGlobals();
    const entries = entryNames.map((name) => join(to, `${name}.d.ts`));
    writeWithImports(entries, await createDocumenter());
    for (const name of entryNames) {
      writeFileSync(join(to, `${name}.d.mts`), `export * from './${basename(name)}.js';\n`);
    }
    writeFileSync(join(to, 'package.json'), '{ "type": "commonjs" }\n');
    return ['build/types/package'];
  });
