// Source lines of a module with DWARF, as clang, Rust and Zig write it. Decodes the line programs of .debug_line (DWARF
// 5, section 6.2, and its earlier versions) into rows { address, file, line }.
import { pushAll } from '../../base/lists.ts';
import { Reader } from './bytes.ts';
import { readFixed, readCString, readFormValue, type Sections } from './dwarf-values.ts';
import { readUnits, type Unit } from './inlined.ts';

/** `at`: offset in the code section. Line 0 means no line. */
export type LineRow = { readonly at: number; readonly file: string; readonly line: number };

const [pathField, folderField] = [1, 2];

type Entry = { readonly path: string; readonly folder: number };

/** Reads a folder or file table of DWARF 5: first the form of each field, then the entries. */
function readEntries(reader: Reader, sections: Sections): Entry[] {
  const fields = Array.from({ length: reader.byte() }, () => [
    reader.unsigned(),
    reader.unsigned(),
  ]);
  return reader.list(() => {
    const values = new Map(
      fields.map(([field, form]) => [field, readFormValue(reader, form!, sections)]),
    );
    return { path: String(values.get(pathField)), folder: Number(values.get(folderField) ?? 0) };
  });
}

/** Reads the folder and file tables of DWARF before version 5, which omit entry 0. */
function readLegacyFiles(reader: Reader): { folders: string[]; files: Entry[] } {
  const folders = [''];
  for (let path = readCString(reader); path !== ''; path = readCString(reader)) folders.push(path);
  const files: Entry[] = [{ path: '', folder: 0 }];
  for (let path = readCString(reader); path !== ''; path = readCString(reader)) {
    files.push({ path, folder: reader.unsigned() });
    reader.unsigned(); // time
    reader.unsigned(); // size
  }
  return { folders, files };
}

const joinPath = (folder: string, path: string) =>
  folder === '' || path.startsWith('/') ? path : `${folder}/${path}`;

/** Reads the header of a line program: the parameters of its opcodes, and its files. */
function readHeader(reader: Reader, sections: Sections) {
  const version = readFixed(reader, 2);
  if (version >= 5) reader.take(2);
  const begin = readFixed(reader, 4) + reader.at;
  const step = reader.byte();
  if (version >= 4) reader.byte();
  reader.byte();
  const [lineBase, lineRange, opcodeBase] = [
    (reader.byte() << 24) >> 24,
    reader.byte(),
    reader.byte(),
  ];
  const operands = [...reader.take(opcodeBase - 1)];
  const { folders, files } =
    version >= 5
      ? {
          folders: readEntries(reader, sections).map(({ path }) => path),
          files: readEntries(reader, sections),
        }
      : readLegacyFiles(reader);
  const names = files.map(({ path, folder }) => joinPath(folders[folder] ?? '', path));
  reader.at = begin;
  return { step, lineBase, lineRange, opcodeBase, operands, names };
}

function runLineProgram(
  reader: Reader,
  end: number,
  header: ReturnType<typeof readHeader>,
): LineRow[] {
  const { step, lineBase, lineRange, opcodeBase, operands, names } = header;
  const rows: LineRow[] = [];
  let [at, file, line] = [0, 1, 1];
  const add = () => rows.push({ at, file: names[file] ?? '', line });
  const advance = (opcode: number) => {
    at += step * Math.floor((opcode - opcodeBase) / lineRange);
  };
  while (reader.at < end) {
    const opcode = reader.byte();
    if (opcode >= opcodeBase) {
      advance(opcode);
      line += lineBase + ((opcode - opcodeBase) % lineRange);
      add();
    } else if (opcode === 0) {
      const next = reader.unsigned() + reader.at;
      const extended = reader.byte();
      if (extended === 2) at = readFixed(reader, next - reader.at);
      if (extended === 1) {
        line = 0;
        add();
        [at, file, line] = [0, 1, 1];
      }
      reader.at = next;
    } else if (opcode === 1) add();
    else if (opcode === 2) at += step * reader.unsigned();
    else if (opcode === 3) line += Number(reader.signed());
    else if (opcode === 4) file = reader.unsigned();
    else if (opcode === 8) advance(255);
    else if (opcode === 9) at += readFixed(reader, 2);
    else for (let i = operands[opcode - 1]!; i > 0; i--) reader.unsigned();
  }
  return rows;
}

/** Maps a row in inlined library code to the line of the unit's own source that calls it. Other rows are unchanged. */
function mapToCallSite(row: LineRow, files: readonly string[], { folders, calls }: Unit): LineRow {
  const isUnitSource = (file = '') =>
    !file.startsWith('/') || folders.some((folder) => file.startsWith(`${folder}/`));
  if (row.line === 0 || isUnitSource(row.file)) return row;
  const call = calls.findLast(
    ({ from, to, file }) => row.at >= from && row.at < to && isUnitSource(files[file]),
  );
  return call ? { at: row.at, file: files[call.file]!, line: call.line } : row;
}

/** All rows, in the order of the code, without functions that the linker has dropped. */
export function readLineRows(sections: Sections, codeBytes: number): readonly LineRow[] {
  const bytes = sections('.debug_line');
  if (bytes === undefined) return [];
  const reader = new Reader(bytes);
  const rows: LineRow[] = [];
  const units = readUnits(sections);
  while (reader.at < bytes.length) {
    const unit = units.get(reader.at);
    const end = readFixed(reader, 4) + reader.at;
    const header = readHeader(reader, sections);
    const unitRows = runLineProgram(reader, end, header);
    pushAll(rows, unit ? unitRows.map((row) => mapToCallSite(row, header.names, unit)) : unitRows);
    reader.at = end;
  }
  // If a function ends at the address where the next begins, that address gets the next function's line.
  const rowsByAddress = new Map<number, LineRow>();
  for (const row of rows) {
    if (row.at > 0 && row.at <= codeBytes && (row.line > 0 || !rowsByAddress.has(row.at))) {
      rowsByAddress.set(row.at, row);
    }
  }
  return [...rowsByAddress.values()].toSorted((a, b) => a.at - b.at);
}
