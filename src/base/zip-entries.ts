// Finds the files of a zip file in memory, without copying them.
import type { Range } from './ranges.ts';

const endRecord = { signature: 0x06054b50, bytes: 22 } as const;
const entrySignature = 0x02014b50;

type ZipEntry = {
  /** 0 for a file without compression. */
  readonly method: number;
  /** The bytes as they are stored. @throws RangeError if they begin outside the file */
  view(): Uint8Array;
};

/** The end record is sought in so many last bytes. A comment may follow it, or the page that a web server has appended. */
export const ZIP_TAIL_BYTES = 2 ** 20;

/** The end record of a zip file, with its comment. `bytes` end with the file. @throws RangeError if it has none */
export function findEndRecord(bytes: Uint8Array): Range {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const earliest = Math.max(0, bytes.length - ZIP_TAIL_BYTES);
  for (let first = bytes.length - endRecord.bytes; first >= earliest; first--) {
    if (view.getUint32(first, true) !== endRecord.signature) continue;
    const last = first + endRecord.bytes + view.getUint16(first + 20, true);
    if (last <= bytes.length) return { first, last };
  }
  throw new RangeError('the file is truncated');
}

/** Entries by their names, from the directory at the end of the file. @throws RangeError if it is not a zip file */
export function listZipEntries(bytes: Uint8Array): ReadonlyMap<string, ZipEntry> {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const last = findEndRecord(bytes).first;
  const entries = new Map<string, ZipEntry>();
  let at = view.getUint32(last + 16, true);
  while (at + 46 <= last && view.getUint32(at, true) === entrySignature) {
    const [name, extra, comment] = [28, 30, 32].map((offset) => view.getUint16(at + offset, true));
    const [size, header] = [view.getUint32(at + 20, true), view.getUint32(at + 42, true)];
    entries.set(new TextDecoder().decode(bytes.subarray(at + 46, at + 46 + name!)), {
      method: view.getUint16(at + 10, true),
      view() {
        const first =
          header + 30 + view.getUint16(header + 26, true) + view.getUint16(header + 28, true);
        return bytes.subarray(first, first + size);
      },
    });
    at += 46 + name! + extra! + comment!;
  }
  return entries;
}

/** The files of `createZip`, as views of `bytes`. Compressed ones are left out. @throws RangeError if it is no zip file */
export const readZip = (bytes: Uint8Array): Readonly<Record<string, Uint8Array>> =>
  Object.fromEntries(
    [...listZipEntries(bytes)]
      .filter(([, { method }]) => method === 0)
      .map(([name, { view }]) => [name, view()]),
  );
