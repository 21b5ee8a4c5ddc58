// Reads Zstandard frames (RFC 8878), in files and in the pages of tables, and verifies their sizes and checksums.
// assembly/pages/zstd.ts decodes their blocks.
import { attempt } from '../../../base/attempt.ts';
import type { ByteReader } from '../../../base/files/bytes.ts';
import { BLOCK_BYTES_MAX, REPEATED_BYTE } from '../../../engine/memory/bindings/pages/zstd.ts';
import { unsupportedFeatureError } from '../errors.ts';
import { instantiateDecoders, padArray, WORK_AREA_BYTES, type Decoders } from './decoder-module.ts';

const [FRAME_MAGIC, SKIPPABLE_MAGIC] = [0xfd2fb528, 0x184d2a50];
/** The largest window that the zstd program writes, with --long=31. */
const WINDOW_BYTES_MAX = 2 ** 31;

/** `load` returns part of the input in the memory of the decoders. It is valid until the next call. */
type Input = { readonly size: number; load(at: number, bytes: number): Uint8Array };

/** Addresses: matches reach back to `start`, and the next block is written to [to, end). */
type Output = { start: number; to: number; end: number };

function createReader(input: Input) {
  let at = 0;
  const skip = (bytes: number) => {
    if ((at += bytes) > input.size) throw new RangeError('zstd: unexpected end of data');
    return at - bytes;
  };
  const take = (bytes: number) => input.load(skip(bytes), bytes);
  const readInteger = (bytes: number) =>
    take(bytes).reduceRight((sum, byte) => 256 * sum + byte, 0);
  return { skip, take, readInteger, isAtEnd: () => at === input.size };
}

function readFrameHeader(readInteger: (bytes: number) => number) {
  const flags = readInteger(1);
  if ((flags & 8) !== 0) throw new RangeError('zstd: invalid frame header');
  const window = (flags & 32) === 0 ? readInteger(1) : undefined;
  if (readInteger((1 << (flags & 3)) >> 1) !== 0) {
    const remedy = 'decompress it: zstd -d -D DICTIONARY FILE';
    throw unsupportedFeatureError('Zstandard data that needs a dictionary', remedy);
  }
  const sizeBytes = flags < 64 ? Number(window === undefined) : 1 << (flags >> 6);
  const size = sizeBytes === 0 ? undefined : readInteger(sizeBytes) + (sizeBytes === 2 ? 256 : 0);
  const windowBytes = window === undefined ? size! : 2 ** (7 + (window >> 3)) * (8 + (window & 7));
  if (windowBytes > WINDOW_BYTES_MAX)
    throw unsupportedFeatureError(
      'Zstandard data with a window above 2 GiB',
      'decompress it first',
    );
  return { size, windowBytes, hasChecksum: (flags & 4) !== 0 };
}

/**
 * Decodes a block at a time. Before each one it yields the size of the window; the caller may then move the output, if
 * it keeps that many bytes. @throws RangeError for damaged data
 */
export function* decodeZstdBlocks(
  decoders: Decoders,
  input: Input,
  output: Output,
): Generator<number, void> {
  const { skip, take, readInteger, isAtEnd } = createReader(input);
  while (!isAtEnd()) {
    const magic = readInteger(4);
    if (magic >>> 4 === SKIPPABLE_MAGIC >>> 4) {
      skip(readInteger(4));
      continue;
    }
    if (magic !== FRAME_MAGIC) throw new RangeError('zstd: a frame has no header');
    const { size, windowBytes, hasChecksum } = readFrameHeader(readInteger);
    decoders.beginZstdFrame();
    decoders.beginHash();
    output.start = output.to;
    let written = 0;
    for (let header = 0; (header & 1) === 0;) {
      yield windowBytes;
      header = readInteger(3);
      const [type, count, { start, to, end }] = [(header >> 1) & 3, header >> 3, output];
      if (count > BLOCK_BYTES_MAX) throw new RangeError('zstd: a block is too large');
      const { byteOffset } = take(type === REPEATED_BYTE ? 1 : count);
      const bytes = attempt(() =>
        decoders.decodeZstdBlock(type, count, byteOffset, start, to, end),
      );
      if (bytes === undefined) throw new RangeError('zstd: a block cannot be decoded');
      output.to += bytes;
      written += bytes;
      if (hasChecksum) decoders.updateHash(to, output.to);
    }
    if (written !== (size ?? written)) throw new RangeError('zstd: a frame has the wrong size');
    if (hasChecksum && readInteger(4) !== decoders.finishHash(output.to) >>> 0)
      throw new RangeError('zstd: the content does not match its checksum');
  }
}

/** Decompresses a file, in memory of about 1.5 times its window. A chunk is valid only during `write`. */
export function inflateZstd(file: ByteReader, write: (chunk: Uint8Array) => void): void {
  const { decoders, view } = instantiateDecoders();
  const load = (at: number, bytes: number) => {
    const part = view(WORK_AREA_BYTES, bytes);
    file.copy(part, at);
    return part;
  };
  const base = WORK_AREA_BYTES + padArray(BLOCK_BYTES_MAX);
  const output = { start: base, to: base, end: base };
  let flushed = base;
  const flush = () => write(view(flushed, output.to - flushed));
  for (const windowBytes of decodeZstdBlocks(decoders, { size: file.size, load }, output)) {
    flush();
    const history = view(base, output.to - base + BLOCK_BYTES_MAX);
    // Shared memory is copied by words only if both addresses are aligned alike.
    const obsolete = 16 * Math.floor((output.to - base - windowBytes) / 16);
    if (obsolete > windowBytes / 2) {
      history.copyWithin(0, obsolete, output.to - base);
      output.start = Math.max(output.start - obsolete, base);
      output.to -= obsolete;
    }
    flushed = output.to;
    output.end = output.to + BLOCK_BYTES_MAX;
  }
  flush();
}
