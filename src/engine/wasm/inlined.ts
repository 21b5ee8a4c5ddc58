// Reads inlined calls from DWARF 4 (sections 2.17 and 3.3.8), as Rust writes it. A loop `for i in 0..n` is inlined code
// from Rust's library. The call sites map such code back to the kernel's own source line.
import { pushAll } from '../../base/lists.ts';
import { Reader } from './bytes.ts';
import { readFixed, readFormValue, type Sections } from './dwarf-values.ts';

/** A range of inlined code, and the source line of its call. */
type Call = {
  readonly from: number;
  readonly to: number;
  /** Index in the file list of the unit's line program. */
  readonly file: number;
  readonly line: number;
};

/** A compilation unit. */
export type Unit = {
  /** Folders of its sources; files in other folders belong to libraries. */
  readonly folders: readonly string[];
  /** Inner calls follow outer ones. */
  readonly calls: readonly Call[];
};

const attributes = {
  name: 0x03,
  lines: 0x10,
  low: 0x11,
  high: 0x12,
  folder: 0x1b,
  ranges: 0x55,
  file: 0x58,
  line: 0x59,
} as const;
const inlinedTag = 0x1d;
const addressForm = 0x01;

type Abbreviation = {
  readonly tag: number;
  readonly fields: readonly (readonly [number, number])[];
};

/** Reads the abbreviation table: the tag and fields of each kind of entry, by its code. */
function readAbbreviations(reader: Reader): ReadonlyMap<number, Abbreviation> {
  const kinds = new Map<number, Abbreviation>();
  for (let number = reader.unsigned(); number !== 0; number = reader.unsigned()) {
    const tag = reader.unsigned();
    reader.byte();
    const fields: [number, number][] = [];
    for (;;) {
      const field: [number, number] = [reader.unsigned(), reader.unsigned()];
      if (field[0] === 0) break;
      fields.push(field);
    }
    kinds.set(number, { tag, fields });
  }
  return kinds;
}

type Range = readonly [from: number, to: number];

/** Reads a range list: pairs of addresses relative to `base`, terminated by two zeros. */
function readRanges(sections: Sections, at: number, base: number): Range[] {
  const reader = new Reader(sections('.debug_ranges') ?? new Uint8Array(8), at);
  const ranges: Range[] = [];
  for (;;) {
    const [from, to] = [readFixed(reader, 4), readFixed(reader, 4)];
    if (from === 0 && to === 0) return ranges;
    ranges.push([base + from, base + to]);
  }
}

/** Reads a unit up to `end`; undefined for DWARF versions other than 4. */
function readUnit(reader: Reader, end: number, sections: Sections) {
  if (readFixed(reader, 2) !== 4) return undefined;
  const kinds = readAbbreviations(new Reader(sections('.debug_abbrev')!, readFixed(reader, 4)));
  reader.byte();
  const calls: Call[] = [];
  let unit: { readonly lines: number; readonly folders: readonly string[] } | undefined;
  let base = 0;
  while (reader.at < end) {
    const kind = kinds.get(reader.unsigned());
    if (kind === undefined) continue; // the end of a list
    const values = new Map(
      kind.fields.map(([name, form]) => [name, readFormValue(reader, form, sections)]),
    );
    const number = (name: number) => Number(values.get(name) ?? 0);
    const text = (name: number) => String(values.get(name) ?? '');
    if (unit === undefined) {
      base = number(attributes.low);
      const main = text(attributes.name).replace(/\/[^/]*$/, '');
      unit = { lines: number(attributes.lines), folders: [text(attributes.folder), main] };
    }
    if (kind.tag !== inlinedTag) continue;
    const isAddress = kind.fields.some(
      ([n, form]) => n === attributes.high && form === addressForm,
    );
    const low = number(attributes.low);
    const ranges = values.has(attributes.ranges)
      ? readRanges(sections, number(attributes.ranges), base)
      : [[low, number(attributes.high) + (isAddress ? 0 : low)] as const];
    const [file, line] = [number(attributes.file), number(attributes.line)];
    pushAll(
      calls,
      ranges.map(([from, to]) => ({ from, to, file, line })),
    );
  }
  return unit && { ...unit, calls };
}

/** Units by the offset of their line program in .debug_line. */
export function readUnits(sections: Sections): ReadonlyMap<number, Unit> {
  const bytes = sections('.debug_info');
  const units = new Map<number, Unit>();
  if (bytes === undefined) return units;
  const reader = new Reader(bytes);
  while (reader.at < bytes.length) {
    const end = readFixed(reader, 4) + reader.at;
    const unit = readUnit(reader, end, sections);
    if (unit) units.set(unit.lines, unit);
    reader.at = end;
  }
  return units;
}
