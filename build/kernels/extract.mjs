// Copies kernels out of earlier sources for freeze-kernels.mjs, each with the declarations that it uses. Declarations
// that differ only in names and comments are copied once.
import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import { Parser } from 'assemblyscript';

/** A string literal, or an identifier that is not a member name. */
const token = /'(?:\\.|[^'\\])*'|"(?:\\.|[^"\\])*"|(?<![.\w@])[A-Za-z_]\w*/g;

const stripComments = (text) =>
  text
    .replace(/('(?:\\.|[^'\\\n])*')|\/\*[^]*?\*\/|\/\/.*/g, (_, literal = '') => literal)
    .replace(/\s*\n/g, '\n');

/** The top-level names of a file: its own declarations, and where the others come from. */
function parseScope(path, text) {
  const parser = new Parser();
  parser.parseFile(text, `${path}.ts`, true);
  const scope = new Map();
  const slice = ({ range }) => stripComments(text.slice(range.start, range.end));
  for (const statement of parser.sources[0].statements) {
    if (statement.path) {
      const from = posix.join(posix.dirname(path), statement.path.value);
      for (const item of statement.declarations ?? statement.members ?? []) {
        const name = (item.foreignName ?? item.localName).text;
        scope.set((item.name ?? item.exportedName).text, { from, name });
      }
    } else if (statement.declarations) {
      const decorators = (statement.declarations[0].decorators ?? []).map(
        (each) => `${slice(each)} `,
      );
      for (const item of statement.declarations) {
        const code = `${decorators.join('')}export const ${slice(item)};`;
        scope.set(item.name.text, { name: item.name.text, code });
      }
    } else if (statement.name) {
      const code = slice(statement).replace(
        /\b(?:export )?(function|class|type|(?:const )?enum)\b/,
        'export $1',
      );
      scope.set(statement.name.text, { name: statement.name.text, code });
    }
  }
  return scope;
}

/** Equal for code that differs only in layout and in the names that it declares. */
function hashCode(code) {
  const declared = code.matchAll(/\b(?:function|const|let) (\w+)|[(,]\s*(\w+)(?::| = )/g);
  const names = Array.from(declared, ([, first, later]) => first ?? later);
  const numbered = code.replace(token, (word) =>
    names.includes(word) ? `$${names.indexOf(word)}` : word,
  );
  return createHash('sha256')
    .update(numbered.replace(/\s+|,\s*(?=\))/g, ''))
    .digest('hex');
}

/** `readSource(release, path)` returns the text of a file. */
export function createExtractor(readSource) {
  const scopes = new Map();
  const copies = new Map();
  const versions = new Map();

  function resolve(release, path, name) {
    const key = `${release}:${path}`;
    if (!scopes.has(key)) scopes.set(key, parseScope(path, readSource(release, path)));
    const found = scopes.get(key).get(name);
    return found?.from ? resolve(release, found.from, found.name) : found && { path, found };
  }

  /** Copies a declaration after those that it uses. A copy's name has a version: `dot$1`. */
  function copyDeclaration(release, { path, found }, exportName) {
    if (found.copy && !exportName) return found.copy;
    const uses = new Set();
    found.isOpen = true;
    const code = found.code.replace(token, (word) => {
      const used = resolve(release, path, word);
      // An open declaration is this one, or a caller whose name a local variable hides.
      if (used === undefined || used.found.isOpen) return word;
      const copy = copyDeclaration(release, used);
      uses.add(copy);
      return copy.name;
    });
    found.isOpen = false;
    // Constants keep their names, since equal values may mean different things.
    const key = exportName ?? (/export function/.test(code) ? hashCode(code) : code);
    if (!copies.has(key)) {
      versions.set(found.name, (versions.get(found.name) ?? 0) + 1);
      const name = exportName ?? `${found.name}$${versions.get(found.name)}`;
      const renamed = code.replace(
        new RegExp(`(?<![.\\w])${found.name}(?![\\w$])`, 'g'),
        () => name,
      );
      copies.set(key, { release, name, uses, code: renamed });
    }
    found.copy = copies.get(key);
    return found.copy;
  }

  return {
    addKernel: ({ release, source, name }, exportName) =>
      copyDeclaration(release, resolve(release, source, name), exportName),
    /** The lines of a release's file. It imports from the files of releases that were added before. */
    listLines(release) {
      const own = [...copies.values()].filter((copy) => copy.release === release);
      const used = [...new Set(own.flatMap(({ uses }) => [...uses]))];
      const others = new Set(used.map((copy) => copy.release).filter((other) => other !== release));
      const imports = [...others].map((other) => {
        const names = used.filter((copy) => copy.release === other).map(({ name }) => name);
        return `import { ${names.join(', ')} } from './${other}';`;
      });
      return [...imports, ...own.map(({ code }) => code)];
    },
  };
}
