// Everything that the package has: kernels, bundles and type declarations.
import { writeApiReference } from './docs/api-reference.mjs';
import { bundleProgram } from './bundles/dist.mjs';
import { declareGlobals, declarePackage, describeOptions } from './bundles/declarations.mjs';
import { buildKernels } from './kernels/modules.mjs';
import { qualities } from './bundles/packed.mjs';
import { writeReference } from './docs/reference.mjs';
import { runTool } from './setup.mjs';

/** `isSelected` filters the kernel files. */
export async function buildPackage(isSelected) {
  await buildKernels(isSelected);
  await bundleProgram(qualities.small);
  // Only writes the declarations; `npm test` checks the types.
  process.exitCode = runTool('node_modules/typescript/bin/tsc', ['-p', '.', '--noCheck']);
  await describeOptions();
  writeReference();
  await writeApiReference();
  declareGlobals();
  declarePackage([
    'index',
    'models/anywhere/index',
    'models/anywhere/nets',
    'models/anywhere/tables',
    'apps/tab/index',
  ]);
}
