// Source lines of a module with DWARF, as clang, Rust and Zig write it. Decodes the line programs of .debug_line (DWARF
// 5, section 6.2, and its earlier versions) into rows { address, file, line }.
import { Reader } from './bytes.ts';
import { fixed, textIn, valueIn, type Sections } from './dwarf-values.ts';
import { unitsOf, type Unit } from './inlined.ts';

/** `at`: offset in the code section. Line 0 means no line. */
export type LineRow = { readonly at: number; readonly file: string; readonly line: number };

const [pathField, folderField] = [1, 2];

type Entry = { readonly path: string; readonly folder: number };

/** Reads a folder or file table of DWARF 5: first the form of each field, then the entries. */
function entriesIn(reader: Reader, sections: Sections): Entry[] {
  const fields = Array.from({ length: reader.byte() }, () => [
    reader.unsigned(),
    reader.unsigned(),
  ]);
  return reader.list(() => {
    const values = new Map(
      fields.map(([field, form]) => [field, valueIn(reader, form!, sections)]),
    );
    return { path: String(values.get(pathField)), folder: Number(values.get(folderField) ?? 0) };
  });
}

/** Reads the folder and file tables of DWARF before version 5, which omit entry 0. */
function earlierFiles(reader: Reader): { folders: string[]; files: Entry[] } {
  const folders = [''];
  for (let path = textIn(reader); path !== ''; path = textIn(reader)) folders.push(path);
  const files: Entry[] = [{ path: '', folder: 0 }];
  for (let path = textIn(reader); path !== ''; path = textIn(reader)) {
    files.push({ path, folder: reader.unsigned() });
    reader.unsigned(); // time
    reader.unsigned(); // size
  }
  return { folders, files };
}

const joined = (folder: string, path: string) =>
  folder === '' || path.startsWith('/') ? path : `${folder}/${path}`;

/** Reads the header of a line program: the parameters of its opcodes, and its files. */
function headIn(reader: Reader, sections: Sections) {
  const version = fixed(reader, 2);
  if (version >= 5) reader.take(2);
  const begin = fixed(reader, 4) + reader.at;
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
          folders: entriesIn(reader, sections).map(({ path }) => path),
          files: entriesIn(reader, sections),
        }
      : earlierFiles(reader);
  const names = files.map(({ path, folder }) => joined(folders[folder] ?? '', path));
  reader.at = begin;
  return { step, lineBase, lineRange, opcodeBase, operands, names };
}

function programIn(reader: Reader, end: number, head: ReturnType<typeof headIn>): LineRow[] {
  const { step, lineBase, lineRange, opcodeBase, operands, names } = head;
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
      if (extended === 2) at = fixed(reader, next - reader.at);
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
    else if (opcode === 9) at += fixed(reader, 2);
    else for (let i = operands[opcode - 1]!; i > 0; i--) reader.unsigned();
  }
  return rows;
}

/** Maps a row in inlined library code to the line of the unit's own source that calls it. Other rows are unchanged. */
function ownRow(row: LineRow, files: readonly string[], { folders, calls }: Unit): LineRow {
  const isOwn = (file = '') =>
    !file.startsWith('/') || folders.some((folder) => file.startsWith(`${folder}/`));
  if (row.line === 0 || isOwn(row.file)) return row;
  const call = calls.findLast(
    ({ from, to, file }) => row.at >= from && row.at < to && isOwn(files[file]),
  );
  return call ? { at: row.at, file: files[call.file]!, line: call.line } : row;
}

/** All rows, in the order of the code, without functions that the linker has dropped. */
export function linesOf(sections: Sections, codeBytes: number): readonly LineRow[] {
  const bytes = sections('.debug_line');
  if (bytes === undefined) return [];
  const reader = new Reader(bytes);
  const rows: LineRow[] = [];
  const units = unitsOf(sections);
  while (reader.at < bytes.length) {
    const unit = units.get(reader.at);
    const end = fixed(reader, 4) + reader.at;
    const head = headIn(reader, sections);
    const own = programIn(reader, end, head);
    rows.push(...(unit ? own.map((row) => ownRow(row, head.names, unit)) : own));
    reader.at = end;
  }
  // If a function ends at the address where the next begins, that address gets the next function's line.
  const places = new Map<number, LineRow>();
  for (const row of rows) {
    if (row.at > 0 && row.at <= codeBytes && (row.line > 0 || !places.has(row.at))) {
      places.set(row.at, row);
    }
  }
  return [...places.values()].toSorted((a, b) => a.at - b.at);
}
