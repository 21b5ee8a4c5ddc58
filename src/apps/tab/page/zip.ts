// Writes a zip file (APPNOTE 6.3) of a few small files, stored without compression.
//
//   for each file: local header, name, content │ for each file: directory entry, name │ end of the directory

const headers = { local: 0x04034b50, entry: 0x02014b50, end: 0x06054b50 } as const;
const version = 20;
/** Names are UTF-8. */
const flags = 0x0800;
/** 1 January 1980, the format's earliest date. With a fixed date, the same model gives the same file. */
const day = 0x21;

const table = Uint32Array.from({ length: 256 }, (_, byte) => {
  let value = byte;
  for (let bit = 0; bit < 8; bit++) value = value & 1 ? (value >>> 1) ^ 0xedb88320 : value >>> 1;
  return value;
});

function checksumOf(bytes: Uint8Array): number {
  let value = -1;
  for (const byte of bytes) value = (value >>> 8) ^ table[(value ^ byte) & 0xff]!;
  return ~value >>> 0;
}

/** Packs little-endian integers. Each list is a width in bytes, followed by the values of that width. */
function record(...lists: readonly (readonly [bytes: 2 | 4, ...values: number[]])[]): Uint8Array {
  const bytes = new Uint8Array(lists.reduce((sum, [size, ...own]) => sum + size * own.length, 0));
  const view = new DataView(bytes.buffer);
  let at = 0;
  for (const [size, ...own] of lists) {
    for (const value of own) {
      if (size === 2) view.setUint16(at, value, true);
      else view.setUint32(at, value, true);
      at += size;
    }
  }
  return bytes;
}

/** `files`: texts and bytes by their paths. */
export function zipOf(
  files: Readonly<Record<string, string | Uint8Array>>,
): Uint8Array<ArrayBuffer> {
  const encoder = new TextEncoder();
  const parts: Uint8Array[] = [];
  const directory: Uint8Array[] = [];
  let at = 0;
  const add = (to: Uint8Array[], ...pieces: readonly Uint8Array[]) => {
    to.push(...pieces);
    return pieces.reduce((sum, { length }) => sum + length, 0);
  };
  for (const [path, file] of Object.entries(files)) {
    const name = encoder.encode(path);
    const content = typeof file === 'string' ? encoder.encode(file) : file;
    const { length } = content;
    const facts = [
      [2, version, flags, 0, 0, day],
      [4, checksumOf(content), length, length],
      [2, name.length, 0],
    ] as const;
    const entry = record([4, headers.entry], [2, version], ...facts, [2, 0, 0, 0], [4, 0, at]);
    add(directory, entry, name);
    at += add(parts, record([4, headers.local], ...facts), name, content);
  }
  const size = directory.reduce((sum, { length }) => sum + length, 0);
  const count = Object.keys(files).length;
  const end = record([4, headers.end], [2, 0, 0, count, count], [4, size, at], [2, 0]);
  const all = [...parts, ...directory, end];
  const bytes = new Uint8Array(at + size + end.length);
  let to = 0;
  for (const part of all) {
    bytes.set(part, to);
    to += part.length;
  }
  return bytes;
}
