// The repository as text, for test/tidy.test.ts.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, posix, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';

export type SourceFile = {
  /** From the root, with forward slashes. */
  readonly path: string;
  readonly text: string;
  /** The text with comments and the contents of strings blanked out. */
  readonly code: string;
};

type Import = {
  readonly from: string;
  readonly to: string;
  readonly typeOnly: boolean;
  /** The file is loaded only when code asks for it. */
  readonly late: boolean;
};

export const root = dirname(dirname(dirname(fileURLToPath(import.meta.url))));

const generated = ['bench', 'dist', 'examples', 'site', 'stamps', 'test', 'types', 'wasm'].map(
  (name) => join(root, 'build', name),
);
const skipped = new Set(
  ['.', 'build/vitepress', 'test', 'test/drivers', 'test/toolchains']
    .map((folder) => join(root, folder, 'node_modules'))
    .concat(join(root, '.git'), join(root, 'test/toolchains', 'project'), generated)
    .concat(
      join(root, 'build/vitepress/generated'),
      join(root, 'build/vitepress/.vitepress/.temp'),
    ),
);
const textual = /\.(ts|mts|mjs|js|json|md|txt)$|^[A-Z]+$/;
const noise = /\/\*[\s\S]*?\*\/|\/\/.*|'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"|`(?:\\.|[^`\\])*`/g;

/** Keeps line breaks, and the quotes of strings. */
const blank = (match: string) =>
  match.startsWith('/') ? match.replace(/[^\n]/g, ' ') : match[0]! + match.at(-1);

function* walk(folder: string): Generator<string> {
  const entries = readdirSync(folder, { withFileTypes: true });
  for (const entry of entries.sort((a, b) => (a.name < b.name ? -1 : 1))) {
    const path = join(folder, entry.name);
    if (skipped.has(path)) continue;
    if (entry.isDirectory()) yield* walk(path);
    else if (entry.isFile()) yield path;
  }
}

/** Every text file of the repository, in order of their paths. */
export function readTree(): readonly SourceFile[] {
  const paths = [...walk(root)].filter((path) => textual.test(path.split(sep).at(-1) ?? ''));
  return paths.map((path) => {
    const text = readFileSync(path, 'utf8');
    const name = relative(root, path).split(sep).join('/');
    return { path: name, text, code: text.replace(noise, blank) };
  });
}

export function readRoot(name: string): string | undefined {
  const path = join(root, name);
  return existsSync(path) ? readFileSync(path, 'utf8') : undefined;
}

/** Is there a file or folder of this path, or one that begins so? */
export function hasPathPrefix(path: string): boolean {
  const folder = join(root, posix.dirname(path));
  const name = posix.basename(path);
  return existsSync(folder) && readdirSync(folder).some((found) => found.startsWith(name));
}

const importing = /^(?:import|export)\s+(type\s)?[^;'"]*?from\s+'([^']+)'|^import\s+'([^']+)'/gm;
const dynamic = /\bimport\('([^']+)'\)/g;

/** Resolves the `imports` of package.json as Node does. */
const resolveSubpath = (specifier: string) => specifier.replace(/^#[\w-]+\/(.*)/, 'src/$1.ts');

/** Imports of a file: paths from the root, or the names of packages. */
export function listImports(file: SourceFile): readonly Import[] {
  const found: Omit<Import, 'from'>[] = [];
  for (const [, type, from, bare] of file.text.matchAll(importing)) {
    found.push({ to: from ?? bare ?? '', typeOnly: type !== undefined, late: false });
  }
  for (const [, to = ''] of file.text.matchAll(dynamic))
    found.push({ to, typeOnly: false, late: true });
  return found.map(({ to, ...how }) => {
    // The file as text: see build/bundles/page-text.mjs.
    const name = resolveSubpath(to.replace('?page', ''));
    const path = name.startsWith('.') ? posix.join(posix.dirname(file.path), name) : name;
    return { from: file.path, to: path, ...how };
  });
}

/** Values (not types) that a file exports by name. */
export function exportedValues(file: SourceFile): readonly string[] {
  const declared = /^export (?:async )?(?:const|let|class|function\*?) (\w+)/gm;
  return [...file.code.matchAll(declared)].map(([, name = '']) => name);
}
