// Turns the dynamic imports of a source file into static ones. esbuild wraps dynamically imported modules in functions
// and does not tree-shake them, even if they all end up in one file.
import { readFileSync } from 'node:fs';

/** `staysLazy` selects, by specifier, the modules that remain dynamic imports. */
export function hoistDynamicImports(file, staysLazy) {
  const paths = [];
  const code = readFileSync(file, 'utf8').replace(
    /(?<!typeof )\bimport\('([^']+)'\)/g,
    (text, path) => {
      if (staysLazy(path)) return text;
      return `later${paths.push(path) - 1}`;
    },
  );
  const imports = paths.map((path, i) => `import * as later${i} from '${path}';`);
  return { contents: imports.join('') + code, loader: 'ts' };
}
