// The centres of k-means as dense rows meet them: quantized (../linalg/quantized.ts, bytes.ts), and as padded f32. The
// error of a product grows with the norms, so quantized vectors subtract the data's mean m. Exact distances do not:
// outliers can move m so far that x − m loses the digits of x.
//
//   packed centres   header │ norms, steps (f32 for each centre, padded to 8) │ panels │ c │ s │ m
//
// The header has the largest length and error of the centres' bytes. The length is 0 if they have 16 bits.
import { STORAGE_F32 } from '../data';
import { ByteTerms, BYTE_TERMS_BYTES, hasByteProducts, PANEL_OFFSET, quantizeToBytes } from '../linalg/bytes';
import {
  normDiscount, paddedNorm, padToPanels, quantizationStep, quantize, quantizedBytes, storeInPanels,
} from '../linalg/quantized';
import { padRow } from './kmeans-rows';

/** Writes s (x − m). All vectors are padded, and m follows s. */
export function standardize(bytes: usize, s: usize, x: usize, to: usize): void {
  for (let m = s + 2 * bytes, end = m; s < end; s += 32, m += 32, x += 32, to += 32) {
    v128.store(to, f32x4.mul(f32x4.sub(v128.load(x), v128.load(m)), v128.load(s)));
    v128.store(to, f32x4.mul(f32x4.sub(v128.load(x, 16), v128.load(m, 16)), v128.load(s, 16)), 16);
  }
}

@binding
function packedCentreBytes(K: i32, d: i32): usize {
  const bytes = quantizedBytes(d);
  return BYTE_TERMS_BYTES + <usize>padToPanels(K) * (8 + bytes) + <usize>(K + 2) * 2 * bytes;
}

@binding
function packingWorkBytes(d: i32): usize {
  return 3 * quantizedBytes(d) + BYTE_TERMS_BYTES;
}

/** Packs K centres of d f32. `allowsBytes`: 8-bit products are precise enough. work: `packingWorkBytes`. */
export function kmeans_pack(
  K: i32, d: i32, allowsBytes: i32, s: usize, m: usize, centres: usize, packed: usize, work: usize,
): void {
  const bytes = quantizedBytes(d), width = <usize>padToPanels(K) << 2, usesBytes = allowsBytes != 0 && hasByteProducts(d);
  const largest = changetype<ByteTerms>(packed), norms = packed + BYTE_TERMS_BYTES, steps = norms + width, panels = steps + width;
  const copies = panels + (width >> 2) * bytes, scales = copies + <usize>K * 2 * bytes;
  const vector = work + 2 * bytes, terms = changetype<ByteTerms>(vector + bytes);
  memory.fill(packed, 0, copies - packed);
  for (let at = norms; at < steps; at += 4) store<f32>(at, Infinity);
  padRow(STORAGE_F32, d, 1, s, scales);
  padRow(STORAGE_F32, d, 1, m, scales + 2 * bytes);
  for (let k = 0, c = copies; k < K; k++, c += 2 * bytes, centres += <usize>d << 2) {
    padRow(STORAGE_F32, d, 1, centres, c);
    standardize(bytes, scales, c, work);
    const norm = paddedNorm(bytes, work);
    if (usesBytes) {
      quantizeToBytes(bytes, PANEL_OFFSET, work, vector, terms);
      largest.length = max(largest.length, terms.length);
      largest.error = max(largest.error, terms.error);
    } else quantize(bytes, (terms.step = quantizationStep(norm)), work, vector);
    store<f32>(norms + (<usize>k << 2), normDiscount(bytes) * norm);
    store<f32>(steps + (<usize>k << 2), terms.step);
    storeInPanels(bytes >> <usize>usesBytes, vector, k, panels);
  }
}
