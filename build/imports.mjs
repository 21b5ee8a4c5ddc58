// The import graph of the TypeScript and AssemblyScript sources, read from their text. Paths are relative to the root.
import { readFileSync, statSync } from 'node:fs';
import { join, posix } from 'node:path';
import { root } from './setup.mjs';

const importPattern = /\b(?:from\s+|import\s*\(?\s*)['"]([.#][^'"?\n]+)/g;
const isFile = (path) => statSync(join(root, path), { throwIfNoEntry: false })?.isFile();
const importsByFile = new Map();

/** The project's files that `file` imports, statically or not. */
export function listImports(file) {
  if (!importsByFile.has(file)) {
    const matches = readFileSync(join(root, file), 'utf8').matchAll(importPattern);
    const imports = [...matches].flatMap(([, specifier]) => {
      const path = specifier.startsWith('#')
        ? specifier.replace(/^#[\w-]+/, 'src')
        : posix.join(posix.dirname(file), specifier);
      return [path, `${path}.ts`, `${path}/index.ts`].find(isFile) ?? [];
    });
    importsByFile.set(file, imports);
  }
  return importsByFile.get(file);
}

/** `files` and all that they import, directly or not. `isIncluded` limits the search. */
export function collectImports(files, isIncluded = () => true) {
  const reached = new Set(files);
  for (const file of reached) {
    for (const imported of listImports(file)) if (isIncluded(imported)) reached.add(imported);
  }
  return [...reached];
}
