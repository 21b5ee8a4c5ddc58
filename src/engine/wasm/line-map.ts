// Builds the source map of a module: from the map file that it names, or from its DWARF.
import type { SourceMapPayload } from 'node:module';
import { isErrorType } from '../../base/built-ins.ts';
import { Reader } from './bytes.ts';
import { readLineRows, type LineRow } from './dwarf.ts';
import { readSections } from './module.ts';

const digits = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';

/** Encodes a base64 VLQ: five bits per digit, lowest first; the value's lowest bit is its sign. */
function encodeVlq(value: number): string {
  let [rest, text] = [value < 0 ? -value * 2 + 1 : value * 2, ''];
  do {
    text += digits[(rest % 32) + (rest > 31 ? 32 : 0)];
    rest = Math.floor(rest / 32);
  } while (rest > 0);
  return text;
}

/** Decodes the VLQ of an absolute position, whose sign bit is 0. */
const decodePosition = (text: string): number =>
  [...text].reduceRight((sum, digit) => sum * 32 + (digits.indexOf(digit) % 32), 0) / 2;

/** Converts DWARF rows to a source map. `codeAt` is the file offset of the code section. */
function rowsToSourceMap(rows: readonly LineRow[], codeAt: number): SourceMapPayload {
  const sources = [...new Set(rows.flatMap(({ line, file }) => (line > 0 ? [file] : [])))];
  let last = [0, 0, 0];
  const mappings = rows.map(({ at, file, line }) => {
    const [column = 0, source = 0, before = 0] = last;
    const position = line === 0 ? [source, before] : [sources.indexOf(file), line - 1];
    last = [codeAt + at, ...position];
    const deltas = [position[0]! - source, position[1]! - before, 0].map(encodeVlq).join('');
    return encodeVlq(codeAt + at - column) + (line === 0 ? '' : deltas);
  });
  const text = { file: '', sourceRoot: '', names: [], sourcesContent: [] };
  return { version: 3, sources, mappings: mappings.join(','), ...text };
}

/** Rows of the DWARF in the custom sections. Empty if it is damaged: kernels run without it. */
function readDwarfRows(
  custom: ReadonlyMap<string, Uint8Array>,
  codeBytes: number,
): readonly LineRow[] {
  try {
    return readLineRows((name) => custom.get(name), codeBytes);
  } catch (thrown) {
    if (isErrorType(thrown, RangeError)) return [];
    throw thrown;
  }
}

const findCodeOffset = (bytes: Uint8Array) =>
  readSections(bytes).find(({ id }) => id === 10)?.at ?? 0;

/** Shifts a map by `by` bytes. Positions are delta-encoded, so only the first one changes. */
function shiftMap(map: SourceMapPayload, by: number): SourceMapPayload {
  const shift = (first: string) => encodeVlq(decodePosition(first) + by);
  return { ...map, mappings: map.mappings.replace(/^[g-z0-9+/]*[A-Za-f]/, shift) };
}

/**
 * The source map of `bytes`, adjusted for `adopted`, which has the same code at another offset. `read` loads the map
 * file that the module names. With neither a map nor DWARF, no instruction has a line.
 */
export function buildLineMap(
  bytes: Uint8Array,
  adopted: Uint8Array,
  read: (url: string) => string | undefined,
): SourceMapPayload {
  const custom = new Map(
    readSections(bytes).flatMap(({ id, at, end }) => {
      const reader = new Reader(bytes, at);
      return id === 0 ? [[reader.name(), bytes.subarray(reader.at, end)] as const] : [];
    }),
  );
  const url = custom.get('sourceMappingURL');
  const mapText = url && read(new Reader(url).name());
  const [from, to] = [findCodeOffset(bytes), findCodeOffset(adopted)];
  if (mapText) return shiftMap(JSON.parse(mapText) as SourceMapPayload, to - from);
  return rowsToSourceMap(readDwarfRows(custom, bytes.length - from), to);
}
