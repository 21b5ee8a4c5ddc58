// Runs TypeScript of src while building, to compute what is written into bundles or pages.
import { build } from 'esbuild';
import { pageText } from './page-text.mjs';

/** Leaves out dynamically imported modules: the build does not call the functions that need them. */
export const skipDynamicImports = {
  name: 'at-once',
  setup({ onResolve }) {
    onResolve({ filter: /./ }, ({ kind, path }) =>
      kind === 'dynamic-import' ? { path, external: true } : undefined,
    );
  },
};

/** Returns the exports of a module. `define`: esbuild's compile-time constants. */
export async function importSource(path, define = {}, plugins = []) {
  const { outputFiles } = await build({
    entryPoints: [path],
    bundle: true,
    write: false,
    target: 'node26',
    format: 'esm',
    platform: 'node',
    define,
    plugins: [...plugins, pageText],
    logLevel: 'error',
  });
  const code = Buffer.from(outputFiles[0].contents).toString('base64');
  return import(`data:text/javascript;base64,${code}`);
}
