// Decodes the LZ4 frames of Arrow files. See lz4_Frame_format.md and lz4_Block_format.md of lz4/lz4. The block decoder
// that Parquet uses does not serve, because a block of a frame may refer to the blocks before it.

const MAGIC = 0x18_4d_22_04;
const flags = { contentChecksum: 4, contentSize: 8, blockChecksum: 16 } as const;
const [P1, P2, P3, P4, P5] = [2654435761, 2246822519, 3266489917, 668265263, 374761393] as const;
const DAMAGED = 'an LZ4 frame cannot be decoded';
/** Shorter runs are copied faster by a loop than by a call. */
const LONG_RUN = 32;

const rotate = (x: number, bits: number) => (x << bits) | (x >>> (32 - bits));

/** XXH32 with the seed 0. */
function hashBytes(bytes: Uint8Array): number {
  const [{ length }, { imul }] = [bytes, Math];
  const view = new DataView(bytes.buffer, bytes.byteOffset, length);
  const lanes = Int32Array.of(P1 + P2, P2, 0, -P1);
  let at = 0;
  for (const end = length - (length % 16); at < end; at += 4) {
    const lane = (at >> 2) & 3;
    lanes[lane] = imul(rotate(lanes[lane]! + imul(view.getInt32(at, true), P2), 13), P1);
  }
  let hash =
    length +
    (length < 16 ? P5 : [1, 7, 12, 18].reduce((sum, bits, i) => sum + rotate(lanes[i]!, bits), 0));
  for (; at + 4 <= length; at += 4)
    hash = imul(rotate(hash + imul(view.getInt32(at, true), P3), 17), P4);
  for (; at < length; at++) hash = imul(rotate(hash + imul(bytes[at]!, P5), 11), P1);
  hash = imul(hash ^ (hash >>> 15), P2);
  hash = imul(hash ^ (hash >>> 13), P3);
  return hash ^ (hash >>> 16);
}

/** Appends a block to `out` at `start`, and returns its end. */
function decodeBlock(block: Uint8Array, out: Uint8Array, start: number): number {
  for (let at = 0, to = start; ;) {
    const token = block[at++]!;
    let count = token >> 4;
    for (let byte = count + 240; byte === 255; count += byte) byte = block[at++]!;
    if (!(at + count <= block.length && to + count <= out.length)) throw new RangeError(DAMAGED);
    if (count > LONG_RUN) out.set(block.subarray(at, at + count), to);
    else for (let i = 0; i < count; i++) out[to + i] = block[at + i]!;
    at += count;
    to += count;
    if (at === block.length) return to;
    const distance = block[at++]! + 256 * block[at++]!;
    count = token & 15;
    for (let byte = count + 240; byte === 255; count += byte) byte = block[at++]!;
    const end = to + count + 4;
    if (!(distance > 0 && distance <= to && end <= out.length)) throw new RangeError(DAMAGED);
    for (; to < end; to++) out[to] = out[to - distance]!;
  }
}

/** Fills `out`, and returns it. @throws RangeError unless that is the size of the data, and its checksums match */
export function decodeLz4Frame(frame: Uint8Array, out: Uint8Array): Uint8Array {
  const view = new DataView(frame.buffer, frame.byteOffset, frame.length);
  if (view.getInt32(0, true) !== MAGIC) throw new RangeError(DAMAGED);
  const has = (flag: number) => (frame[4]! & flag) !== 0;
  let [at, to] = [has(flags.contentSize) ? 15 : 7, 0];
  const readWord = () => view.getInt32((at += 4) - 4, true);
  const verify = (flag: number, bytes: Uint8Array) => {
    if (has(flag) && readWord() !== hashBytes(bytes))
      throw new RangeError('a checksum does not match');
  };
  for (let header; (header = readWord()) !== 0;) {
    const block = frame.subarray(at, (at += header & 0x7f_ff_ff_ff));
    verify(flags.blockChecksum, block);
    // The sign marks a block that is stored as it is.
    if (header < 0) out.set(block, to);
    to = header < 0 ? to + block.length : decodeBlock(block, out, to);
  }
  if (to !== out.length) throw new RangeError(DAMAGED);
  verify(flags.contentChecksum, out);
  return out;
}
