// Reads weights.safetensors from bytes in memory; src/models/store/safetensors.ts reads it from a file.
import { decodeUtf8 } from '../../base/utf8.ts';
import { corruptFileError, readHeader, tensorTypes, type NamedTensor } from '../store/tensors.ts';

const PREFIX_BYTES = 8;
const what = 'the weights';

/** A plain array of this realm over the same memory. */
export const viewBytes = (file: ArrayBuffer | Uint8Array): Uint8Array =>
  ArrayBuffer.isView(file)
    ? new Uint8Array(file.buffer, file.byteOffset, file.byteLength)
    : new Uint8Array(file);

/** `copy` returns new memory for the bytes of a tensor. @throws ERR_CHECKPOINT for anything that is not a complete file */
export function readTensors(
  file: ArrayBuffer | Uint8Array,
  copy = (bytes: Uint8Array) => bytes.slice(),
): readonly NamedTensor[] {
  const bytes = viewBytes(file);
  // The first bytes are the length of the header, little-endian.
  const prefix = bytes.subarray(0, PREFIX_BYTES);
  const first = PREFIX_BYTES + prefix.reduceRight((length, byte) => 256 * length + byte, 0);
  if (first > bytes.length) throw corruptFileError(what, 'header longer than file');
  const header = decodeUtf8(bytes.subarray(PREFIX_BYTES, first));
  return readHeader(what, header, bytes.length - first).map(
    ({ name, shape, type, from, count }) => {
      const Values = tensorTypes[type];
      const at = first + from;
      // Copy the bytes: typed arrays need alignment, which the original may lack.
      const { buffer } = copy(bytes.subarray(at, at + count * Values.BYTES_PER_ELEMENT));
      return { name, shape, values: new Values(buffer) };
    },
  );
}
