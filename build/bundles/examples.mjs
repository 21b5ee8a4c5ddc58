// Writes build/examples: the examples as JavaScript, for users without TypeScript.
import { build } from 'esbuild';
import { listFiles } from '../incremental.mjs';
import { root } from '../setup.mjs';

export const listExamples = () =>
  listFiles('examples').filter((path) => /(?<!\.kernel)\.ts$/.test(path));

export const writeExamples = () =>
  build({
    absWorkingDir: root,
    entryPoints: listExamples(),
    outdir: 'build/examples',
    format: 'esm',
  });
