// Everything that the package has: kernels, bundles, type declarations and the generated parts of the manual.
import { writeTraits } from './bundles/catalogue.mjs';
import { writeDeclarations } from './bundles/declarations.mjs';
import { bundlePackage } from './bundles/dist.mjs';
import { bundleInputs } from './bundles/node.mjs';
import { writePrograms } from './bundles/programs.mjs';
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
  await runStep('model-tables', hashInputs(bundleInputs), async () => {
    await Promise.all([writeTraits(), writePrograms()]);
    return ['src/models/traits/by-model.ts', 'src/models/programs.ts'];
  });
  await bundlePackage();
  await writeDeclarations();
  await writeManual();
}
