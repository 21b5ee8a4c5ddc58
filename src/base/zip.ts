// Packs the files of a model into a zip file.
import { pushAll } from './lists.ts';
import { strToU8, ZipPassThrough } from 'fflate';
import { forEachRange, type Steps } from './steps.ts';

/** 1 January 1980: a fixed date, so that the same model gives the same file. */
const dosDate = (1 << 5) | 1;

/** Little-endian fields of 16 bits; `split` makes two of them from one of 32. */
const pack = (...fields: number[]) => fields.flatMap((field) => [field & 255, field >>> 8]);
const split = (field: number) => [field & 0xffff, field >>> 16];

function* computeChecksum(bytes: Uint8Array): Steps<number> {
  const file = Object.assign(new ZipPassThrough(''), { ondata: () => undefined });

  yield* forEachRange(bytes.length, 1, (first, last) => file.push(bytes.subarray(first, last)));
  file.push(bytes.subarray(0, 0), true);
  return file.crc;
}

/**
 * `files`: texts and bytes by their paths. The result is that of fflate's `zipSync` without compression. It ends with a
 * comment of `commentBytes`, for the caller to fill.
 */
export function* createZip(
  files: Readonly<Record<string, string | Uint8Array>>,
  commentBytes = 0,
): Steps<Uint8Array<ArrayBuffer>> {
  const parts: Uint8Array[] = [];
  const directory: number[] = [];
  let offset = 0;
  for (const [path, file] of Object.entries(files)) {
    const [name, bytes] = [strToU8(path), typeof file === 'string' ? strToU8(file) : file];
    const [size, checksum] = [split(bytes.length), split(yield* computeChecksum(bytes))];
    const utf8Flag = name.length === path.length ? 0 : 1 << 11;
    // Version 2.0, flags, no compression, time, date, checksum, both sizes, lengths of the name and the extra field.
    const common = pack(20, utf8Flag, 0, 0, dosDate, ...checksum, ...size, ...size, name.length, 0);
    const header = Uint8Array.from([...pack(0x4b50, 0x0403), ...common, ...name]);
    pushAll(directory, [
      ...pack(0x4b50, 0x0201, 20),
      ...common,
      ...pack(0, 0, 0, 0, 0, ...split(offset)),
      ...name,
    ]);
    parts.push(header, bytes);
    offset += header.length + bytes.length;
  }
  const count = parts.length / 2;
  const end = pack(
    0x4b50,
    0x0605,
    0,
    0,
    count,
    count,
    ...split(directory.length),
    ...split(offset),
    commentBytes,
  );
  parts.push(Uint8Array.from([...directory, ...end]));
  const zip = new Uint8Array(offset + parts.at(-1)!.length + commentBytes);
  let at = 0;
  for (const part of parts) {
    yield* forEachRange(part.length, 1 / 8, (first, last) =>
      zip.set(part.subarray(first, last), at + first),
    );
    at += part.length;
  }
  return zip;
}
