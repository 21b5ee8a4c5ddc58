// Gives the kernels the wide tiles of assembly/tiles. Results are bit-identical, but unless V8 merges its vectors, a wide
// tile is the slower one.
import { SystemError } from '../../base/errors.ts';
import { readPackageFile } from '#node/base/package-files';
import {
  canRevectorizeModule,
  compileRevectorized,
  isRevectorizing,
  readWideTilesSetting,
  wideTilesVariable,
} from '../../base/revectorizer.ts';
import { BYTE_PRODUCTS_AT } from './bindings/linalg/bytes.ts';
import { WIDE_TILES_AT } from './bindings/linalg/tile.ts';

// (module (func (export "f") (param f32 f32) (result f32) … lane 0 of f32x4.relaxed_madd(x, x, y)))
const FUSION_PROBE = Uint8Array.of(
  ...[
    0, 97, 115, 109, 1, 0, 0, 0, 1, 7, 1, 96, 2, 125, 125, 1, 125, 3, 2, 1, 0, 7, 5, 1, 1, 102, 0,
    0,
  ],
  ...[
    10, 22, 1, 20, 0, 32, 0, 253, 19, 32, 0, 253, 19, 32, 1, 253, 19, 253, 133, 2, 253, 31, 0, 11,
  ],
);

/**
 * Node.js does not say whether the processor has AVX2, but fused multiply-add came with it, and shows in a result:
 * only without an intermediate rounding is (1 + 2⁻¹³)² − (1 + 2⁻¹²) more than 0.
 */
export function hasWideVectors(): boolean {
  const { exports } = new WebAssembly.Instance(new WebAssembly.Module(FUSION_PROBE));
  return (exports['f'] as (x: number, y: number) => number)(1 + 2 ** -13, -1 - 2 ** -12) > 0;
}

/** True if this thread compiles wide tiles. @throws ERR_CONFIG for an unknown setting */
export function usesWideTiles(): boolean {
  const setting = readWideTilesSetting();
  if (setting === 'off') return false;
  if (setting === undefined || setting === 'on')
    return (isRevectorizing() || canRevectorizeModule()) && hasWideVectors();
  throw new SystemError('ERR_CONFIG', `${wideTilesVariable} must be on or off, got "${setting}"`);
}

const compiled = new Map<string, WebAssembly.Module>();

export function compileWideTiles(variant: 'release' | 'relaxed'): WebAssembly.Module {
  if (!compiled.has(variant))
    compiled.set(variant, compileRevectorized(readPackageFile(`../wasm/tiles.${variant}.wasm`)));
  return compiled.get(variant)!;
}

/** Applies to all kernels that run over `memory`, which must have the tiles. A new memory has narrow tiles. */
export function setWideTiles(memory: WebAssembly.Memory, isWide: boolean): void {
  new Int32Array(memory.buffer, WIDE_TILES_AT, 1)[0] = Number(isWide);
}

/** The same for the 8-bit products of assembly/linalg/bytes.ts. Only the relaxed kernels use them. */
export function setByteProducts(memory: WebAssembly.Memory, arePreferred: boolean): void {
  new Int32Array(memory.buffer, BYTE_PRODUCTS_AT, 1)[0] = Number(arePreferred);
}

/** Gives a new instance of the kernels the fastest tiles of this machine. */
export function linkTiles(
  memory: WebAssembly.Memory,
  table: WebAssembly.Table,
  tiles: WebAssembly.Module | false | undefined,
): void {
  setByteProducts(memory, true);
  if (!tiles) return;
  for (const tile of Object.values(new WebAssembly.Instance(tiles, { env: { memory } }).exports))
    if (typeof tile === 'function') table.grow(1, tile);
  setWideTiles(memory, true);
}
