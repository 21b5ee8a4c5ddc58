// Finds the files of a zip file in memory, without copying them.

const endRecord = { signature: 0x06054b50, bytes: 22 } as const;
const entrySignature = 0x02014b50;

type ZipEntry = {
  /** 0 for a file without compression. */
  readonly method: number;
  /** The bytes as they are stored. @throws RangeError if they begin outside the file */
  view(): Uint8Array;
};

/** Entries by their names, from the directory at the end of the file. @throws RangeError if it is not a zip file */
export function listZipEntries(bytes: Uint8Array): ReadonlyMap<string, ZipEntry> {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  let last = bytes.length - endRecord.bytes;
  // Only a comment of up to 65,535 bytes follows the record.
  const earliest = Math.max(0, last - 0xffff);
  while (last >= earliest && view.getUint32(last, true) !== endRecord.signature) last -= 1;
  if (last < earliest) throw new RangeError('the file is truncated');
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
