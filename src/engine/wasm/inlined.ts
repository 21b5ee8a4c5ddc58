// Reads inlined calls from DWARF 4 (sections 2.17 and 3.3.8), as Rust writes it. A loop `for i in 0..n` is inlined code
// from Rust's library. The call sites map such code back to the kernel's own source line.
import { Reader } from './bytes.ts';
import { fixed, valueIn, type Sections } from './dwarf-values.ts';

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

const names = {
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

type Kind = { readonly tag: number; readonly fields: readonly (readonly [number, number])[] };

/** Reads the abbreviation table: the tag and fields of each kind of entry, by its code. */
function kindsIn(reader: Reader): ReadonlyMap<number, Kind> {
  const kinds = new Map<number, Kind>();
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
function rangesAt(sections: Sections, at: number, base: number): Range[] {
  const reader = new Reader(sections('.debug_ranges') ?? new Uint8Array(8), at);
  const ranges: Range[] = [];
  for (;;) {
    const [from, to] = [fixed(reader, 4), fixed(reader, 4)];
    if (from === 0 && to === 0) return ranges;
    ranges.push([base + from, base + to]);
  }
}

/** Reads a unit up to `end`; undefined for DWARF versions other than 4. */
function unitIn(reader: Reader, end: number, sections: Sections) {
  if (fixed(reader, 2) !== 4) return undefined;
  const kinds = kindsIn(new Reader(sections('.debug_abbrev')!, fixed(reader, 4)));
  reader.byte();
  const calls: Call[] = [];
  let unit: { readonly lines: number; readonly folders: readonly string[] } | undefined;
  let base = 0;
  while (reader.at < end) {
    const kind = kinds.get(reader.unsigned());
    if (kind === undefined) continue; // the end of a list
    const values = new Map(
      kind.fields.map(([name, form]) => [name, valueIn(reader, form, sections)]),
    );
    const number = (name: number) => Number(values.get(name) ?? 0);
    const text = (name: number) => String(values.get(name) ?? '');
    if (unit === undefined) {
      base = number(names.low);
      const main = text(names.name).replace(/\/[^/]*$/, '');
      unit = { lines: number(names.lines), folders: [text(names.folder), main] };
    }
    if (kind.tag !== inlinedTag) continue;
    const isAddress = kind.fields.some(([n, form]) => n === names.high && form === addressForm);
    const low = number(names.low);
    const ranges = values.has(names.ranges)
      ? rangesAt(sections, number(names.ranges), base)
      : [[low, number(names.high) + (isAddress ? 0 : low)] as const];
    const [file, line] = [number(names.file), number(names.line)];
    calls.push(...ranges.map(([from, to]) => ({ from, to, file, line })));
  }
  return unit && { ...unit, calls };
}

/** Units by the offset of their line program in .debug_line. */
export function unitsOf(sections: Sections): ReadonlyMap<number, Unit> {
  const bytes = sections('.debug_info');
  const units = new Map<number, Unit>();
  if (bytes === undefined) return units;
  const reader = new Reader(bytes);
  while (reader.at < bytes.length) {
    const end = fixed(reader, 4) + reader.at;
    const unit = unitIn(reader, end, sections);
    if (unit) units.set(unit.lines, unit);
    reader.at = end;
  }
  return units;
}
