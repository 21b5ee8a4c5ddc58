// Prints, as JSON, the comments that an editor finds for the classes and options in a file of declarations. It is a script
// of its own, because the compiler's API cannot be bundled into a test.
//
//     node read-declarations.mjs TSCONFIG ENTRY
import { dirname } from 'node:path';
import { API, SignatureKind, SymbolFlags } from 'typescript/sync';

const [config, entry] = process.argv.slice(2);
const api = new API({ cwd: dirname(config) });
const [{ checker }] = api.createSnapshot({ openProjects: [config] }).getProjects();

const resolveAlias = (symbol) =>
  symbol.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;

/** An editor joins the comments of a name that is declared several times. */
function countComments({ declarations }) {
  if (declarations.length < 2) return 1;
  const comments = declarations.map((each) =>
    /^\s*\/\*\*[^]*?\*\//.exec(each.resolve().getFullText())?.[0].trim(),
  );
  return new Set(comments.filter(Boolean)).size;
}

/** An editor offers no members of these in an object literal. */
const isCallable = (type) => checker.getSignaturesOfType(type, SignatureKind.Call).length > 0;

const listObjects = (type) =>
  (type.isUnionType() ? type.getTypes() : [type]).filter(
    (each) => (each.isObjectType() || each.isIntersectionType()) && !isCallable(each),
  );

/** Options whose value is an object of further options. */
const nested = ['table', 'checkpoint', 'search', 'texts'];
const answers = new Map();

function readOption(symbol) {
  const { name, flags, declarations } = symbol;
  const doc = symbol.getDocumentationComment(checker);
  const option = {
    name,
    doc,
    comments: countComments(symbol),
    path: declarations[0]?.path ?? '',
    hasDefault: Boolean(flags & SymbolFlags.Optional) && !/^on[A-Z]/.test(name),
  };
  const inner = nested.includes(name) ? readOptions(checker.getTypeOfSymbol(symbol)) : [];
  return [option, ...inner.map((each) => ({ ...each, name: `${name}.${each.name}` }))];
}

/** Most options belong to several types, and each question to the compiler takes time. */
function remember(key, read) {
  if (!answers.has(key)) answers.set(key, read());
  return answers.get(key);
}

const getKey = ({ name, declarations }) =>
  [name, ...declarations.map(({ path, index }) => path + index)].join();

const readProperties = (type) =>
  checker
    .getPropertiesOfType(type)
    .flatMap((symbol) => remember(getKey(symbol), () => readOption(symbol)));

const readOptions = (type) =>
  listObjects(type).flatMap((each) => remember(each.id, () => readProperties(each)));

const readParameters = (signatures) =>
  signatures
    .flatMap((signature) => signature.getParameters())
    .filter(({ name }) => name === 'options')
    .flatMap((parameter) => readOptions(checker.getTypeOfSymbol(parameter)));

function readExport(exported) {
  const { name } = exported;
  if (!/^[A-Z]/.test(name)) return [];
  const symbol = resolveAlias(exported);
  const isValue = symbol.flags & SymbolFlags.Value;
  if (!isValue && !name.endsWith('Options')) return [];
  const { path } = symbol.declarations[0];
  const doc = symbol.getDocumentationComment(checker);
  if (!isValue) {
    const options = readOptions(checker.getDeclaredTypeOfSymbol(symbol));
    return { name, kind: 'type', path, doc, options };
  }
  // Only the library constructs models and errors.
  if (/(Model|Error)$/.test(name)) return { name, kind: 'result', path, doc, options: [] };
  const constructors = checker.getSignaturesOfType(
    checker.getTypeOfSymbol(symbol),
    SignatureKind.Construct,
  );
  return { name, kind: 'class', path, doc, options: readParameters(constructors) };
}

const exports = checker
  .getExportsOfModule(checker.getSymbolOfSourceFile(entry))
  .flatMap(readExport);
api.close();
process.stdout.write(JSON.stringify(exports));
