// Divides a source file into named parts: its outermost functions, and the rest of each top-level statement. A name such
// as `Ring.push` or `lasso.train` survives edits elsewhere in the file, which a line number does not.
import { SyntaxKind } from 'typescript/ast';
import { API } from 'typescript/sync';
import { root } from '../setup.mjs';

const functionKinds = new Set([
  SyntaxKind.FunctionDeclaration,
  SyntaxKind.FunctionExpression,
  SyntaxKind.ArrowFunction,
  SyntaxKind.MethodDeclaration,
  SyntaxKind.Constructor,
  SyntaxKind.GetAccessor,
  SyntaxKind.SetAccessor,
]);

function findFunctions(node, names, text) {
  const own = node.kind === SyntaxKind.Constructor ? 'constructor' : node.name?.text;
  const path = own === undefined ? names : [...names, own.replace(/[^\w#$]/g, '_')];
  if (!functionKinds.has(node.kind)) {
    const found = [];
    node.forEachChild((child) => void found.push(...findFunctions(child, path, text)));
    return found;
  }
  const { body, pos, end } = node;
  if (body === undefined) return [];
  const isBlock = body.kind === SyntaxKind.Block;
  const bodyStart = isBlock ? body.statements.pos : body.pos;
  return [{ name: path.join('.') || '_', code: text.slice(pos, end), isBlock, bodyStart, end }];
}

function describeStatement(statement, text) {
  const functions = findFunctions(statement, [], text);
  const whole = text.slice(statement.pos, statement.end);
  const declarations = statement.declarationList?.declarations ?? [statement];
  return {
    name: declarations[0].name?.text ?? '_',
    functions,
    rest: functions.reduce((rest, { code }) => rest.replace(code, ''), whole),
    isImport: statement.kind === SyntaxKind.ImportDeclaration,
  };
}

/**
 * Calls `body` with a parser, which returns `{ functions, values }` for a file's text. Each has a `name` and its `code`.
 * Nested functions belong to the one around them, and several parts may have one name. Imports are left out.
 */
export function withParser(body) {
  const api = new API({ cwd: root });
  try {
    return body((text) => {
      const file = api.createSourceFile('source.ts', text);
      const statements = [...file.sourceFile.statements].map((one) => describeStatement(one, text));
      file.dispose();
      return {
        functions: statements.flatMap(({ functions }) => functions),
        values: statements
          .filter(({ isImport, rest }) => !isImport && rest !== '')
          .map(({ name, rest }) => ({ name, code: rest })),
      };
    });
  } finally {
    api.close();
  }
}
