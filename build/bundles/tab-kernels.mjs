// Embeds the kernels in a browser bundle, as the text that src/apps/tab/kernels.ts unpacks.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { deflateRawSync } from 'node:zlib';
import { importSource } from './import-source.mjs';
import { resolveSource, root } from '../setup.mjs';

/** Kernels for a memory that is not shared: they differ in the flags of the imported memory. */
function unshareMemory(kernels) {
  const memory = Buffer.from('\x03env\x06memory\x02\x03', 'latin1');
  const at = kernels.indexOf(memory);
  if (at < 0) throw new Error('the kernels do not import a shared memory');
  const copy = Buffer.from(kernels);
  copy[at + memory.length - 1] = 1;
  return copy;
}

/** Stands for the kernels until the rest of the code is bundled. */
const kernelsPlaceholder = '<kernels>';

/**
 * Packs the kernels that the code refers to. Strips the other kernels, and the names, which only stacks and the
 * profiler show.
 */
async function packKernels(code, omitted) {
  const { readModule, readSections, replaceBodies } = await importSource(
    resolveSource('src/engine/wasm/module.ts'),
  );
  const { findReachable } = await importSource(resolveSource('src/engine/wasm/sites.ts'));
  const kernels = readFileSync(join(root, 'build/wasm/kernels.release.wasm'));
  const module = readModule(unshareMemory(kernels));
  const words = new Set(code.match(/\w+/g));
  const used = new Set();
  for (const [name, index] of module.exports) {
    if (words.has(name) && !omitted.includes(name))
      findReachable(module, module.bodies[index], used);
  }
  const end = 0x0b;
  const emptied = replaceBodies(module, (body) =>
    used.has(body) ? undefined : { locals: [], code: [0, end] },
  );
  const needed = readSections(emptied).filter(({ id }) => id !== 0);
  const parts = needed.map(({ from, end: last }) => emptied.subarray(from, last));
  const stripped = Buffer.concat([emptied.subarray(0, 8), ...parts]);
  return deflateRawSync(stripped, { level: 9, memLevel: 7 }).toString('base64');
}

/** esbuild: leaves a placeholder for `embedKernels`. */
export const kernelsPlaceholderPlugin = {
  name: 'kernels-placeholder',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /\?packed$/ }, ({ path }) => ({ path, namespace: 'packed' }));
    onLoad({ filter: /.*/, namespace: 'packed' }, () => ({
      contents: `export const text = '${kernelsPlaceholder}';`,
    }));
  },
};

/** `omitted`: kernels that the code names, but never calls. */
export const embedKernels = async (code, omitted) =>
  code.replace(kernelsPlaceholder, await packKernels(code, omitted));
