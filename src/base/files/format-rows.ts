// Formats rows as lines of UTF-8. A task is plain data, so any thread can run it.
import { createNumberWriter, maxNumberBytes } from '../decimal.ts';
import { printable } from '../printable.ts';
import { csvCell } from './csv.ts';

/** Cells of consecutive rows, row-major. */
export type Cells = Float32Array | Float64Array | Int32Array | readonly (string | number)[];

export const escapes = {
  csv: (text: string) => csvCell(text, false),
  rawCsv: (text: string) => csvCell(text, true),
  json: (text: string) => JSON.stringify(text),
  none: (text: string) => text,
  tabs: printable,
  /** A line may contain anything but line breaks. */
  line: (text: string) => (/[\r\n]/.test(text) ? printable(text) : text),
} as const;
export type Escape = keyof typeof escapes;

export type CellFormat = {
  /** Index among the cells of a row in its source. */
  readonly index: number;
  /** Significant digits. Default: all. */
  readonly digits?: number;
  readonly isPadded?: boolean;
  /** The cells are indices of these texts. */
  readonly labels?: readonly string[];
};

/** `before`: the text between the previous cell and this one. */
export type Field = CellFormat & {
  readonly before: string;
  readonly source: number;
  readonly escape: Escape;
  /** Replaces `before` and the cell in a blank row. Default: the cell is written there too. */
  readonly ifBlank?: string;
};

export type FormatTask = {
  readonly rows: number;
  readonly sources: readonly Cells[];
  readonly fields: readonly Field[];
  /** The text after the last cell, and the text of a line that would be empty. */
  readonly after: string;
  readonly ifEmpty: string;
  /** The source that is 1 for the blank rows, if there are any. */
  readonly blanks?: number;
};

const encoder = new TextEncoder();

class Output {
  bytes = new Uint8Array(256);
  end = 0;

  reserve(count: number): Uint8Array {
    if (this.end + count <= this.bytes.length) return this.bytes;
    const larger = new Uint8Array(2 * this.end + count);
    larger.set(this.bytes.subarray(0, this.end));
    return (this.bytes = larger);
  }

  write(text: string): void {
    const { length } = text;
    const bytes = this.reserve(3 * length);
    let codes = 0;
    for (let i = 0; i < length; i++) codes |= bytes[this.end + i] = text.charCodeAt(i);
    this.end += codes < 128 ? length : encoder.encodeInto(text, bytes.subarray(this.end)).written;
  }
}

function openField(
  { rows, sources }: FormatTask,
  { before, source, index, digits, isPadded = false, labels, escape, ifBlank }: Field,
) {
  const cells = sources[source]!;
  const escapedLabels = new Map<string | number, string>();
  const toText = (cell: string | number): string => {
    if (typeof cell === 'string') return escapes[escape](cell);
    if (labels === undefined) return escape === 'json' ? JSON.stringify(cell) : String(cell);
    if (!escapedLabels.has(cell)) escapedLabels.set(cell, escapes[escape](labels[cell] ?? ''));
    return escapedLabels.get(cell)!;
  };
  const writeNumber = digits === undefined ? undefined : createNumberWriter({ digits, isPadded });
  return { before, ifBlank, cells, index, width: cells.length / rows, toText, writeNumber };
}

function writeCells(
  output: Output,
  fields: readonly ReturnType<typeof openField>[],
  row: number,
): void {
  for (const { before, cells, index, width, toText, writeNumber } of fields) {
    const cell = cells[row * width + index]!;
    output.write(before);
    if (writeNumber !== undefined && Number.isFinite(cell)) {
      output.end = writeNumber(cell as number, output.reserve(maxNumberBytes), output.end);
    } else output.write(toText(cell));
  }
}

function writeBlankRow(
  output: Output,
  fields: readonly ReturnType<typeof openField>[],
  row: number,
): void {
  for (const field of fields) {
    if (field.ifBlank === undefined) writeCells(output, [field], row);
    else output.write(field.ifBlank);
  }
}

/** Each line ends with LF. */
export function formatRows(task: FormatTask): Uint8Array {
  const output = new Output();
  const fields = task.fields.map((field) => openField(task, field));
  output.reserve(12 * task.rows * fields.length);
  const blanks = task.sources[task.blanks ?? -1];
  for (let row = 0; row < task.rows; row++) {
    const start = output.end;
    if (blanks?.[row] === 1) writeBlankRow(output, fields, row);
    else writeCells(output, fields, row);
    output.write(task.after);
    if (output.end === start) output.write(task.ifEmpty);
    output.write('\n');
  }
  return output.bytes.subarray(0, output.end);
}
