// Magic bytes of packed formats, written as Latin-1 strings. Such a file may unpack to many times its size, and does
// not state that size up front.

/** Compressed formats, for files of any kind. */
const compressed = {
  bzip2: [...'123456789'].flatMap((level) => [`BZh${level}1AY&SY`, `BZh${level}\x17rE8P`]),
  xz: ['\xfd7zXZ\0'],
  // A zstd file may begin with a skippable frame.
  zstd: ['\x28\xb5\x2f\xfd', ...[...'PQRSTUVWXYZ[\\]^_'].map((first) => `${first}\x2a\x4d\x18`)],
};

const magicBytes = {
  ...compressed,
  zip: ['PK\x03\x04', 'PK\x05\x06'],
  parquet: ['PAR1\x15'],
  // A file, and the first message of a stream.
  arrow: ['ARROW1\0\0', '\xff\xff\xff\xff'],
};
export type PackedFormat = keyof typeof magicBytes;

export const isCompressed = (format: string): format is keyof typeof compressed =>
  format in compressed;

export const detectPackedFormat = (head: string): PackedFormat | undefined =>
  (Object.keys(magicBytes) as PackedFormat[]).find((name) =>
    magicBytes[name].some((magic) => head.startsWith(magic)),
  );

/** True if a file with these first bytes is compressed by gzip. */
export const isGzip = (head: Uint8Array): boolean => head[0] === 0x1f && head[1] === 0x8b;
