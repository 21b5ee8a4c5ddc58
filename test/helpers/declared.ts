// The package's declarations for TypeScript: its exports and their members, read by the compiler itself.
import { join } from 'node:path';
import {
  API,
  SignatureKind,
  SymbolFlags,
  type Checker,
  type Project,
  type Type,
} from 'typescript/sync';
import { packageFolder } from './command.ts';

/** Members that every value has, and private ones. */
const isPlain = (name: string) => /^(toString|valueOf|toLocaleString)$|^(#|__@)/.test(name);

/** `name?` where it may be left out: one that becomes necessary, or uncertain, breaks programs. */
const listMembers = (checker: Checker, type: Type) =>
  checker
    .getPropertiesOfType(type)
    .filter(({ name }) => !isPlain(name))
    .map((member) => ({
      member,
      name: `${member.name}${member.flags & SymbolFlags.Optional ? '?' : ''}`,
    }));

function classifyType(checker: Checker, type: Type): string {
  if (checker.getSignaturesOfType(type, SignatureKind.Construct).length > 0) return 'class';
  return checker.getSignaturesOfType(type, SignatureKind.Call).length > 0 ? 'function' : 'value';
}

function listExports(project: Project, entry: string): readonly string[] {
  const file = project.program.getSourceFile(join(packageFolder, entry))!;
  const { checker } = project;
  const exported = checker.getExportsOfModule(checker.getSymbolAtLocation(file)!);
  return exported.flatMap((symbol) => {
    const isAlias = (symbol.flags & SymbolFlags.Alias) !== 0;
    const real = isAlias ? checker.getAliasedSymbol(symbol) : symbol;
    const isValue = (real.flags & SymbolFlags.Value) !== 0;
    const kind = isValue ? classifyType(checker, checker.getTypeOfSymbol(real)) : 'type';
    const members = listMembers(checker, checker.getDeclaredTypeOfSymbol(real));
    const lines = members.flatMap(({ member, name }) => {
      // Options for reading tables are an object of their own.
      if (symbol.name !== 'FitOptions' || member.name !== 'table') return [name];
      const type = checker.getNonNullableType(checker.getTypeOfSymbol(member));
      const inner = listMembers(checker, type);
      return [name, ...inner.map((each) => `${member.name}.${each.name}`)];
    });
    const kinds = isValue && (real.flags & SymbolFlags.Type) !== 0 ? [kind, 'type'] : [kind];
    return [
      ...kinds.map((each) => `${symbol.name} ${each}`),
      ...lines.map((line) => `${symbol.name}.${line}`),
    ];
  });
}

/** For each module such as `src/index.ts`, lines as `Lasso class` and `LassoFitOptions.lambda?` of what it exports. */
export function declaredLines(entries: readonly string[]): ReadonlyMap<string, readonly string[]> {
  const api = new API({ cwd: packageFolder });
  try {
    const snapshot = api.createSnapshot({ openProjects: [join(packageFolder, 'tsconfig.json')] });
    const [project] = snapshot.getProjects();
    return new Map(entries.map((entry) => [entry, listExports(project!, entry)]));
  } finally {
    api.close();
  }
}
