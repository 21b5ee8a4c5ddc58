// Tree shaking for declaration files: removes the declarations that no export of the package refers to. TypeScript emits
// whole files, so one public type would otherwise ship every internal type that its file mentions.
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { SyntaxKind } from 'typescript/ast';
import { API, SymbolFlags } from 'typescript/sync';

const getKey = (node) => `${node.getSourceFile().fileName}:${node.pos}:${node.kind}`;
const isTopLevel = (node) => node.parent.kind === SyntaxKind.SourceFile;
const getStatement = (node) => (isTopLevel(node) ? node : getStatement(node.parent));

/** The names in the braces of an import or export statement. */
const getSpecifiers = (statement) =>
  (statement.importClause?.namedBindings ?? statement.exportClause)?.elements;

function listIdentifiers(node, found = []) {
  if (node.kind === SyntaxKind.Identifier) found.push(node);
  node.forEachChild((child) => void listIdentifiers(child, found));
  return found;
}

/** The keys of the statements and specifiers that the exports of `entries` refer to, directly or not. */
function findUsed(checker, entries, isOwn) {
  const used = new Set();
  const symbols = new Map();
  const add = (symbol) => symbol && symbols.set(symbol.id, symbol);
  for (const entry of entries) {
    checker.getExportsOfModule(checker.getSymbolOfSourceFile(entry)).forEach(add);
  }
  for (const symbol of symbols.values()) {
    const isAlias = symbol.flags & SymbolFlags.Alias;
    if (isAlias) add(checker.getImmediateAliasedSymbol(symbol));
    for (const node of symbol.declarations.map((handle) => handle.resolve())) {
      if (node.kind === SyntaxKind.SourceFile || !isOwn(node.getSourceFile())) continue;
      const statement = getStatement(node);
      if (!isAlias && !used.has(getKey(statement))) {
        checker.getSymbolAtLocation(listIdentifiers(statement)).forEach(add);
      }
      used.add(getKey(node)).add(getKey(statement));
    }
  }
  return used;
}

/** The text of a statement with its comments, without unused parts. */
function printUsed(statement, used) {
  const { text } = statement.getSourceFile();
  const getText = ({ pos, end }) => text.slice(pos, end);
  const specifiers = getSpecifiers(statement);
  // `export *`, `export {}` and `declare global` have effects without being referred to.
  const hasEffect =
    statement.kind === SyntaxKind.ModuleDeclaration ||
    (statement.kind === SyntaxKind.ExportDeclaration && !specifiers?.length);
  if (!hasEffect && !used.has(getKey(statement))) return '';
  if (!specifiers?.length) return getText(statement);
  const kept = [...specifiers].filter((specifier) => used.has(getKey(specifier)));
  const [head, tail] = [
    text.slice(statement.pos, specifiers.pos),
    text.slice(specifiers.end, statement.end),
  ];
  return head + kept.map(getText).join() + tail;
}

/** Returns the pruned text of `files` in `folder`, by path. `entries`: those whose exports are public. */
export function pruneDeclarations(folder, files, entries) {
  const project = join(folder, 'tsconfig.json');
  const compilerOptions = { module: 'preserve', types: [] };
  writeFileSync(project, JSON.stringify({ compilerOptions, files }));
  const api = new API({ cwd: folder });
  try {
    const [{ checker, program }] = api.createSnapshot({ openProjects: [project] }).getProjects();
    const sources = files.map((file) => program.getSourceFile(file));
    const own = new Set(sources.map(({ fileName }) => fileName));
    const used = findUsed(checker, entries, ({ fileName }) => own.has(fileName));
    const print = ({ statements }) =>
      `${
        Array.from(statements, (statement) => printUsed(statement, used))
          .join('')
          .trim() || 'export {};'
      }\n`;
    return new Map(files.map((file, i) => [file, print(sources[i])]));
  } finally {
    api.close();
    rmSync(project);
  }
}
