// Reads the package's exports with the TypeScript compiler, as plain data for build/docs/api-reference.mjs.
//
//   Export   { name, aliases, entries, typeOnly, path, kind, doc, tags, signatures, overloads, bases, members, usage }
//   Member   { signatures, doc, tags }
//   Usage    { optionsType, methods, model }, of a class that users construct
//   Member   { signatures, doc, tags }
//
// `entries` is empty for an options type that exports refer to, but that is not exported itself.
import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { SyntaxKind } from 'typescript/ast';
import { API, SignatureKind, SymbolFlags, TypeFormatFlags } from 'typescript/sync';
import { readJobOptionDocs } from './options/job-options.mjs';
import { readModelOptionDocs } from './options/model-options.mjs';
import { ignoredPrefix, toCamelCase } from './options/wording.mjs';
import { root } from '../setup.mjs';

const formatFlags =
  TypeFormatFlags.NoTruncation |
  TypeFormatFlags.UseAliasDefinedOutsideCurrentScope |
  TypeFormatFlags.UseSingleQuotesForStringLiteralType;

const getPath = (node) => relative(root, node.getSourceFile().fileName).replaceAll('\\', '/');
const getNode = (symbol) => symbol.declarations[0]?.resolve();

/** Source text without comments and `readonly` modifiers of properties. */
const cleanSource = (text) =>
  text
    .replaceAll(/^ *(\/\*[^]*?\*\/|\/\/.*)\n/gm, '')
    .replaceAll(/\/\*[^]*?\*\/ ?| \/\/.*/g, '')
    .replaceAll(/readonly (?=\w+\??:)/g, '')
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

const createItem = (symbol, names = []) => ({
  symbol,
  names: new Set(names),
  entries: new Set(),
  typeOnly: new Set(),
});

const isTypeOnly = (specifier) => specifier.isTypeOnly || specifier.parent.parent.isTypeOnly;

/** The exported symbols, each once, with all of its names and entry points. */
function collectExports(checker) {
  const found = new Map();
  for (const [entry, file] of listEntryPoints()) {
    for (const exported of checker.getExportsOfModule(checker.getSymbolOfSourceFile(file))) {
      const isAlias = exported.flags & SymbolFlags.Alias;
      const symbol = isAlias ? checker.getAliasedSymbol(exported) : exported;
      const item = found.get(symbol.id) ?? createItem(symbol);
      item.names.add(exported.name);
      item.entries.add(entry);
      if (isAlias && symbol.flags & SymbolFlags.Value && isTypeOnly(getNode(exported)))
        item.typeOnly.add(entry);
      found.set(symbol.id, item);
    }
  }
  return [...found.values()];
}

/** The doc comment of one declaration. */
function readNodeComment(node) {
  const statement = node?.kind === SyntaxKind.VariableDeclaration ? node.parent.parent : node;
  const trivia = statement?.getFullText().slice(0, statement.getStart() - statement.pos) ?? '';
  const [, body = ''] = [...trivia.matchAll(/\/\*\*([^]*?)\*\//g)].at(-1) ?? [];
  const [doc, ...tags] = body.replaceAll(/^ *\* ?/gm, '').split(/(?<=\s)@(?=[a-z]+\b)/);
  const parseTag = (tag) => /^(?<name>\w+) ?(?<text>[^]*)/.exec(tag.trimEnd()).groups;
  return { doc: doc.trim(), tags: tags.map(parseTag) };
}

/** The compiler joins the comments of all declarations of a name. Here, that of the value counts, or else the last. */
function readComment(checker, symbol) {
  const isMerged = symbol.flags & SymbolFlags.Variable && symbol.declarations.length > 1;
  const nodes = isMerged ? [symbol.valueDeclaration] : symbol.declarations;
  const comments =
    symbol.declarations.length > 1 ? nodes.map((each) => readNodeComment(each.resolve())) : [];
  return (
    comments.findLast(({ doc }) => doc !== '') ?? {
      doc: symbol.getDocumentationComment(checker),
      tags: symbol.getJsDocTags(checker).map(({ name, text = '' }) => ({ name, text })),
    }
  );
}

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
  if (node?.kind === SyntaxKind.Constructor)
    return `${formatTypeParameters(node.parent)}(${parameters.map(formatParameter).join(', ')})`;
  const isAnnotated = node?.name && node.type && parameters.every(({ type }) => type);
  if (isAnnotated) {
    const shown = parameters.map(formatParameter).filter((text) => !text.startsWith('this: '));
    const list = shown.join(', ');
    return `${formatTypeParameters(node)}(${list}): ${formatNode(node.type)}`;
  }
  return cleanSource(checker.signatureToString(signature, undefined, formatFlags))
    .replace(/^new /, '')
    // An estimator's constructor, without what only tells the compiler about columns.
    .replace(/^<const Name extends string = string>(.*): Configured<(.*), Name>$/, '$1: $2')
    .replace(/ColumnOptions<Name> \| | \| ColumnOptions<Name>/, '')
    .replaceAll(/(?<=\(|, )\{ [^{}]* \}(?=\??:)/g, 'options')
    .replaceAll(/ \| undefined(?=[,)])/g, '');
}

const formatSignatures = (checker, type, kind) =>
  checker.getSignaturesOfType(type, kind).map((each) => formatSignature(checker, each));

/** Overloads that have comments of their own, each with the uncommented ones after it. Empty if they share one comment. */
function groupOverloads(checker, type, prefix) {
  const signatures = checker.getSignaturesOfType(type, SignatureKind.Call);
  const groups = [];
  for (const signature of signatures.length > 1 ? signatures : []) {
    const comment = readNodeComment(signature.declaration?.resolve());
    if (groups.length === 0 || ![groups.at(-1).doc, ''].includes(comment.doc))
      groups.push({ signatures: [], ...comment });
    groups.at(-1).signatures.push(prefix + formatSignature(checker, signature));
  }
  return groups.length > 1 ? groups : [];
}

/** The alternatives of a type, without the aliases that computed them. `null` and `undefined` come last. */
function listAlternatives(checker, type) {
  const texts = (type.isUnionType() ? type.getTypes() : [type]).map((each) =>
    checker.typeToString(each, undefined, formatFlags),
  );
  const isBoolean = texts.includes('true') && texts.includes('false');
  const merged = texts
    .map((text) => (isBoolean && /^(true|false)$/.test(text) ? 'boolean' : text))
    .map((text) =>
      text.startsWith('(') && text.includes('=>') && texts.length > 1 ? `(${text})` : text,
    );
  const rank = (text) => ['null', 'undefined'].indexOf(text);
  return [...new Set(merged)].sort((a, b) => rank(a) - rank(b));
}

const formatAlternatives = (alternatives) =>
  alternatives
    .filter((text) => text !== 'undefined' || alternatives.length === 1)
    .join(' | ')
    .replace('string & {}', 'string')
    .replaceAll(/readonly (?=\w+\??: )|;(?= \})/g, '');

/** Source text that computes a type, instead of naming it. */
const computedType = /\btypeof |\w\['|\b(?:NonNullable|Exclude)</;

function formatPropertyType(checker, symbol, node) {
  const source = node?.type && formatNode(node.type);
  const isOptional = symbol.flags & SymbolFlags.Optional;
  if (source && !(isOptional && computedType.test(source)))
    return isOptional ? source.replace(/ \| undefined$/, '') : source;
  const type = checker.getNonMissingTypeOfSymbol(symbol);
  if (isOptional) return formatAlternatives(listAlternatives(checker, type));
  return checker
    .typeToString(type, undefined, formatFlags)
    .replaceAll(/readonly (?=\w+: )|;(?= \})/g, '');
}

/** One entry, or several for a method whose overloads have their own comments. */
function readMember(checker, symbol) {
  const node = getNode(symbol);
  const name = symbol.name + (symbol.flags & SymbolFlags.Optional ? '?' : '');
  const comment = readComment(checker, symbol);
  if (![SyntaxKind.MethodDeclaration, SyntaxKind.MethodSignature].includes(node?.kind))
    return [{ signatures: [`${name}: ${formatPropertyType(checker, symbol, node)}`], ...comment }];
  const type = checker.getNonNullableType(checker.getTypeOfSymbol(symbol));
  const overloads = groupOverloads(checker, type, name);
  if (overloads.length > 0) return overloads;
  const signatures = formatSignatures(checker, type, SignatureKind.Call).map((text) => name + text);
  return [{ signatures, ...comment }];
}

const resolveType = (checker, name, node) => {
  const found = checker.resolveName(name, SymbolFlags.Type | SymbolFlags.Alias, node);
  return found?.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(found) : found;
};

/** The models from whose option tables a type is derived, also through other options types. */
function listModels(context, symbol) {
  const node = getNode(symbol);
  if (node?.kind !== SyntaxKind.TypeAliasDeclaration) return [];
  const text = cleanSource(node.type.getText());
  const names = text.match(/(?<=\btypeof )\w+/g) ?? [];
  const models = names.flatMap((each) =>
    context.modelDocs.models.filter((model) => toCamelCase(model.name) === each),
  );
  const [base] = /^(?:Omit<)?(\w+Options)\b/.exec(text)?.slice(1) ?? [];
  if (models.length > 0 || base === undefined) return models;
  return listModels(context, resolveType(context.checker, base, node));
}

/**
 * The options of a type that are described by a model's table, and not by a doc comment: `{ name, alternatives, doc }`.
 * `alternatives` are the members of the option's type.
 */
function readModelOptions(context, symbol) {
  const { checker, modelDocs } = context;
  const models = listModels(context, symbol);
  if (models.length === 0) return [];
  return checker.getPropertiesOfType(checker.getDeclaredTypeOfSymbol(symbol)).flatMap((member) => {
    const { name, declarations } = member;
    const isWritten = declarations.some(
      (each) => !getPath(each.resolve()).startsWith('src/models/'),
    );
    let doc = isWritten ? modelDocs.describeCommon(models[0], name, symbol.name) : undefined;
    for (const model of isWritten ? [] : models)
      doc ??= modelDocs.describe(model, name, symbol.name);
    if (doc === undefined) return [];
    const alternatives = listAlternatives(checker, checker.getNonMissingTypeOfSymbol(member));
    return [{ name, alternatives, doc }];
  });
}

/** The options of models, by the name of the exported type that has them. @throws if texts.mjs has an unused entry */
function readModelOptionTypes(context, exported) {
  const types = exported
    .filter(({ symbol }) => symbol.flags & SymbolFlags.TypeAlias && symbol.name.endsWith('Options'))
    .map(({ symbol }) => ({
      name: symbol.name,
      path: getPath(getNode(symbol)),
      options: readModelOptions(context, symbol).sort(compareOptions),
    }))
    .filter(({ options }) => options.length > 0);
  const unused = context.modelDocs.listUnusedTexts();
  if (unused.length > 0)
    throw new Error(`build/docs/options/texts.mjs has unused entries: ${unused.join('; ')}`);
  return new Map(types.map((type) => [type.name, type]));
}

const isIgnored = ({ doc }) => doc.startsWith(ignoredPrefix);

/** Alphabetical, with the options that have no effect last. */
const compareOptions = (a, b) => isIgnored(a) - isIgnored(b) || a.name.localeCompare(b.name, 'en');

const isPublic = (member) =>
  /^[a-z]/i.test(member.name) && !/^private /.test(getNode(member)?.getText() ?? '');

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
function readMembers({ checker, owners, jobDocs }, symbol, name) {
  const isJobType = getPath(getNode(symbol)).endsWith('api/train/train-options.ts');
  const prefix = name === 'TrainSearchOptions' ? 'search.' : '';
  const [bases, own] = [new Map(), []];
  for (const member of checker.getPropertiesOfType(checker.getDeclaredTypeOfSymbol(symbol))) {
    if (!isPublic(member)) continue;
    const node = getNode(member);
    const isJobOption = isJobType && !getPath(node).startsWith('src/apps/');
    const owner = isJobOption
      ? findJobOwner(checker, symbol, member, owners)
      : findOwner(node, owners);
    const isInherited = owner && owner.name !== name && isWholeBase(checker, symbol, owner.symbol);
    if (isInherited) bases.set(owner.name, owner.symbol);
    else own.push({ member, isJobOption });
  }
  // A base also has the members that it took from a type that is not exported.
  const getKey = (member) =>
    member.name + member.declarations.map((each) => getNodeKey(each.resolve()));
  const inherited = [...bases.values()]
    .flatMap((base) => checker.getPropertiesOfType(checker.getDeclaredTypeOfSymbol(base)))
    .map(getKey);
  const members = own
    .filter(({ member }) => !inherited.includes(getKey(member)))
    .flatMap(({ member, isJobOption }) =>
      readMember(checker, member).map((entry) =>
        isJobOption && entry.doc === ''
          ? { ...entry, doc: jobDocs.get(prefix + member.name)() }
          : entry,
      ),
    );
  return { bases: [...bases.keys()], members: members.sort((a, b) => isIgnored(a) - isIgnored(b)) };
}

/** The only types to which the options of a class refer, instead of repeating their members. */
const sharedOptionTypes = ['CommonOptions', 'ThresholdOptions'];

/** The options of a class, in one list. */
function readClassOptions({ checker, owners, optionTypes }, symbol) {
  const described = optionTypes.get(symbol.name)?.options ?? [];
  const [bases, members] = [new Set(), []];
  for (const member of checker.getPropertiesOfType(checker.getDeclaredTypeOfSymbol(symbol))) {
    const { name } = member;
    const own = described.find((each) => each.name === name);
    if (own !== undefined) {
      const signature = `${name}?: ${formatAlternatives(own.alternatives)}`;
      members.push({ name, signatures: [signature], doc: own.doc, tags: [] });
    } else if (isPublic(member)) {
      const owner = findOwner(getNode(member), owners);
      const isShared =
        sharedOptionTypes.includes(owner?.name) && isWholeBase(checker, symbol, owner.symbol);
      if (isShared) bases.add(owner.name);
      else members.push({ name, ...readMember(checker, member)[0] });
    }
  }
  return { bases: [...bases].sort(), members: members.sort(compareOptions) };
}

/** The name of a class's options type, the members of its instances, and the name of what `fit` resolves to. */
function readUsage(checker, constructors, signatures) {
  const instance = checker.getReturnTypeOfSignature(constructors[0]);
  const members = checker.getPropertiesOfType(instance).filter((each) => isPublic(each));
  const fit = members.find(({ name }) => name === 'fit');
  const [call] = fit
    ? checker.getSignaturesOfType(checker.getTypeOfSymbol(fit), SignatureKind.Call)
    : [];
  const result = call && checker.typeToString(call.getReturnType(), undefined, formatFlags);
  const [model] = /\b(?:\w+Model|FittedSearch)\b/.exec(result ?? '') ?? [];
  const [optionsType] = /\b[A-Z]\w+Options\b/.exec(signatures.at(-1)) ?? [];
  return { optionsType, methods: members.map(({ name }) => name), model };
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
  const empty = { signatures: [], overloads: [], bases: [], members: [] };
  if (symbol.flags & SymbolFlags.Value) {
    const type = checker.getTypeOfSymbol(symbol);
    const constructors = checker.getSignaturesOfType(type, SignatureKind.Construct);
    if (constructors.length === 0) {
      const prefix = `function ${name}`;
      const calls = formatSignatures(checker, type, SignatureKind.Call).map(
        (text) => prefix + text,
      );
      const overloads = groupOverloads(checker, type, prefix);
      return { ...empty, kind: 'function', signatures: calls, overloads };
    }
    const own = symbol.flags & SymbolFlags.Class ? readMembers(context, symbol, name) : {};
    // Only the library constructs models and errors.
    if (/(Model|Error)$/.test(name)) return { ...empty, ...own, kind: 'class' };
    const signatures = constructors.map((each) => `new ${name}${formatSignature(checker, each)}`);
    const usage = readUsage(checker, constructors, signatures);
    context.classOptionTypes.add(usage.optionsType);
    return { ...empty, ...own, kind: 'class', signatures, usage };
  }
  if (!isRecordType(checker, symbol)) {
    return { ...empty, kind: 'type', signatures: [cleanSource(node.getText())] };
  }
  const signatures = node.typeParameters ? [`type ${name}${formatTypeParameters(node)}`] : [];
  const read = context.classOptionTypes.has(name) ? readClassOptions : readMembers;
  return { ...empty, kind: 'type', signatures, ...read(context, symbol, name) };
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
      return [createItem(target, [name])];
    });
  });
}

/** Calls `read` with a checker of the sources, and their exports. */
async function withExports(read) {
  const modelDocs = await readModelOptionDocs();
  const api = new API({ cwd: root });
  try {
    const snapshot = api.createSnapshot({ openProjects: [join(root, 'tsconfig.json')] });
    const [{ checker }] = snapshot.getProjects();
    const exported = collectExports(checker);
    const optionTypes = readModelOptionTypes({ checker, modelDocs }, exported);
    return read({ checker, optionTypes, exported });
  } finally {
    api.close();
  }
}

/** Returns the types with the options of models, as `{ name, path, options }`. */
export const readOptionTypes = () => withExports(({ optionTypes }) => [...optionTypes.values()]);

/** Returns the exports of all entry points. */
export async function readExports() {
  const jobDocs = await readJobOptionDocs();
  return withExports(({ checker, optionTypes, exported }) => {
    const items = [...exported, ...collectUnexportedOptions(checker, exported)].map((item) => {
      const name = item.names.has(item.symbol.name) ? item.symbol.name : [...item.names][0];
      const aliases = [...item.names].filter((each) => each !== name);
      return { ...item, name, aliases, node: getNode(item.symbol) };
    });
    const owners = new Map(items.map((item) => [getNodeKey(item.node), item]));
    const context = { checker, owners, optionTypes, jobDocs, classOptionTypes: new Set() };
    // Classes come first, because they tell which types are their options.
    const isType = ({ symbol }) => !(symbol.flags & SymbolFlags.Value);
    return items
      .toSorted((a, b) => isType(a) - isType(b))
      .map(({ symbol, name, aliases, entries, typeOnly, node }) => ({
        name,
        aliases,
        entries: [...entries],
        typeOnly: [...typeOnly],
        path: getPath(node),
        ...readComment(checker, symbol),
        ...readDeclaration(context, symbol, name),
      }));
  });
}
