// esbuild: shortens the names of parameters and variables in the published code. Functions and classes keep their
// names, so that stacks and profiles stay readable. Source maps point to the original sources.
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import remapping from '@jridgewell/remapping';
import { transform } from 'esbuild';
import { minifySync } from 'oxc-minify';

const compilerOptions = { target: 'es2022', verbatimModuleSyntax: true };
const keepNames = { function: true, class: true };
const shortened = new Map();

async function shorten(path) {
  const plain = await transform(readFileSync(path, 'utf8'), {
    loader: path.endsWith('.ts') ? 'ts' : 'js',
    sourcefile: basename(path),
    sourcemap: 'external',
    sourcesContent: false,
    tsconfigRaw: { compilerOptions },
  });
  const { code, map } = minifySync(path, plain.code, {
    // Packages may be CommonJS, which has no strict mode.
    module: /^(import|export)\b/m.test(plain.code),
    compress: false,
    mangle: { toplevel: false, keepNames },
    sourcemap: true,
  });
  // The first map points to the transpiled code, whose map points to the source.
  const combined = remapping(map, (_, { depth }) => (depth === 1 ? plain.map : null));
  const url = `data:application/json;base64,${Buffer.from(String(combined)).toString('base64')}`;
  return `${code}\n//# sourceMappingURL=${url}`;
}

export const shortNames = {
  name: 'short-names',
  setup({ onLoad }) {
    onLoad({ filter: /\.(ts|m?js)$/, namespace: 'file' }, async ({ path }) => {
      if (!shortened.has(path)) shortened.set(path, shorten(path));
      return { contents: await shortened.get(path), loader: 'js' };
    });
  },
};
