// Tells the kernels whether to use the wide tiles of assembly/linalg/tile.ts. Results are bit-identical, but unless
// V8 merges its vectors, a wide tile is the slower one.
import { SystemError } from '../../base/errors.ts';
import {
  isRevectorizing,
  readWideTilesSetting,
  wideTilesVariable,
} from '../../base/revectorizer.ts';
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

/** True if this process uses wide tiles. @throws ERR_CONFIG for an unknown setting */
export function usesWideTiles(): boolean {
  const setting = readWideTilesSetting();
  if (setting === 'off') return false;
  if (setting === undefined || setting === 'on') return isRevectorizing() && hasWideVectors();
  throw new SystemError('ERR_CONFIG', `${wideTilesVariable} must be on or off, got "${setting}"`);
}

/** Applies to all kernels that run over `memory`. A new memory has narrow tiles. */
export function setWideTiles(memory: WebAssembly.Memory, isWide: boolean): void {
  new Int32Array(memory.buffer, WIDE_TILES_AT, 1)[0] = Number(isWide);
}
