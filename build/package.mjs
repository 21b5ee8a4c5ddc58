// Everything that the package has: kernels, bundles, type declarations and the generated parts of the manual.
import { writeDeclarations } from './bundles/declarations.mjs';
import { bundlePackage } from './bundles/dist.mjs';
import { bundleInputs } from './bundles/node.mjs';
import { writeModelTables } from './bundles/programs.mjs';
import { hashInputs, listFiles, runStep } from './incremental.mjs';
import { buildKernels } from './kernels/modules.mjs';

/** The pages are rewritten in place. As outputs, they make the step run again when they are edited. */
const writeManual = () =>
  runStep('manual', hashInputs([...bundleInputs, 'build/docs'], listFiles('docs')), async () => {
    const { writeReference } = await import('./docs/reference.mjs');
    const { writeApiReference } = await import('./docs/api-reference.mjs');
    writeReference();
    await writeApiReference();
    return ['docs'];
  });

export async function buildPackage() {
  await buildKernels();
  await writeModelTables();
  await bundlePackage();
  await writeDeclarations();
  await writeManual();
}
