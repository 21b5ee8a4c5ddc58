// Binary data inside bundled code: compressed, as base64.
import { createHash, randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliCompressSync, constants } from 'node:zlib';
import { root } from '../setup.mjs';

const cache = join(root, 'node_modules/.cache/perpetuum');

/** Brotli's quality for the package. Development builds use `fast`, which is many times faster and a fifth larger. */
export const qualities = { fast: 5, small: 10 };

/** Brotli. At high quality it would be most of a build, so the result is cached by content. */
export function compress(bytes, quality = qualities.fast) {
  // The largest window lets similar files in a row take little more than one of them.
  const params = {
    [constants.BROTLI_PARAM_QUALITY]: quality,
    [constants.BROTLI_PARAM_LGWIN]: constants.BROTLI_MAX_WINDOW_BITS,
  };
  if (quality === qualities.fast) return brotliCompressSync(bytes, { params });
  const cached = join(cache, `${createHash('sha256').update(bytes).digest('hex')}.br`);
  if (existsSync(cached)) return readFileSync(cached);
  const compressed = brotliCompressSync(bytes, { params });
  const temporary = join(cache, randomUUID());
  mkdirSync(cache, { recursive: true });
  writeFileSync(temporary, compressed);
  renameSync(temporary, cached);
  return compressed;
}

export const pack = (bytes) => compress(bytes, qualities.small).toString('base64');

/** esbuild: an imported WebAssembly module is its bytes. */
export const packedWasm = {
  name: 'packed-wasm',
  setup({ onLoad }) {
    onLoad({ filter: /\.wasm$/ }, ({ path }) => ({
      contents: [
        "const { brotliDecompressSync } = process.getBuiltinModule('node:zlib');",
        `const packed = Buffer.from('${pack(readFileSync(path))}', 'base64');`,
        'export default brotliDecompressSync(packed);',
      ].join('\n'),
    }));
  },
};
