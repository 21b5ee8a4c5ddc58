// Translates the `@binding` declarations of AssemblyScript files to TypeScript, from the compiler's resolved program.
import * as compiler from 'assemblyscript';
import asc from 'assemblyscript/asc';
import { existsSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { translateFunction } from './size-functions.mjs';

const { ElementKind } = compiler;

const isBinding = ({ declaration }) =>
  declaration?.decorators?.some(({ name }) => name.text === 'binding') ?? false;

const pathOf = ({ declaration }) => declaration.range.source.normalizedPath;

function evaluateConstant(global, module) {
  const reference = module.getGlobal(global.internalName);
  if (!reference || compiler.isGlobalMutable(reference))
    throw new Error(`${pathOf(global)}: ${global.name} must be a constant, without @inline`);
  const value = compiler.getGlobalInit(reference);
  const { size, isFloatValue, isUnsignedIntegerValue } = global.type;
  if (isFloatValue)
    return (size === 32 ? compiler.getConstValueF32 : compiler.getConstValueF64)(value);
  if (size > 32) throw new Error(`${pathOf(global)}: ${global.name} has more than 32 bits`);
  const integer = compiler.getConstValueI32(value);
  return isUnsignedIntegerValue ? integer >>> 0 : integer;
}

/** The name of a field's type, as an arena names its views. */
function nameType(type) {
  if (type.isReference || type.toString() === 'usize') return 'u32';
  return type.isBooleanValue ? 'u8' : type.toString();
}

/** The size of a class, as `offsetof<T>()` gives it, and its fields, with the inherited ones. */
function layOutClass(prototype) {
  const { resolver } = prototype.program;
  const { members, nextMemoryOffset } = resolver.resolveClass(prototype, null);
  const fields = [...members.values()]
    .filter((member) => member.kind === ElementKind.PropertyPrototype && member.isField)
    .map((member) => resolver.resolveProperty(member))
    .map(({ name, type, memoryOffset }) => ({ name, type: nameType(type), offset: memoryOffset }));
  return { bytes: nextMemoryOffset, fields: fields.sort((a, b) => a.offset - b.offset) };
}

function translateClass(prototype) {
  const { bytes, fields } = layOutClass(prototype);
  return [
    `export const ${prototype.name} = {`,
    `  bytes: ${bytes},`,
    '  fields: {',
    ...fields.map(
      ({ name, type, offset }) => `    ${name}: { type: '${type}', offset: ${offset} },`,
    ),
    '  },',
    '} as const;',
  ].join('\n');
}

/** Takes the arguments by name. V8 inlines it and drops the object, so it is as fast as a positional call. */
const translateKernel = ({ name, parameters }) =>
  [
    `export const ${name} = (kernels: Kernels, args: NamedArguments<'${name}'>): number =>`,
    `  kernels.${name}(${parameters.map((parameter) => `args.${parameter}`).join(', ')});`,
  ].join('\n');

function translateFile(file, module, kernels) {
  const path = file.source.normalizedPath;
  const imports = new Set();
  const find = (name, kind) => {
    const element = file.lookup(name);
    if (element?.kind !== kind) throw new Error(`${path}: a size function cannot use ${name}`);
    return element;
  };
  const scope = {
    path,
    getConstant: (name) => evaluateConstant(find(name, ElementKind.Global), module),
    getLayout: (name) => layOutClass(find(name, ElementKind.ClassPrototype)),
    importFunction(name) {
      const callee = find(name, ElementKind.FunctionPrototype);
      if (!isBinding(callee)) throw new Error(`${path}: ${name} needs @binding too`);
      if (pathOf(callee) === path) return;
      const from = posix.relative(posix.dirname(path), pathOf(callee)).replace(/^(?!\.)/, './');
      imports.add(`import { ${name} } from '${from}';`);
    },
  };
  const declarations = [...file.members.values()]
    .filter((element) => isBinding(element) && pathOf(element) === path)
    .sort((a, b) => a.declaration.range.start - b.declaration.range.start)
    .map((element) => {
      if (element.kind === ElementKind.ClassPrototype) return translateClass(element);
      if (element.kind !== ElementKind.FunctionPrototype)
        return `export const ${element.name} = ${scope.getConstant(element.name)};`;
      const kernel = kernels.find(({ name }) => name === element.name);
      if (kernel === undefined) return translateFunction(element.declaration, scope);
      const signatures = path.replace(/[^/]+\//g, '../').replace(/[^/]+$/, 'signatures.ts');
      imports.add(`import type { Kernels, NamedArguments } from '${signatures}';`);
      return translateKernel(kernel);
    });
  return [...imports, ...declarations, ''].join('\n');
}

/** The TypeScript for each of `sources`. Nothing is exported from the entry file, so no kernel is compiled. */
export async function translateFiles(sources, { baseDir, flags, kernels = [] }) {
  const names = sources.map((source) => source.replace(/\.ts$/, ''));
  const entry = names.map((name) => `import './${name}';`).join('\n');
  let program, texts;
  const transform = {
    afterInitialize: (initialized) => void (program = initialized),
    afterCompile() {
      texts = names.map((name) =>
        translateFile(program.filesByName.get(name), program.module, kernels),
      );
    },
  };
  const stderr = asc.createMemoryStream();
  const { error } = await asc.main(['entry.ts', '--noEmit', ...flags], {
    stderr,
    transforms: [transform],
    readFile(name) {
      if (name === 'entry.ts') return entry;
      const path = join(baseDir, name);
      return name.endsWith('.ts') && existsSync(path) ? readFileSync(path, 'utf8') : null;
    },
  });
  if (error) throw new Error(`bindings: ${error.message}\n${stderr.toString()}`);
  return texts;
}
