// Reads the package's exports with the TypeScript compiler, as plain data for build/docs/api-reference.mjs.
//
//   Export   { name, aliases, entries, path, kind, doc, tags, signatures, bases, members }
//   Member   { signatures, doc, tags }
//
// `entries` is empty for an options type that exports refer to, but that is not exported itself.
import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { SyntaxKind } from 'typescript/ast';
import { API, SignatureKind, SymbolFlags, TypeFormatFlags } from 'typescript/sync';
import { readCatalogue } from '../bundles/catalogue.mjs';
import { readJobOptionDocs } from './job-options.mjs';
import { root } from '../setup.mjs';

const formatFlags =
  TypeFormatFlags.NoTruncation |
  TypeFormatFlags.UseAliasDefinedOutsideCurrentScope |
  TypeFormatFlags.UseSingleQuotesForStringLiteralType;

const toCamelCase = (name) => name.replace(/-(.)/g, (_, letter) => letter.toUpperCase());
const getPath = (node) => relative(root, node.getSourceFile().fileName).replaceAll('\\', '/');
const getNode = (symbol) => symbol.declarations[0]?.resolve();

/** Source text without deprecated properties, comments and `readonly` modifiers of properties. */
const cleanSource = (text) =>
  text
    .replaceAll(/^ *\/\*\* @deprecated .*\*\/\n.*;\n/gm, '')
    .replaceAll(/^ *(\/\*[^]*?\*\/|\/\/.*)\n/gm, '')
    .replaceAll(/\/\*[^]*?\*\/ ?| \/\/.*/g, '')
    .replaceAll(/readonly (?=\w+\??:)/g, '')
    // These wrappers only add deprecated names.
    .replaceAll(/\b(?:WithReleased|Retype)<(?:\w+\.)?(\w+), [^<>]*>/g, '$1')
    .replace(/^export /, '');

/** Source text of a node on one line. */
const formatNode = (node) =>
  cleanSource(node.getText())
    .replaceAll(/\s+/g, ' ')
    .replaceAll(/(?<=[(<]) |,? (?=[)>](?!=))|;(?= \})/g, '')
    .replace(/^\| /, '');

const formatTypeParameters = ({ typeParameters }) =>
  typeParameters ? `<${Array.from(typeParameters, formatNode).join(', ')}>` : '';

/** The entry points in package.json, as pairs of an import specifier and a source file. */
function listEntryPoints() {
  const { name, exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  return Object.entries(exports)
    .filter(([, { types }]) => types !== undefined)
    .map(([path, { types }]) => [
      name + path.slice(1),
      join(root, types.replace('build/types/package', 'src').replace('.d.mts', '.ts')),
    ]);
}

const findDeprecation = (checker, symbol) =>
  symbol.getJsDocTags(checker).find(({ name }) => name === 'deprecated');

/** The exported symbols, each once, with all of its current names and entry points; and the deprecated names. */
function collectExports(checker) {
  const [found, deprecated] = [new Map(), []];
  for (const [entry, file] of listEntryPoints()) {
    for (const exported of checker.getExportsOfModule(checker.getSymbolOfSourceFile(file))) {
      const isAlias = exported.flags & SymbolFlags.Alias;
      const symbol = isAlias ? checker.getAliasedSymbol(exported) : exported;
      if (getPath(getNode(symbol)).endsWith('compat/unavailable.ts')) continue;
      const tag = findDeprecation(checker, exported) ?? findDeprecation(checker, symbol);
      if (tag !== undefined) {
        const valueKind = /^[A-Z]/.test(exported.name) ? 'class' : 'function';
        const kind = symbol.flags & SymbolFlags.Value ? valueKind : 'type';
        deprecated.push({ name: exported.name, kind, advice: tag.text });
        continue;
      }
      const item = found.get(symbol.id) ?? { symbol, names: new Set(), entries: new Set() };
      item.names.add(exported.name);
      item.entries.add(entry);
      found.set(symbol.id, item);
    }
  }
  return { exported: [...found.values()], deprecated };
}

const readComment = (checker, symbol) => ({
  doc: symbol.getDocumentationComment(checker),
  tags: symbol.getJsDocTags(checker).map(({ name, text = '' }) => ({ name, text })),
});

/** Destructured parameters are shown as `options`. */
function formatParameter({ name, type, questionToken, initializer, dotDotDotToken }) {
  const text = name.kind === SyntaxKind.Identifier ? name.text : 'options';
  const mark = (questionToken ?? initializer) ? '?' : '';
  return `${dotDotDotToken ? '...' : ''}${text}${mark}: ${formatNode(type)}`;
}

/** A signature without its name. Source text is preferred, because the checker expands type aliases. */
function formatSignature(checker, signature) {
  const node = signature.declaration?.resolve();
  const parameters = Array.from(node?.parameters ?? []);
  const isAnnotated = node?.name && node.type && parameters.every(({ type }) => type);
  if (isAnnotated) {
    const shown = parameters.map(formatParameter).filter((text) => !text.startsWith('this: '));
    const list = shown.join(', ');
    return `${formatTypeParameters(node)}(${list}): ${formatNode(node.type)}`;
  }
  return (
    cleanSource(checker.signatureToString(signature, undefined, formatFlags))
      .replace(/^new /, '')
      // An estimator's constructor, without what only tells the compiler about columns.
      .replace(/^<Value = never>(.*): Configured<(.*), Value>$/, '$1: $2')
      .replace(/ColumnOptions<\w+, Value> \| | \| ColumnOptions<\w+, Value>/, '')
      .replaceAll(/(?<=\(|, )\{ [^{}]* \}(?=\??:)/g, 'options')
      .replaceAll(/ \| undefined(?=[,)])/g, '')
  );
}

const formatSignatures = (checker, type, kind) =>
  checker.getSignaturesOfType(type, kind).map((each) => formatSignature(checker, each));

/** A hyperparameter, described by the help of its command-line option. */
function describeOption(option, name, typeText) {
  const type = option.choices?.map((choice) => `'${choice}'`).join(' | ') ?? typeText;
  const defaultValue = option.defaultText ?? option.default;
  const doc = `${option.help}.${defaultValue === undefined ? '' : ` Default: ${defaultValue}.`}`;
  const spell = (_, flag) => `\`${toCamelCase(flag)}\``;
  return {
    signatures: [`${name}: ${type}`],
    doc: doc.replaceAll(/--([a-z][\w-]*)/g, spell),
    tags: [],
  };
}

const formatSettings = (settings) =>
  Object.entries(settings)
    .map(([name, value]) => `\`${name}: ${typeof value === 'string' ? `'${value}'` : value}\``)
    .join(', ');

/** What an alias of an option stands for. */
function describeAlias(option, name) {
  const { values, requires, defaults } = option.aliases[name];
  if (values !== undefined) {
    const meanings = Object.entries(values).map(([value, { sets, defaults: usual }]) => {
      const settings = formatSettings({ ...usual, ...sets });
      return `\`${value}\` ${settings === '' ? 'changes nothing' : `is ${settings}`}`;
    });
    return `Sets other options: ${meanings.join('; ')}.`;
  }
  return [
    `The same as \`${toCamelCase(option.name)}\`.`,
    ...(requires ? [`It needs ${formatSettings(requires)}.`] : []),
    ...(defaults ? [`It changes the default to ${formatSettings(defaults)}.`] : []),
  ].join(' ');
}

/** `options`: the model options that may define the member; their help is then the comment. */
function readMember(checker, symbol, options) {
  const node = getNode(symbol);
  const isOptional = symbol.flags & SymbolFlags.Optional;
  const name = symbol.name + (isOptional ? '?' : '');
  const declaredType = checker.getTypeOfSymbol(symbol);
  const type = isOptional ? checker.getNonNullableType(declaredType) : declaredType;
  const isMethod = [SyntaxKind.MethodDeclaration, SyntaxKind.MethodSignature].includes(node?.kind);
  const typeText = node?.type
    ? formatNode(node.type)
    : checker
        .typeToString(type, undefined, formatFlags)
        .replace(/^NonNullable<(.*?)(?: \| undefined|(?<='))>$/, '$1')
        .replaceAll(/readonly (?=\w+: )|;(?= \})/g, '');
  const option = options.find((each) => toCamelCase(each.name) === symbol.name);
  if (option !== undefined) return describeOption(option, name, typeText);
  const target = options.find(({ aliases = {} }) => Object.hasOwn(aliases, symbol.name));
  if (target !== undefined)
    return {
      signatures: [`${name}: ${typeText}`],
      doc: describeAlias(target, symbol.name),
      tags: [],
    };
  const signatures = isMethod
    ? formatSignatures(checker, type, SignatureKind.Call).map((text) => name + text)
    : [`${name}: ${isOptional ? typeText.replace(/ \| undefined$/, '') : typeText}`];
  return { signatures, ...readComment(checker, symbol) };
}

const getNodeKey = (node) => `${getPath(node)}:${node.pos}:${node.kind}`;

/** The export whose declaration contains `node`, if there is one. */
const findOwner = (node, owners) =>
  node && (owners.get(getNodeKey(node)) ?? findOwner(node.parent, owners));

/** Job options are declared in tables, so their owner is the export that the type's declaration names, and that has them. */
function findJobOwner(checker, symbol, member, owners) {
  const named = getNode(symbol)
    .getText()
    .match(/\b[A-Z]\w+Options\b/g);
  return [...owners.values()].find(
    (item) =>
      item.symbol.id !== symbol.id &&
      named.includes(item.name) &&
      checker
        .getPropertiesOfType(checker.getDeclaredTypeOfSymbol(item.symbol))
        .some(({ name }) => name === member.name),
  );
}

/** Public members of a type. Those that another exported type declares are replaced by its name, in `bases`. */
function readMembers({ checker, owners, models, jobDocs }, symbol, name) {
  const names =
    getNode(symbol)
      .getText()
      .match(/(?<=\btypeof )\w+/g) ?? [];
  const options = names.flatMap(
    (each) => models.find((model) => toCamelCase(model.name) === each)?.options ?? [],
  );
  const isJobType = getPath(getNode(symbol)).endsWith('api/train/train-options.ts');
  const prefix = name === 'TrainSearchOptions' ? 'search.' : '';
  const [bases, members] = [new Set(), []];
  for (const member of checker.getPropertiesOfType(checker.getDeclaredTypeOfSymbol(symbol))) {
    const node = getNode(member);
    const isPublic = /^[a-z]/i.test(member.name) && !/^private /.test(node?.getText() ?? '');
    if (!isPublic || findDeprecation(checker, member)) continue;
    const isJobOption = isJobType && !getPath(node).startsWith('src/apps/');
    const owner = isJobOption
      ? findJobOwner(checker, symbol, member, owners)
      : findOwner(node, owners);
    const isInherited = owner && owner.name !== name && isWholeBase(checker, symbol, owner.symbol);
    if (isInherited) bases.add(owner.name);
    else {
      const own = readMember(checker, member, options);
      const needsHelp = isJobOption && own.doc === '';
      members.push(needsHelp ? { ...own, doc: jobDocs.get(prefix + member.name)() } : own);
    }
  }
  if (options.length > 0)
    members.sort((a, b) => a.signatures[0].localeCompare(b.signatures[0], 'en'));
  return { bases: [...bases], members };
}

/** True if the type has all members of `base`, unlike one that picks or omits some. */
function isWholeBase(checker, symbol, base) {
  const listNames = (each) =>
    checker.getPropertiesOfType(checker.getDeclaredTypeOfSymbol(each)).map(({ name }) => name);
  const names = listNames(symbol);
  return listNames(base).every((name) => names.includes(name));
}

/** True for records, whose members are listed. Unions, lists and functions are shown as source text. */
function isRecordType(checker, symbol) {
  const type = checker.getDeclaredTypeOfSymbol(symbol);
  if (!(type.isObjectType() || type.isIntersectionType())) return false;
  const properties = checker.getPropertiesOfType(type);
  const isBuiltIn = (each) => getNode(each) && !getPath(getNode(each)).startsWith('src/');
  return properties.length > 0 && !properties.some(isBuiltIn);
}

function readDeclaration(context, symbol, name) {
  const { checker } = context;
  const node = getNode(symbol);
  const empty = { signatures: [], bases: [], members: [] };
  if (symbol.flags & SymbolFlags.Class) {
    const { bases, members } = readMembers(context, symbol, name);
    return { ...empty, kind: 'class', bases, members };
  }
  if (symbol.flags & SymbolFlags.Value) {
    const type = checker.getTypeOfSymbol(symbol);
    const constructors = formatSignatures(checker, type, SignatureKind.Construct);
    const calls = formatSignatures(checker, type, SignatureKind.Call);
    const signatures = [
      ...constructors.map((text) => `new ${name}${text}`),
      ...calls.map((text) => `function ${name}${text}`),
    ];
    return { ...empty, kind: constructors.length > 0 ? 'class' : 'function', signatures };
  }
  if (!isRecordType(checker, symbol)) {
    return { ...empty, kind: 'type', signatures: [cleanSource(node.getText())] };
  }
  const signatures = node.typeParameters ? [`type ${name}${formatTypeParameters(node)}`] : [];
  return { kind: 'type', signatures, ...readMembers(context, symbol, name) };
}

/** Types named `…Options` that the members of exports refer to, but that are not exported. */
function collectUnexportedOptions(checker, exported) {
  const known = new Set(exported.flatMap(({ names }) => [...names]));
  return exported.flatMap(({ symbol }) => {
    const node = getNode(symbol);
    const names = cleanSource(node.getText()).match(/(?<=\w\?: )[A-Z]\w+Options\b/g) ?? [];
    return names.flatMap((name) => {
      const found = known.has(name) ? undefined : checker.resolveName(name, SymbolFlags.Type, node);
      if (found === undefined) return [];
      known.add(name);
      const target = found.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(found) : found;
      if (!getPath(getNode(target)).startsWith('src/')) return [];
      return [{ symbol: target, names: new Set([name]), entries: new Set() }];
    });
  });
}

/** Returns the `current` exports of all entry points, and the `deprecated` ones as `{ name, kind, advice }`. */
export async function readExports() {
  const [models, jobDocs] = [await readCatalogue(), await readJobOptionDocs()];
  const api = new API({ cwd: root });
  try {
    const snapshot = api.createSnapshot({ openProjects: [join(root, 'tsconfig.json')] });
    const [{ checker }] = snapshot.getProjects();
    const { exported, deprecated } = collectExports(checker);
    const items = [...exported, ...collectUnexportedOptions(checker, exported)].map((item) => {
      const name = item.names.has(item.symbol.name) ? item.symbol.name : [...item.names][0];
      const aliases = [...item.names].filter((each) => each !== name);
      return { ...item, name, aliases, node: getNode(item.symbol) };
    });
    const owners = new Map(items.map((item) => [getNodeKey(item.node), item]));
    const current = items.map(({ symbol, name, aliases, entries, node }) => ({
      name,
      aliases,
      entries: [...entries],
      path: getPath(node),
      ...readComment(checker, symbol),
      ...readDeclaration({ checker, owners, models, jobDocs }, symbol, name),
    }));
    return { current, deprecated };
  } finally {
    api.close();
  }
}
