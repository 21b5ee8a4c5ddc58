// Values in DWARF by their forms (DWARF 5, section 7.5.6), with addresses and offsets of 32 bits.
import { Reader } from './bytes.ts';

/** Contents of custom sections, by name. */
export type Sections = (name: string) => Uint8Array | undefined;

/** Reads a little-endian integer of `size` bytes. */
export const readFixed = (reader: Reader, size: number): number =>
  reader.take(size).reduceRight((value, byte) => value * 256 + byte, 0);

/** Reads a zero-terminated string, which in a damaged section may run to the end. */
export function readCString(reader: Reader): string {
  const zero = reader.bytes.indexOf(0, reader.at);
  const end = zero === -1 ? Math.max(reader.at, reader.bytes.length) : zero;
  const text = new TextDecoder().decode(reader.take(end - reader.at));
  reader.byte();
  return text;
}

/** Forms of fixed size, grouped by that size in bytes. */
const formsBySize: Readonly<Record<number, readonly number[]>> = {
  0: [0x19, 0x21],
  1: [0x0b, 0x0c, 0x11, 0x25, 0x29],
  2: [0x05, 0x12, 0x26, 0x2a],
  3: [0x27, 0x2b],
  4: [0x01, 0x06, 0x10, 0x13, 0x17, 0x1c, 0x1d, 0x28, 0x2c],
  8: [0x07, 0x14, 0x20, 0x24],
  16: [0x1e],
};
const sizes = new Map(
  Object.entries(formsBySize).flatMap(([size, forms]) =>
    forms.map((form) => [form, Number(size)] as const),
  ),
);

/** Reads the next value. For a block it returns the length; indices into other sections are not resolved. */
export function readFormValue(reader: Reader, form: number, sections: Sections): string | number {
  const readIndirectString = (name: string) =>
    readCString(new Reader(sections(name) ?? new Uint8Array(1), readFixed(reader, 4)));
  switch (form) {
    case 0x08:
      return readCString(reader);
    case 0x0e:
      return readIndirectString('.debug_str');
    case 0x1f:
      return readIndirectString('.debug_line_str');
    case 0x0d:
      return Number(reader.signed());
    case 0x16:
      return readFormValue(reader, reader.unsigned(), sections);
    case 0x03:
    case 0x04:
    case 0x0a:
      return reader.take(readFixed(reader, { 3: 2, 4: 4, 10: 1 }[form])).length;
    case 0x09:
    case 0x18:
      return reader.take(reader.unsigned()).length;
    default: {
      const size = sizes.get(form);
      return size === undefined ? reader.unsigned() : readFixed(reader, size);
    }
  }
}
